import JSON
import PlatformKit
import SQL
import ServiceAPI

extension ResourceType {
    static let networks = [
        network, providerNetwork, subnet, subnetPool, port, router, routerInterface, floatingIP, floatingIPAssociation,
        securityGroup, securityRule, trunk, extraRoutes, routerGateway, portForwarding,
    ]

    static let networkCommon: [Property] = [
        .string("name").updatable, .string("description").updatable, .list("tags").updatable,
        .map("value_specs").updatable,
        .string("tenant_id").chosen(),
    ]
    static let adminState = Property.boolean("admin_state_up").or(true).updatable
    private static let networkProperties: [Property] =
        networkCommon + [
            adminState, .boolean("shared").or(false).updatable, .boolean("port_security_enabled").updatable,
            .string("dns_domain").updatable,
            .reference("qos_policy", .qosPolicies).updatable,
        ]
    private static let networkAttributes =
        "status name subnets admin_state_up tenant_id port_security_enabled mtu qos_policy_id"

    private static let network = RESTResource(collection: .networks).type(
        "OS::Neutron::Net", "A network.", networkProperties, attributes: networkAttributes)

    private static let providerNetwork = RESTResource(collection: .networks).type(
        "OS::Neutron::ProviderNet", "A network on a given physical segment.",
        networkProperties + [
            .string("network_type").required.sent(as: "provider:network_type"),
            .string("physical_network").sent(as: "provider:physical_network").chosen(at: "provider:physical_network"),
            .integer("segmentation_id").sent(as: "provider:segmentation_id").chosen(at: "provider:segmentation_id"),
            .boolean("router_external").implying(false).sent(as: "router:external").updatable,
        ], attributes: networkAttributes)

    private static let subnet = RESTResource(
        collection: .subnets,
        adjust: { subnet, body in
            let isRemoved = subnet.changed.contains("gateway_ip") && subnet["gateway_ip"] == .none
            if isRemoved || body["gateway_ip"] == "" { body[given: "gateway_ip"] = .some(.null) }
        }
    ).type(
        "OS::Neutron::Subnet", "An address range of a network.",
        networkCommon + [
            .reference("network", .networks).required, .string("cidr").chosen(),
            .integer("ip_version").oneOf("4", "6").or(4),
            .reference("subnetpool", .subnetPools), .integer("prefixlen"), .string("gateway_ip").updatable,
            .boolean("enable_dhcp").or(true).updatable, .list("dns_nameservers").updatable, .string("ipv6_ra_mode"),
            .string("ipv6_address_mode"),
            .list("allocation_pools", of: [.string("start").required, .string("end").required]).updatable,
            .list("host_routes", of: [.string("destination").required, .string("nexthop").required]).updatable,
        ],
        attributes:
            "name network_id tenant_id allocation_pools gateway_ip host_routes ip_version cidr dns_nameservers enable_dhcp"
    )

    private static let subnetPool = RESTResource(collection: .subnetPools).type(
        "OS::Neutron::SubnetPool", "Prefixes from which subnets are allocated.",
        networkCommon + [
            .list("prefixes").required.updatable, .integer("default_prefixlen").updatable,
            .integer("min_prefixlen").updatable,
            .integer("max_prefixlen").updatable, .integer("default_quota").updatable,
            .boolean("is_default").implying(false).updatable,
            .boolean("shared").implying(false), .reference("address_scope", .addressScopes).updatable,
        ])

    /// Another gateway gives up the external address for good, so that change is the last step of an update.
    private static let router = RESTResource(
        collection: .routers, special: [gatewayInfo.name], extra: { try setGateway(of: $0, mayDropAddress: false) }
    ).type(
        "OS::Neutron::Router", "A router.", networkCommon + [adminState, gatewayInfo],
        attributes: "status external_gateway_info name admin_state_up tenant_id"
    ).with { type in
        type.follows = [subnet.name]
        type.lastStep = LastStep(
            properties: [gatewayInfo.name], isFirst: true,
            rehearse: { try setGateway(of: $0, mayDropAddress: true, isDryRun: true) },
            obstacles: { try $0.session.floatingIPs(where: [("router_id", $0.id)]) },
            apply: { try setGateway(of: $0, mayDropAddress: true) })
    }

    private static let gatewayInfo = Property.map(
        "external_gateway_info",
        [.reference("network", .networks).required, .boolean("enable_snat"), .list("external_fixed_ips", of: fixedIP)]
    ).updatable

    private static func setGateway(of router: Resource, mayDropAddress: Bool, isDryRun: Bool = false) throws -> Bool {
        guard router.before != nil, mayDropAddress || router.changed.contains(gatewayInfo.name) else { return true }
        let present = try router.view(RouterView.self)?.externalGatewayInfo
        let given = JSONValue(pairs: [(gatewayInfo.name, try router.resolved(gatewayInfo.name) ?? .null)])
        var wanted = try Property.apiBody(given, [gatewayInfo], router.session)[gatewayInfo.name] ?? [:]
        if let present {
            let addresses = present.fixedIPs.map(\.stored)
            let requests = wanted["external_fixed_ips"]?.elements ?? []
            let areMet = requests.allSatisfy { request in
                addresses.contains { address in request.entries.allSatisfy { address[$0.name] == $0.value } }
            }
            if wanted["network_id"]?.string == present.networkID.text, areMet,
                [0, addresses.count].contains(requests.count)
            {
                guard wanted["enable_snat"]?.bool ?? true != present.enableSnat else { return true }
                wanted[given: "external_fixed_ips"] = .array(addresses)
            } else if !mayDropAddress {
                return true
            }
        }
        let body: JSONValue = ["router": ["external_gateway_info": wanted]]
        if present != nil || wanted != [:] {
            try router.session.send("PUT", .routers, [router.id], body: body, isDryRun: isDryRun)
        }
        return true
    }

    private static let routerInterface = ResourceType(
        "OS::Neutron::RouterInterface", "Connects a subnet or a port to a router.",
        [.reference("router", .routers).required, .reference("subnet", .subnets), .reference("port", .ports)]
    ).with { type in
        // The id is ROUTER:subnet_id=SUBNET or ROUTER:port_id=PORT.
        @Sendable func identify(_ resource: Resource) throws -> (
            id: String, router: String, field: String, value: String
        ) {
            let body =
                try resource.row.physicalID != nil
                ? .null : Property.apiBody(resource.properties, resource.type.properties, resource.session)
            let id =
                resource.row.physicalID
                ?? "\(body["router_id"]?.plainText ?? ""):\(body.entries.last?.name ?? "")=\(body.entries.last?.value.plainText ?? "")"
            let parts = id.split { $0 == ":" || $0 == "=" }.map(String.init) + ["", "", ""]
            return (id, parts[0], parts[1], parts[2])
        }
        @Sendable func find(_ resource: Resource) throws -> String? {
            let (id, router, _, value) = try identify(resource)
            let ports = try resource.session.ports(where: "device_id", is: router)
            return ports.contains { port in
                port.deviceOwner != "network:router_gateway"
                    && (port.id.text == value || port.fixedIPs.contains { $0.subnetID.text == value })
            } ? id : nil
        }
        (type.service, type.hasNaturalKey, type.find) = ("networking", true, find)
        // On a subnet it has the gateway's address, which a rollback gets again. A given port is deleted with it.
        type.claims = { try $0["port"] == .none ? [$0.succession, $0.key("subnet")] : [$0.key("port")] }
        type.yielding = { resource, _ in
            guard resource["port"] != .none, resource.isEstablished, try find(resource) != nil else { return .delete }
            throw resource.cannotMakeRoom("Both have the same port, which is deleted when it leaves its router.")
        }
        type.validate = { try $0.requireOne(of: "subnet", "port") }
        type.create = { resource in
            let (id, router, field, value) = try identify(resource)
            try resource.session.send(
                "PUT", .routers, [router, "add_router_interface"], body: JSONValue(pairs: [(field, .string(value))]))
            return id
        }
        type.delete = { resource in
            let (_, router, field, value) = try identify(resource)
            try resource.session.sendUnlessGone(
                "PUT", .routers, [router, "remove_router_interface"], body: JSONValue(pairs: [(field, .string(value))]))
            return true
        }
        type.check = { resource in
            guard try find(resource) != nil else { throw Fault.unhealthy("The router has no such interface.") }
            return true
        }
    }

    private static let routerGateway = ResourceType(
        "OS::Neutron::RouterGateway", "Connects a router to an external network.",
        [.reference("router", .routers).required, .reference("network", .networks).required.updatable]
    ).with { type in
        // The id is ROUTER:NETWORK.
        @Sendable func ends(_ resource: Resource) throws -> (router: String, network: String) {
            if case let ids = resource.id.pieces(separatedBy: ":"), ids.count == 2 { return (ids[0], ids[1]) }
            return (
                try resource.reference("router", in: .routers) ?? "",
                try resource.reference("network", in: .networks) ?? ""
            )
        }
        @Sendable func gateway(_ resource: Resource) throws -> String? {
            let router = try resource.session.find(RouterView.self, ends(resource).router, in: .routers)
            return router?.externalGatewayInfo?.networkID.text
        }
        @Sendable func find(_ resource: Resource) throws -> String? {
            let (router, network) = try ends(resource)
            return try gateway(resource) == network ? "\(router):\(network)" : nil
        }
        @Sendable func set(_ info: JSONValue, _ resource: Resource, isDryRun: Bool = false) throws {
            try resource.session.send(
                "PUT", .routers, [ends(resource).router], body: ["router": ["external_gateway_info": info]],
                isDryRun: isDryRun)
        }
        (type.service, type.hasNaturalKey, type.find) = ("networking", true, find)
        type.claims = { [try $0.key("router")] }
        type.yielding = { resource, _ in
            guard resource.isEstablished, try find(resource) != nil, try !resource.context.isRollingBack() else {
                return .delete
            }
            throw resource.cannotMakeRoom("The router would lose its external address.")
        }
        @Sendable func move(_ resource: Resource, isDryRun: Bool) throws -> Bool {
            let network = try resource.resolvedID("network")
            if try gateway(resource) != network {
                try set(["network_id": .string(network)], resource, isDryRun: isDryRun)
            }
            if !isDryRun { resource.row.physicalID = "\(try ends(resource).router):\(network)" }
            return true
        }
        type.lastStep = LastStep(
            properties: ["network"], isFirst: true, rehearse: { try move($0, isDryRun: true) },
            obstacles: { try $0.session.floatingIPs(where: [("router_id", ends($0).router)]) },
            apply: { try move($0, isDryRun: false) })
        type.follows = [subnet.name]
        type.create = { resource in
            guard try gateway(resource) == nil else { throw Fault.conflict("The router has a gateway already.") }
            let (router, network) = try ends(resource)
            try set(["network_id": .string(network)], resource)
            return "\(router):\(network)"
        }
        type.delete = { resource in
            // The template may have moved the gateway to the router's own properties.
            let routers = try resource.context.store.resources(
                resource.context, where: "is_current = 1 AND physical_id = ?", [.text(ends(resource).router)])
            guard !routers.contains(where: { $0[gatewayInfo.name] != .none }) else { return true }
            if try find(resource) != nil { try set([:], resource) }
            return true
        }
        type.check = { resource in
            guard try find(resource) != nil else { throw Fault.unhealthy("The router has no such gateway.") }
            return true
        }
    }

    private static let portForwarding = RESTResource(
        collection: .portForwardings, identity: .key(["external_port", "protocol"]),
        parent: ("floating_ip", .floatingIPs)
    ).type(
        "OS::Neutron::FloatingIPPortForward", "Forwards one port of a floating IP address.",
        [
            .string("floating_ip").naming(.floatingIPs).required.unsent, .integer("external_port").required.updatable,
            .string("protocol").required.updatable, .reference("internal_port", .ports).required.updatable,
            .string("internal_ip_address").required.updatable,
            .integer("internal_port_number").sent(as: "internal_port").required.updatable,
        ]
    ).with { $0.follows = [routerInterface.name, routerGateway.name] }

    private static let floatingIP = RESTResource(
        collection: .floatingIPs, identity: .marker("description"),
        adjust: { resource, body in
            if body["fixed_ip_address"] != .none {
                body[given: "port_id"] = JSONValue(try resource.reference("port_id", in: .ports))
            }
        }
    ).type(
        "OS::Neutron::FloatingIP", "An address on an external network.",
        networkCommon.dropFirst() + [
            .reference("floating_network", .networks).required,
            .string("floating_subnet").naming(.subnets).sent(as: "subnet_id").chosen(),
            .string("floating_ip_address").chosen(), .reference("port_id", .ports).updatable,
            .string("fixed_ip_address").updatable,
        ], attributes: "router_id tenant_id floating_network_id fixed_ip_address floating_ip_address port_id"
    ).with { type in
        type.follows = [subnet.name, router.name, routerInterface.name, routerGateway.name]
        type.choice = { address, property in
            guard property == "floating_subnet" else { return .none }
            // Only administrators see the address's port.
            let port = try address.session.ports(where: "device_id", is: address.id).first
            if let subnet = port?.fixedIPs.first?.subnetID.text { return .string(subnet) }
            let id = try address.resolvedID("floating_network")
            let subnets = try address.session.find(NetworkView.self, id, in: .networks)?.subnets ?? []
            return subnets.count == 1 ? .some(.string(subnets[0].text)) : .none
        }
    }

    /// Whether another resource of the stack points the floating IP at the port too.
    private static func isAssociated(_ id: String, with port: String, besides resource: Resource) throws -> Bool {
        try !resource.relatives([resource.row.kind], withID: "\(id):\(port)").isEmpty
            || resource.relatives([floatingIP.name], withID: id).contains { try $0.resolved("port_id")?.string == port }
            || resource.relatives(["OS::Nova::Server"]).contains { $0.data["floating_ips"]?[id]?.string == port }
    }

    private static let floatingIPAssociation = ResourceType(
        "OS::Neutron::FloatingIPAssociation", "Points a floating IP address at a port.",
        [
            .string("floatingip_id").naming(.floatingIPs).required.unsent, .reference("port_id", .ports).required,
            .string("fixed_ip_address"),
        ]
    ).with { type in
        (type.service, type.follows) = ("networking", [routerInterface.name, routerGateway.name])
        type.claims = { [$0.succession, Claim(.floatingIP, try $0.resolvedID("floatingip_id"))] }
        type.create = { "\($0.string("floatingip_id") ?? ""):\(try $0.reference("port_id", in: .ports) ?? "")" }
        type.converge = { resource in
            let body = try Property.apiBody(resource.properties, resource.type.properties, resource.session)
            try resource.session.send(
                "PUT", .floatingIPs, [resource.string("floatingip_id") ?? ""], body: ["floatingip": body])
            return true
        }
        type.delete = { resource in
            let id = resource.string("floatingip_id") ?? ""
            guard let port = try resource.session.floatingIP(id)?.portID?.text,
                resource.id.hasSuffix(port), try !isAssociated(id, with: port, besides: resource)
            else { return true }
            try resource.session.sendUnlessGone(
                "PUT", .floatingIPs, [id], body: Update(FloatingIPView { $0.portID = nil }).requestBody())
            return true
        }
    }
}
