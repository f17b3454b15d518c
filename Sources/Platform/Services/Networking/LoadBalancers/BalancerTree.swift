import Addressing
import HAProxy
import PlatformKit
import ServiceAPI

/// A load balancer with all its parts, and the decision which of them need HAProxy.
struct BalancerTree {
    let balancer: LoadBalancer
    let listeners: [Listener]
    let pools: [Pool]
    let monitors: [Pool.ID: HealthMonitor]
    private let members: [Pool.ID: [Member]]
    private let policies: [Listener.ID: [L7Policy]]
    private let rules: [L7Policy.ID: [L7Rule]]

    init(_ balancer: LoadBalancer, _ tx: Transaction) throws {
        func parts<Part: LoadBalancerPart>(_ type: Part.Type) throws -> [Part] {
            try tx.all(type, "loadbalancer_id = ?", balancer.id)
        }
        self.balancer = balancer
        listeners = try parts(Listener.self)
        pools = try parts(Pool.self)
        monitors = Dictionary(try parts(HealthMonitor.self).map { ($0.poolID, $0) }) { $1 }
        members = Dictionary(grouping: try parts(Member.self)) { $0.poolID }
        let ordered = try parts(L7Policy.self).sorted { $0.position < $1.position }
        policies = Dictionary(grouping: ordered) { $0.listenerID }
        rules = Dictionary(grouping: try parts(L7Rule.self)) { $0.l7policyID }
    }

    func members(of pool: Pool) -> [Member] { members[pool.id] ?? [] }
    func policies(of listener: Listener) -> [L7Policy] { policies[listener.id] ?? [] }
    func rules(of policy: L7Policy) -> [L7Rule] { rules[policy.id] ?? [] }
    func defaultPool(of listener: Listener) -> Pool? { pools.first { $0.id == listener.defaultPoolID } }

    /// The default pool, and those of its policies.
    func pools(of listener: Listener) -> [Pool] {
        let ids = Set(policies(of: listener).map(\.redirectPoolID) + [listener.defaultPoolID])
        return pools.filter { ids.contains($0.id) }
    }

    /// Unless it is disabled.
    func monitor(of pool: Pool) -> HealthMonitor? { monitors[pool.id].flatMap { $0.isEnabled ? $0 : nil } }

    /// Whether OVN alone cannot do what a listener asks for.
    func needsProxy(_ listener: Listener) -> Bool {
        // Only a new UDP listener goes there: the members of one that OVN serves may admit only their clients.
        guard listener.protocol != .udp else {
            return balancer.provider.alwaysProxies
                && listener.basics.provisioningStatus == .pendingCreate
        }
        let isPlain =
            listener.protocol == .tcp && listener.connectionLimit <= 0
            && listener.allowedClients.isEmpty
            && listener.timeouts == Listener.Timeouts()
        guard isPlain, !balancer.provider.alwaysProxies else { return true }
        guard let pool = defaultPool(of: listener) else { return false }
        guard pool.protocol == .tcp, [.sourceAddress, .sourceAddressAndPort].contains(pool.algorithm), !pool.tlsEnabled
        else { return true }
        let version = balancer.vipAddress.version
        if let monitor = monitors[pool.id], monitor.type != .tcp || version == 6 { return true }
        return members(of: pool).contains {
            $0.weight > 1 || $0.backup || $0.hasOwnProbeTarget || $0.address.ip.version != version
        }
    }

    /// The pools whose members HAProxy serves, or checks for OVN.
    var proxiedPools: [Pool] {
        let ids = Set(
            listeners.flatMap { listener in
                pools(of: listener).filter { listener.isProxied || isCheckedByProxy(udpPool: $0) }.map(\.id)
            })
        return pools.filter { ids.contains($0.id) }
    }

    var hasProxiedParts: Bool { listeners.contains { $0.isProxied } || !proxiedPools.isEmpty }

    func isCheckedByProxy(udpPool pool: Pool) -> Bool {
        pool.protocol == .udp && monitors[pool.id].map { $0.type != .udpConnect } == true
    }
}
