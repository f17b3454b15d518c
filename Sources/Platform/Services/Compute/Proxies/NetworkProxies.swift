import JSON
import ServiceAPI
import PlatformKit

/// The deprecated routes through which old clients reach security groups, floating IPs and networks. They end with
/// microversion 2.35, and the actions with 2.43.
struct NetworkProxies: Sendable {
    let context: Context

    private static let old = 1...35
    /// The networking service decides what the caller may do.
    private static let rule = Rule.anybody("os_compute_api:proxy")

    var routes: [Route] { securityGroups + floatingIPs + networks }

    var actions: [Action] {
        [
            Action("addFloatingIp", .writer("os-floating-ips:add"), in: 1...43) { try associate($0, adds: true) },
            Action("removeFloatingIp", .writer("os-floating-ips:remove"), in: 1...43) {
                try associate($0, adds: false)
            },
            Action("addFixedIp", .writer("os-multinic:add"), in: 1...43, addFixedIP),
            Action("removeFixedIp", .writer("os-multinic:remove"), in: 1...43, removeFixedIP),
        ]
    }

    private func client(_ call: Call) throws -> NetworkClient { context.networks(as: try call.user, call.id) }

    private func route(_ method: String, _ path: String, _ handler: @escaping Route.Handler) -> Route {
        Route(method, path, Self.rule, in: Self.old) { try Self.translatingFaults($0, handler) }
    }

    /// Nova has other codes than Neutron for a full quota and a conflict.
    private static func translatingFaults(_ call: Call, _ handler: Route.Handler) throws -> Reply {
        do { return try handler(call) } catch let fault as Fault where fault.status == 409 {
            throw Fault(fault.code == NetworkFault.overQuota ? 403 : 400, fault.message)
        }
    }

    private func find<View: NetworkResource>(_ type: View.Type, _ id: String, _ call: Call) throws -> View {
        guard let found = try client(call).find(type, Validation.uuid(id, "id")) else {
            throw Fault.notFound(View.name, id)
        }
        return found
    }

    private func deletion<View: NetworkResource>(_ path: String, _ type: View.Type) -> Route {
        route("DELETE", path + "/{id}") { call in
            try client(call).delete(View.self, find(View.self, call["id"], call).id)
            return .accepted
        }
    }

    private func own<View: NetworkResource>(_ type: View.Type, _ call: Call) throws -> [View] {
        let isAll = try call.isAdmin && call.flag("all_tenants") ?? false
        return try client(call).list(type, isAll ? [] : [("project_id", call.projectID)])
    }

    // MARK: Security groups

    private var securityGroups: [Route] {
        let path = "/os-security-groups"
        @Sendable func reply(_ group: SecurityGroupView, _ call: Call) throws -> Reply {
            Reply(200, ["security_group": try SecurityGroupViews(client: client(call)).group(group)])
        }
        @Sendable func fields(_ call: Call) throws -> JSONValue {
            .object(
                (try call.object("security_group").members ?? []).filter { ["name", "description"].contains($0.name) })
        }
        return [
            route("GET", path) { call in
                let views = SecurityGroupViews(client: try client(call))
                return call.list("security_groups", try call.slice(own(SecurityGroupView.self, call).map(views.group)))
            },
            route("POST", path) { try reply(client($0).create(SecurityGroupView.self, passing: fields($0)), $0) },
            route("GET", path + "/{id}") { try reply(find(SecurityGroupView.self, $0["id"], $0), $0) },
            route("PUT", path + "/{id}") {
                try reply(client($0).update(SecurityGroupView.self, $0["id"], passing: fields($0)), $0)
            },
            deletion(path, SecurityGroupView.self), route("POST", "/os-security-group-rules", createRule),
            deletion("/os-security-group-rules", SecurityGroupRuleView.self),
        ]
    }

    private func createRule(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let parentGroupID: String
            let ipProtocol, cidr, groupID: String?
            let fromPort, toPort: Int?
        }
        let request: Request = try call.request("security_group_rule")
        let cidr = request.groupID == nil ? request.cidr ?? "0.0.0.0/0" : nil
        var fields = IngressRuleFields(
            groupID: try find(SecurityGroupView.self, request.parentGroupID, call).id, remotePrefix: cidr)
        fields.protocol = request.ipProtocol
        fields.remoteGroupID = request.groupID
        fields.portRangeMin = request.fromPort == -1 ? nil : request.fromPort
        fields.portRangeMax = request.toPort == -1 ? nil : request.toPort
        let client = try client(call)
        return Reply(200, ["security_group_rule": try SecurityGroupViews(client: client).rule(client.create(fields))])
    }

    // MARK: Addresses

    private func pools(_ call: Call) throws -> [NetworkView] {
        try client(call).list(NetworkView.self, [("router:external", "true")])
    }

    private func view(_ address: FloatingIPView, _ call: Call) throws -> JSONValue {
        let client = try client(call)
        let pool = try client.find(NetworkView.self, address.floatingNetworkID)?.name
        let server = try address.portID.flatMap { try client.find(PortView.self, $0) }?.deviceID
        return [
            "id": address.id.stored, "ip": address.address.stored, "fixed_ip": address.fixedAddress.stored,
            "pool": pool.stored, "instance_id": server.stored,
        ]
    }

    private var floatingIPs: [Route] {
        let path = "/os-floating-ips"
        return [
            route("GET", path) { call in
                call.list("floating_ips", try own(FloatingIPView.self, call).map { try view($0, call) })
            },
            route("POST", path) { call in
                let name = call.body["pool"]?.string ?? "public"
                guard let pool = try pools(call).first(where: { [$0.name, $0.id].contains(name) })
                else {
                    throw Fault.notFound("Floating IP pool", name)
                }
                let made = try client(call).create(FloatingIPFields(networkID: pool.id))
                return Reply(200, ["floating_ip": try view(made, call)])
            },
            route("GET", path + "/{id}") {
                Reply(200, ["floating_ip": try view(find(FloatingIPView.self, $0["id"], $0), $0)])
            },
            deletion(path, FloatingIPView.self),
            route("GET", "/os-floating-ip-pools") {
                $0.list("floating_ip_pools", try pools($0).map { ["name": $0.name.stored] })
            },
        ]
    }

    /// The ports of the server in the path, in the order of its interfaces.
    private func ports(_ call: Call) throws -> [PortView] {
        let server = try context.server(call)
        try server.requireUnlocked(call)
        return try server.portIDs.compactMap { try client(call).find(PortView.self, $0) }
    }

    private func update(_ id: String, _ fields: some NetworkFields, _ call: Call) throws -> Reply {
        try Self.translatingFaults(call) { [self] call in
            try client(call).update(id, fields)
            try NetworkCache(context: context).refresh(id: call["id"])
            return .accepted
        }
    }

    private func associate(_ call: Call, adds: Bool) throws -> Reply {
        struct Request: Decodable {
            let address: String
            let fixedAddress: String?
        }
        let (request, ports): (Request, _) = (
            try call.request(adds ? "addFloatingIp" : "removeFloatingIp"), try ports(call)
        )
        _ = try Validation.address(request.address, "address")
        guard let address = try client(call).list(FloatingIPView.self, [("floating_ip_address", request.address)]).first
        else {
            throw Fault.notFound("Floating IP", request.address)
        }
        guard adds else {
            guard ports.contains(where: { $0.id == address.portID }) else {
                throw Fault.conflict("The floating IP is not associated with the server.")
            }
            return try update(address.id, FloatingIPFields(portID: nil), call)
        }
        guard let fixed = request.fixedAddress ?? ports.flatMap(\.addresses).first(where: { !$0.contains(":") }),
            let port = ports.first(where: { $0.addresses.contains(fixed) })
        else { throw Fault.invalid("The server has no such fixed IP.") }
        return try update(address.id, FloatingIPFields(portID: port.id, fixedAddress: fixed), call)
    }

    private func addFixedIP(_ call: Call) throws -> Reply {
        struct Request: Decodable { let networkId: String }
        let request: Request = try call.request("addFixedIp")
        guard let port = try ports(call).first(where: { $0.networkID == request.networkId }),
            let subnet = port.fixedIPs.first?.subnetID
        else { throw Fault.invalid("The server has no address on that network.") }
        let all = port.fixedIPs.map { PortFields.FixedIP($0) } + [PortFields.FixedIP(subnetID: subnet)]
        return try update(port.id, PortFields(fixedIPs: all), call)
    }

    private func removeFixedIP(_ call: Call) throws -> Reply {
        struct Request: Decodable { let address: String }
        let request: Request = try call.request("removeFixedIp")
        guard let port = try ports(call).first(where: { $0.addresses.contains(request.address) }) else {
            throw Fault.invalid("The server has no such fixed IP.")
        }
        let others = port.fixedIPs.filter { $0.ipAddress != request.address }
        return try update(port.id, PortFields(fixedIPs: others.map { PortFields.FixedIP($0) }), call)
    }

    // MARK: Networks

    private var networks: [Route] {
        @Sendable func view(_ network: NetworkView) -> JSONValue {
            ["id": network.id.stored, "label": network.name.stored, "cidr": .null]
        }
        return ["/os-networks", "/os-tenant-networks"].flatMap { path in
            [
                route("GET", path) { $0.list("networks", try client($0).list(NetworkView.self).map(view)) },
                route("GET", path + "/{id}") {
                    Reply(200, ["network": view(try find(NetworkView.self, $0["id"], $0))])
                },
            ]
        }
    }
}

/// Security groups in Nova's format, which has only ingress rules.
struct SecurityGroupViews {
    let client: NetworkClient

    func group(_ group: SecurityGroupView) throws -> JSONValue {
        let rules = try group.securityGroupRules.filter { $0.direction == .ingress }.map(rule)
        return [
            "id": group.id.stored, "name": group.name.stored, "rules": .array(rules),
            "description": group.description.stored, "tenant_id": group.projectID.stored,
        ]
    }

    func rule(_ rule: SecurityGroupRuleView) throws -> JSONValue {
        let remote = try rule.remoteGroupID.flatMap { try client.find(SecurityGroupView.self, $0) }
        let group: JSONValue =
            remote.map { ["name": $0.name.stored, "tenant_id": $0.projectID.stored] } ?? [:]
        let range: JSONValue = rule.remotePrefix.map { ["cidr": $0.stored] } ?? [:]
        // As in Nova, a rule without ports has the whole range, or -1.
        let isOpen =
            ["tcp", "udp"].contains(rule.protocol?.string?.lowercased()) && rule.portRangeMin == nil
            && rule.portRangeMax == nil
        let ports = isOpen ? (1, 65535) : (rule.portRangeMin ?? -1, rule.portRangeMax ?? -1)
        return [
            "id": rule.id.stored, "parent_group_id": rule.securityGroupID.stored,
            "ip_protocol": rule.protocol.stored, "from_port": ports.0.stored,
            "to_port": ports.1.stored, "group": group, "ip_range": range,
        ]
    }
}
