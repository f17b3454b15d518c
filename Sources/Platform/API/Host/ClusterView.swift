/// What a node knows about the other nodes without the database.
package protocol ClusterView: Sendable {
    /// The IDs of the nodes that vote on whether a host is lost. All nodes name the same ones.
    var voters: [String] { get }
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

    /// Those of the nodes whose machines are up, but run neither their node nor the export of a guest's disk. Blocks alike.
    func vacantNodes(among nodes: [String]) -> Set<String>
}

extension ClusterView {
    /// With fewer than three voters, those that are left after a loss are no majority.
    package var canDeclareHostsLost: Bool { restartsServers && voters.count >= 3 }

    package func isMajority(_ count: Int) -> Bool { count > voters.count / 2 }
}
