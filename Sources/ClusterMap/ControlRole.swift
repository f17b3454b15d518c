/// How a node takes part in the control plane that a cluster runs for its OpenStack services.
package enum ControlRole: String, Codable, Sendable {
    /// It runs etcd and PostgreSQL.
    case member
    /// It only uses them, and asks to become a member when one has been removed.
    case client

    package static let maxMembers = 3
}

extension MapNode {
    /// Whether it is a hypervisor that leaves the OpenStack services to the control nodes.
    package var isAgentOnly: Bool { controlRole == .client && cloudDatabase == nil }

    package var hasCloudPort: Bool { cloudDatabase != nil || controlRole != nil }
}

extension ClusterMap {
    package var controlMembers: [MapNode] { nodes.filter { $0.controlRole == .member } }

    /// The nodes whose majority decides who has the virtual IP, and which hosts are lost.
    package var cloudVoters: [MapNode] {
        let members = controlMembers
        return members.count == ControlRole.maxMembers ? members : nodes.filter { $0.cloudDatabase != nil }
    }

    /// The voters, and two further nodes if there are that many, so that a host can tell the loss of two control nodes
    /// from being cut off itself.
    package var cloudObservers: [MapNode] {
        let (voters, further) = (cloudVoters, controlCandidates.prefix(2))
        return voters == controlMembers && further.count == 2 ? voters + further : voters
    }

    /// The clients in the order in which they take a free place: first those in a zone without a member.
    package var controlCandidates: [MapNode] {
        let (members, clients) = (controlMembers, nodes.filter { $0.controlRole == .client && !$0.isInMaintenance })
        let isNewZone = { (node: MapNode) in Self.zoneCount(members + [node]) > Self.zoneCount(members) }
        return clients.filter(isNewZone) + clients.filter { !isNewZone($0) }
    }

    /// The exchanges of a member for a client that would put the members into more zones.
    package var spreadingMoves: [(from: MapNode, to: MapNode)] {
        let members = controlMembers
        guard members.count == ControlRole.maxMembers, Self.zoneCount(members) < members.count else { return [] }
        return controlCandidates.flatMap { client in
            members.reversed().filter { member in
                Self.zoneCount(members.filter { $0 != member } + [client]) > Self.zoneCount(members)
            }.map { ($0, client) }
        }
    }

    package static func zoneCount(_ nodes: [MapNode]) -> Int { Set(nodes.map { [$0.region, $0.zone] }).count }

    mutating func moveControlRole(from: String, to: String) throws(MapRefusal) {
        let members = controlMembers
        guard let old = nodes.firstIndex(where: { $0.id == from && $0.controlRole == .member }),
            members.count == ControlRole.maxMembers
        else { throw MapRefusal("only one of three control nodes can give its role up") }
        guard let new = nodes.firstIndex(where: { $0.id == to && $0.controlRole == .client }) else {
            throw MapRefusal("the role can only go to another node that has --cloud-port and is no control node")
        }
        guard !nodes[new].isInMaintenance else { throw MapRefusal("\(nodes[new].name) is in maintenance") }
        (nodes[old].controlRole, nodes[new].controlRole) = (.client, .member)
    }

    /// A member stays one until it leaves. The first node that joins takes the one with the cloud's rows along.
    mutating func setControlPlane(_ joins: Bool, of id: String) throws(MapRefusal) {
        guard let index = nodes.firstIndex(where: { $0.id == id }) else {
            throw MapRefusal("this node is not in the cluster any more")
        }
        guard joins else { return nodes[index].controlRole = nil }
        if controlMembers.isEmpty, let founder = nodes.firstIndex(where: { $0.cloudDatabase == .sqlite }) {
            nodes[founder].controlRole = .member
        }
        guard nodes[index].controlRole != .member else { return }
        nodes[index].controlRole = controlMembers.count < ControlRole.maxMembers ? .member : .client
    }

    mutating func setMaintenance(_ isOn: Bool, of name: String) throws(MapRefusal) {
        guard let index = nodes.firstIndex(where: { $0.name == name }) else {
            throw MapRefusal("there is no node \(name)")
        }
        let isOtherMember = { (node: MapNode) in node.name != name && node.isInMaintenance }
        if isOn, nodes[index].controlRole == .member, let other = controlMembers.first(where: isOtherMember) {
            throw MapRefusal(
                "the control node \(other.name) is in maintenance, and the cloud needs two of its control nodes. "
                    + "Run `ringfort node maintenance \(other.name) off` first")
        }
        nodes[index].isInMaintenance = isOn
    }
}
