import HAProxy
import PlatformKit
import SQL
import ServiceAPI

/// The load balancers that a transaction has changed. What depends on several parts is settled once, at its end.
final class BalancerChanges {
    private var ids: Set<LoadBalancer.ID> = []

    /// Returns whether it is new.
    func insert(_ id: LoadBalancer.ID) -> Bool { ids.insert(id).inserted }

    func finish(_ tx: Transaction) throws {
        for id in ids.sorted() {
            guard let balancer = try tx.find(LoadBalancer.self, id) else {
                try ProxyPorts.removeAll(of: id, tx)
                continue
            }
            var tree = try BalancerTree(balancer, tx)
            try Self.check(tree)
            // A listener never goes back to OVN, which would end its connections and change the address that members see.
            let moving = tree.listeners.filter { !$0.isProxied && tree.needsProxy($0) }
            for listener in moving {
                try tx.rows.run("UPDATE listener SET is_proxied = 1 WHERE id = ?", [listener.id.sql])
            }
            if !moving.isEmpty { tree = try BalancerTree(balancer, tx) }
            try ProxyPorts(tree, tx).settle(isRequested: true)
        }
    }

    private static func check(_ tree: BalancerTree) throws {
        let servedByOVN = tree.listeners.filter { !$0.isProxied && !tree.needsProxy($0) }
        guard servedByOVN.allSatisfy({ $0.allowedClients.isEmpty }) else {
            throw Fault.invalid(
                "A UDP listener that OVN serves has no allowed_cidrs. Its members see the clients' addresses, "
                    + "so their security groups can do that.")
        }
        for pool in servedByOVN.flatMap(tree.pools(of:)) where tree.monitors[pool.id]?.type == .udpConnect {
            guard tree.members(of: pool).contains(where: \.hasOwnProbeTarget) else { continue }
            throw Fault.invalid(
                "OVN's UDP-CONNECT monitor cannot use a member's monitor_address or monitor_port. "
                    + "Use a TCP or HTTP monitor.")
        }
        let routed = tree.listeners.filter { !tree.policies(of: $0).isEmpty }.flatMap(tree.pools(of:))
        guard routed.reduce(0, { $0 + tree.members(of: $1).count }) <= SizeLimits.maxBackends else {
            throw SizeLimits.tooManyBackends
        }
    }
}
