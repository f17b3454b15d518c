import PlatformKit
import ServiceAPI

/// The networking API (Neutron 2.0) and the load balancer API (Octavia 2).
struct Routes: Sendable {
    let context: Context

    var networking: [Route] {
        let agents = resource(Agent.self, "/agents", admin: true)
        let groups: [[Route]] = [
            core, routing, security, qos, [agents.list, agents.show, agents.update, agents.delete],
            Discovery.routes, PortBindings.routes(context), Reports(context: context).routes,
            IPAvailability(context: context).routes, SavedPortHandlers(context: context).routes,
            NetworkQuotas(context: context, defaults: NetworkQuotas.networking).routes("/quotas", updateStatus: 200),
        ]
        return [versions(["v2.0"], at: "v2.0/")] + groups.joined().map { $0.prefixed("/v2.0", $0.handler) }
    }

    private var core: [Route] {
        let pools = resource(SubnetPools.self, "/subnetpools")
        let trunks = resource(Trunks.self, "/trunks")
        let standard = [
            resource(Networks.self, "/networks").tagged, resource(Subnets.self, "/subnets").tagged,
            resource(Ports.self, "/ports").tagged, pools.tagged, trunks.tagged,
            resource(AddressScopes.self, "/address-scopes").all,
        ]
        let others: [Route] = [
            pools.action(.put, "/add_prefixes", "update", run: SubnetPools.addPrefixes),
            pools.action(.put, "/remove_prefixes", "update", run: SubnetPools.removePrefixes),
            trunks.action(.put, "/add_subports", "update", .returns(.bare), run: Trunks.addSubports),
            trunks.action(.put, "/remove_subports", "update", .returns(.bare), run: Trunks.removeSubports),
            trunks.read("/get_subports") { trunk, _, _ in TrunkSubports { $0.subPorts = trunk.subPorts } },
        ]
        return standard.joined() + others
    }

    private var routing: [Route] {
        let routers = resource(Routers.self, "/routers")
        let forwardings = resource(PortForwardings.self, "/floatingips/{parent}/port_forwardings")
            .nested(in: FloatingIPs.self, \.floatingIPID, column: "floatingip_id")
        let others: [Route] = [
            routers.action(.put, "/add_router_interface", "add_interface", run: Routers.addInterface),
            routers.action(.put, "/remove_router_interface", "remove_interface", run: Routers.removeInterface),
            routers.action(.put, "/add_extraroutes", "add_extraroutes", run: Routers.addRoutes),
            routers.action(.put, "/remove_extraroutes", "remove_extraroutes", run: Routers.removeRoutes),
        ]
        return routers.tagged + resource(FloatingIPs.self, "/floatingips").tagged + forwardings.all + others
    }

    private var security: [Route] {
        let groups = resource(AddressGroups.self, "/address-groups")
        let standard = [
            resource(SecurityGroups.self, "/security-groups").tagged,
            resource(SecurityGroupRules.self, "/security-group-rules").withoutUpdate,
            resource(DefaultSecurityGroupRules.self, "/default-security-group-rules", admin: true).withoutUpdate,
            resource(RBACPolicies.self, "/rbac-policies").all, groups.all,
        ]
        let others: [Route] = [
            groups.action(.put, "/add_addresses", "add_addresses", run: AddressGroups.addAddresses),
            groups.action(.put, "/remove_addresses", "remove_addresses", run: AddressGroups.removeAddresses),
        ]
        return standard.joined() + others
    }

    private var qos: [Route] {
        let policies = resource(QoSPolicies.self, "/qos/policies", admin: true)
        let standard = [
            policies.tagged, qosRules(BandwidthLimitRules.self, \.qosPolicyID),
            qosRules(DSCPMarkingRules.self, \.qosPolicyID),
            // Neutron serves the tags of QoS policies outside /qos.
            resource(QoSPolicies.self, "/policies", admin: true).tags,
        ]
        let others: [Route] = [
            Route(
                .post, "/qos/policies/{parent}/minimum_bandwidth_rules", Rule("create_minimum_bandwidth_rule"),
                run: refuseMinimumBandwidth),
            policies.read("/minimum_bandwidth_rules", .returns("minimum_bandwidth_rules")) { _, _, _ in
                [EmptyDocument]()
            },
            Route(.get, "/qos/rule-types", .reader("get_rule_type"), run: QoSRuleTypeView.list),
            Route(.get, "/qos/rule-types/{type}", .auditor("get_rule_type"), run: QoSRuleTypeView.show),
        ]
        return standard.joined() + others
    }

    private func qosRules<Item>(
        _ type: QoSRules<Item>.Type, _ policyID: any WritableKeyPath<Item, QoSPolicyID> & Sendable
    ) -> [Route] {
        var routes = resource(type, "/qos/policies/{parent}/\(Item.collection)", admin: true)
            .nested(in: QoSPolicies.self, policyID, column: "qos_policy_id").all
        let path = "/qos/alias_\(Item.collection)"
        for spelling in [path, path.replacing("_", with: "-")] {
            var alias = resource(type, spelling, admin: true)
            alias.member = "alias_\(Item.name)"
            routes += [alias.show, alias.update, alias.delete]
        }
        return routes
    }

    private func refuseMinimumBandwidth(_ call: Call) throws -> NoContent {
        try context.read(call) { tx in _ = try tx.visible(QoSPolicies.self, call.pathID("parent")) }
        throw Fault.named(409, "QosRuleNotSupported", "Minimum bandwidth rules are not supported.")
    }

    func versions(_ ids: [String], at path: String) -> Route {
        Route(.get, "/", .open) { (call: Call) -> [Discovery.VersionView] in
            let links = [LinkView("self", "\(call.base)/\(path)")]
            return ids.map { .init(id: $0, status: $0 == ids.last ? "CURRENT" : "SUPPORTED", links: links) }
        }
    }

    func resource<Rules: Resource>(_ type: Rules.Type, _ path: String, admin: Bool = false) -> ResourceRoutes<Rules> {
        ResourceRoutes(context: context, type: type, path: path, isAdminOnly: admin)
    }
}

extension ResourceRoutes {
    fileprivate var tagged: [Route] { all + tags }
    fileprivate var withoutUpdate: [Route] { [list, create, show, delete] }
}
