package import Access
package import ClusterMap
import Daemon
import NIOCore
import Ring
package import StorageWire

extension MapService {
    /// The new node's side of a join: has a member propose it, and learns the map that contains it. Blocks.
    ///
    /// `ask` sends one request to a member's storage port and waits for the reply. With `mayRename`, a name that
    /// another node has gets a suffix.
    package func join(
        as node: MapNode, devices: [NewDevice], token: JoinToken, answer: JoinAnswer, mayRename: Bool = false,
        ask: (StorageRequest, _ host: String, _ port: Int) throws -> StorageReply
    ) throws {
        let used = UsedToken(
            id: String(decoding: ByteText.hex(token.claim.id), as: UTF8.self), expiry: Int(token.claim.expiry),
            node: nodeID)
        var problem = "it has no members"
        for known in answer.members.prefix(5) {
            let address = "\(known.host):\(known.port)"
            guard case .map(_, let present) = try ask(.readMap(newerThan: 0), known.host, known.port) else {
                problem = "\(address) does not respond"
                continue
            }
            let map = try ClusterMap(decoding: Array(present.readableBytesView))
            var node = node
            if mayRename, map.nodes.contains(where: { $0.name == node.name && $0.id != node.id }) {
                node.name = node.name.prefix(57) + "-" + node.id.prefix(6)
            }
            let weight = map.usualWeight(ofNewDevices: devices.count)
            var weighted = devices
            for index in weighted.indices {
                weighted[index].weight = map.weight(ofSize: devices[index].disk.size) ?? weight
            }
            node.wireVersion = Int(WireVersion.spoken.upperBound.rawValue)
            node.joinsWith = .current
            let change = MapChange.addNode(node, devices: node.role.hasDevices ? weighted : [], token: used)
            switch try ask(.changeMap(ByteBuffer(bytes: change.json.encoded)), known.host, known.port) {
            case .mapChanged:
                guard case .map(let standing, let value) = try ask(.readMap(newerThan: 0), known.host, known.port)
                else { throw MembershipError("\(address) accepted this node and then became unreachable") }
                _ = try learn(standing.version, Array(value.readableBytesView))
                return
            case .failed(let failure) where failure.reason == .refused:
                throw MembershipError("the cluster rejected this node: \(failure.detail)")
            case .failed(let failure): problem = "\(address): \(failure.reason) \(failure.detail)"
            default: problem = "\(address) sent an invalid response"
            }
        }
        throw MembershipError(
            "cannot reach any cluster member on its storage port: \(problem). This node may have joined anyway: "
                + "run this command again")
    }
}

extension NodeRole {
    /// The role inside a token.
    package var tokenCode: UInt8 {
        switch self {
        case .storage: 1
        case .proxy: 2
        case .all: 3
        }
    }

    package init?(tokenCode: UInt8) {
        guard let role = NodeRole.allCases.first(where: { $0.tokenCode == tokenCode }) else { return nil }
        self = role
    }
}
