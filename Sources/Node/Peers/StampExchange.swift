import ClusterMap
import Daemon
import JSON
import LocalNode
import Membership
import RemoteCalls
import Synchronization

/// Has the node's neighbors remember when its disks were last in use, so that a node that is restored from a snapshot
/// as a whole learns how old they are (decision 85).
///
/// A node responds before it asks, and asks before it opens its disks. So of two nodes that start in any order, each
/// has the other's report before both serve.
package final class StampExchange: Sendable {
    /// The request and the response.
    private struct Message: StoredValue {
        let node: String
        /// Of the sender's disks.
        let stamps: DiskStamp.List
        /// What the sender remembers of the receiver's disks.
        let report: DiskStamp.List
    }

    private static let call = NodeCall<Message, Message>("node.disk-stamps", timeout: .seconds(2))
    /// On each side of a node, in the order of the map. Tombstones are purged only while every device responds, so
    /// any neighbor that has not gone back in time knows enough.
    private static let neighborsOnEachSide = 2

    private let member: MemberContext
    private let devices: DeviceSet
    /// The stamps that each neighbor has got last.
    private let delivered = Mutex<[String: DiskStamp.Table]>([:])
    private let responded = Wakeup()

    /// Makes the first exchange, which has to precede `DeviceSet.open`. Blocks for some seconds at most.
    package init(_ member: MemberContext, devices: DeviceSet, opening: [NodeDevice]) {
        self.member = member
        self.devices = devices
        if !member.map.peers.isEmpty { devices.stamps.recall(from: opening, clusterID: member.identity.clusterID) }
        member.calls.own.serve(Self.call) { [weak self] request in
            guard let self else { throw CommandError("the node is stopping") }
            let response = message(for: request.node, stamps: devices.stamps.inUse)
            receive(request)
            return response
        }
        // A link that has failed counts as down for a while, although that node may be starting too.
        for node in exchange() { member.map.reconnect(to: node) }
    }

    /// Sends new stamps to the neighbors, and repeats what has failed. Blocks.
    ///
    /// - Returns: the neighbors that have not responded.
    @discardableResult
    package func exchange() -> [String] {
        guard let map = member.map.map else { return [] }
        let neighbors = Self.neighbors(of: member.map.nodeID, in: map)
        devices.stamps.keep(neighbors: neighbors, devices: Set(neighbors.flatMap { ids(of: $0) }))
        let stamps = devices.stamps.inUse
        let due = delivered.withLock { delivered in
            delivered = delivered.filter { neighbors.contains($0.key) }
            return neighbors.filter { delivered[$0] != stamps }
        }
        let responses = Responses()
        for node in due {
            let request = Self.call.message(message(for: node, stamps: stamps))
            member.calls.send(request, to: node, timeout: Self.call.timeout) { [responded] response in
                responses.byNode.withLock { $0[node] = .some(response) }
                responded.change()
            }
        }
        let deadline = ContinuousClock.now + Self.call.timeout
        while case let seen = responded.changes, responses.byNode.withLock({ $0.count }) < due.count, .now < deadline {
            responded.wait(after: seen, nanoseconds: 100_000_000)
        }
        let received = responses.byNode.withLock { $0.compactMapValues { $0 } }
        for (node, response) in received {
            // A stale address may lead to another node.
            guard let message = try? Self.call.read(response), message.node == node else { continue }
            receive(message)
            delivered.withLock { $0[node] = stamps }
        }
        return due.filter { received[$0] == nil }
    }

    private final class Responses: Sendable {
        let byNode = Mutex<[String: CallResponse?]>([:])
    }

    private func message(for node: String, stamps: DiskStamp.Table) -> Message {
        let report = devices.stamps.remembered(of: ids(of: node))
        return Message(node: member.map.nodeID, stamps: DiskStamp.List(stamps), report: DiskStamp.List(report))
    }

    private func receive(_ message: Message) {
        let (stamps, report) = (message.stamps.table, message.report.table)
        let theirs = ids(of: message.node)
        devices.reopen(
            old: devices.stamps.receive(stamps.filter { theirs.contains($0.key) }, report: report, from: message.node))
    }

    private func ids(of node: String) -> Set<UInt16> {
        Set((member.map.map?.devices(of: node) ?? []).map { UInt16(truncatingIfNeeded: $0.id) })
    }

    /// Only nodes with devices have any.
    private static func neighbors(of node: String, in map: ClusterMap) -> Set<String> {
        let owners = Set(map.devices.map(\.node))
        let nodes = map.nodes.map(\.id).filter(owners.contains)
        guard let index = nodes.firstIndex(of: node) else { return [] }
        let offsets = -neighborsOnEachSide...neighborsOnEachSide
        return Set(offsets.map { nodes[(index + $0 + neighborsOnEachSide * nodes.count) % nodes.count] })
            .subtracting([node])
    }
}
