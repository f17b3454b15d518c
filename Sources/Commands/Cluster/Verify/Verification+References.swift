import Proxy
import Ring
import StorageWire

/// Follows an object's pointers: to its current version, moved body, parts, segments or symlink target.
extension Verification {
    /// More than any reader follows: ten levels of manifests, each behind symlinks and versions.
    static let maxDepth = 80

    /// Verifies everything that a record points to. Returns the first problem, and `Outcome.head`.
    func follow(_ record: ObjectReply, at name: ObjectName, policy: Int, depth: Int) throws -> (
        problem: String?, head: ObjectHead?
    ) {
        guard let own = try? ObjectHead(decoding: record.head) else { return (nil, nil) }
        var problem: String?
        var head: ObjectHead? = own
        if let reference = ObjectReference(in: own, at: name) {
            let outcome = try check(reference, depth: depth)
            problem = outcome.problem
            if reference.kind != .body { head = outcome.head }
        }
        if ObjectReference.hasManifest(own) {
            let found = try checkManifest(of: own, at: name, policy: policy, depth: depth)
            problem = problem ?? found
        } else if let prefix = ObjectReference.segmentPrefix(of: own, at: name) {
            let found = try checkSegments(under: prefix, depth: depth)
            problem = problem ?? found
        }
        // What an object points to is removed when the object is replaced, which may have happened meanwhile.
        if problem != nil, try isReplaced(record, at: name, policy: policy) { return (nil, nil) }
        return (problem, head)
    }

    /// `Outcome.head` of an object that has been verified already.
    func resolve(_ name: ObjectName, policy: Int, depth: Int) throws -> ObjectHead? {
        guard depth < Self.maxDepth, hasRing(policy),
            let record = ReplicaQuestions.newest(try heads(of: name, policy: policy)),
            let head = try? ObjectHead(decoding: record.head)
        else { return nil }
        guard let next = ObjectReference(in: head, at: name), next.kind != .body else { return head }
        let target = try place(of: next)
        return try resolve(target, policy: self.policy(of: target), depth: depth + 1)
    }

    /// The object that a reader would open.
    private func place(of reference: ObjectReference) throws -> ObjectName {
        guard let copy = reference.copy else { return reference.name }
        return ReplicaQuestions.newest(try heads(of: copy, policy: policy(of: copy))) == nil ? reference.name : copy
    }

    private func check(_ reference: ObjectReference, depth: Int) throws -> (problem: String?, head: ObjectHead?) {
        let name = try place(of: reference)
        let outcome = try object(name, policy: policy(of: name), depth: depth + 1)
        guard outcome.isSound else { return ("its \(reference.role) is not ok", outcome.head) }
        guard let head = outcome.head else {
            // A version that is a symlink may point to nothing.
            let isMissing = reference.kind == .version ? !outcome.exists : reference.isRequired
            return (isMissing ? "its \(reference.role) is missing" : nil, nil)
        }
        return (reference.isMet(by: head) ? nil : "its \(reference.role) has been replaced", head)
    }

    private func checkManifest(of head: ObjectHead, at name: ObjectName, policy: Int, depth: Int) throws -> String? {
        let text: [UInt8]
        do { text = try manifests.read(name, hash: hash(of: name), policy: policy, size: head.size) } catch {
            return "its manifest cannot be read: \(error)"
        }
        guard let segments = ObjectReference.segments(in: text, of: head, at: name) else {
            return "its manifest is not valid"
        }
        return try segments.compactMap { try check($0, depth: depth).problem }.first
    }

    private func checkSegments(under prefix: ObjectName, depth: Int) throws -> String? {
        var segments = rows(.container, prefix.account, prefix.container)
        segments.prefix = prefix.object
        var problem: String?
        _ = try segments.forEach { row in
            // Versions and parts have hidden names, and are no segments.
            guard row.name.first != 0, try !object(row, prefix.account, prefix.container, depth: depth + 1).isSound
            else { return }
            problem = problem ?? "its segment \(ObjectName(prefix.account, prefix.container, row.name).label) is not ok"
        }
        return problem
    }

    private func isReplaced(_ record: ObjectReply, at name: ObjectName, policy: Int) throws -> Bool {
        try heads(of: name, policy: policy).contains { reply in
            switch reply {
            case .object(let present): present.dataTimestamp > record.dataTimestamp
            case .tombstone(let time): time >= record.dataTimestamp
            default: false
            }
        }
    }

    private func heads(of name: ObjectName, policy: Int) throws -> [StorageReply] {
        try questions.records(of: hash(of: name), policy: policy, wanted: .head)
    }
}
