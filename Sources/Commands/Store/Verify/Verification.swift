package import LocalNode
import Ring
import StorageWire

/// Walks down from what was named to the objects below.
package struct Verification {
    let questions: ReplicaQuestions
    let report: VerifyReport

    private var hasher: PathHasher { questions.identity.hasher }

    /// Verifies everything at or below `path` and prints the report. Returns whether every copy is intact.
    package static func run(_ path: StorePath, in directory: ClusterDirectory, json: Bool) throws -> Bool {
        let questions = try ReplicaQuestions(directory)
        defer { questions.close() }
        let verification = Verification(
            questions: questions, report: VerifyReport(json: json) { questions.name(of: $0) })
        let isKnown: Bool
        switch (path.container, path.object) {
        case (nil, _): isKnown = try verification.account(path.account)
        case (let container?, nil): isKnown = try verification.container(path.account, container)
        case (let container?, let object?):
            let policy = try questions.policy(path.account, container)
            isKnown = try verification.object(path.account, container, object, policy: policy, listed: nil)
        }
        // A listing that nobody could read says nothing about what there is.
        guard isKnown || verification.report.sums.unreadListings > 0 else { throw CommandError("there is no \(path)") }
        verification.report.finish()
        return verification.report.sums.isSound
    }

    /// Each gives whether there is such a thing.
    func account(_ account: [UInt8]) throws -> Bool {
        let rows = rows(.account, account, [], Self.text(account))
        return try rows.forEach { _ = try container(account, $0.name) }
    }

    func container(_ account: [UInt8], _ container: [UInt8]) throws -> Bool {
        let rows = rows(.container, account, container, Self.text(account, container))
        return try rows.forEach {
            _ = try object(account, container, $0.name, policy: Int($0.policy), listed: $0.timestamp)
        }
    }

    func object(
        _ account: [UInt8], _ container: [UInt8], _ object: [UInt8], policy: Int, listed: Timestamp?
    ) throws -> Bool {
        let hash = hasher.hash(account: account, container: container, object: object)
        let (devices, replies) = try questions.ask(hash, in: .object(policy: policy)) { device in
            .verifyObject(ObjectAddress(device: device, policy: UInt8(policy), hash: hash))
        }
        let isAbsent = replies.allSatisfy { if case .absent = $0 { true } else { false } }
        guard listed != nil || !isAbsent, let verdicts = CopyVerdict.judge(replies, listed: listed) else {
            return false
        }
        let fragments = try questions.fragments(of: hash, policy: policy, verifying: true)
        let links = try questions.links(of: hash, policy: policy, records: replies, verifying: true)
        report.add(
            Self.text(account, container, object), devices + links.map(\.device) + fragments.map(\.device),
            verdicts + links.map(\.verdict) + fragments.map(\.verdict), fragments: fragments.count)
        return true
    }

    private func rows(_ kind: TableKind, _ account: [UInt8], _ container: [UInt8], _ name: String) -> MergedRows {
        MergedRows(questions: questions, kind: kind, account: account, container: container) { device, verdict in
            report.addUnread(listing: name, device, verdict)
        }
    }

    private static func text(_ parts: [UInt8]...) -> String {
        String(decoding: Array(parts.joined(separator: [UInt8(ascii: "/")])), as: UTF8.self)
    }
}
