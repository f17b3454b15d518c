import ArgumentParser
import Ring
import StorageWire

/// `ringfort verify`: every copy of some objects, read and checked where it is.
struct VerifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Verify every replica of an object, or of all objects in a container or account.",
        discussion: """
            Each device reads its whole replica from disk, bypassing caches, and checks it; only the result crosses \
            the network. A replica is ok, missing, older (than the newest one), damaged or unreachable. Damaged \
            replicas are quarantined. The command prints the replicas that are not ok, or all of them with --json. The \
            exit code is 1 if any replica is not ok. The fragments of erasure-coded objects are checked too.

            Examples:
              ringfort verify AUTH_admin --data ./data
              ringfort verify AUTH_admin/photos --data ./data
              ringfort verify AUTH_admin/photos/cat.jpg --data ./data --json
            """)

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @Flag(help: "Print the result as JSON.")
    var json = false

    @Argument(
        help: "ACCOUNT, ACCOUNT/CONTAINER or ACCOUNT/CONTAINER/OBJECT. The account's AUTH_ prefix is optional.")
    var name: String

    func run() throws {
        guard let path = StorePath(name) else {
            throw ValidationError("\(name) is not ACCOUNT[/CONTAINER[/OBJECT]]")
        }
        let questions = try ReplicaQuestions(ClusterDirectory(data))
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
        guard verification.report.sums.isSound else { throw ExitCode(1) }
    }
}

/// Walks down from what was named to the objects below.
private struct Verification {
    let questions: ReplicaQuestions
    let report: VerifyReport

    private var hasher: PathHasher { questions.identity.hasher }

    /// Each gives whether there is such a thing.
    func account(_ account: [UInt8]) throws -> Bool {
        let rows = rows(.account, hasher.hash(account: account), Self.text(account))
        return try rows.forEach { _ = try container(account, $0.name) }
    }

    func container(_ account: [UInt8], _ container: [UInt8]) throws -> Bool {
        let hash = hasher.hash(account: account, container: container)
        let rows = rows(.container, hash, Self.text(account, container))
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
        report.add(
            Self.text(account, container, object), devices + fragments.map(\.device),
            verdicts + fragments.map(\.verdict), fragments: fragments.count)
        return true
    }

    private func rows(_ kind: TableKind, _ hash: PathHash, _ name: String) -> MergedRows {
        MergedRows(questions: questions, kind: kind, hash: hash) { device, verdict in
            report.addUnread(listing: name, device, verdict)
        }
    }

    private static func text(_ parts: [UInt8]...) -> String {
        String(decoding: Array(parts.joined(separator: [UInt8(ascii: "/")])), as: UTF8.self)
    }
}
