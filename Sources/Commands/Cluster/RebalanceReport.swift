package import ClusterMap
import Encoding
package import Ring
package import StorageWire

/// What moves in a cluster at a moment: what is left to do for each device, how fast it goes, and how long it takes.
package struct RebalanceReport {
    /// One device with what its node's replicators do.
    struct Device {
        var settling: Settling.Device
        /// Objects and tables per second that the node's replicators bring and give.
        var rate: Int64
        /// Nil when nothing is left, or when nobody can tell.
        var secondsLeft: Int64?

        var left: Int64 { (settling.status?.misplacedObjects ?? 0) + (settling.status?.misplacedTables ?? 0) }
    }

    let version: UInt64
    let settling: Settling
    let devices: [Device]
    /// Of the cluster: the node that takes longest.
    let secondsLeft: Int64?
    let rate: Int64
    /// Nodes whose replicators an operator holds.
    let paused: [String]

    /// Whether all replicators rest between two passes.
    private let isResting: Bool
    /// Whether some replicas have no device to go to.
    private let lacksDevices: Bool

    static let workers = ["object-replicator", "table-replicator"]

    package init(_ map: ClusterMap, statuses: [String: NodeStatus], workers: [String: [WorkerReport]]) {
        version = map.version
        let growth = ReplicaGrowth(map)
        lacksDevices = growth.devicesLacking > 0 || map.policies.indices.contains(where: growth.lacksDevices)
        let settling = Settling(map, statuses: statuses)
        self.settling = settling
        let replicators = workers.mapValues { $0.filter { Self.workers.contains($0.name) } }
        let rates = replicators.mapValues { $0.reduce(0) { $0 + $1.rate } }
        rate = rates.values.reduce(0, +)
        paused = map.nodes.filter { replicators[$0.id]?.contains { $0.state == "paused" } ?? false }.map(\.name)
        isResting = replicators.values.allSatisfy { $0.allSatisfy { $0.state == "idle" } }
        // The devices of a node take turns: each is done when all before it are.
        var before: [String: Int64] = [:]
        devices = settling.devices.map { device in
            var view = Device(settling: device, rate: rates[device.node.id] ?? 0)
            guard view.left > 0 else { return view }
            before[device.node.id, default: 0] += view.left
            if view.rate > 0 { view.secondsLeft = (before[device.node.id] ?? 0) / view.rate + 1 }
            return view
        }
        // How many objects a partition has that a device has yet to get, only those know that give them.
        let isKnown = devices.allSatisfy { $0.settling.status != nil && ($0.left == 0 || $0.secondsLeft != nil) }
        secondsLeft = isKnown ? devices.compactMap(\.secondsLeft).max() : nil
    }

    private func sum(_ figure: (DeviceStatus) -> Int64) -> Int64 {
        devices.compactMap(\.settling.status).reduce(0) { $0 + figure($1) }
    }

    /// One line that says it all.
    package var summary: String {
        if settling.isDone, lacksDevices { return "nothing is moving, but some replicas wait for you to add devices" }
        if settling.isDone { return "settled: all data is in place" }
        let left =
            "\(sum(\.behindPartitions)) partitions behind, \(sum(\.misplacedObjects)) objects "
            + "(\(Terminal.size(sum(\.misplacedBytes)))) and \(sum(\.misplacedTables)) tables to move"
        let state: String
        if !paused.isEmpty {
            state = "paused on \(paused.joined(separator: ", "))"
        } else if settling.isSettled {
            state = "settled for these rings, waiting partitions move next"
        } else if devices.allSatisfy({ $0.left == 0 && $0.settling.status?.behindPartitions == 0 }) {
            state = "the replicators are running a final check"
        } else if isResting, secondsLeft == nil {
            state = "the replicators are idle until their next pass"
        } else {
            state = "\(rate)/s, " + (secondsLeft.map { "about \(Terminal.duration($0)) left" } ?? "remaining time unknown")
        }
        return "map version \(version): \(left); \(state)"
    }

    func show() {
        var table = TextTable(
            "DEVICE", "STATE", "PARTITIONS", "BEHIND", "OBJECTS", "SIZE", "TABLES", "RATE", "LEFT", "SETTLED")
        for device in devices {
            let status = device.settling.status
            func figure(_ value: (DeviceStatus) -> Int64) -> String { status.map { "\(value($0))" } ?? "-" }
            table.add(
                "\(device.settling.node.name)/\(device.settling.device.name)",
                status == nil ? "unknown" : device.settling.device.state.rawValue, "\(device.settling.partitions)",
                figure(\.behindPartitions), figure(\.misplacedObjects),
                status.map { Terminal.size($0.misplacedBytes) } ?? "-", figure(\.misplacedTables), "\(device.rate)/s",
                device.secondsLeft.map(Terminal.duration) ?? "-", device.settling.isSettled ? "yes" : "no")
        }
        print(table)
        for obstacle in settling.obstacles.prefix(Self.shownObstacles) { print("  \(obstacle)") }
        if settling.obstacles.count > Self.shownObstacles {
            print("  and \(settling.obstacles.count - Self.shownObstacles) more")
        }
        print(summary)
    }

    private static let shownObstacles = 10

    package var json: JSONValue {
        func figures(_ figure: ((DeviceStatus) -> Int64) -> Int64?) -> JSONValue {
            JSONValue(fields: [
                "behind_partitions": figure(\.behindPartitions), "misplaced_objects": figure(\.misplacedObjects),
                "misplaced_bytes": figure(\.misplacedBytes), "misplaced_tables": figure(\.misplacedTables),
            ])
        }
        let list = devices.map { device -> JSONValue in
            let settling = device.settling
            let head = JSONValue(fields: [
                "id": settling.device.id, "node": settling.node.name, "name": settling.device.name,
                "state": settling.device.state.rawValue, "partitions": settling.partitions,
            ])
            return head.merging(figures { value in settling.status.map(value) })
                .adding(["rate": device.rate, "seconds_left": device.secondsLeft, "settled": settling.isSettled])
        }
        let total = figures { sum($0) }.adding(["rate": rate, "seconds_left": secondsLeft])
        return JSONValue(fields: [
            "map_version": version, "settled": settling.isDone, "waiting": settling.isExpected,
            "lacks_devices": lacksDevices, "paused": paused, "obstacles": settling.obstacles, "devices": list,
            "total": total,
        ])
    }
}
