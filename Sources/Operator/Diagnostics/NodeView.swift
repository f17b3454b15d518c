package import ClusterMap
package import Daemon
package import JSON
package import LocalNode
import Membership
import NIOCore
package import StorageWire

/// One node and what it says.
package struct NodeView {
    package var node: MapNode
    /// `nil` when it can't be reached.
    package var standing: MapStanding?
    /// The id of the node that responds at its address instead.
    package var otherNode: String?
    /// It is the node that was asked for the map, and does not respond at the address that the map has for it.
    package var hasMoved = false
    /// Seconds that its clock is ahead.
    package var offset = 0.0
    package var status: NodeStatus?
    /// `nil` when it did not say.
    package var program: ProgramReport?
    /// Bytes that compression saves, by device.
    package var savedBytes: [UInt16: Int64] = [:]
    /// `nil` when it did not say.
    package var clock: NodeClock.Status?
    /// It runs a release before 1.0, and so reports nothing else.
    package var isOutdated = false

    /// Its data directory, for advice about commands that run there. `Survey` sets it if the node says.
    package var data = "DIR"

    package var programText: String { program?.text ?? (isOutdated ? "a release before 1.0" : "-") }

    package var hasWrongClock: Bool { abs(offset) > MapService.tolerableSkew }

    private static let patience = TimeAmount.seconds(3)

    /// Asks all nodes at once.
    package static func all(_ map: ClusterMap, _ client: ClusterClient) throws -> [NodeView] {
        let asked = map.nodes.map { node in
            let began = WallClock.system.ticks
            // By address alone, to learn who responds there, whatever its version.
            let standing = client.client.begin(
                .readMap(newerThan: .max), host: node.host, port: node.storagePort, timeout: Self.patience
            ).map { ($0, began, WallClock.system.ticks) }
            let program = client.client.begin(
                .program, to: node, timeout: Self.patience)
            let savings = client.client.begin(.savings, to: node, timeout: Self.patience)
            let clock = client.client.begin(
                .clock(confirms: false), to: node, timeout: Self.patience)
            return (node, standing, program, savings, clock)
        }
        let own = client.client.begin(
            .readMap(newerThan: .max), host: client.node.host, port: client.node.storagePort, timeout: Self.patience)
        let statuses = try client.statuses(map)
        return try asked.map { node, reply, program, savings, clock in
            var view = NodeView(node: node, status: statuses[node.id])
            let (answer, began, ended) = try reply.wait()
            if case .mapStanding(let standing) = answer {
                guard standing.node == Array(node.id.utf8) else {
                    return NodeView(node: node, otherNode: String(decoding: standing.node, as: UTF8.self))
                }
                view.standing = standing
                view.offset = ClockOffset.seconds(theirs: standing.clock, asked: began, answered: ended)
            } else if node.host != client.node.host || node.storagePort != client.node.storagePort,
                case .mapStanding(let standing) = try own.wait()
            {
                view.hasMoved = standing.node == Array(node.id.utf8)
            }
            if case .failed(let failure) = answer { view.isOutdated = failure == .outdatedPeer }
            if case .program(let report) = try program.wait() { view.program = report }
            if case .savings(let devices) = try savings.wait() {
                for device in devices { view.savedBytes[device.device] = device.bytes }
            }
            if case .clock(let status) = try clock.wait() { view.clock = status }
            return view
        }
    }
}

extension NodeView {
    package var json: JSONValue {
        node.json.adding([
            "reachable": standing != nil, "map_version": standing?.version,
            "clock_offset_seconds": standing == nil ? nil : offset, "program": program?.json,
        ])
    }
}

extension ProgramReport {
    /// For operators, as in "0.2.0 (build 9956c63bc7df)".
    package var text: String { build.isEmpty ? version : "\(version) (build \(build))" }

    fileprivate var json: JSONValue {
        JSONValue(fields: [
            "version": version, "build": build, "wire_oldest": wire.lowerBound.rawValue,
            "wire_newest": wire.upperBound.rawValue,
        ])
    }
}

extension DeviceStatus {
    package var json: JSONValue {
        JSONValue(fields: [
            "id": device, "name": name, "state": state, "total_bytes": totalBytes, "free_bytes": freeBytes,
            "objects": objects, "tombstones": tombstones, "rows": rows, "live_bytes": liveBytes,
            "garbage_bytes": garbageBytes, "queue_depth": queueDepth, "pending_updates": pendingUpdates,
            "quarantined": quarantined, "commits": commits, "committed_records": committedRecords,
            "behind_partitions": behindPartitions, "misplaced_objects": misplacedObjects,
            "misplaced_bytes": misplacedBytes, "misplaced_tables": misplacedTables,
            "settled": settledVersion < 0 ? nil : settledVersion,
        ])
    }
}
