import JSON
import PlatformKit
import SQL

/// Chooses the hosts that run a load balancer's HAProxy, and keeps a port for each of them on each subnet that it needs.
struct ProxyPorts {
    static let hostCount = 2
    private static let maxMemberSubnets = 10

    private let tree: BalancerTree
    private let tx: Transaction

    init(_ tree: BalancerTree, _ tx: Transaction) { (self.tree, self.tx) = (tree, tx) }

    static func all(of balancer: String, _ tx: Transaction) throws -> [Entity] {
        try tx.all(Ports.self, "device_id = ? AND device_owner = ?", balancer, DeviceOwner.proxy)
    }

    static func removeAll(of balancer: String, _ tx: Transaction) throws {
        let ports = try all(of: balancer, tx)
        guard try !ports.isEmpty || !BalancerProcess.all(of: balancer, tx).isEmpty else { return }
        try tx.locks.require(Lock.traffic)
        for port in ports { try Ports.deleteManaged(port.id, tx) }
        try tx.rows.run("DELETE FROM balancer_process WHERE loadbalancer_id = ?", [.text(balancer)])
    }

    /// Before a subnet is deleted: gives up the ports that are only kept for connections to former members.
    static func release(_ subnet: String, _ tx: Transaction) throws {
        let idle = """
            device_owner = ?2 AND id IN (SELECT port_id FROM allocation WHERE subnet_id = ?1)
            AND NOT EXISTS (SELECT 1 FROM member WHERE subnet_id = ?1)
            """
        for port in try tx.all(Ports.self, idle, subnet, DeviceOwner.proxy) {
            try Ports.deleteManaged(port.id, tx)
            try LoadBalancers.markChanged(port.text("device_id"), tx)
        }
    }

    /// `isRequested`: a user waits, and is told if no host can do it.
    func settle(isRequested: Bool) throws {
        let id = tree.balancer.id
        guard tree.hasProxiedParts else { return try Self.removeAll(of: id, tx) }
        let (subnets, ports) = (try subnets(), try Self.all(of: id, tx))
        let hosts = try hosts(
            on: subnets, present: Set(ports.map { $0.text("binding:host_id") }), isRequested: isRequested)
        var missing = Set(hosts.flatMap { host in subnets.map { [host, $0.id] } })
        var hasChanged = false
        // A replaced process may still have connections to members on a subnet that the new one does not need.
        let serial = tree.balancer.number("serial")
        let draining = try BalancerProcess.all(of: id, tx).filter { $0.isDraining || $0.serial != serial }.map(\.host)
        for port in ports {
            let host = port.text("binding:host_id")
            guard missing.remove([host, port.fixedIPs.first?.subnet ?? ""]) == nil,
                !hosts.contains(host) || !draining.contains(host)
            else { continue }
            try Ports.deleteManaged(port.id, tx)
            hasChanged = true
        }
        for host in hosts {
            for subnet in subnets where missing.contains([host, subnet.id]) {
                let port = try Ports.createManaged(
                    DeviceOwner.proxy, device: id, on: subnet.text("network_id"), project: "",
                    fixedIPs: [["subnet_id": subnet["id"]]], tx)
                try tx.set(Ports.self, port, ["binding:host_id": .string(host), "binding:vif_type": "ovs"])
            }
        }
        guard hasChanged || !missing.isEmpty else { return }
        try tx.locks.require(Lock.traffic)
        for process in try BalancerProcess.all(of: id, tx) where !hosts.contains(process.host) {
            try process.delete(in: tx.rows)
        }
        try tx.rows.run("UPDATE loadbalancer SET serial = serial + 1 WHERE id = ?", [.text(id)])
        try tx.markPending(.loadBalancer, [id])
    }

    /// The VIP's, and those that members name where the project may have ports. Other members are reached by routing.
    private func subnets() throws -> [Entity] {
        let (home, project) = (tree.balancer.text("vip_subnet_id"), tree.balancer.project)
        let members = tree.proxiedPools.flatMap(tree.members(of:)).filter { !$0.flag("is_subnet_inferred") }
        let ids = Set(members.compactMap { $0["subnet_id"].string }).subtracting([home]).sorted()
        let others = try ids.map { try tx.get(Subnets.self, $0) }.filter { subnet in
            let network = try tx.get(Networks.self, subnet.text("network_id"))
            return try network.project == project || RBACPolicies.isShared(network.id, with: project, tx)
        }
        guard others.count <= Self.maxMemberSubnets else {
            throw Fault.conflict("A load balancer's members are on at most \(Self.maxMemberSubnets) other subnets.")
        }
        return [try tx.get(Subnets.self, home)] + others
    }

    /// A host that should be left stays until enough others serve.
    private func hosts(on subnets: [Entity], present: Set<String>, isRequested: Bool) throws -> [String] {
        let networks = try subnets.map { try tx.get(Networks.self, $0.text("network_id")) }
        let agents = try tx.all(Agents.self)
        let able = agents.filter { agent in
            agent.flag("has_haproxy") && networks.allSatisfy { Agents.reaches(agent, $0) }
        }
        // A host that has not said yet whether it has HAProxy may be about to.
        if isRequested, able.isEmpty, present.isEmpty, agents.contains(where: { $0["has_haproxy"] != .null }) {
            throw Fault.conflict(
                "This needs HAProxy on a host that reaches the load balancer's networks, and there is none. "
                    + "An administrator can install the package haproxy.")
        }
        func order(_ host: String) -> (Int, UInt64) {
            (present.contains(host) ? 0 : 1, Agents.rank(of: host, for: tree.balancer.id))
        }
        let eligible = able.filter { agent in
            Self.isAvailable(agent, tx) && (agent["unreachable_at"] == .null || present.contains(agent.text("host")))
        }
        let chosen = eligible.map { $0.text("host") }.sorted { order($0) < order($1) }.prefix(Self.hostCount)
        let serving = Set(try BalancerProcess.all(of: tree.balancer.id, tx).filter { !$0.hasFailed }.map(\.host))
        let leaving = present.subtracting(chosen).filter { host in agents.contains { $0.text("host") == host } }
        let resting = able.filter { Agents.isAlive($0, tx) }.map { $0.text("host") }.filter { !present.contains($0) }
        let spare = leaving.sorted() + (chosen.isEmpty && leaving.isEmpty ? resting.prefix(1) : [])
        return Array(chosen) + spare.prefix(Self.hostCount - chosen.count(where: serving.contains))
    }

    static func isAvailable(_ agent: Entity, _ tx: Transaction) -> Bool {
        agent.flag("has_haproxy") && agent.flag("admin_state_up") && !agent.flag("is_in_maintenance")
            && Agents.isAlive(agent, tx)
    }
}
