import ArgumentParser
import ClusterMap
import Daemon
import Glibc
import NIOCore
import Ring
import StorageWire

/// Options of the commands that ask the store that runs on a data directory.
struct RunningStoreOptions: ParsableArguments {
    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @Flag(help: "Print the result as JSON.")
    var json = false

    /// Asks the node; its connections are closed at the end.
    func ask<Result>(_ body: (ClusterClient) throws -> Result) throws -> Result {
        let directory = ClusterDirectory(data)
        let identity = try directory.open()
        let node = try NodeFile.read(from: directory)
        let client = ClusterClient(client: try NodeClient(identity: identity), node: node)
        defer { client.client.close() }
        return try body(client)
    }

    /// A change of what proxies go by is waited for so long at most.
    private static let patience: UInt64 = 10_000_000_000
    private static let pause: useconds_t = 50_000

    /// Has the map changed, and waits until all nodes that can be reached go by it: who has the answer may count on it with any of them.
    func change(_ change: MapChange, _ done: String) throws {
        let (result, unaware) = try ask { client in
            let result = try client.change(change)
            let map = try client.map()
            let end = MonotonicClock.system.nanoseconds + Self.patience
            while true {
                let statuses = try client.statuses(map)
                let isLate = statuses.values.contains { $0.ringsVersion < result.version }
                guard isLate, MonotonicClock.system.nanoseconds < end else {
                    let unaware = map.nodes.filter { (statuses[$0.id]?.ringsVersion ?? 0) < result.version }
                    return (result, unaware.map(\.name))
                }
                usleep(Self.pause)
            }
        }
        if json { return print(result.json.text) }
        print("\(done) (map version \(result.version)).")
        guard !unaware.isEmpty else { return }
        print("These nodes have not received the change yet: \(unaware.joined(separator: ", ")).")
    }
}

/// Asks a running node about its cluster, and has it changed.
struct ClusterClient {
    let client: NodeClient
    let node: NodeFile

    /// The newest map of the node.
    func map() throws -> ClusterMap {
        switch try client.ask(.readMap(newerThan: 0), host: node.host, port: node.storagePort) {
        case .map(_, let value):
            do { return try ClusterMap(decoding: Array(value.readableBytesView)) } catch {
                throw CommandError("the node's map can't be read: \(error)")
            }
        case .failed(let failure):
            throw CommandError("the store does not respond: \(failure.reason) \(failure.detail)")
        default: throw CommandError("the store sent an invalid response")
        }
    }

    /// The newest map of all nodes that answer: this one may not have heard of the last change yet.
    func newestMap() throws -> ClusterMap {
        var map = try map()
        let asked = map.nodes.map {
            client.begin(.readMap(newerThan: map.version), host: $0.host, port: $0.storagePort, timeout: .seconds(3))
        }
        for reply in asked {
            guard case .map(let standing, let value) = try reply.wait(), standing.version > map.version else {
                continue
            }
            map = try ClusterMap(decoding: Array(value.readableBytesView))
        }
        return map
    }

    /// Changes the map, and warns of failures that a policy with erasure coding no longer rides out.
    ///
    /// - Parameter other: the node that is to propose it, if not this one.
    func change(_ change: MapChange, by other: MapNode? = nil) throws -> ChangeResult {
        let known = (try? map().erasureWarnings) ?? []
        let result = try propose(change, by: other)
        for warning in (try? map().erasureWarnings) ?? [] where !known.contains(warning) {
            let line = "Warning: \(warning)\n"
            _ = write(STDERR_FILENO, line, line.utf8.count)
        }
        return result
    }

    private func propose(_ change: MapChange, by other: MapNode?) throws -> ChangeResult {
        let reply = try client.ask(
            .changeMap(ByteBuffer(bytes: change.json.encoded)), host: other?.host ?? node.host,
            port: other?.storagePort ?? node.storagePort,
            timeout: NodeClient.changeTimeout)
        switch reply {
        case .mapChanged(let bytes):
            guard let json = try? JSONValue(parsing: bytes.readableBytesView), let result = ChangeResult(json: json)
            else { throw CommandError("the store sent an invalid response") }
            return result
        case .failed(let failure) where failure.reason == .refused: throw CommandError(failure.detail)
        case .failed(let failure):
            throw CommandError("the operation failed: \(failure.reason) \(failure.detail)")
        default: throw CommandError("the store sent an invalid response")
        }
    }

    /// Refuses when a node runs a program from before `first`: it could not read the map, and would take part in nothing any more.
    ///
    /// - Parameter subject: what the older programs do not know.
    func checkPrograms(_ first: [Int], know subject: String) throws {
        let asked = try map().nodes.map {
            ($0.name, client.begin(.program, host: $0.host, port: $0.storagePort, timeout: .seconds(3)))
        }
        var old: [String] = []
        for (name, reply) in asked {
            switch try reply.wait() {
            case .program(let program):
                let version = program.version.split(separator: ".").prefix(2).map { Int($0) ?? 0 }
                if version.lexicographicallyPrecedes(first) { old.append(name) }
            case .failed(let failure) where failure.reason == .unsupported: old.append(name)
            default: throw CommandError("\(name) does not report its version: start it first, or remove it")
            }
        }
        guard old.isEmpty else {
            throw CommandError("these nodes do not support \(subject): \(old.joined(separator: ", ")). Upgrade them first")
        }
    }

    /// The state of the devices of each node that can be reached, by node id.
    func statuses(_ map: ClusterMap) throws -> [String: NodeStatus] {
        let asked = map.nodes.map {
            ($0.id, client.begin(.status, host: $0.host, port: $0.storagePort, timeout: .seconds(3)))
        }
        var statuses: [String: NodeStatus] = [:]
        for (id, reply) in asked {
            if case .status(let status) = try reply.wait() { statuses[id] = status }
        }
        return statuses
    }
}

extension ClusterClient {
    /// The background workers of each node that can be reached, by node id.
    func workers(_ map: ClusterMap) throws -> [String: [WorkerReport]] {
        let asked = map.nodes.map {
            ($0.id, client.begin(.workers, host: $0.host, port: $0.storagePort, timeout: .seconds(3)))
        }
        var workers: [String: [WorkerReport]] = [:]
        for (id, reply) in asked {
            if case .workers(let reports) = try reply.wait() { workers[id] = reports }
        }
        return workers
    }
}

extension ChangeResult {
    /// What a command prints.
    func print(_ done: String, json: Bool) {
        if json { return Swift.print(self.json.text) }
        let moves = zip(RingNames.first(moved.count), moved).map { "\($0) \($1)" }.joined(separator: ", ")
        Swift.print("\(done) (map version \(version)). Partition replicas to move: \(moves).")
        let (left, waiting) = (unmoved.reduce(0, +), resting.reduce(0, +))
        if left > 0 {
            Swift.print("\(left) are still on draining devices: only one replica of each partition moves at a time.")
        }
        if waiting > 0 {
            Swift.print(
                "\(waiting) partitions must wait: an earlier change moved them, and their data may still be in transit.")
        }
        if left + waiting > 0 {
            Swift.print("They will move automatically: `ringfort rebalance status --watch` shows the progress.")
        }
    }
}

extension ClusterMap {
    fileprivate var erasureWarnings: [String] {
        policies.indices.flatMap { index in weaknesses(ofPolicy: index).map { "Policy \(policies[index].name): \($0)" } }
    }
}
