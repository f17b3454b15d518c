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
        guard case .object(let members) = node.json else { return .null }
        return .object(
            members + [
                JSONMember("reachable", .bool(standing != nil)),
                JSONMember("map_version", standing.map { .integer(Int($0.version)) } ?? .null),
                JSONMember("clock_offset_seconds", standing == nil ? .null : .number(offset)),
                JSONMember("program", program.map(\.json) ?? .null),
            ])
    }
}

extension ProgramReport {
    /// For operators, as in "0.2.0 (build 9956c63bc7df)".
    package var text: String { build.isEmpty ? version : "\(version) (build \(build))" }

    fileprivate var json: JSONValue {
        .object([
            JSONMember("version", .string(version)), JSONMember("build", .string(build)),
            JSONMember("wire_oldest", .integer(Int(wire.lowerBound.rawValue))),
            JSONMember("wire_newest", .integer(Int(wire.upperBound.rawValue))),
        ])
    }
}

extension DeviceStatus {
    package var json: JSONValue {
        .object([
            JSONMember("id", .integer(Int(device))), JSONMember("name", .string(name)),
            JSONMember("state", .string(state)), JSONMember("total_bytes", .integer(Int(totalBytes))),
            JSONMember("free_bytes", .integer(Int(freeBytes))), JSONMember("objects", .integer(Int(objects))),
            JSONMember("tombstones", .integer(Int(tombstones))), JSONMember("rows", .integer(Int(rows))),
            JSONMember("live_bytes", .integer(Int(liveBytes))),
            JSONMember("garbage_bytes", .integer(Int(garbageBytes))),
            JSONMember("queue_depth", .integer(Int(queueDepth))),
            JSONMember("pending_updates", .integer(Int(pendingUpdates))),
            JSONMember("quarantined", .integer(Int(quarantined))), JSONMember("commits", .integer(Int(commits))),
            JSONMember("committed_records", .integer(Int(committedRecords))),
            JSONMember("behind_partitions", .integer(Int(behindPartitions))),
            JSONMember("misplaced_objects", .integer(Int(misplacedObjects))),
            JSONMember("misplaced_bytes", .integer(Int(misplacedBytes))),
            JSONMember("misplaced_tables", .integer(Int(misplacedTables))),
            JSONMember("settled", settledVersion < 0 ? .null : .integer(Int(settledVersion))),
        ])
    }
}
