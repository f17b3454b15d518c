import HostNetwork
import JSON
import PlatformKit

/// Decides which hosts run OVN's databases: the first one alone, and from three hosts on, three as a Raft cluster.
///
/// The first converts its databases. Only when it has reported that are the others added, so there is one founder.
/// Control nodes count as hosts here, even without guests, and take the places of others.
struct OVNMembers {
    private static let clusterSize = 3
    /// In seconds. A member that has changed so recently may still be joining.
    private static let settlingTime: Int64 = 90

    /// Hosts whose nodes have been removed from the cluster. OVN would keep them as gateways, and a last one would wait for them.
    let retired: [Entity]
    private let members: [Entity]
    private let isClustered: Bool
    /// The members that are down, or may still be joining.
    private let unsettled: [Entity]
    private let controlNodes: Set<String>
    /// Whether a control node could become a member.
    private let hasWaitingControlNode: Bool

    init(_ agents: [Entity], _ tx: Transaction, isInCluster: (_ node: String) -> Bool, controlNodes: Set<String>) {
        self.controlNodes = controlNodes
        // This node may not have heard yet of one that has just joined.
        retired = agents.filter { !Agents.isAlive($0, tx) && !isInCluster($0.text("node_id")) }
        let gone = Set(retired.map(\.id))
        let present = gone.isEmpty ? agents : agents.filter { !gone.contains($0.id) }
        members = present.filter { $0.flag("is_central") }
        let canCluster = present.count >= Self.clusterSize && present.allSatisfy { $0["ovn_servers"] != .null }
        isClustered = canCluster || members.contains { !$0.text("ovn_servers").isEmpty }
        let settled = Moment.text(tx.now - Self.settlingTime)
        unsettled = members.filter {
            !Agents.isAlive($0, tx) || $0.text("ovn_servers").isEmpty || $0.text("updated_at") >= settled
        }
        hasWaitingControlNode = present.contains {
            !$0.flag("is_central") && controlNodes.contains($0.text("node_id")) && $0["ovn_servers"] == ""
                && Agents.isAlive($0, tx)
        }
    }

    /// The member that gives its place to the control node that has sent a report.
    func displaced(by report: HostReport) -> Entity? {
        guard members.count == Self.clusterSize, unsettled.count <= 1, controlNodes.contains(report.nodeID),
            report.ovnServers == "", !report.usesSiteDatabases,
            !members.contains(where: { $0.text("host") == report.host })
        else { return nil }
        // The two that stay must work.
        return (unsettled.isEmpty ? members : unsettled).last { !controlNodes.contains($0.text("node_id")) }
    }

    /// Whether the host that has sent a report is to become a member.
    func admits(_ report: HostReport) -> Bool {
        guard !report.usesSiteDatabases, !members.contains(where: { $0.text("host") == report.host }) else {
            return false
        }
        let isFounded = members.contains { !$0.text("ovn_servers").isEmpty }
        guard !members.isEmpty else { return !report.isWitness }
        return isFounded && members.count < Self.clusterSize && report.ovnServers == ""
            && (controlNodes.contains(report.nodeID) || !hasWaitingControlNode)
    }

    var first: Entity? { members.first }

    var planned: [HostPlan.OVNMember] {
        (isClustered ? members : []).map {
            HostPlan.OVNMember(node: $0.text("node_id"), address: $0.text("address"), servers: $0.text("ovn_servers"))
        }
    }
}
