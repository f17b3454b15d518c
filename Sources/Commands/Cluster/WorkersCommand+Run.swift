import ArgumentParser
import ClusterMap
import JSON
import StorageWire

extension WorkersCommand {
    /// `ringfort workers run`
    struct Run: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "run", abstract: "Start a pass of workers now, and optionally wait for its end.",
            discussion: """
                A worker that is in a pass starts another one after it. With --wait, the workers run one after the \
                other, and the command exits when passes that began after it have ended. The exit code is 1 if a \
                worker is unknown or paused, or if its pass fails or does not end in time.

                Examples:
                  ringfort workers run auditor --all --data ./data
                  ringfort workers run lifecycle --all --wait --timeout 1h --data ./data
                """)

        private static let defaultTimeout = 600.0

        @Argument(help: "The names of workers.") var names: [String]
        @OptionGroup var options: Options
        @Flag(help: "Wait until the passes have ended.") var wait = false
        @Option(
            help: "With --wait: how long to wait, in seconds or as 15m, 2h (default: 10m).",
            transform: OptionValues.seconds)
        var timeout: Double?

        func validate() throws {
            guard let timeout else { return }
            guard wait else { throw ValidationError("--timeout is for --wait") }
            guard timeout > 0 else { throw ValidationError("--timeout is a number of seconds above 0") }
        }

        func run() throws {
            let data = options.store.data
            try RunningStoreOptions(data: data).ask { cluster in
                let nodes = try chosen(from: cluster.map())
                let runner = try PassRunner(cluster, data: data, timeout: timeout ?? Self.defaultTimeout)
                let reports = options.all ? try cluster.workers(cluster.map()) : [:]
                for name in names {
                    let nodes = Self.running(name, among: nodes, reports.mapValues { $0.map(\.name) })
                    if !wait {
                        _ = try runner.start(name, on: nodes)
                    } else if case let failures = try runner.run(name, on: nodes), !failures.isEmpty {
                        throw CommandError("the pass failed: \(failures.joined(separator: "; "))")
                    }
                    if !options.store.json { print("\(wait ? "Finished" : "Started") a pass of \(name).") }
                }
                guard options.store.json else { return }
                let result = JSONValue(fields: ["workers": names, "nodes": nodes.map(\.name), "finished": wait])
                print(result.text)
            }
        }

        /// Leaves out the nodes that are known to lack a worker, such as those without the cloud, unless all do.
        private static func running(_ name: String, among nodes: [MapNode], _ workers: [String: [String]]) -> [MapNode]
        {
            let lacking = nodes.filter { workers[$0.id]?.contains(name) == false }
            guard lacking.count < nodes.count else { return nodes }
            for node in lacking { Terminal.say("Skipping \(node.name), which has no worker \(name).") }
            return nodes.filter { workers[$0.id]?.contains(name) != false }
        }

        private func chosen(from map: ClusterMap) throws -> [MapNode] {
            if options.all || !options.node.isEmpty { return try WorkersCommand.nodes(named: options.node, in: map) }
            guard let id = try MemberFile.open(ClusterDirectory(options.store.data))?.node, let node = map.node(id)
            else {
                throw CommandError("\(options.store.data) is not the directory of a node")
            }
            return [node]
        }
    }
}
