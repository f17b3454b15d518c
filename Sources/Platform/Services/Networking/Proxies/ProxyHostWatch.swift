import Daemon
import JSON
import PlatformKit
import SQL
import Synchronization

/// Keeps load balancers on hosts that work. Every node does this, so that no lease has to expire first.
///
/// OVN's own health checks cannot do it: they run on the host that they would have to find dead.
final class ProxyHostWatch: Sendable {
    /// In seconds: how long a host stays out after it was last silent, and between comparisons of everything.
    private static let (quarantine, repairInterval) = (10, 60)

    private let context: Context
    private let silent: @Sendable ([String]) -> Set<String>
    /// The hosts' states when all load balancers were last settled, and that time.
    private let settled = Mutex<(hosts: [String], at: Int64)>(([], 0))

    init(context: Context, silent: @escaping @Sendable ([String]) -> Set<String>) {
        (self.context, self.silent) = (context, silent)
    }

    func run(goesOn: () -> Bool) throws {
        try updateReachability()
        let now = context.world.clock.seconds
        let hosts = try context.read { tx in
            let agents = try tx.all(Agents.self).map { agent in
                "\(agent.id) \(ProxyPorts.isAvailable(agent, tx)) \(agent["unreachable_at"] == .null)"
            }
            // A load balancer leaves a host once its replacement serves.
            let surplus = "SELECT loadbalancer_id FROM balancer_process GROUP BY loadbalancer_id HAVING count(*) > "
            return try agents + tx.texts(surplus + "\(ProxyPorts.hostCount) ORDER BY loadbalancer_id")
        }
        let last = settled.withLock { $0 }
        guard hosts != last.hosts || !(0..<Int64(Self.repairInterval)).contains(now - last.at) else { return }
        let ids = try context.read { tx in
            try tx.texts(
                """
                SELECT device_id FROM port WHERE device_owner = ? UNION SELECT loadbalancer_id FROM listener
                WHERE is_proxied = 1 OR protocol = 'UDP' AND default_pool_id IN
                    (SELECT pool_id FROM healthmonitor WHERE type <> 'UDP-CONNECT')
                """, DeviceOwner.proxy)
        }
        for id in ids where goesOn() {
            // A subnet without a free address concerns one load balancer, which keeps the hosts that it has.
            do { try context.write { try Self.settle(id, $0) } } catch let fault as Fault where fault.status < 500 {}
        }
        settled.withLock { $0 = (hosts, now) }
    }

    static func settle(_ id: String, _ tx: Transaction) throws {
        guard let balancer = try tx.find(LoadBalancers.self, id) else { return try ProxyPorts.removeAll(of: id, tx) }
        try ProxyPorts(BalancerTree(balancer, tx), tx).settle(isRequested: false)
    }

    private func updateReachability() throws {
        // Of only two hosts, one that is left does not become the routers' gateway by itself.
        let watched = """
            (unreachable_at IS NOT NULL OR host IN (SELECT binding_host_id FROM port WHERE device_owner = ?)
            OR chassis <> '' AND (SELECT count(*) FROM agent WHERE chassis <> '') = 2)
            """
        let agents = try context.read { try $0.all(Agents.self, watched, DeviceOwner.proxy) }
        let lost = agents.isEmpty ? [] : silent(agents.map { $0.text("node_id") })
        /// The new value of `unreachable_at`. A host that has been silent must also have reported since.
        func mark(of agent: Entity, _ tx: Transaction) -> JSONValue {
            let (now, since) = (Int(tx.now), agent["unreachable_at"].integer)
            guard Agents.isAlive(agent, tx) else { return .integer(since ?? now) }
            if lost.contains(agent.text("node_id")) {
                return .integer(since.flatMap { now - $0 < Self.quarantine / 2 ? $0 : nil } ?? now)
            }
            return since.flatMap { now - $0 < Self.quarantine || agent.number("heartbeat") < $0 ? .integer($0) : nil }
                ?? .null
        }
        guard try context.read(nil, { tx in agents.contains { mark(of: $0, tx) != $0["unreachable_at"] } }) else {
            return
        }
        try context.write { tx in
            try tx.locks.requireWholeService()
            var returned: [String] = []
            for agent in try tx.all(Agents.self, watched, DeviceOwner.proxy) {
                let new = mark(of: agent, tx)
                try tx.rows.run(
                    "UPDATE agent SET unreachable_at = ? WHERE id = ?", [SQLValue(json: new), .text(agent.id)])
                guard (new == .null) != (agent["unreachable_at"] == .null) else { continue }
                if new == .null { returned.append(agent.text("host")) }
                try Agents.invalidate(agent, tx)
                try tx.markPending(.loadBalancer, Array(BalancerProcess.serials(on: agent.text("host"), tx).keys))
            }
            for host in returned { try BalancerProcess.removeSuperseded(on: host, tx) }
        }
    }
}
