import HostNetwork
import PlatformKit
import ServiceAPI

/// Decides which hosts run OVN's databases: the first one alone, and from three hosts on, three as a Raft cluster.
///
/// The first converts its databases. Only when it has reported that are the others added, so there is one founder.
/// Control nodes count as hosts here, even without guests, and take the places of others.
struct OVNMembers {
    private static let clusterSize = 3
    /// In seconds. A member that has changed so recently may still be joining.
    private static let settlingTime: Int64 = 90

    /// Hosts whose nodes have been removed from the cluster. OVN would keep them as gateways, and a last one would wait for them.
    let retired: [Agent]
    private let members: [Agent]
    private let isClustered: Bool
    /// The members that are down, or may still be joining.
    private let unsettled: [Agent]
    private let controlNodes: Set<String>
    /// Whether a control node could become a member.
    private let hasWaitingControlNode: Bool

    init(_ agents: [Agent], _ tx: Transaction, isInCluster: (_ node: String) -> Bool, controlNodes: Set<String>) {
        self.controlNodes = controlNodes
        // This node may not have heard yet of one that has just joined.
        retired = agents.filter { !$0.isAlive(tx) && !isInCluster($0.nodeID) }
        let gone = Set(retired.map(\.id))
        let present = gone.isEmpty ? agents : agents.filter { !gone.contains($0.id) }
        members = present.filter(\.isCentral)
        let canCluster = present.count >= Self.clusterSize && present.allSatisfy { $0.ovnServers != nil }
        isClustered = canCluster || members.contains(where: \.isInRaftCluster)
        let settled = Moment.text(tx.now - Self.settlingTime)
        unsettled = members.filter {
            !$0.isAlive(tx) || !$0.isInRaftCluster || $0.common.updatedAt >= settled
        }
        hasWaitingControlNode = present.contains {
            !$0.isCentral && controlNodes.contains($0.nodeID) && $0.ovnServers == ""
                && $0.isAlive(tx)
        }
    }

    /// The member that gives its place to the control node that has sent a report.
    func displaced(by report: HostReport) -> Agent? {
        guard members.count == Self.clusterSize, unsettled.count <= 1, controlNodes.contains(report.nodeID),
            report.ovnServers == "", !report.usesSiteDatabases,
            !members.contains(where: { $0.host == report.host })
        else { return nil }
        // The two that stay must work.
        return (unsettled.isEmpty ? members : unsettled).last { !controlNodes.contains($0.nodeID) }
    }

    /// Whether the host that has sent a report is to become a member.
    func admits(_ report: HostReport) -> Bool {
        guard !report.usesSiteDatabases, !members.contains(where: { $0.host == report.host }) else {
            return false
        }
        let isFounded = members.contains(where: \.isInRaftCluster)
        guard !members.isEmpty else { return !report.isWitness }
        return isFounded && members.count < Self.clusterSize && report.ovnServers == ""
            && (controlNodes.contains(report.nodeID) || !hasWaitingControlNode)
    }

    var first: Agent? { members.first }

    var planned: [HostPlan.OVNMember] {
        (isClustered ? members : []).map {
            HostPlan.OVNMember(node: $0.nodeID, address: $0.address, servers: $0.ovnServers ?? "")
        }
    }
}
