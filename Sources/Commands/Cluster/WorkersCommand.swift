import ArgumentParser
import ClusterMap
import Daemon
import Encoding
import NIOCore
package import Ring
package import StorageWire

/// `ringfort workers`: what goes on in the background, and how fast it may.
struct WorkersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "workers",
        abstract: "Show, run, pause and throttle the background workers of a running store.",
        discussion: """
            Each worker has a state (idle between passes, running or paused), its progress, its rate over the last few \
            seconds, and a pace: its rate limit in units per second, or 0 for no limit. Changes persist across \
            restarts.

            Examples:
              ringfort workers --data ./data
              ringfort workers run lifecycle --wait --data ./data
              ringfort workers pause auditor --data ./data
              ringfort workers resume auditor --data ./data
              ringfort workers pace auditor 100000000 --data ./data
              ringfort workers pause auditor --data ./data --all
            """,
        subcommands: [List.self, Run.self, PauseWorkers.self, ResumeWorkers.self, Pace.self],
        defaultSubcommand: List.self)

    /// Where a store is, and the form of the answer.
    struct StoreOptions: ParsableArguments {
        @OptionGroup var location: DataOptions
        var data: String { location.path }

        @Flag(help: "Print the result as JSON.")
        var json = false

        /// Asks the process that runs on the directory, one question after the other.
        func ask(_ requests: [StorageRequest]) throws {
            let directory = ClusterDirectory(data)
            let identity = try directory.open()
            let node = try NodeFile.read(from: directory)
            let client = try NodeClient(of: directory, identity: identity)
            defer { client.close() }
            let answers = try requests.map {
                try WorkersCommand.reports(in: try client.ask($0, host: node.host, port: node.storagePort))
            }
            WorkersCommand.show([(nil, answers.flatMap { $0 })], json: json)
        }

        /// Asks several nodes of the cluster at once.
        ///
        /// - Parameter names: of nodes; all of them when there is none.
        /// - Throws: `CommandError` with the nodes that did not do it, after those that did are shown.
        func askNodes(_ requests: [StorageRequest], named names: [String]) throws {
            let directory = ClusterDirectory(data)
            let identity = try directory.open()
            let client = ClusterClient(
                client: try NodeClient(of: directory, identity: identity), node: try NodeFile.read(from: directory))
            defer { client.client.close() }
            let asked = try WorkersCommand.nodes(named: names, in: client.map()).map { node in
                (node, requests.map { client.client.begin($0, to: node) })
            }
            var found: [(node: String?, workers: [WorkerReport])] = []
            var failures: [String] = []
            for (node, replies) in asked {
                do {
                    let workers = try replies.flatMap { try WorkersCommand.reports(in: try $0.wait()) }
                    found.append((node.name, workers))
                } catch { failures.append("\(node.name): \(error)") }
            }
            WorkersCommand.show(found, json: json)
            guard failures.isEmpty else {
                throw CommandError("failed on \(failures.joined(separator: "; "))")
            }
        }
    }

    struct Options: ParsableArguments {
        @OptionGroup var store: StoreOptions

        @Flag(help: "Apply to all nodes in the cluster.")
        var all = false

        @Option(help: "Apply to the named node; repeat for several.")
        var node: [String] = []

        func validate() throws {
            guard !all || node.isEmpty else { throw ValidationError("--all and --node cannot be used together") }
        }

        func ask(_ requests: [StorageRequest]) throws {
            if all || !node.isEmpty { try store.askNodes(requests, named: node) } else { try store.ask(requests) }
        }
    }

    /// All nodes if `names` is empty.
    static func nodes(named names: [String], in map: ClusterMap) throws -> [MapNode] {
        if let name = names.first(where: { name in !map.nodes.contains { $0.name == name } }) {
            throw CommandError("there is no node \(name); there are \(map.nodes.map(\.name).joined(separator: ", "))")
        }
        return map.nodes.filter { names.isEmpty || names.contains($0.name) }
    }

    private static func reports(in reply: StorageReply) throws -> [WorkerReport] {
        switch reply {
        case .workers(let workers): return workers
        case .failed(let failure):
            throw CommandError(failure.detail.isEmpty ? "\(failure.reason)" : failure.detail)
        default: throw CommandError("the store sent an invalid response")
        }
    }

    /// - Parameter found: workers with the node that they are of, nil when there is only one.
    private static func show(_ found: [(node: String?, workers: [WorkerReport])], json: Bool) {
        if json {
            let workers = found.flatMap { node, workers in workers.map { $0.json(of: node) } }
            let value = JSONValue(fields: ["workers": workers])
            return print(value.text)
        }
        var table = TextTable("WORKER", "STATE", "DONE", "RATE", "PACE", "LEFT", "ERRORS", "DOING")
        for (node, workers) in found {
            if let node { table.add("\(node):") }
            for worker in workers {
                let total = worker.total.map { " of \(worker.amount($0))" } ?? ""
                table.add(
                    worker.name, worker.state, worker.amount(worker.done) + total, "\(worker.amount(worker.rate))/s",
                    worker.pace == 0 ? "no limit" : "\(worker.amount(worker.pace))/s",
                    worker.secondsLeft.map(Terminal.duration) ?? "-", "\(worker.errors)",
                    worker.errors > 0 && worker.activity.isEmpty ? worker.lastError : worker.activity)
            }
        }
        print(table)
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "Show the background workers.",
            discussion: "Example: ringfort workers list --data ./data --json (the same as JSON, for scripts)")
        @OptionGroup var options: Options

        func run() throws { try options.ask([.workers]) }
    }

    struct PauseWorkers: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause", abstract: "Pause workers until they are resumed, even across restarts.",
            discussion: """
                A worker pauses within a second, and later resumes where it stopped.

                Example: ringfort workers pause auditor --data ./data
                """)
        @Argument(help: "The names of workers.") var names: [String]
        @OptionGroup var options: Options

        func run() throws { try options.ask(names.map { .setWorker(SetWorker(name: $0, change: .pause)) }) }
    }

    struct ResumeWorkers: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume", abstract: "Resume paused workers.",
            discussion: "Example: ringfort workers resume auditor --data ./data")
        @Argument(help: "The names of workers.") var names: [String]
        @OptionGroup var options: Options

        func run() throws { try options.ask(names.map { .setWorker(SetWorker(name: $0, change: .resume)) }) }
    }

    struct Pace: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pace",
            abstract: "Set a worker's rate limit.",
            discussion: """
                The unit depends on the worker: bytes for the auditor. 0 means no limit.

                Examples:
                  ringfort workers pace auditor 33554432 --data ./data
                  ringfort workers pace auditor 0 --data ./data
                """)
        @Argument(help: "The name of a worker.") var name: String
        @Argument(help: "Units per second, such as 200, or 32MiB for a worker that counts bytes; 0 for no limit.")
        var pace: String
        @OptionGroup var options: Options

        func validate() throws {
            guard try OptionValues.size(pace) >= 0 else { throw ValidationError("a pace is a number of units per second, or 0 for no limit") }
        }

        func run() throws {
            if Int64(pace) == nil, let unit = try unit(), unit != WorkerUnit.bytes.rawValue {
                throw CommandError("\(name) counts \(unit), not bytes: give a plain number of \(unit) per second")
            }
            try options.ask([.setWorker(SetWorker(name: name, change: .pace(OptionValues.size(pace))))])
        }

        /// `nil` if this node has no such worker.
        private func unit() throws -> String? {
            let directory = ClusterDirectory(options.store.data)
            let client = try NodeClient(of: directory)
            defer { client.close() }
            let node = try NodeFile.read(from: directory)
            let workers = try WorkersCommand.reports(in: client.ask(.workers, host: node.host, port: node.storagePort))
            return workers.first { $0.name == name }?.unit
        }
    }
}

extension WorkerReport {
    var secondsLeft: Int64? {
        guard state == WorkerState.running.rawValue, let total, rate > 0 else { return nil }
        return max(0, total - done) / rate
    }

    fileprivate func amount(_ value: Int64) -> String {
        unit == WorkerUnit.bytes.rawValue ? Terminal.size(value) : "\(value)"
    }

    package func json(of node: String?) -> JSONValue {
        JSONValue(omittingNil: ["node": node]).adding([
            "name": name, "state": state, "activity": activity, "unit": unit, "done": done, "total": total,
            "rate": rate, "seconds_left": secondsLeft, "pace": pace, "errors": errors, "last_error": lastError,
            "last_pass": lastPass,
        ])
    }
}
