import Addressing
import PlatformKit
import ServiceAPI

/// The HAProxy processes of one load balancer that can be relied on.
struct ProxyState {
    /// Of the hosts that are reachable, or of all if none is.
    let processes: [BalancerProcess]
    private let ports: [PortView]
    private let hosts: Set<String>

    init(of balancer: LoadBalancer.ID, _ tx: Transaction) throws {
        ports = try ProxyPorts.all(of: balancer, tx)
        let all = Set(ports.map(\.boundHost))
        let reachable = try all.filter { try tx.count("agent", "host = ? AND unreachable_at IS NULL", $0) > 0 }
        let hosts = reachable.isEmpty ? all : reachable
        self.hosts = hosts
        processes = all.isEmpty ? [] : try BalancerProcess.all(of: balancer, tx).filter { hosts.contains($0.host) }
    }

    /// Where OVN sends the connections of a listener.
    func addresses(serving listener: Listener, on subnet: SubnetID) -> [IPAddress] {
        let serving = processes.filter { $0.listeners.contains(listener.id.text) }.map(\.host)
        return ports.filter { serving.contains($0.boundHost) }.flatMap(\.fixedIPs)
            .filter { $0.subnetID == subnet }.map(\.ipAddress).sorted()
    }

    /// Whether a member responds to any of them; `nil` until it has been checked.
    func isHealthy(_ member: Member) -> Bool? {
        let verdicts = processes.compactMap { $0.health[member.id.text] }
        return verdicts.isEmpty ? nil : verdicts.contains(true)
    }

    /// `nil` while a host has yet to carry out the last change.
    func provisioningStatus(of balancer: LoadBalancer) -> ProvisioningStatus? {
        let current = processes.filter { $0.serial == balancer.serial }
        if current.contains(where: \.hasFailed) { return .error }
        return !hosts.isEmpty && current.count == hosts.count ? .active : nil
    }
}
