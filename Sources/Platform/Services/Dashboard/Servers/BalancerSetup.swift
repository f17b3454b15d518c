import JSON
import PlatformKit

/// Creates a load balancer with all that it needs to reach its servers, and deletes it again.
struct BalancerSetup {
    let page: Page

    private typealias Member = (name: JSONValue, address: JSONValue, port: JSONValue)

    private static let balancers = "/load-balancer/v2/lbaas/loadbalancers"
    private static let network = "/networking/v2.0/"
    private static let maxServers = 100

    private var api: APIClient { page.api }

    /// The new load balancer, with its `floating_ip` if it got one. A failure undoes everything.
    func create(_ form: JSONValue) throws -> JSONValue {
        let subnet = try api.json("GET", path("subnets", form.at(["vip_subnet_id"]))).at(["subnet"])
        let servers = Set(form.at(["servers"]).elements.map(\.plain)).sorted()
        guard servers.count <= Self.maxServers else { throw Fault.invalid("Choose at most 100 servers.") }
        let members = try servers.map { try member($0, on: subnet) }
        let fields: JSONValue = [
            "name": form.at(["name"]), "vip_subnet_id": subnet.at(["id"]),
            "listeners": .array(members.isEmpty ? [] : [listener(form, members)]),
        ]
        let balancer = try api.json("POST", Self.balancers, body: ["loadbalancer": fields]).at(["loadbalancer"])
        do {
            let filtered = members.map(\.port).filter { $0["port_security_enabled"] != false }
            if form["open"] == true, !filtered.isEmpty { try open(filtered, to: balancer, on: subnet, form) }
            let address = form["floating"] == true ? try addFloatingIP(to: balancer) : JSONValue.null
            return balancer.with([JSONMember("floating_ip", address)])
        } catch {
            do { try delete(balancer) } catch _ {
                let reason = page.visit.dashboard.fault(of: error).message
                throw Fault(503, "\(reason) Check the load balancers and security groups for what is left of it.")
            }
            throw error
        }
    }

    /// Also closes the port that `create` has opened. A floating IP stays with the project.
    func delete(_ balancer: JSONValue) throws {
        try api.json("DELETE", "\(Self.balancers)/\(RequestTarget.encoded(balancer.at(["id"]).plain))?cascade=true")
        do { try deleteGroup(of: balancer) } catch {
            let reason = page.visit.dashboard.fault(of: error).message
            let rest = "The load balancer is deleted, but its security group \(groupName(of: balancer)) may be left."
            throw Fault(503, "\(reason) \(rest) Remove it from the servers and delete it.")
        }
    }

    private func deleteGroup(of balancer: JSONValue) throws {
        let own = ["project_id": balancer.at(["project_id"]), "description": groupDescription(of: balancer)]
        for group in try list("security-groups", own).map({ $0.at(["id"]) }) {
            for port in try list("ports", ["security_groups": group]) {
                try changeGroups(of: port) { $0.filter { $0 != group } }
            }
            try api.json("DELETE", path("security-groups", group))
        }
    }

    private func member(_ id: String, on subnet: JSONValue) throws -> Member {
        let server = try api.json("GET", "/compute/v2.1/servers/" + RequestTarget.encoded(id)).at(["server"])
        for port in try list("ports", ["device_id": .string(id), "project_id": page.scope["$project"]]) {
            if let address = port.at(["fixed_ips"]).elements.first(where: { $0["subnet_id"] == subnet["id"] }) {
                return (server.at(["name"]), address.at(["ip_address"]), port)
            }
        }
        let range = subnet.at(["cidr"]).plain
        throw Fault.invalid("All servers need an address in \(range), and \(server.at(["name"]).plain) has none.")
    }

    private func memberPort(_ form: JSONValue) -> JSONValue { form["member_port"] ?? form.at(["protocol_port"]) }

    /// Round robin puts TCP through HAProxy, so that the servers have to admit only their own subnet.
    private func listener(_ form: JSONValue, _ members: [Member]) -> JSONValue {
        let (kind, port) = (form.at(["protocol"]), form.at(["protocol_port"]))
        var pool: JSONValue = [
            "name": .string("\(kind.plain) \(port.plain)"), "protocol": kind,
            "lb_algorithm": kind == "UDP" ? "SOURCE_IP_PORT" : "ROUND_ROBIN",
            "members": .array(
                members.map { ["name": $0.name, "address": $0.address, "protocol_port": memberPort(form)] }),
        ]
        if kind != "UDP" {
            pool = pool.with([JSONMember("healthmonitor", ["type": "TCP", "delay": 5, "timeout": 5, "max_retries": 3])])
        }
        let listener: JSONValue = ["protocol": kind, "protocol_port": port, "default_pool": pool]
        return listener.with(kind == "HTTP" ? [JSONMember("insert_headers", ["X-Forwarded-For": "true"])] : [])
    }

    /// Gives the ports one more security group. Their own groups may belong to other servers too.
    private func open(_ ports: [JSONValue], to balancer: JSONValue, on subnet: JSONValue, _ form: JSONValue) throws {
        let fields: JSONValue = [
            "name": .string(groupName(of: balancer)),
            "description": groupDescription(of: balancer),
        ]
        let group = try api.json("POST", Self.network + "security-groups", body: ["security_group": fields])
            .at(["security_group"])
        // A new group allows all outgoing traffic, which the servers' own groups may not.
        for rule in group.at(["security_group_rules", "id"]).elements {
            try api.json("DELETE", path("security-group-rules", rule))
        }
        // UDP arrives with the client's address.
        let isUDP = form["protocol"] == "UDP"
        let rule: JSONValue = [
            "security_group_id": group.at(["id"]), "direction": "ingress", "protocol": isUDP ? "udp" : "tcp",
            "ethertype": .string("IPv" + subnet.at(["ip_version"]).plain), "port_range_min": memberPort(form),
            "port_range_max": memberPort(form), "remote_ip_prefix": isUDP ? .null : subnet.at(["cidr"]),
        ]
        try api.json("POST", Self.network + "security-group-rules", body: ["security_group_rule": rule])
        for port in ports { try changeGroups(of: port) { $0 + [group.at(["id"])] } }
    }

    /// Null if no router leads from its subnet to an external network, or if its address is IPv6.
    private func addFloatingIP(to balancer: JSONValue) throws -> JSONValue {
        guard !balancer.at(["vip_address"]).plain.contains(":") else { return .null }
        let routers = JSONValue.array(try list("routers", ["project_id": balancer.at(["project_id"])]))
        for network in Set(routers.at(["external_gateway_info", "network_id"]).elements) {
            let fields: JSONValue = ["floating_network_id": network, "port_id": balancer.at(["vip_port_id"])]
            do {
                return try api.json("POST", Self.network + "floatingips", body: ["floatingip": fields])
                    .at(["floatingip", "floating_ip_address"])
            } catch let fault as Fault where fault.status == 404 {}
        }
        return .null
    }

    /// Ties the group to its load balancer, so it never changes.
    private func groupDescription(of balancer: JSONValue) -> JSONValue {
        .string("Admits the load balancer \(balancer.at(["id"]).plain), and is deleted with it")
    }

    private func groupName(of balancer: JSONValue) -> String { "balancer-\(balancer.at(["id"]).plain.prefix(8))" }

    /// The write is conditional, so that it cannot bring back a group that someone has just removed.
    private func changeGroups(of port: JSONValue, attempts: Int = 5, _ change: ([JSONValue]) -> [JSONValue]) throws {
        let location = path("ports", port.at(["id"]))
        let current = try api.json("GET", location).at(["port"])
        let groups = current.at(["security_groups"]).elements
        guard change(groups) != groups else { return }
        do {
            try api.json(
                "PUT", location, body: ["port": ["security_groups": .array(change(groups))]],
                headers: [("If-Match", "revision_number=\(current.at(["revision_number"]).plain)")])
        } catch let fault as Fault where fault.status == 412 && attempts > 1 {
            try changeGroups(of: port, attempts: attempts - 1, change)
        }
    }

    private func path(_ collection: String, _ id: JSONValue) -> String {
        "\(Self.network)\(collection)/\(RequestTarget.encoded(id.plain))"
    }

    private func list(_ collection: String, _ filters: [String: JSONValue]) throws -> [JSONValue] {
        let query = filters.map { "&\($0)=\(RequestTarget.encoded($1.plain))" }.joined()
        return try api.json("GET", "\(Self.network)\(collection)?limit=1000\(query)")
            .at([collection.replacing("-", with: "_")]).elements
    }
}
