import JSON
import PlatformClients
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
            throw Fault(fault.name == "OverQuota" ? 403 : 400, fault.message)
        }
    }

    private func find(_ kind: NetworkClient.Kind, _ id: String, _ call: Call) throws -> JSONValue {
        guard let found = try client(call).find(kind, Validation.uuid(id, "id")) else {
            throw Fault.notFound(kind.rawValue, id)
        }
        return found
    }

    private func deletion(_ path: String, _ kind: NetworkClient.Kind) -> Route {
        route("DELETE", path + "/{id}") { call in
            try client(call).delete(kind, find(kind, call["id"], call).field("id"))
            return .accepted
        }
    }

    private func own(_ kind: NetworkClient.Kind, _ call: Call) throws -> [JSONValue] {
        let isAll = try call.isAdmin && call.flag("all_tenants") ?? false
        return try client(call).list(kind, isAll ? [] : [("project_id", call.projectID)])
    }

    // MARK: Security groups

    private var securityGroups: [Route] {
        let path = "/os-security-groups"
        @Sendable func reply(_ group: JSONValue, _ call: Call) throws -> Reply {
            Reply(200, ["security_group": try SecurityGroupViews(client: client(call)).group(group)])
        }
        @Sendable func fields(_ call: Call) throws -> JSONValue {
            .object(
                (try call.object("security_group").members ?? []).filter { ["name", "description"].contains($0.name) })
        }
        return [
            route("GET", path) { call in
                let views = SecurityGroupViews(client: try client(call))
                return call.list("security_groups", try call.slice(own(.securityGroup, call)).map(views.group))
            },
            route("POST", path) { try reply(client($0).create(.securityGroup, fields($0)), $0) },
            route("GET", path + "/{id}") { try reply(find(.securityGroup, $0["id"], $0), $0) },
            route("PUT", path + "/{id}") { try reply(client($0).update(.securityGroup, $0["id"], fields($0)), $0) },
            deletion(path, .securityGroup), route("POST", "/os-security-group-rules", createRule),
            deletion("/os-security-group-rules", .securityGroupRule),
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
        let fields: JSONValue = [
            "security_group_id": try find(.securityGroup, request.parentGroupID, call).field("id").stored,
            "direction": "ingress", "ethertype": .string(cidr?.contains(":") == true ? "IPv6" : "IPv4"),
            "protocol": request.ipProtocol.stored, "remote_ip_prefix": cidr.stored,
            "remote_group_id": request.groupID.stored,
            "port_range_min": (request.fromPort == -1 ? nil : request.fromPort).stored,
            "port_range_max": (request.toPort == -1 ? nil : request.toPort).stored,
        ]
        let client = try client(call)
        return Reply(
            200,
            [
                "security_group_rule": try SecurityGroupViews(client: client).rule(
                    client.create(.securityGroupRule, fields))
            ])
    }

    // MARK: Addresses

    private func pools(_ call: Call) throws -> [JSONValue] {
        try client(call).list(.network, [("router:external", "true")])
    }

    private func view(_ address: JSONValue, _ call: Call) throws -> JSONValue {
        let client = try client(call)
        return [
            "id": address.field("id").stored, "ip": address.field("floating_ip_address").stored,
            "fixed_ip": address["fixed_ip_address"] ?? .null,
            "pool": try client.find(.network, address.field("floating_network_id"))?["name"] ?? .null,
            "instance_id": try client.find(.port, address.field("port_id"))?["device_id"] ?? .null,
        ]
    }

    private var floatingIPs: [Route] {
        let path = "/os-floating-ips"
        return [
            route("GET", path) { call in
                call.list("floating_ips", try own(.floatingip, call).map { try view($0, call) })
            },
            route("POST", path) { call in
                let name = call.body["pool"]?.string ?? "public"
                guard let pool = try pools(call).first(where: { [$0.field("name"), $0.field("id")].contains(name) })
                else {
                    throw Fault.notFound("Floating IP pool", name)
                }
                let made = try client(call).create(.floatingip, ["floating_network_id": pool.field("id").stored])
                return Reply(200, ["floating_ip": try view(made, call)])
            },
            route("GET", path + "/{id}") { Reply(200, ["floating_ip": try view(find(.floatingip, $0["id"], $0), $0)]) },
            deletion(path, .floatingip),
            route("GET", "/os-floating-ip-pools") {
                $0.list("floating_ip_pools", try pools($0).map { ["name": $0.field("name").stored] })
            },
        ]
    }

    /// The ports of the server in the path, in the order of its interfaces.
    private func ports(_ call: Call) throws -> [JSONValue] {
        let server = try context.server(call)
        try server.requireUnlocked(call)
        return try server.portIDs.compactMap { try client(call).find(.port, $0) }
    }

    private static func has(_ address: String?, _ port: JSONValue) -> Bool {
        port.items("fixed_ips").contains { $0.field("ip_address") == address }
    }

    private func update(_ kind: NetworkClient.Kind, _ item: JSONValue, _ fields: JSONValue, _ call: Call) throws
        -> Reply
    {
        try Self.translatingFaults(call) { [self] call in
            try client(call).update(kind, item.field("id"), fields)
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
        guard let address = try client(call).list(.floatingip, [("floating_ip_address", request.address)]).first else {
            throw Fault.notFound("Floating IP", request.address)
        }
        guard adds else {
            guard ports.contains(where: { $0.field("id") == address.field("port_id") }) else {
                throw Fault.conflict("The floating IP is not associated with the server.")
            }
            return try update(.floatingip, address, ["port_id": .null], call)
        }
        let first = ports.flatMap { $0.items("fixed_ips") }.map { $0.field("ip_address") }.first { !$0.contains(":") }
        let fixed = request.fixedAddress ?? first
        guard let port = ports.first(where: { Self.has(fixed, $0) }) else {
            throw Fault.invalid("The server has no such fixed IP.")
        }
        return try update(
            .floatingip, address, ["port_id": port.field("id").stored, "fixed_ip_address": fixed.stored], call)
    }

    private func addFixedIP(_ call: Call) throws -> Reply {
        struct Request: Decodable { let networkId: String }
        let request: Request = try call.request("addFixedIp")
        guard let port = try ports(call).first(where: { $0.field("network_id") == request.networkId }),
            let subnet = port.items("fixed_ips").first?["subnet_id"]
        else { throw Fault.invalid("The server has no address on that network.") }
        return try update(.port, port, ["fixed_ips": .array(port.items("fixed_ips") + [["subnet_id": subnet]])], call)
    }

    private func removeFixedIP(_ call: Call) throws -> Reply {
        struct Request: Decodable { let address: String }
        let request: Request = try call.request("removeFixedIp")
        guard let port = try ports(call).first(where: { Self.has(request.address, $0) }) else {
            throw Fault.invalid("The server has no such fixed IP.")
        }
        let others = port.items("fixed_ips").filter { $0.field("ip_address") != request.address }
        return try update(.port, port, ["fixed_ips": .array(others)], call)
    }

    // MARK: Networks

    private var networks: [Route] {
        @Sendable func view(_ network: JSONValue) -> JSONValue {
            ["id": network.field("id").stored, "label": network.field("name").stored, "cidr": .null]
        }
        return ["/os-networks", "/os-tenant-networks"].flatMap { path in
            [
                route("GET", path) { $0.list("networks", try client($0).list(.network).map(view)) },
                route("GET", path + "/{id}") { Reply(200, ["network": view(try find(.network, $0["id"], $0))]) },
            ]
        }
    }
}

/// Security groups in Nova's format, which has only ingress rules.
struct SecurityGroupViews {
    let client: NetworkClient

    func group(_ group: JSONValue) throws -> JSONValue {
        let rules = try group.items("security_group_rules").filter { $0.field("direction") == "ingress" }.map(rule)
        return [
            "id": group.field("id").stored, "name": group.field("name").stored, "rules": .array(rules),
            "description": group.field("description").stored, "tenant_id": group.field("project_id").stored,
        ]
    }

    func rule(_ rule: JSONValue) throws -> JSONValue {
        let remote = try client.find(.securityGroup, rule.field("remote_group_id"))
        let group: JSONValue =
            remote.map { ["name": $0.field("name").stored, "tenant_id": $0.field("project_id").stored] } ?? [:]
        let range: JSONValue = rule["remote_ip_prefix"]?.string.map { ["cidr": $0.stored] } ?? [:]
        return [
            "id": rule.field("id").stored, "parent_group_id": rule.field("security_group_id").stored,
            "ip_protocol": rule["protocol"] ?? .null, "from_port": rule["port_range_min"] ?? .null,
            "to_port": rule["port_range_max"] ?? .null, "group": group, "ip_range": range,
        ]
    }
}
