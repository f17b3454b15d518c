import ArgumentParser
import ClusterMap
import Daemon
import Glibc
import Ring
import StorageWire

/// `ringfort rebalance`: what moves between the devices, how long it takes, and how fast it may.
struct RebalanceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rebalance",
        abstract: "Show, pause or throttle data movement between devices.",
        discussion: """
            After a node or device is added, drained or removed, the replicators move data to where the new rings \
            place it. Only one replica of a partition moves at a time. When that data has arrived, the cluster \
            automatically starts the moves that had to wait, until none are left. The cluster is never reported as \
            settled while a node is unreachable.

            Examples:
              ringfort rebalance status --data ./data --watch
              ringfort rebalance wait --data ./data
              ringfort rebalance pause --data ./data
              ringfort rebalance resume --data ./data
              ringfort rebalance pace 200 --data ./data
            """,
        subcommands: [Status.self, Wait.self, Pause.self, Resume.self, Pace.self])

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show how much data each device still has to move, and the estimated time.",
            discussion: """
                PARTITIONS is the number of partition replicas assigned to the device, and BEHIND is how many of them \
                are still backfilling. OBJECTS (including tombstones) and TABLES (container and account listings) \
                count items on the device that belong elsewhere and are not yet confirmed to be there; both are \
                counted per replica. SIZE comes from the index, and is an estimate if many objects are larger than 256 \
                KiB. RATE is the rate of the device's node.

                With --watch, the figures are printed every second until the cluster has settled, and the exit code is \
                then 0.

                Examples:
                  ringfort rebalance status --data ./data
                  ringfort rebalance status --data ./data --watch --timeout 3600 --json
                """)
        @OptionGroup var options: RunningStoreOptions
        @Flag(help: "Repeat every second until the cluster has settled; with --json, one line per update.") var watch = false
        @Option(
            help: "With --watch: exit with 1 after this long, in seconds or as 15m, 2h.",
            transform: OptionValues.seconds)
        var timeout: Double?

        func validate() throws {
            if let timeout {
                guard watch else { throw ValidationError("--timeout is for --watch") }
                guard timeout > 0 else { throw ValidationError("--timeout is a number of seconds above 0") }
            }
        }

        func run() throws {
            try options.ask { client in
                let report = try report(client)
                guard watch else {
                    if options.json { print(report.json.text) } else { report.show() }
                    return
                }
                try follow(report, client)
            }
        }

        private func follow(_ first: RebalanceReport, _ client: ClusterClient) throws {
            let began = MonotonicClock.system.nanoseconds
            let isTerminal = isatty(STDOUT_FILENO) == 1
            var report = first
            while true {
                if options.json {
                    print(String(decoding: report.json.encoded, as: UTF8.self))
                } else if isTerminal {
                    print("\u{1B}[H\u{1B}[2J", terminator: "")
                    report.show()
                } else {
                    print(report.summary)
                }
                // Where nobody reads it any more there is nothing to watch for.
                guard fflush(nil) == 0 else { throw ExitCode(1) }
                if report.settling.isDone { return }
                if let timeout, Double(MonotonicClock.system.nanoseconds - began) / 1e9 >= timeout {
                    throw CommandError(
                        "not settled after \(timeout) seconds: " + report.settling.obstacles.joined(separator: "; "))
                }
                sleep(1)
                report = try self.report(client)
            }
        }

        private func report(_ client: ClusterClient) throws -> RebalanceReport {
            let map = try client.newestMap()
            return RebalanceReport(map, statuses: try client.statuses(map), workers: try client.workers(map))
        }
    }

    struct Pause: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause",
            abstract: "Pause the replicators on all nodes until they are resumed, even across restarts.",
            discussion: """
                While they are paused, nothing is repaired or moved, and the cluster does not settle. Reads and writes \
                continue.

                Example: ringfort rebalance pause --data ./data
                """)
        @OptionGroup var options: WorkersCommand.StoreOptions

        func run() throws { try RebalanceCommand.change(.pause, options) }
    }

    struct Resume: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume",
            abstract: "Resume the replicators on all nodes.",
            discussion: "Example: ringfort rebalance resume --data ./data")
        @OptionGroup var options: WorkersCommand.StoreOptions

        func run() throws { try RebalanceCommand.change(.resume, options) }
    }

    struct Pace: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pace",
            abstract: "Limit the replication rate of each node.",
            discussion: """
                UNITS is objects per second per node (tables, for the replicator of listings); 0 means no limit.

                Example: ringfort rebalance pace 200 --data ./data
                """)
        @OptionGroup var options: WorkersCommand.StoreOptions
        @Argument(help: "Objects per second per node; 0 for no limit.") var units: Int64

        func validate() throws {
            guard units >= 0 else { throw ValidationError("a pace is a number of units per second, or 0 for no limit") }
        }

        func run() throws { try RebalanceCommand.change(.pace(units), options) }
    }

    private static func change(_ change: SetWorker.Change, _ options: WorkersCommand.StoreOptions) throws {
        try options.askNodes(
            RebalanceReport.workers.map { .setWorker(SetWorker(name: $0, change: change)) }, named: [])
    }
}
