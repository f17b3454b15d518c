import JSON
import PlatformKit

/// The responses that show a whole load balancer.
extension BalancerTree {
    /// The view in the response to a creation, in which parts are whole instead of references.
    func fullView(_ tx: Transaction) throws -> JSONValue {
        func list(_ name: String, _ views: [JSONValue]) -> JSONMember { JSONMember(name, .array(views)) }
        let poolViews = try pools.map { pool in
            let monitor = try monitors[pool.id].map {
                JSONMember("healthmonitor", try tx.view(HealthMonitors.self, $0))
            }
            let views = try members(of: pool).map { try tx.view(Members.self, $0) }
            return try tx.view(Pools.self, pool).with([list("members", views)] + [monitor].compactMap(\.self))
        }
        let listenerViews = try listeners.map { listener in
            let views = try policies(of: listener).map { policy in
                try tx.view(L7Policies.self, policy).with([
                    list("rules", try rules(of: policy).map { try tx.view(L7Rules.self, $0) })
                ])
            }
            return try tx.view(Listeners.self, listener).with([list("l7policies", views)])
        }
        return try tx.view(LoadBalancers.self, balancer).with([
            list("listeners", listenerViews), list("pools", poolViews),
        ])
    }

    /// `GET /lbaas/loadbalancers/{id}/status`
    var statusView: JSONValue {
        func node(_ entity: Entity, _ more: [String] = [], _ children: [JSONMember] = []) -> JSONValue {
            .object(
                (["id", "name", "provisioning_status", "operating_status"] + more).map { JSONMember($0, entity[$0]) }
                    + children)
        }
        let nodes = listeners.map { listener in
            let pools = pools(of: listener).map { pool in
                let members = JSONMember(
                    "members", .array(members(of: pool).map { node($0, ["address", "protocol_port"]) }))
                let monitor = monitors[pool.id].map { JSONMember("health_monitor", node($0, ["type"])) }
                return node(pool, [], [members] + [monitor].compactMap(\.self))
            }
            let policies = policies(of: listener).map { policy in
                node(policy, ["action"], [JSONMember("rules", .array(rules(of: policy).map { node($0, ["type"]) }))])
            }
            return node(listener, [], [JSONMember("pools", .array(pools)), JSONMember("l7policies", .array(policies))])
        }
        return ["statuses": ["loadbalancer": node(balancer, [], [JSONMember("listeners", .array(nodes))])]]
    }
}
