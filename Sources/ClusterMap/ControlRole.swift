/// How a node takes part in the control plane that a cluster runs for its OpenStack services.
package enum ControlRole: String, Sendable {
    /// It runs etcd and PostgreSQL.
    case member
    /// It only uses them, and asks to become a member when one has been removed.
    case client

    package static let maxMembers = 3
}

extension ClusterMap {
    package var controlMembers: [MapNode] { nodes.filter { $0.controlRole == .member } }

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
