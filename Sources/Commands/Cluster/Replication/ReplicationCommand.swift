import ArgumentParser
import ClusterMap
import Diagnostics
import Encoding
import Glibc
import Proxy
import Ring

/// `ringfort replication`: how far remotes are behind, and whether they have what they should.
struct ReplicationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replication", abstract: "Show, verify and repair the replication of buckets to remotes.",
        discussion: "Example: ringfort replication verify photos/albums --repair --data ./data",
        subcommands: [Status.self, Verify.self], defaultSubcommand: Status.self)

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show the backlog and lag of each bucket that replicates to a remote.",
            discussion: "Example: ringfort replication status --data ./data --json")
        @OptionGroup var options: RunningStoreOptions

        func run() throws {
            _ = try options.ask { try $0.map() }
            let reports = try ReplicationClient(data: options.data).reports()
            guard !options.json else {
                return print(JSONValue.object([JSONMember("destinations", .array(reports.map(Self.json)))]).text)
            }
            var table = TextTable("BUCKET", "DESTINATION", "BACKLOG", "LAG", "STATE")
            for report in reports {
                let activity = report.isScanning ? "scanning the bucket" : report.backlog > 0 ? "sending" : nil
                let states = [
                    report.problem.isEmpty ? activity : report.problem,
                    report.failed > 0 ? "\(report.failedText) key(s) failed, such as \(report.failedExample)" : nil,
                ].compactMap { $0 }
                let warning = report.lacksKey ? "; has replicas of SSE-KMS objects without SSE-KMS" : ""
                table.add(
                    report.bucket, report.destination, report.backlogText, Terminal.duration(report.lagSeconds),
                    (states.isEmpty ? "up to date" : states.joined(separator: "; ")) + warning)
            }
            print(table)
        }

        private static func json(_ report: ReplicationReport) -> JSONValue {
            .object([
                JSONMember("bucket", .string(report.bucket)), JSONMember("remote", .string(report.remote)),
                JSONMember("remote_bucket", .string(report.remoteBucket)),
                JSONMember("backlog", .integer(report.backlog)),
                JSONMember("lag_seconds", .integer(Int(report.lagSeconds))),
                JSONMember("failed_keys", .integer(report.failed)),
                JSONMember("lacks_kms_key", .bool(report.lacksKey)),
                JSONMember("scanning", .bool(report.isScanning)),
                JSONMember("problem", report.problem.isEmpty ? .null : .string(report.problem)),
            ])
        }
    }

    struct Verify: ParsableCommand, ProjectArgument {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "Compare a bucket with its remote copies, and optionally repair them.",
            discussion: """
                Lists both sides and checks that every version is at the remote, with its ETag and in its order. A \
                repair sends again what is missing. At the remote it deletes only surplus copies that this bucket's \
                replication made itself.

                The exit code is 1 if a difference remains.

                Example: ringfort replication verify photos/albums --repair --data ./data
                """)
        @OptionGroup var options: RunningStoreOptions
        @Argument(help: "ACCOUNT/BUCKET. The account's AUTH_ prefix is optional.") var bucket: String
        @Option(help: "Compare only with this remote.") var remote: String?
        @Flag(help: "Repair the differences, wait for that, and compare again.") var repair = false
        @Option(help: "Seconds to wait for the repair. It goes on in the background afterwards.") var wait: UInt32 = 600

        var auditedAccount: [UInt8]? { StorePath(bucket)?.account }

        func run() throws {
            guard let path = StorePath(bucket), let name = path.container, path.object == nil else {
                throw ValidationError("\(bucket) is not ACCOUNT/BUCKET")
            }
            let remotes = try Remote.all(in: options.ask { try $0.map() }.settings)
            let client = try ReplicationClient(data: options.data)
            func compare(repairs: Bool) throws -> [BucketComparison.Summary] {
                try client.compare(
                    account: path.account, bucket: name, remotes: remotes, only: remote, repairs: repairs)
            }
            let first = try compare(repairs: repair)
            let repaired = Set(first.filter { $0.queuedKeys > 0 }.map(\.destination))
            if !options.json { first.forEach(show) }
            var last = first
            if !repaired.isEmpty {
                try awaitRepair(of: path.description, at: repaired, client)
                last = try compare(repairs: false)
                if !options.json { last.forEach(show) }
            }
            if options.json {
                let destinations = last.map { summary in
                    Self.json(summary, queued: first.first { $0.destination == summary.destination }?.queuedKeys ?? 0)
                }
                print(JSONValue.object([JSONMember("destinations", .array(destinations))]).text)
            }
            if last.contains(where: { $0.differences > 0 }) { throw ExitCode.failure }
        }

        /// Waits until nothing is left that was queued before now. On a busy bucket the backlog is never empty.
        private func awaitRepair(of bucket: String, at destinations: Set<String>, _ client: ReplicationClient) throws {
            if !options.json { print("Waiting for the repair.") }
            Terminal.flush()
            let began = ContinuousClock.now
            while ContinuousClock.now < began + .seconds(wait) {
                sleep(1)
                let waited = (ContinuousClock.now - began).components.seconds
                let done = try client.reports().filter {
                    $0.bucket == bucket && ($0.backlog == 0 || $0.lagSeconds < waited)
                }
                if destinations.isSubset(of: done.map(\.destination)) { return }
            }
            if !options.json { print("The repair has not finished; `ringfort replication status` shows why.") }
        }

        private func show(_ summary: BucketComparison.Summary) {
            for finding in summary.findings {
                let reason = finding.reason.isEmpty ? "" : ": \(finding.reason)"
                print(
                    "\(finding.difference.rawValue.padded(15)) \(finding.key.debugDescription) \(finding.version)\(reason)"
                )
            }
            let unlisted = summary.differences - summary.findings.count
            if unlisted > 0 { print("... and \(unlisted) more") }
            print(
                "\(summary.destination): \(summary.versions) version(s) compared, \(summary.differences) difference(s), "
                    + "\(summary.onlyAtRemote) only at the remote.")
        }

        private static func json(_ summary: BucketComparison.Summary, queued: Int) -> JSONValue {
            let findings = summary.findings.map { finding in
                JSONValue.object([
                    JSONMember("key", .string(finding.key)), JSONMember("version", .string(finding.version)),
                    JSONMember("difference", .string(finding.difference.rawValue)),
                    JSONMember("reason", finding.reason.isEmpty ? .null : .string(finding.reason)),
                ])
            }
            return .object([
                JSONMember("destination", .string(summary.destination)),
                JSONMember("versions", .integer(summary.versions)),
                JSONMember("only_at_remote", .integer(summary.onlyAtRemote)),
                JSONMember("differences", .integer(summary.differences)),
                JSONMember("failed", .integer(summary.failed)),
                JSONMember("keys_queued", .integer(queued)), JSONMember("findings", .array(findings)),
            ])
        }
    }
}
