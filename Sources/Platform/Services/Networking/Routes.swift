import Addressing
import JSON
import PlatformKit
import SQL

/// The networking API (Neutron 2.0) and the load balancer API (Octavia 2).
struct Routes: Sendable {
    let context: Context

    /// Clients take an alias in this list as the promise that the feature works.
    private static let extensions = """
        address-group address-scope agent allowed-address-pairs auto-allocated-topology availability_zone \
        availability_zone_filter binding binding-extended default-subnetpools dns-domain-ports dns-integration \
        empty-string-filtering expose-port-forwarding-in-fip ext-gw-mode external-net extra_dhcp_opt extraroute \
        extraroute-atomic filter-validation fip-port-details floating-ip-port-forwarding \
        floating-ip-port-forwarding-description floatingip-pools ip-substring-filtering net-mtu net-mtu-writable \
        network-ip-availability network_availability_zone pagination port-security port-security-groups-filtering \
        project-id provider qos qos-bw-limit-direction qos-default qos-rule-type-details qos-rule-type-filter \
        qos-rules-alias floating-ip-port-forwarding-detail port-mac-address-regenerate \
        quota-check-limit quota-check-limit-default quota_details quotas rbac-address-group rbac-address-scope \
        rbac-policies rbac-security-groups rbac-subnetpool revision-if-match router router_availability_zone \
        security-group security-groups-normalized-cidr security-groups-remote-address-group \
        security-groups-shared-filtering service-type sort-key-validation sorting standard-attr-description \
        standard-attr-revisions standard-attr-tag standard-attr-timestamp stateful-security-group \
        subnet-service-types subnet_allocation subnetpool-prefix-ops tag-creation trunk trunk-details \
        floating-ip-port-forwarding-port-ranges qos-fip security-groups-default-rules subnet-external-network
        """.split(separator: " ").map(String.init)

    var networking: [Route] {
        let (routers, pools) = (resource(Routers.self, "/routers"), resource(SubnetPools.self, "/subnetpools"))
        let (trunks, groups) = (resource(Trunks.self, "/trunks"), resource(AddressGroups.self, "/address-groups"))
        let (rules, agents) = (
            resource(SecurityGroupRules.self, "/security-group-rules"), resource(Agents.self, "/agents", admin: true)
        )
        let tagged = [
            resource(Networks.self, "/networks"), resource(Subnets.self, "/subnets"), resource(Ports.self, "/ports"),
            routers, pools,
            trunks, resource(FloatingIPs.self, "/floatingips"), resource(SecurityGroups.self, "/security-groups"),
            resource(QoSPolicies.self, "/qos/policies", admin: true),
        ]
        var all =
            tagged.flatMap { $0.all + $0.tags } + groups.all + [rules.list, rules.create, rules.show, rules.delete]
        let templates = resource(DefaultSecurityGroupRules.self, "/default-security-group-rules", admin: true)
        all += [templates.list, templates.create, templates.show, templates.delete]
        all += [agents.list, agents.show, agents.update, agents.delete]
        all += resource(AddressScopes.self, "/address-scopes").all + resource(RBACPolicies.self, "/rbac-policies").all
        all +=
            resource(
                PortForwardings.self, "/floatingips/{parent}/port_forwardings", in: (FloatingIPs.self, "floatingip_id")
            ).all
        for (verb, isAdding) in [("add", true), ("remove", false)] {
            all += [
                routers.change("PUT", "/\(verb)_router_interface", "\(verb)_interface") {
                    try isAdding ? Routers.addInterface($0, $1.body, $2) : Routers.removeInterface($0, $1.body, $2)
                },
                routers.action("\(verb)_extraroutes") { try Routers.changeRoutes($0, $1, isAdding: isAdding, $2) },
                groups.action("\(verb)_addresses") {
                    try AddressGroups.changeAddresses($0, $1, isAdding: isAdding, $2)
                },
                pools.change("PUT", "/\(verb)_prefixes", "update") {
                    try SubnetPools.changePrefixes($0, $1.body, isAdding: isAdding, $2)
                },
                trunks.change("PUT", "/\(verb)_subports", "update") {
                    try Trunks.changeSubports($0, $1.body, isAdding: isAdding, $2)
                },
            ]
        }
        all.append(trunks.read("/get_subports") { trunk, _, _ in Reply(200, ["sub_ports": trunk["sub_ports"]]) })
        // Neutron serves the tags of QoS policies outside /qos.
        all += resource(QoSPolicies.self, "/policies", admin: true).tags
        all += qos + discovery + PortBindings.routes(context) + Reports(context: context).routes
        all += NetworkQuotas(context: context, defaults: NetworkQuotas.networking).routes("/quotas", updateStatus: 200)
        return [versions(["v2.0"], at: "v2.0/")] + all.map { $0.prefixed("/v2.0", $0.handler) }
    }

    private var qos: [Route] {
        QoSPolicies.ruleTypes.flatMap { name, type in
            let nested = resource(
                type, "/qos/policies/{parent}/\(name)_rules", in: (QoSPolicies.self, "qos_policy_id"), admin: true)
            let aliases = ["alias_\(name)_rules", "alias-\(name.replacing("_", with: "-"))-rules"].map {
                var routes = resource(type, "/qos/\($0)", admin: true)
                routes.member = "alias_\(name)_rule"
                return routes
            }
            return nested.all + aliases.flatMap { [$0.show, $0.update, $0.delete] }
        } + [
            Route("POST", "/qos/policies/{parent}/minimum_bandwidth_rules", Rule("create_minimum_bandwidth_rule")) {
                call in
                try context.read(call) { tx in _ = try tx.visible(QoSPolicies.self, call["parent"]) }
                throw Fault.named(409, "QosRuleNotSupported", "Minimum bandwidth rules are not supported.")
            },
            resource(QoSPolicies.self, "/qos/policies").read("/minimum_bandwidth_rules") { _, _, _ in
                Reply(200, ["minimum_bandwidth_rules": []])
            },
            Route("GET", "/qos/rule-types", .reader("get_rule_type")) { call in
                // With one driver, both options give the same list.
                try ComputedList(collection: "rule_types", filters: ["type"], options: ["all_rules", "all_supported"])
                    .reply(QoSPolicies.ruleTypes.map { ["type": .string($0.name)] }, to: call)
            },
            Route("GET", "/qos/rule-types/{type}", .auditor("get_rule_type")) {
                Reply(200, ["rule_type": try QoSPolicies.describe(ruleType: $0["type"])])
            },
        ]
    }

    private var discovery: [Route] {
        @Sendable func describe(_ alias: String) -> JSONValue {
            [
                "alias": .string(alias), "name": .string(alias), "description": .string("The \(alias) extension."),
                "links": [],
                "updated": "2026-01-01T00:00:00-00:00",
            ]
        }
        return [
            Route("GET", "", .anybody("get_resources")) { call in
                let resources: [JSONValue] = ["network", "subnet", "subnetpool", "port"].map {
                    [
                        "name": .string($0), "collection": .string($0 + "s"),
                        "links": [["rel": "self", "href": .string("\(call.base)/v2.0/\($0)s")]],
                    ]
                }
                return Reply(200, ["resources": .array(resources)])
            },
            Route("GET", "/extensions", .anybody("get_extensions")) { _ in
                Reply(200, ["extensions": .array(Self.extensions.map(describe))])
            },
            Route("GET", "/extensions/{alias}", .anybody("get_extensions")) { call in
                guard Self.extensions.contains(call["alias"]) else {
                    throw Fault.named(
                        404, "HTTPNotFound", "Extension with alias \(call["alias"].prefix(80)) does not exist")
                }
                return Reply(200, ["extension": describe(call["alias"])])
            },
            Route("GET", "/service-providers", .reader("get_service_provider")) { call in
                try ComputedList(collection: "service_providers", filters: ["service_type", "name", "default"])
                    .reply([["service_type": "L3_ROUTER_NAT", "name": "ovn", "default": true]], to: call)
            },
        ]
            + ["project", "tenant"].map { name in
                Route("GET", "/quotas/\(name)", .reader("get_quota")) { call in
                    guard let project = call.caller?.project?.id else {
                        throw Fault.named(400, "QuotaMissingProject", "The token has no project.")
                    }
                    return Reply(200, [name: ["\(name)_id": .string(project)]])
                }
            }
    }

    func versions(_ ids: [String], at path: String) -> Route {
        Route("GET", "/", .open) { call in
            let links: JSONValue = [["rel": "self", "href": .string("\(call.base)/\(path)")]]
            return Reply(
                200,
                [
                    "versions": .array(
                        ids.map {
                            ["id": .string($0), "status": $0 == ids.last ? "CURRENT" : "SUPPORTED", "links": links]
                        })
                ])
        }
    }

    func resource(
        _ type: any Resource.Type, _ path: String, in parent: (type: any Resource.Type, attribute: String)? = nil,
        admin: Bool = false
    ) -> ResourceRoutes {
        ResourceRoutes(
            context: context, type: type, path: path,
            parent: parent.map { .init(type: $0.type, attribute: $0.attribute) },
            isAdminOnly: admin)
    }
}
