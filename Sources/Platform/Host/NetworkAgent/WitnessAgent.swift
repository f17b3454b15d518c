import Daemon
import Glibc
package import HostNetwork
package import Logging
package import PlatformKit
import Synchronization

/// Runs OVN's databases on a control node without guests, so that two hosts are enough for their Raft cluster.
package final class WitnessAgent: Sendable {
    private let configuration: AgentConfiguration
    private let links: NetworkAgent.Links
    private let hostSwitch: HostSwitch
    private let startedAt = WallClock.system.seconds
    private let state = Mutex<(cluster: OVNCluster?, plan: HostPlan?, certifiedAt: Int64)>((nil, nil, 0))
    private let hasJoined = Atomic(false)

    /// Whether this machine can be one.
    package static var isPossible: Bool {
        geteuid() == 0 && ["ovsdb-server", "ovn-northd"].allSatisfy(Command.isInstalled)
    }

    package init(_ configuration: AgentConfiguration, links: NetworkAgent.Links) {
        (self.configuration, self.links) = (configuration, links)
        hostSwitch = HostSwitch(directory: configuration.directory, nodeID: configuration.nodeID)
    }

    /// As `NetworkAgent.databases`.
    package var databases: OVNDatabases? {
        guard hasJoined.load(ordering: .relaxed) else { return nil }
        let daemons = hostSwitch.daemons
        return OVNDatabases(northbound: daemons.northbound, southbound: daemons.southbound, certificates: nil)
    }

    package var healthChecks: [HealthCheck] { hostSwitch.centralChecks }

    /// - Parameter isWanted: whether the node takes part now.
    package func chores(logger: Logger, isWanted: @escaping @Sendable () -> Bool) -> [Chore] {
        let agent = Chore("network-witness", everySeconds: NetworkAgent.reportInterval) { [self] _ in
            if isWanted() { try synchronize() }
        }
        return [agent, hostSwitch.daemons.watchdog(logger: logger)]
    }

    private func synchronize() throws {
        try state.withLock { state in
            let (node, directory, now) = (configuration.nodeID, configuration.directory, WallClock.system.seconds)
            var cluster =
                try state.cluster ?? OVNCluster(hostSwitch.daemons, node: node, address: configuration.address)
            defer {
                state.cluster = cluster
                hasJoined.store(cluster.hasJoined, ordering: .relaxed)
            }
            var report = HostReport(
                host: configuration.hostName, nodeID: node, chassis: "", address: "\(configuration.address)",
                tunnelAddress: "", physicalNetworks: [], underlayMTU: nil, usesSiteDatabases: false,
                startedAt: startedAt)
            report.ovnServers = cluster.servers
            let answer = Result { try links.report(report) }
            let fresh = try? answer.get()
            state.plan = fresh ?? state.plan
            if let members = state.plan?.ovnMembers, members.contains(where: { $0.node == node }) {
                mkdir(directory, 0o700)
                if abs(now - state.certifiedAt) > NetworkAgent.certificateInterval {
                    try links.writeCertificates(to: directory)
                    state.certifiedAt = now
                }
                hostSwitch.daemons.rotateLogs()
                try cluster.run(members, isFresh: fresh != nil, certificates: directory, now: now)
            } else if fresh != nil {
                try cluster.leave()
            }
            _ = try answer.get()
        }
    }
}
