import ArgumentParser
import ClusterMap
import Glibc
import JSON

extension RebalanceCommand {
    /// `ringfort rebalance wait`
    struct Wait: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "wait", abstract: "Run the replicators now, and wait until all replicas agree.",
            discussion: """
                A write is acknowledged before its last replica has it. When this command exits with 0, every replica \
                of every object and listing has the writes that were acknowledged before it started, and no data is \
                left to move. Clients may keep writing. The exit code is 1 if a node does not respond, if a \
                replicator or the updater is paused, or after the timeout.

                Example: ringfort rebalance wait --timeout 2h --data ./data
                """)

        /// In this order, because each may leave listing rows for the next.
        private static let workers = ["object-replicator", "updater", "table-replicator"]
        /// Between two rounds of passes.
        private static let retryMicroseconds: useconds_t = 500_000

        @OptionGroup var options: RunningStoreOptions
        @Option(help: "How long to wait, in seconds or as 15m, 2h (default: 10m).", transform: OptionValues.seconds)
        var timeout = 600.0

        func validate() throws {
            guard timeout > 0 else { throw ValidationError("--timeout is a number of seconds above 0") }
        }

        func run() throws {
            try options.ask { cluster in
                let runner = try PassRunner(cluster, data: options.data, timeout: timeout)
                var obstacles: [String] = []
                repeat {
                    do { obstacles = try round(runner, cluster) } catch  where runner.isLate && !obstacles.isEmpty {
                        // The round before says more than that this one was cut short.
                        break
                    }
                    if obstacles.isEmpty { return }
                    usleep(Self.retryMicroseconds)
                } while !runner.isLate
                throw CommandError("the replicas do not agree yet: \(obstacles.joined(separator: "; "))")
            }
            print(options.json ? JSONValue(fields: ["agree": true]).text : "All replicas agree.")
        }

        /// Runs each worker once on all nodes, and returns what is left to do.
        private func round(_ runner: PassRunner, _ cluster: ClusterClient) throws -> [String] {
            let map = try cluster.newestMap()
            let failures = try Self.workers.flatMap { try runner.run($0, on: map.nodes) }
            let settling = Settling(map, statuses: try cluster.statuses(map))
            return failures + settling.obstacles + (settling.isExpected ? ["more partitions are waiting to move"] : [])
        }
    }
}
