package import ArgumentParser
package import ClusterMap
import Daemon
import Glibc
import Ring
import StorageWire

/// Options of the commands that ask the store that runs on a data directory.
package struct RunningStoreOptions: ParsableArguments {
    @OptionGroup package var location: DataOptions
    package var data: String { location.path }

    @Flag(help: "Print the result as JSON.")
    package var json = false

    package init() {}

    /// For a directory that is known already.
    package init(data: String) {
        // Swift 6.2 crashes on setting a wrapped property after `self.init()`.
        var options = Self()
        options.location = DataOptions(path: data)
        options.json = false
        self = options
    }

    /// Asks the node; its connections are closed at the end.
    package func ask<Result>(_ body: (ClusterClient) throws -> Result) throws -> Result {
        let directory = ClusterDirectory(data)
        let identity = try directory.open()
        let node = try NodeFile.read(from: directory)
        let client = ClusterClient(client: try NodeClient(of: directory, identity: identity), node: node)
        defer { client.client.close() }
        return try body(client)
    }

    /// A change of what proxies go by is waited for so long at most.
    private static let patience: UInt64 = 10_000_000_000
    private static let pause: useconds_t = 50_000

    /// Has the map changed, and waits until all nodes that can be reached go by it: who has the answer may count on it with any of them.
    package func apply(_ change: MapChange) throws -> (result: ChangeResult, unaware: [String]) {
        try ask { client -> (result: ChangeResult, unaware: [String]) in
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
    }

    /// The same, and prints the result.
    package func change(_ change: MapChange, _ done: String) throws {
        let (result, lines) = try apply(change, done)
        print(json ? result.json.text : lines.joined(separator: "\n"))
    }

    /// The same, and returns the text instead of printing it.
    package func apply(_ change: MapChange, _ done: String) throws -> (result: ChangeResult, lines: [String]) {
        let (result, unaware) = try apply(change)
        let late = "These nodes have not received the change yet: \(unaware.joined(separator: ", "))."
        return (result, ["\(done) (map version \(result.version))."] + (unaware.isEmpty ? [] : [late]))
    }
}

extension ChangeResult {
    /// What a command prints.
    package func print(_ done: String, json: Bool) {
        if json { return Swift.print(self.json.text) }
        let moves = zip(RingNames.first(moved.count), moved).map { "\($0) \($1)" }.joined(separator: ", ")
        Swift.print("\(done) (map version \(version)). Partition replicas to move: \(moves).")
        let (left, waiting) = (unmoved.reduce(0, +), resting.reduce(0, +))
        if left > 0 {
            Swift.print("\(left) are still on draining devices: only one replica of each partition moves at a time.")
        }
        if waiting > 0 {
            Swift.print(
                "\(waiting) partitions must wait: an earlier change moved them, and their data may still be in transit."
            )
        }
        if left + waiting > 0 {
            Swift.print("They will move automatically: `ringfort rebalance status --watch` shows the progress.")
        }
    }
}
