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
                return print(JSONValue(fields: ["destinations": reports.map(Self.json)]).text)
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
            JSONValue(fields: [
                "bucket": report.bucket, "remote": report.remote, "remote_bucket": report.remoteBucket,
                "backlog": report.backlog, "lag_seconds": report.lagSeconds, "failed_keys": report.failed,
                "lacks_kms_key": report.lacksKey, "scanning": report.isScanning,
                "problem": report.problem.isEmpty ? nil : report.problem,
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
                print(JSONValue(fields: ["destinations": destinations]).text)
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
            let rows = summary.findings.map { finding in
                let reason = finding.reason.isEmpty ? "" : ": \(finding.reason)"
                return [finding.difference.rawValue, "\(finding.key.debugDescription) \(finding.version)\(reason)"]
            }
            for line in TextTable(rows: rows).lines { print(line) }
            let unlisted = summary.differences - summary.findings.count
            if unlisted > 0 { print("... and \(unlisted) more") }
            print(
                "\(summary.destination): \(summary.versions) version(s) compared, \(summary.differences) difference(s), "
                    + "\(summary.onlyAtRemote) only at the remote.")
        }

        private static func json(_ summary: BucketComparison.Summary, queued: Int) -> JSONValue {
            let findings = summary.findings.map { finding in
                JSONValue(fields: [
                    "key": finding.key, "version": finding.version, "difference": finding.difference.rawValue,
                    "reason": finding.reason.isEmpty ? nil : finding.reason,
                ])
            }
            return JSONValue(fields: [
                "destination": summary.destination, "versions": summary.versions,
                "only_at_remote": summary.onlyAtRemote, "differences": summary.differences, "failed": summary.failed,
                "keys_queued": queued, "findings": findings,
            ])
        }
    }
}
