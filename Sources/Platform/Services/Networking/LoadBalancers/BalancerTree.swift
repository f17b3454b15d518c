import Addressing
import JSON
import PlatformKit

/// A load balancer with all its parts, and the decision which of them need HAProxy.
struct BalancerTree {
    let balancer: Entity
    let listeners, pools: [Entity]
    /// By the id of the pool.
    let monitors: [String: Entity]
    /// By the id of the parent.
    private let members, policies, rules: [String: [Entity]]

    init(_ balancer: Entity, _ tx: Transaction) throws {
        func parts(_ type: any Resource.Type) throws -> [Entity] {
            try tx.all(type, "loadbalancer_id = ?", balancer.id)
        }
        self.balancer = balancer
        (listeners, pools) = (try parts(Listeners.self), try parts(Pools.self))
        monitors = Dictionary(try parts(HealthMonitors.self).map { ($0.text("pool_id"), $0) }) { $1 }
        members = Dictionary(grouping: try parts(Members.self)) { $0.text("pool_id") }
        let ordered = try parts(L7Policies.self).sorted { $0.number("position") < $1.number("position") }
        policies = Dictionary(grouping: ordered) { $0.text("listener_id") }
        rules = Dictionary(grouping: try parts(L7Rules.self)) { $0.text("l7policy_id") }
    }

    func members(of pool: Entity) -> [Entity] { members[pool.id] ?? [] }
    func policies(of listener: Entity) -> [Entity] { policies[listener.id] ?? [] }
    func rules(of policy: Entity) -> [Entity] { rules[policy.id] ?? [] }
    func defaultPool(of listener: Entity) -> Entity? { pools.first { $0.id == listener.text("default_pool_id") } }

    /// The default pool, and those of its policies.
    func pools(of listener: Entity) -> [Entity] {
        let ids = Set(policies(of: listener).map { $0.text("redirect_pool_id") } + [listener.text("default_pool_id")])
        return pools.filter { ids.contains($0.id) }
    }

    /// Unless it is disabled.
    func monitor(of pool: Entity) -> Entity? { monitors[pool.id].flatMap { $0.flag("admin_state_up") ? $0 : nil } }

    /// Whether OVN alone cannot do what a listener asks for.
    func needsProxy(_ listener: Entity) -> Bool {
        // Only a new UDP listener goes there: the members of one that OVN serves may admit only their clients.
        guard listener.text("protocol") != "UDP" else {
            return LoadBalancers.proxyProviders.contains(balancer.text("provider"))
                && listener["provisioning_status"] == "PENDING_CREATE"
        }
        let isPlain =
            listener.text("protocol") == "TCP" && listener.number("connection_limit") <= 0
            && Listeners.allowedClients(of: listener).isEmpty
            && Listeners.timeouts.allSatisfy { listener.number($0.key) == $0.value }
        guard isPlain, !LoadBalancers.proxyProviders.contains(balancer.text("provider")) else { return true }
        guard let pool = defaultPool(of: listener) else { return false }
        let version = balancer.address("vip_address")?.version
        return pool.text("protocol") != "TCP" || !pool.text("lb_algorithm").hasPrefix("SOURCE_IP")
            || pool.flag("tls_enabled") || monitors[pool.id].map { $0.text("type") != "TCP" || version == 6 } == true
            || members(of: pool).contains {
                $0.number("weight") > 1 || $0.flag("backup") || Members.hasOwnProbeTarget($0)
                    || $0.address("address")?.version != version
            }
    }

    /// The pools whose members HAProxy serves, or checks for OVN.
    var proxiedPools: [Entity] {
        let ids = Set(
            listeners.flatMap { listener in
                pools(of: listener).filter { listener.flag("is_proxied") || isCheckedByProxy(udpPool: $0) }.map(\.id)
            })
        return pools.filter { ids.contains($0.id) }
    }

    var hasProxiedParts: Bool { listeners.contains { $0.flag("is_proxied") } || !proxiedPools.isEmpty }

    func isCheckedByProxy(udpPool pool: Entity) -> Bool {
        pool.text("protocol") == "UDP" && monitors[pool.id].map { $0.text("type") != "UDP-CONNECT" } == true
    }
}
