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
        guard let stored = try? ObjectHead(decoding: record.head), let view = try view(of: stored, at: name) else {
            return (nil, nil)
        }
        let own = stored.unlabeled
        var problem: String?
        var head: ObjectHead? = own
        if let reference = ObjectReference(in: own, at: view.owner) {
            let outcome = try check(reference, in: view, depth: depth)
            problem = outcome.problem
            if reference.kind != .body { head = outcome.head }
        }
        if ObjectReference.hasManifest(own) {
            let found = try checkManifest(of: own, at: name, in: view, policy: policy, depth: depth)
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
            let stored = try? ObjectHead(decoding: record.head), let view = try view(of: stored, at: name)
        else { return nil }
        let head = stored.unlabeled
        guard let next = ObjectReference(in: head, at: view.owner), next.kind != .body else { return head }
        guard case .stored(let target) = try place(of: next, in: view) else { return nil }
        return try resolve(target, policy: self.policy(of: target), depth: depth + 1)
    }

    /// The object that a reader would open.
    private func place(of reference: ObjectReference, in view: View) throws -> Location {
        if let copy = reference.copy, case .stored(let name) = try locate(copy, in: view),
            try storedHead(of: name) != nil
        {
            return .stored(name)
        }
        var name = reference.name
        // A manifest that a fork has copied names its parts in the parent.
        if reference.kind == .part, try hasHistory(view) { name.container = view.owner.container }
        return try locate(name, in: view)
    }

    private func check(_ reference: ObjectReference, in view: View, depth: Int) throws -> (
        problem: String?, head: ObjectHead?
    ) {
        let outcome: Outcome
        switch try place(of: reference, in: view) {
        case .stored(let name): outcome = try object(name, policy: policy(of: name), depth: depth + 1)
        case .absent: outcome = Outcome(exists: false)
        case .outside: return (nil, nil)
        }
        guard outcome.isSound else { return ("its \(reference.role) is not ok", outcome.head) }
        guard let head = outcome.head else {
            // A version that is a symlink may point to nothing.
            let isMissing = reference.kind == .version ? !outcome.exists : reference.isRequired
            return (isMissing ? "its \(reference.role) is missing" : nil, nil)
        }
        return (reference.isMet(by: head) ? nil : "its \(reference.role) has been replaced", head)
    }

    private func checkManifest(of head: ObjectHead, at name: ObjectName, in view: View, policy: Int, depth: Int) throws
        -> String?
    {
        let text: [UInt8]
        do { text = try manifests.read(name, hash: hash(of: name), policy: policy, size: head.size) } catch {
            return "its manifest cannot be read: \(error)"
        }
        guard let segments = ObjectReference.segments(in: text, of: head, at: view.owner) else {
            return "its manifest is not valid"
        }
        return try segments.compactMap { try check($0, in: view, depth: depth).problem }.first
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

    func heads(of name: ObjectName, policy: Int) throws -> [StorageReply] {
        try questions.records(of: hash(of: name), policy: policy, wanted: .head)
    }
}
