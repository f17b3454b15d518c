import PlatformKit
import ServiceAPI

/// Whether a load balancer is deleted together with its listeners and pools.
struct DeleteBalancerQuery: Query {
    @Field(.trueUnlessNo) var cascade = false
}

/// Whether the members that a batch leaves out stay.
struct ReplaceMembersQuery: Query {
    @Field(.trueUnlessNo) var additiveOnly = false
}

/// The members that a pool is to have.
struct ReplaceMembersRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.entries(upTo: Member.maxPerPool)) var members: [Member]
}

/// A name that a load balancer's `provider` can have.
struct BalancerProviderView: ComputedItem {
    static let envelope: Envelope = "provider"
    static let filters = ["name"]

    var name = LoadBalancer.Provider.ovn
    var description = ""
}

extension Routes {
    /// The load balancer API.
    var balancing: [Route] {
        let listeners = resource(Listener.self, "/listeners")
        let reader = Rule.reader("get_loadbalancer")
        var all = [
            balancers.list, balancers.show, balancers.update,
            Route(.post, "/loadbalancers", balancers.rule("create"), 201, run: createBalancers),
            Route(.delete, "/loadbalancers/{id}", balancers.rule("delete"), .errors(412), run: deleteBalancer),
            Route(.put, "/loadbalancers/{id}/failover", reader, [202, .errors(501)], run: failOver),
            balancers.read("/status", run: statuses),
            balancers.read("/statuses", run: statuses),
            balancers.read("/stats", .errors(501), run: statistics),
            listeners.read("/stats", .errors(501)) { listener, _, tx in try TrafficView(of: [listener], tx) },
            Route(
                .put, "/pools/{id}/members", memberPools.rule("update_members"), [202, .errors(412)],
                run: replaceMembers),
            Route(.get, "/providers", .anybody("get_provider"), run: listBalancerProviders),
            Route(.get, "/flavors", reader, .returns("flavors"), run: listNone),
            Route(.get, "/availabilityzones", reader, .returns("availability_zones"), run: listNone),
        ]
        all += listeners.all + memberPools.all
        all += resource(Member.self, "/pools/{parent}/members").nested(in: Pool.self, \.poolID, column: "pool_id").all
        all += resource(HealthMonitor.self, "/healthmonitors").all
        all += resource(L7Policy.self, "/l7policies").all
        all +=
            resource(L7Rule.self, "/l7policies/{parent}/rules").nested(
                in: L7Policy.self, \.l7policyID, column: "l7policy_id"
            ).all
        all += NetworkQuotas(context: context, defaults: NetworkQuotas.balancing).routes("/quotas", updateStatus: 202)
        // Octavia serves everything under both prefixes; gophercloud asks for quotas under the short one.
        let prefixed = ["/v2/lbaas", "/v2"].flatMap { prefix in all.map { $0.prefixed(prefix, $0.handler) } }
        return [versions((0...27).map { "v2.\($0)" }, at: "v2")] + prefixed
    }

    private var balancers: ResourceRoutes<LoadBalancer> { resource(LoadBalancer.self, "/loadbalancers") }
    private var memberPools: ResourceRoutes<Pool> { resource(Pool.self, "/pools") }

    /// For a single one, responds with the whole tree, as Octavia does.
    private func createBalancers(_ call: Call, _ creation: Creation<LoadBalancer>) throws -> EitherResponse<
        LoadBalancer, [LoadBalancer]
    > {
        guard !creation.isBulk else { return try balancers.createAll(call, creation) }
        let request = try creation.requests[0].get()
        let certificates = try LoadBalancer.certificates(for: [request], call, context)
        let view = try context.write(call, certificates: certificates) { tx in
            try BalancerTree(tx.create(LoadBalancer.self, request), tx).fullView(tx)
        }
        return .first(view)
    }

    private func deleteBalancer(_ call: Call, _ query: DeleteBalancerQuery) throws -> NoContent {
        try balancers.write(call, "delete") { balancer, tx in
            let parts = try [Listener.table, Pool.table].map { try tx.count($0, "loadbalancer_id = ?", balancer.id) }
            guard parts == [0, 0] || query.cascade else {
                throw Fault.invalid("Cannot delete Load Balancer \(balancer.id) with children")
            }
            try tx.delete(LoadBalancer.self, balancer)
        }
        return .done
    }

    private func failOver(_ call: Call) throws -> NoContent {
        throw Fault(501, "There is no failover to ask for: a load balancer leaves a lost host by itself.")
    }

    private func statuses(of balancer: LoadBalancer, _ call: Call, _ tx: Transaction) throws -> BalancerStatusesView {
        try BalancerTree(balancer, tx).statusView
    }

    private func statistics(of balancer: LoadBalancer, _ call: Call, _ tx: Transaction) throws -> TrafficView {
        try TrafficView(of: tx.all(Listener.self, "loadbalancer_id = ?", balancer.id), tx)
    }

    private func replaceMembers(_ call: Call, _ query: ReplaceMembersQuery, _ request: Submitted<ReplaceMembersRequest>)
        throws -> NoContent
    {
        try memberPools.write(call, "update_members") { pool, tx in
            try Member.replace(in: pool, with: request.get().members, keepingOthers: query.additiveOnly, tx)
        }
        return .done
    }

    private func listBalancerProviders(_ call: Call, _ list: ComputedList<BalancerProviderView>) -> [Selected<
        BalancerProviderView
    >] {
        let views = LoadBalancer.Provider.allCases.map { provider in
            let text =
                provider.alwaysProxies ? "HAProxy for all TCP listeners" : "OVN where it suffices and HAProxy elsewhere"
            return BalancerProviderView(name: provider, description: text)
        }
        return list.select(from: views)
    }

    /// Clients list flavors and availability zones before they create or clean up a load balancer.
    private func listNone(_ call: Call) -> [EmptyDocument] { [] }
}
