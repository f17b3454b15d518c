/// What a node knows about the other nodes without the database.
package protocol ClusterView: Sendable {
    /// The IDs of the nodes that vote on whether a host is lost. All nodes name the same ones.
    var voters: [String] { get }
    /// The voters and maybe further nodes. A host that reaches a majority of them is never declared lost for its silence.
    var observers: [String] { get }
    /// The setting `cloud.restart-servers`.
    var restartsServers: Bool { get }
    /// The settings `cloud.balance-servers` and `cloud.common-cpu`.
    var balancesServers: Bool { get }
    var usesCommonCPU: Bool { get }
    var nodesInMaintenance: Set<String> { get }

    /// Those of the nodes whose machines do not respond. Blocks for a few seconds at most.
    ///
    /// A machine that refuses the connection responds: its guests keep running while its node is stopped.
    func silentNodes(among nodes: [String]) -> Set<String>

    /// The same as each of some other nodes finds it; nothing for one that does not respond. Blocks alike.
    func silentNodes(among nodes: [String], probedBy others: [String]) -> [Set<String>]

    /// Those of the nodes whose machines are up, but run neither their node nor the export of a guest's disk. Blocks alike.
    func vacantNodes(among nodes: [String]) -> Set<String>
}

extension ClusterView {
    /// With fewer than three voters, those that are left after a loss are no majority.
    package var canDeclareHostsLost: Bool { restartsServers && voters.count >= 3 }

    package func isMajority(_ count: Int) -> Bool { count > voters.count / 2 }

    /// Whether the others may declare this node's host lost. Blocks for a few seconds at most.
    package func isCutOff() -> Bool {
        let observers = observers
        let silent = silentNodes(among: observers)
        return isMajority(silent.intersection(voters).count) && silent.count > observers.count / 2
    }

    /// Those of the nodes that the voter `own` has found silent for which a majority of the observers agree.
    package func confirmed(silent nodes: [String], by own: String) -> Set<String> {
        let observers = observers
        // The votes themselves then make that majority.
        guard observers != voters, !nodes.isEmpty else { return Set(nodes) }
        let reports = silentNodes(among: nodes, probedBy: observers.filter { $0 != own && !nodes.contains($0) })
        return Set(nodes.filter { node in 1 + reports.count { $0.contains(node) } > observers.count / 2 })
    }
}
