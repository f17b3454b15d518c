import HostNetwork
import JSON
import PlatformKit

/// Decides which hosts run OVN's databases: the first one alone, and from three hosts on, three as a Raft cluster.
///
/// The first converts its databases. Only when it has reported that are the others added, so there is one founder.
struct OVNMembers {
    private static let clusterSize = 3

    /// Hosts whose nodes have been removed from the cluster. OVN would keep them as gateways, and a last one would wait for them.
    let retired: [Entity]
    private let members: [Entity]
    private let isClustered: Bool

    init(_ agents: [Entity], _ tx: Transaction, isInCluster: (_ node: String) -> Bool) {
        // This node may not have heard yet of one that has just joined.
        let present = agents.filter { isInCluster($0.text("node_id")) || Agents.isAlive($0, tx) }
        members = present.filter { $0.flag("is_central") }
        retired = agents.filter { agent in !present.contains { $0.id == agent.id } }
        let canCluster = present.count >= Self.clusterSize && present.allSatisfy { $0["ovn_servers"] != .null }
        isClustered = canCluster || members.contains { !$0.text("ovn_servers").isEmpty }
    }

    /// Whether the host that has sent a report is to become a member.
    func admits(_ report: HostReport) -> Bool {
        guard !report.usesSiteDatabases, !members.contains(where: { $0.text("host") == report.host }) else {
            return false
        }
        let isFounded = members.contains { !$0.text("ovn_servers").isEmpty }
        return members.isEmpty || isFounded && members.count < Self.clusterSize && report.ovnServers == ""
    }

    var first: Entity? { members.first }

    var planned: [HostPlan.OVNMember] {
        (isClustered ? members : []).map {
            HostPlan.OVNMember(node: $0.text("node_id"), address: $0.text("address"), servers: $0.text("ovn_servers"))
        }
    }
}
