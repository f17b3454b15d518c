import JSON
import PlatformKit

extension Routes {
    /// The load balancer API.
    var balancing: [Route] {
        let (balancers, pools) = (resource(LoadBalancers.self, "/loadbalancers"), resource(Pools.self, "/pools"))
        var all = [balancers.list, createBalancer(balancers.create), balancers.show, balancers.update] + pools.all
        all += resource(Listeners.self, "/listeners").all + resource(HealthMonitors.self, "/healthmonitors").all
        all += resource(Members.self, "/pools/{parent}/members", in: (Pools.self, "pool_id")).all
        all += [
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
            Route("GET", "/providers", .anybody("get_provider")) { _ in
                Reply(200, ["providers": [["name": "ovn", "description": "Layer-4 load balancing in OVN"]]])
            },
        ]
        all += ["/status", "/statuses"].map {
            balancers.read($0) { Reply(200, try LoadBalancers.statusTree(of: $0, $2)) }
        }
        let missing = [
            ("GET", "/loadbalancers/{id}/stats"), ("GET", "/listeners/{id}/stats"),
            ("PUT", "/loadbalancers/{id}/failover"),
        ]
        all += missing.map { method, path in
            Route(method, path, .reader("get_loadbalancer")) { _ in
                throw Fault(501, "The ovn provider has no statistics and no failover.")
            }
        }
        // Clients list these before they create or clean up a load balancer. There are none.
        let empty = ["l7policies": "l7policies", "flavors": "flavors", "availabilityzones": "availability_zones"]
        all += empty.map { path, collection in
            Route("GET", "/" + path, .reader("get_loadbalancer")) { _ in
                Reply(200, .object([JSONMember(collection, .array([]))]))
            }
        }
        all += NetworkQuotas(context: context, defaults: NetworkQuotas.balancing).routes("/quotas", updateStatus: 202)
        // Octavia serves everything under both prefixes; gophercloud asks for quotas under the short one.
        let prefixed = ["/v2/lbaas", "/v2"].flatMap { prefix in
            all.map { route in
                route.prefixed(prefix) { call in try route.handler(call.with(body: OctaviaValues.normalized(call.body)))
                }
            }
        }
        return [versions((0...5).map { "v2.\($0)" }, at: "v2")] + prefixed
    }

    /// Responds with the whole tree, as Octavia does.
    private func createBalancer(_ create: Route) -> Route {
        create.prefixed("") { [context] call in
            guard let body = call.body["loadbalancer"] else { return try create.handler(call) }
            return try context.write(call) { tx in
                Reply(201, ["loadbalancer": try LoadBalancers.fullView(of: tx.create(LoadBalancers.self, body), tx)])
            }
        }
    }
}
