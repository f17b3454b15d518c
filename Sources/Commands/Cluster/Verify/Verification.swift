package import LocalNode
import Proxy
import Ring
import StorageWire

/// Walks down from what was named to the objects below, and on to everything that they point to.
package final class Verification {
    /// What a name was found to be.
    struct Outcome {
        var exists = true
        /// Whether all its copies are ok, and those of everything that it points to.
        var isSound = true
        /// What a reader finds behind versions and symlinks; `nil` if there is nothing, or it cannot be read.
        var head: ObjectHead?
    }

    let questions: ReplicaQuestions
    let manifests: ManifestReader
    private let report: VerifyReport
    /// Whether each object so far was sound, so that one that is both listed and pointed to is read once.
    private var verified: [PathHash: Bool] = [:]
    private var policies: [[[UInt8]]: Int] = [:]
    /// By account and container, the heads of those that have been looked at.
    var bucketHeads: [[[UInt8]]: TableHead?] = [:]
    private var walked: Set<[[UInt8]]> = []
    private var unknownPolicies: Set<Int> = []

    /// Of `verified` and of `policies`. Beyond it, some objects are read and counted again.
    private static let maxRemembered = 1_000_000

    private init(_ directory: ClusterDirectory, json: Bool) throws {
        let questions = try ReplicaQuestions(directory)
        self.questions = questions
        manifests = ManifestReader(questions, directory)
        report = VerifyReport(json: json) { questions.name(of: $0) }
    }

    /// Verifies everything at or below `path` and prints the report. Returns whether every copy is intact.
    package static func run(_ path: StorePath, in directory: ClusterDirectory, json: Bool) throws -> Bool {
        let verification = try Verification(directory, json: json)
        defer { verification.questions.close() }
        let isKnown: Bool
        switch (path.container, path.object) {
        case (nil, _): isKnown = try verification.account(path.account)
        case (let container?, nil): isKnown = try verification.container(path.account, container)
        case (let container?, let object?): isKnown = try verification.key(ObjectName(path.account, container, object))
        }
        // A listing that nobody could read says nothing about what there is.
        guard isKnown || verification.report.sums.unreadListings + verification.report.sums.fillingBuckets > 0 else {
            if let (bucket, snapshot) = path.container.flatMap(SnapshotName.split),
                try verification.bucketHead(path.account, bucket)?.snapshots.snapshot(addressedAs: snapshot) != nil
            {
                let name = String(decoding: path.account + "/".utf8 + bucket, as: UTF8.self)
                throw CommandError("a snapshot is checked with its bucket: verify \(name)")
            }
            throw CommandError("there is no \(path)")
        }
        verification.report.finish()
        return verification.report.sums.isSound
    }

    /// Each gives whether there is such a thing.
    private func account(_ account: [UInt8]) throws -> Bool {
        try rows(.account, account, []).forEach { _ = try container(account, $0.name) }
    }

    private func container(_ account: [UInt8], _ container: [UInt8]) throws -> Bool {
        guard walked.insert([account, container]).inserted else { return true }
        let isKnown = try rows(.container, account, container).forEach { _ = try object($0, account, container) }
        if isKnown, try bucketHead(account, container)?.base?.isForeign == true {
            report.addFilling(account, container)
        }
        // Most of a fork is in its parent, which its account may no longer list.
        guard let parent = try bucketHead(account, container)?.base?.parent else { return isKnown }
        if try missesSnapshot(parent) {
            report.add(
                ObjectName(account, container, []), [], [], problem: "the snapshot that it is a fork of is missing")
        } else {
            _ = try self.container(parent.account, parent.container)
        }
        return isKnown
    }

    /// An object with all its versions, also in snapshots and in a fork's parent.
    private func key(_ name: ObjectName, depth: UInt8 = 0) throws -> Bool {
        let container = try questions.head(name.account, name.container)
        var exists = try object(name, policy: Int(container?.policy ?? 0)).exists
        var prefixes = container?.value(of: "X-Versions-Enabled") == nil ? [] : [VersionName.prefix(of: name.object)]
        if container.flatMap({ BucketHistory(of: $0) }) != nil {
            prefixes += prefixes.map { KeptName.prefix + $0 } + [KeptName.prefix(of: name.object)]
        }
        for prefix in prefixes {
            var others = rows(.container, name.account, name.container)
            others.prefix = prefix
            _ = try others.forEach { if try object($0, name.account, name.container).exists { exists = true } }
        }
        if container?.base?.isForeign == true { report.addFilling(name.account, name.container) }
        guard let parent = container?.base?.parent, depth < BucketBase.maxDepth else { return exists }
        return try key(ObjectName(parent.account, parent.container, name.object), depth: depth + 1) || exists
    }

    func object(_ row: TableRow, _ account: [UInt8], _ container: [UInt8], depth: Int = 0) throws -> Outcome {
        let name = ObjectName(account, container, row.name)
        if let isSound = verified[hash(of: name)] { return Outcome(isSound: isSound) }
        return try object(name, policy: Int(row.policy), listed: row.timestamp, depth: depth)
    }

    /// - Parameter depth: the number of pointers that have led here.
    func object(_ name: ObjectName, policy: Int, listed: Timestamp? = nil, depth: Int = 0) throws -> Outcome {
        let hash = hash(of: name)
        guard depth < Self.maxDepth else { return Outcome() }
        guard hasRing(policy) else {
            guard verified[hash] == nil else { return Outcome(isSound: false) }
            report.add(name, [], [], problem: "its storage policy, number \(policy), is not in the cluster map")
            remember(hash, isSound: false)
            return Outcome(isSound: false)
        }
        if let isSound = verified[hash] {
            return Outcome(isSound: isSound, head: try resolve(name, policy: policy, depth: depth))
        }
        let (devices, replies) = try questions.ask(hash, in: .object(policy: policy)) { device in
            .verifyObject(ObjectAddress(device: device, policy: UInt8(policy), hash: hash))
        }
        let isAbsent = replies.allSatisfy { if case .absent = $0 { true } else { false } }
        guard listed != nil || !isAbsent, let own = CopyVerdict.judge(replies, listed: listed) else {
            return Outcome(exists: false)
        }
        let fragments = try questions.fragments(of: hash, policy: policy, verifying: true)
        let links: [(device: RingDevice, verdict: CopyVerdict)]
        do {
            links = try questions.links(of: hash, policy: policy, records: replies, verifying: true)
        } catch let error as UnknownBodyPolicy {
            report.add(name, devices, own, problem: error.description)
            remember(hash, isSound: false)
            return Outcome(isSound: false)
        }
        let verdicts = own + links.map(\.verdict) + fragments.map(\.verdict)
        // Pointers can lead back here.
        remember(hash, isSound: true)
        let found = try ReplicaQuestions.newest(replies).map { try follow($0, at: name, policy: policy, depth: depth) }
        report.add(
            name, devices + links.map(\.device) + fragments.map(\.device), verdicts, fragments: fragments.count,
            problem: found?.problem)
        let isSound = found?.problem == nil && verdicts.allSatisfy { $0 == .ok }
        remember(hash, isSound: isSound)
        return Outcome(isSound: isSound, head: found?.head)
    }

    private func remember(_ hash: PathHash, isSound: Bool) {
        if verified.count >= Self.maxRemembered { verified = [:] }
        verified[hash] = isSound
    }

    /// Waits for the ring of a new policy only once.
    func hasRing(_ policy: Int) -> Bool {
        if !unknownPolicies.contains(policy), (try? questions.ring(.object(policy: policy))) != nil { return true }
        unknownPolicies.insert(policy)
        return false
    }

    func policy(of name: ObjectName) throws -> Int {
        let container = [name.account, name.container]
        if let policy = name.ownPolicy.map({ Int($0) }) ?? policies[container] { return policy }
        if policies.count >= Self.maxRemembered { policies = [:] }
        let policy = try questions.policy(name.account, name.container)
        policies[container] = policy
        return policy
    }

    func hash(of name: ObjectName) -> PathHash {
        questions.identity.hasher.hash(account: name.account, container: name.container, object: name.object)
    }

    func rows(_ kind: TableKind, _ account: [UInt8], _ container: [UInt8]) -> MergedRows {
        let name = String(decoding: kind == .account ? account : account + "/".utf8 + container, as: UTF8.self)
        return MergedRows(questions: questions, kind: kind, account: account, container: container) {
            [report] device, verdict in
            report.addUnread(listing: name, device, verdict)
        }
    }
}
