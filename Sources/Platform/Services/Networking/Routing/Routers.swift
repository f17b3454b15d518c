import Addressing
import JSON
import PlatformKit
import SQL

/// Routers between subnets, with an optional gateway to an external network: a logical router each.
enum Routers: Resource {
    static let kind = Kind(
        "router", "routers", title: "Router",
        [
            .name, .adminStateUp, .status("ACTIVE"), Attribute("routes", .routes),
            Attribute(
                "external_gateway_info",
                .nullable(
                    .object([
                        ("network_id?", .nullable(.id)), ("enable_snat?", .bool),
                        ("external_fixed_ips?", .list(Ports.fixedIP, maxCount: 16)),
                    ])), .transient),
            Attribute("gateway_port_id", .id, .hidden), Attribute("enable_snat", .bool, .hidden, default: true),
            Attribute("availability_zone_hints", .list(.choice([Agents.zone]), maxCount: 1), .fixed),
        ])
    static let quota: String? = "router"

    /// The interfaces and the gateway of a router.
    static func ports(of router: String, _ tx: Transaction) throws -> [Entity] {
        try tx.all(Ports.self, "device_id = ?", router).filter(DeviceOwner.isRouter)
    }

    /// The ports that routers have on a network.
    static func ports(on network: String, _ tx: Transaction) throws -> [Entity] {
        try tx.all(
            Ports.self, "device_owner IN (?, ?) AND network_id = ?", DeviceOwner.interface, DeviceOwner.gateway, network
        )
    }

    /// The routers that have a port on a network.
    static func ids(on network: String, _ tx: Transaction) throws -> [String] {
        try tx.texts(
            "SELECT DISTINCT device_id FROM port WHERE device_owner IN (?, ?) AND network_id = ?",
            DeviceOwner.interface,
            DeviceOwner.gateway, network)
    }

    static func prepare(_ router: inout Entity, _ tx: Transaction) throws {
        try setGateway(&router, tx)
        try checkRoutes(router, tx)
    }

    static func update(_ router: inout Entity, from old: Entity, _ tx: Transaction) throws {
        if router.given.contains("external_gateway_info") { try setGateway(&router, tx) }
        try checkRoutes(router, tx)
    }

    static func delete(_ router: Entity, _ tx: Transaction) throws {
        guard try ports(of: router.id, tx).allSatisfy({ $0.id == router.text("gateway_port_id") }) else {
            throw Fault.named(409, "RouterInUse", "Router \(router.id) still has ports")
        }
        try Ports.deleteManaged(router.text("gateway_port_id"), tx)
    }

    static func complete(_ view: inout [String: JSONValue], of router: Entity, _ tx: Transaction) throws {
        view["availability_zones"] = JSONValue([Agents.zone])
        view["external_gateway_info"] =
            try tx.find(Ports.self, router.text("gateway_port_id")).map {
                [
                    "network_id": $0["network_id"], "enable_snat": router["enable_snat"],
                    "external_fixed_ips": $0["fixed_ips"],
                ]
            } ?? .null
    }

    static func invalidate(_ router: Entity, _ tx: Transaction) throws { try tx.markPending(.router, [router.id]) }

    /// `add_router_interface`
    static func addInterface(_ router: Entity, _ body: JSONValue, _ tx: Transaction) throws -> Reply {
        let (subnetID, portID) = try interfaceRequest(body)
        guard subnetID == nil || portID == nil else {
            throw Fault.badRequest("Cannot specify both subnet-id and port-id")
        }
        let attached = try subnets(of: ports(of: router.id, tx), tx)
        let port: Entity
        if let subnetID {
            let subnet = try tx.visible(Subnets.self, subnetID)
            guard tx.owns(subnet) else {
                throw Fault.badRequest(
                    "Cannot add interface to router because subnet \(subnet.id) is not owned by the project")
            }
            guard let gateway = subnet.address("gateway_ip") else {
                throw Fault.badRequest("Subnet for router interface must have a gateway IP")
            }
            try checkOverlap([subnet], with: attached, of: router)
            port = try Ports.createManaged(
                DeviceOwner.interface, device: router.id, on: subnet.text("network_id"), project: router.project,
                fixedIPs: [FixedIP(subnet: subnet.id, address: gateway).json], tx)
        } else {
            let free = try tx.owned(Ports.self, portID ?? "")
            guard free.text("device_id").isEmpty, free.text("binding:host_id").isEmpty, free["trunk_id"] == .null,
                try tx.count("loadbalancer", "vip_port_id = ?", free.id) == 0
            else { throw Fault.named(409, "PortInUse", "Port \(free.id) is in use by another device.") }
            guard !free.fixedIPs.isEmpty else { throw Fault.badRequest("Router port must have at least one fixed IP") }
            try checkOverlap(subnets(of: [free], tx), with: attached, of: router)
            // A router forwards packets from any source, which port security on a shared network is there to prevent.
            try tx.requireOwner(of: tx.get(Networks.self, free.text("network_id")), to: "add_router_interface")
            // As in Neutron, the port keeps its security settings, which have no effect on a router.
            port = try tx.set(
                Ports.self, free, ["device_id": router["id"], "device_owner": .string(DeviceOwner.interface)])
        }
        try tx.touch(Self.self, router.id)
        return describe(port, of: router)
    }

    /// `remove_router_interface`
    static func removeInterface(_ router: Entity, _ body: JSONValue, _ tx: Transaction) throws -> Reply {
        let (subnetID, portID) = try interfaceRequest(body)
        let interfaces = try ports(of: router.id, tx).filter { $0.id != router.text("gateway_port_id") }
        func hasSubnet(_ port: Entity) -> Bool { subnetID == nil || port.fixedIPs.contains { $0.subnet == subnetID } }
        guard let port = interfaces.first(where: { portID == nil ? hasSubnet($0) : $0.id == portID }) else {
            throw Fault.named(
                404, portID == nil ? "RouterInterfaceNotFoundForSubnet" : "RouterInterfaceNotFound",
                "Router \(router.id) has no interface on \(portID ?? subnetID ?? "").")
        }
        guard hasSubnet(port) else {
            throw Fault.named(400, "SubnetMismatchForPort", "Port \(port.id) is not on the requested subnet.")
        }
        let leaving = port.fixedIPs.filter { portID != nil || $0.subnet == subnetID }
        let translated = try FloatingIPs.internalAddresses(behind: router.id, tx)
        for subnet in try leaving.map({ try tx.get(Subnets.self, $0.subnet) }) {
            let hops = router.list("routes").compactMap { IPAddress($0.text("nexthop")) }
            for (name, addresses) in [("FloatingIP", translated), ("Route", hops)]
            where addresses.contains(where: subnet.cidr.contains) {
                throw Fault.named(
                    409, "RouterInterfaceInUseBy\(name)",
                    "Router interface for subnet \(subnet.id) on router \(router.id) cannot be deleted, as it is "
                        + "required by one or more \(name == "Route" ? "routes" : "floating IPs").")
            }
        }
        var (rest, removed) = (port, port)
        rest.fixedIPs.removeAll(where: leaving.contains)
        removed.fixedIPs = leaving
        if rest.fixedIPs.isEmpty {
            try Ports.deleteManaged(port.id, tx)
        } else {
            try Ports.requireUnused(leaving, of: port, tx)
            rest.fixedIPs = try Allocations(tx).assign(rest.list("fixed_ips"), to: rest)
            try tx.save(Ports.self, rest, over: port)
        }
        try tx.touch(Self.self, router.id)
        return describe(removed, of: router)
    }

    /// `add_extraroutes` and `remove_extraroutes`.
    static func changeRoutes(_ router: Entity, _ body: JSONValue, isAdding: Bool, _ tx: Transaction) throws {
        let type = ValueType.routes
        let named = try type.convert(body["router"]?["routes"] ?? "missing", of: "routes").array ?? []
        var seen = Set(isAdding ? [] : named)
        let routes = (router.list("routes") + named).filter { seen.insert($0).inserted }
        try tx.update(Self.self, router, ["routes": .array(routes)])
    }

    static func subnets(of ports: [Entity], _ tx: Transaction) throws -> [Entity] {
        try Set(ports.flatMap(\.fixedIPs).map(\.subnet)).sorted().map { try tx.get(Subnets.self, $0) }
    }

    private static func interfaceRequest(_ body: JSONValue) throws -> (subnet: String?, port: String?) {
        let request = try ValueType.object([("subnet_id?", .id), ("port_id?", .id)]).convert(body, of: "the interface")
        guard request.members?.isEmpty == false else {
            throw Fault.badRequest("Either subnet_id or port_id must be specified")
        }
        return (request["subnet_id"]?.string, request["port_id"]?.string)
    }

    private static func describe(_ port: Entity, of router: Entity) -> Reply {
        let subnets = port.fixedIPs.map(\.subnet)
        return Reply(
            200,
            [
                "id": router["id"], "tenant_id": port["project_id"], "project_id": port["project_id"],
                "port_id": port["id"],
                "network_id": port["network_id"], "subnet_id": JSONValue(subnets.first),
                "subnet_ids": JSONValue(subnets),
            ])
    }

    private static func checkOverlap(_ new: [Entity], with attached: [Entity], of router: Entity) throws {
        let taken = PrefixSet(attached.map(\.cidr))
        for subnet in new where taken.overlaps(subnet.cidr) {
            guard let other = attached.first(where: { $0.cidr.overlaps(subnet.cidr) }) else { continue }
            throw Fault.badRequest(
                other.id == subnet.id
                    ? "Router already has a port on subnet \(subnet.id)."
                    : "Cidr \(subnet.cidr) of subnet \(subnet.id) overlaps with cidr \(other.cidr) of subnet \(other.id)."
            )
        }
    }

    private static func checkRoutes(_ router: Entity, _ tx: Transaction) throws {
        let routes = router.list("routes")
        guard !routes.isEmpty else { return }
        guard Set(routes).count == routes.count else { throw Fault.invalidInput("a route is listed twice") }
        let ports = try ports(of: router.id, tx)
        let (ranges, own) = (try subnets(of: ports, tx).map(\.cidr), ports.flatMap(\.fixedIPs).map(\.address))
        for route in routes {
            guard let hop = IPAddress(route.text("nexthop")),
                IPPrefix(route.text("destination"))?.version == hop.version,
                ranges.contains(where: { $0.contains(hop) }), !own.contains(hop)
            else {
                throw Fault.named(
                    400, "InvalidRoutes",
                    "Invalid format for routes: the nexthop \(route.text("nexthop")) must be another host on one of "
                        + "the router's subnets, of the destination's IP version.")
            }
        }
    }

    private static func setGateway(_ router: inout Entity, _ tx: Transaction) throws {
        let info = router["external_gateway_info"]
        let current = try tx.find(Ports.self, router.text("gateway_port_id"))
        let networkID = info["network_id"]?.string
        // Null, an empty object, or a null network_id alone removes a gateway.
        guard networkID != nil || info.members?.isEmpty ?? true || info == ["network_id": .null] else {
            throw Fault.invalidInput("external_gateway_info needs a network_id")
        }
        let isSameNetwork = current != nil && current?.text("network_id") == networkID
        var requested = info["external_fixed_ips"]?.array
        if let named = requested, named.isEmpty || isSameNetwork && satisfies(current?.fixedIPs ?? [], named) {
            requested = nil
        }
        let snat = info["enable_snat"] ?? (isSameNetwork && !tx.isAdmin ? router["enable_snat"] : true)
        guard tx.isAdmin || requested == nil && snat == (isSameNetwork ? router["enable_snat"] : true) else {
            throw Fault.notAuthorized("update_router:external_gateway_info")
        }
        router["enable_snat"] = snat
        if isSameNetwork, requested == nil { return }
        if let current, !isSameNetwork {
            guard try tx.count("floatingip", "router_id = ?", router.id) == 0 else {
                throw Fault.named(
                    409, "RouterExternalGatewayInUseByFloatingIp",
                    "Gateway cannot be updated for router \(router.id), since a gateway to external network "
                        + "\(current.text("network_id")) is required by one or more floating IPs.")
            }
            try Ports.deleteManaged(current.id, tx)
            router["gateway_port_id"] = .null
        }
        guard let networkID else { return }
        try requireExternal(networkID, tx)
        let interfaces = try subnets(of: ports(of: router.id, tx).filter { $0.id != current?.id }, tx)
        try checkOverlap(tx.all(Subnets.self, "network_id = ?", networkID), with: interfaces, of: router)
        if let current, isSameNetwork {
            var port = current
            port.fixedIPs = try Allocations(tx).assign(requested, to: port, previous: current.fixedIPs)
            try tx.save(Ports.self, port, over: current)
        } else {
            router["gateway_port_id"] = try Ports.createManaged(
                DeviceOwner.gateway, device: router.id, on: networkID, project: "", fixedIPs: requested, tx)["id"]
        }
    }

    /// Whether a port's addresses are just those that a request asks for, in any order.
    private static func satisfies(_ addresses: [FixedIP], _ requests: [JSONValue]) -> Bool {
        var rest = addresses
        // Named addresses first, so that a request for any address of a subnet cannot take their place.
        for request in requests.sorted(by: { $0.text("ip_address") > $1.text("ip_address") }) {
            let subnet = request["subnet_id"]?.string
            let address = IPAddress(request.text("ip_address"))
            let match = rest.firstIndex { subnet ?? $0.subnet == $0.subnet && address ?? $0.address == $0.address }
            guard let match, subnet != nil || address != nil else { return false }
            rest.remove(at: match)
        }
        return rest.isEmpty
    }

    /// Throws unless the caller may use a network as an external one.
    static func requireExternal(_ id: String, _ tx: Transaction) throws {
        let network = try tx.visible(Networks.self, id)
        let granted = "object_id = ? AND target_tenant IN ('*', ?) AND action = ?"
        guard network.flag("router:external"),
            try tx.owns(network)
                || tx.count("rbac_policy", granted, id, tx.project, RBACPolicies.Action.external.rawValue) > 0
        else { throw Fault.badRequest("Network \(id) is not a valid external network.") }
    }
}
