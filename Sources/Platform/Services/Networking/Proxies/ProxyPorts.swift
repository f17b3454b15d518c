import PlatformKit
import SQL
import ServiceAPI

/// Chooses the hosts that run a load balancer's HAProxy, and keeps a port for each of them on each subnet that it needs.
struct ProxyPorts {
    /// Where a port is, or should be.
    private struct Place: Hashable {
        let host: String
        let subnet: SubnetID?
    }

    static let hostCount = 2
    private static let maxMemberSubnets = 10

    private let tree: BalancerTree
    private let tx: Transaction

    init(_ tree: BalancerTree, _ tx: Transaction) {
        self.tree = tree
        self.tx = tx
    }

    static func all(of balancer: LoadBalancer.ID, _ tx: Transaction) throws -> [PortView] {
        try tx.all(Ports.self, "device_id = ? AND device_owner = ?", balancer, DeviceOwner.proxy)
    }

    static func removeAll(of balancer: LoadBalancer.ID, _ tx: Transaction) throws {
        let ports = try all(of: balancer, tx)
        guard try !ports.isEmpty || !BalancerProcess.all(of: balancer, tx).isEmpty else { return }
        try tx.locks.require(Lock.traffic)
        for port in ports { try Ports.deleteManaged(port.id, tx) }
        try tx.rows.run("DELETE FROM balancer_process WHERE loadbalancer_id = ?", [balancer.sql])
    }

    /// Before a subnet is deleted: gives up the ports that are only kept for connections to former members.
    static func release(_ subnet: SubnetID, _ tx: Transaction) throws {
        let idle = """
            device_owner = ?2 AND id IN (SELECT port_id FROM allocation WHERE subnet_id = ?1)
            AND NOT EXISTS (SELECT 1 FROM member WHERE subnet_id = ?1)
            """
        for port in try tx.all(Ports.self, idle, subnet, DeviceOwner.proxy) {
            try Ports.deleteManaged(port.id, tx)
            try LoadBalancer.markChanged(ResourceID(port.deviceID), tx)
        }
    }

    /// `isRequested`: a user waits, and is told if no host can do it.
    func settle(isRequested: Bool) throws {
        let id = tree.balancer.id
        guard tree.hasProxiedParts else { return try Self.removeAll(of: id, tx) }
        let subnets = try subnets()
        let ports = try Self.all(of: id, tx)
        let hosts = try hosts(
            on: subnets, present: Set(ports.map(\.boundHost)), isRequested: isRequested)
        var missing = Set(hosts.flatMap { host in subnets.map { Place(host: host, subnet: $0.id) } })
        var hasChanged = false
        // A replaced process may still have connections to members on a subnet that the new one does not need.
        let serial = tree.balancer.serial
        let draining = try BalancerProcess.all(of: id, tx).filter { $0.isDraining || $0.serial != serial }.map(\.host)
        for port in ports {
            let host = port.boundHost
            guard missing.remove(Place(host: host, subnet: port.fixedIPs.first?.subnetID)) == nil,
                !hosts.contains(host) || !draining.contains(host)
            else { continue }
            try Ports.deleteManaged(port.id, tx)
            hasChanged = true
        }
        for host in hosts {
            for subnet in subnets where missing.contains(Place(host: host, subnet: subnet.id)) {
                let port = try Ports.createManaged(
                    DeviceOwner.proxy, device: id.text, on: subnet.networkID, project: "",
                    fixedIPs: [PortView.IPRequest(subnetID: subnet.id)], tx)
                try tx.set(Ports.self, port) {
                    $0.host = host
                    $0.vifType = .ovs
                }
            }
        }
        guard hasChanged || !missing.isEmpty else { return }
        try tx.locks.require(Lock.traffic)
        for process in try BalancerProcess.all(of: id, tx) where !hosts.contains(process.host) {
            try process.delete(in: tx.rows)
        }
        try tx.rows.run("UPDATE loadbalancer SET serial = serial + 1 WHERE id = ?", [id.sql])
        try tx.markPending(.loadBalancer, [id])
    }

    /// The VIP's, and those that members name where the project may have ports. Other members are reached by routing.
    private func subnets() throws -> [SubnetView] {
        let home = tree.balancer.vipSubnetID
        let project = tree.balancer.projectID
        let members = tree.proxiedPools.flatMap(tree.members(of:))
        let ids = Set(members.compactMap(\.requestedSubnet)).subtracting([home]).sorted()
        let others = try ids.map { try tx.get(Subnets.self, $0) }.filter { subnet in
            let network = try tx.get(Networks.self, subnet.networkID)
            return try network.projectID == project || RBACPolicies.isShared(network.id, with: project, tx)
        }
        guard others.count <= Self.maxMemberSubnets else {
            throw Fault.conflict("A load balancer's members are on at most \(Self.maxMemberSubnets) other subnets.")
        }
        return [try tx.get(Subnets.self, home)] + others
    }

    /// A host that should be left stays until enough others serve.
    private func hosts(on subnets: [SubnetView], present: Set<String>, isRequested: Bool) throws -> [String] {
        let networks = try subnets.map { try tx.get(Networks.self, $0.networkID) }
        let agents = try tx.all(Agent.self)
        let able = agents.filter { agent in
            agent.hasHAProxy == true && networks.allSatisfy { agent.reaches($0) }
        }
        // A host that has not said yet whether it has HAProxy may be about to.
        if isRequested, able.isEmpty, present.isEmpty, agents.contains(where: { $0.hasHAProxy != nil }) {
            throw Fault.conflict(
                "This needs HAProxy on a host that reaches the load balancer's networks, and there is none. "
                    + "An administrator can install the package haproxy.")
        }
        func order(_ host: String) -> (Int, UInt64) {
            (present.contains(host) ? 0 : 1, Agent.rank(of: host, for: tree.balancer.id.text))
        }
        let eligible = able.filter { agent in
            Self.isAvailable(agent, tx) && (agent.unreachableAt == nil || present.contains(agent.host))
        }
        let chosen = eligible.map(\.host).sorted { order($0) < order($1) }.prefix(Self.hostCount)
        let serving = Set(try BalancerProcess.all(of: tree.balancer.id, tx).filter { !$0.hasFailed }.map(\.host))
        let leaving = present.subtracting(chosen).filter { host in agents.contains { $0.host == host } }
        let resting = able.filter { $0.isAlive(tx) }.map(\.host).filter { !present.contains($0) }
        let spare = leaving.sorted() + (chosen.isEmpty && leaving.isEmpty ? resting.prefix(1) : [])
        return Array(chosen) + spare.prefix(Self.hostCount - chosen.count(where: serving.contains))
    }

    static func isAvailable(_ agent: Agent, _ tx: Transaction) -> Bool {
        agent.hasHAProxy == true && agent.adminStateUp && !agent.isInMaintenance
            && agent.isAlive(tx)
    }
}
