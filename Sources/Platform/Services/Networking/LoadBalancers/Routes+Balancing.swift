import JSON
import PlatformKit

extension Routes {
    /// The load balancer API.
    var balancing: [Route] {
        let (balancers, pools) = (resource(LoadBalancers.self, "/loadbalancers"), resource(Pools.self, "/pools"))
        var all = [balancers.list, createBalancer(balancers.create), balancers.show, balancers.update] + pools.all
        all += resource(Listeners.self, "/listeners").all + resource(HealthMonitors.self, "/healthmonitors").all
        all += resource(Members.self, "/pools/{parent}/members", in: (Pools.self, "pool_id")).all
        all += resource(L7Policies.self, "/l7policies").all
        all += resource(L7Rules.self, "/l7policies/{parent}/rules", in: (L7Policies.self, "l7policy_id")).all
        all += [
            balancers.read("/stats") { balancer, _, tx in
                try ListenerTraffic.reply(for: tx.all(Listeners.self, "loadbalancer_id = ?", balancer.id), tx)
            },
            resource(Listeners.self, "/listeners").read("/stats") { try ListenerTraffic.reply(for: [$0], $2) },
            Route("PUT", "/loadbalancers/{id}/failover", .reader("get_loadbalancer")) { _ in
                throw Fault(501, "There is no failover to ask for: a load balancer leaves a lost host by itself.")
            },
            balancers.change("DELETE", "", "delete") { balancer, call, tx in
                let parts = try ["listener", "pool"].map { try tx.count($0, "loadbalancer_id = ?", balancer.id) }
                guard parts == [0, 0] || call.isWanted("cascade") else {
                    throw Fault.invalid("Cannot delete Load Balancer \(balancer.id) with children")
                }
                try tx.delete(LoadBalancers.self, balancer)
                return .done
            },
            pools.change("PUT", "/members", "update_members") { pool, call, tx in
                try Members.replace(in: pool, call, tx)
                return Reply(202)
            },
            Route("GET", "/providers", .anybody("get_provider")) { call in
                let own: JSONValue = ["name": "ovn", "description": "OVN where it suffices and HAProxy elsewhere"]
                let others: [JSONValue] = LoadBalancers.proxyProviders.map {
                    ["name": .string($0), "description": "HAProxy for all TCP listeners"]
                }
                return try ComputedList(collection: "providers", filters: ["name"]).reply([own] + others, to: call)
            },
        ]
        all += ["/status", "/statuses"].map {
            balancers.read($0) { Reply(200, try BalancerTree($0, $2).statusView) }
        }
        // Clients list these before they create or clean up a load balancer. There are none.
        let empty = ["flavors": "flavors", "availabilityzones": "availability_zones"]
        all += empty.map { path, collection in
            Route("GET", "/" + path, .reader("get_loadbalancer")) { _ in
                Reply(200, .object([JSONMember(collection, .array([]))]))
            }
        }
        all += NetworkQuotas(context: context, defaults: NetworkQuotas.balancing).routes("/quotas", updateStatus: 202)
        // Octavia serves everything under both prefixes; gophercloud asks for quotas under the short one.
        let prefixed = ["/v2/lbaas", "/v2"].flatMap { prefix in
            all.map { route in
                route.prefixed(prefix) { [context] call in
                    try route.handler(
                        context.certificates.fetching(for: call.with(body: OctaviaValues.normalized(call.body))))
                }
            }
        }
        return [versions((0...27).map { "v2.\($0)" }, at: "v2")] + prefixed
    }

    /// Responds with the whole tree, as Octavia does.
    private func createBalancer(_ create: Route) -> Route {
        create.prefixed("") { [context] call in
            guard let body = call.body["loadbalancer"] else { return try create.handler(call) }
            return try context.write(call) { tx in
                Reply(201, ["loadbalancer": try BalancerTree(tx.create(LoadBalancers.self, body), tx).fullView(tx)])
            }
        }
    }
}
