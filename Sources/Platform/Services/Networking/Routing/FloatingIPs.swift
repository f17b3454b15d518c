import Addressing
import JSON
import PlatformKit
import SQL

/// Addresses on an external network that a router translates to a port's.
enum FloatingIPs: Resource {
    static let kind = Kind(
        "floatingip", "floatingips", title: "FloatingIP",
        [
            .status("DOWN"), .qosPolicy, Attribute("floating_network_id", .id, [.required, .fixed]),
            Attribute("floating_ip_address", .nullable(.address), [.fixed, .admin]),
            Attribute("subnet_id", .nullable(.id), [.fixed, .transient]),
            Attribute("port_id", .nullable(.id)), Attribute("fixed_ip_address", .nullable(.address)),
            Attribute("router_id", .id, .readOnly), Attribute("floating_port_id", .id, .hidden),
            // There is no external DNS service to publish a name to, so only empty ones are accepted.
            Attribute("dns_name", .choice([""]), .fixed, default: ""),
            Attribute("dns_domain", .choice([""]), .fixed, default: ""),
        ])
    static let quota: String? = "floatingip"

    static func prepare(_ floating: inout Entity, _ tx: Transaction) throws {
        let network = floating.text("floating_network_id")
        try Routers.requireExternal(network, tx)
        try QoSPolicies.checkReference(of: floating, tx)
        let subnets = try tx.all(Subnets.self, "network_id = ? AND ip_version = 4", network)
        let (subnet, address) = (floating["subnet_id"].string, floating.address("floating_ip_address"))
        guard !subnets.isEmpty, subnet == nil || subnets.contains(where: { $0.id == subnet }),
            address?.version ?? 4 == 4
        else { throw Fault.badRequest("Floating IPs need an IPv4 subnet of network \(network).") }
        let request: JSONValue = ["subnet_id": floating["subnet_id"], "ip_address": floating["floating_ip_address"]]
        var port = try Ports.createManaged(
            DeviceOwner.floatingIP, device: floating.id, on: network, project: "",
            fixedIPs: subnet == nil && address == nil ? nil : [request], tx)
        guard let fixed = port.fixedIPs.first(where: { $0.address.version == 4 }) else {
            throw Fault.named(
                400, "ExternalIpAddressExhausted", "Unable to find any IP address on external network \(network).")
        }
        if port.fixedIPs.count > 1 {
            let old = port
            port.fixedIPs = try Allocations(tx).assign([fixed.json], to: port)
            try tx.save(Ports.self, port, over: old)
        }
        (floating["floating_port_id"], floating["floating_ip_address"]) = (port["id"], JSONValue(fixed.address))
        try associate(&floating, tx)
    }

    static func update(_ floating: inout Entity, from old: Entity, _ tx: Transaction) throws {
        try QoSPolicies.checkReference(of: floating, tx)
        // Older clients disassociate with an empty update, which Neutron still supports.
        if floating.given.isEmpty { floating["port_id"] = .null }
        guard floating.changes("port_id", "fixed_ip_address", from: old) else { return }
        try requireNoForwardings(floating, tx)
        if !floating.given.contains("fixed_ip_address") { floating["fixed_ip_address"] = .null }
        try associate(&floating, tx)
    }

    static func delete(_ floating: Entity, _ tx: Transaction) throws {
        try tx.deleteAll(PortForwardings.self, "floatingip_id = ?", floating.id)
        try Ports.deleteManaged(floating.text("floating_port_id"), tx)
    }

    static func complete(_ view: inout [String: JSONValue], of floating: Entity, _ tx: Transaction) throws {
        let names = ["name", "network_id", "mac_address", "admin_state_up", "status", "device_id", "device_owner"]
        view["port_details"] =
            try tx.find(Ports.self, floating.text("port_id")).map { port in
                .object(names.map { JSONMember($0, port[$0]) })
            }
            ?? .null
        view["port_forwardings"] = .array(
            try tx.all(PortForwardings.self, "floatingip_id = ?", floating.id).map {
                try tx.view(PortForwardings.self, $0)
            })
    }

    static func invalidate(_ floating: Entity, _ tx: Transaction) throws {
        try tx.markPending(.floatingIP, [floating.id])
        try tx.markPending(
            .loadBalancer, tx.texts("SELECT id FROM loadbalancer WHERE vip_port_id = ?", floating.text("port_id")))
    }

    /// The addresses that a router translates floating IPs to.
    static func internalAddresses(behind router: String, _ tx: Transaction) throws -> [IPAddress] {
        try tx.texts(
            """
            SELECT fixed_ip_address FROM floatingip WHERE router_id = ?1 UNION SELECT internal_ip_address
            FROM port_forwarding WHERE floatingip_id IN (SELECT id FROM floatingip WHERE router_id = ?1)
            """, router
        ).compactMap { IPAddress($0) }
    }

    /// The port's address that a floating IP is to reach, and the router between them.
    static func path(
        from floating: Entity, to portID: String, at wanted: IPAddress?, _ tx: Transaction
    ) throws -> (address: IPAddress, router: String) {
        let port = try tx.visible(Ports.self, portID)
        guard tx.isAdmin || port.project == floating.project else {
            throw Fault.badRequest("Port \(port.id) belongs to another project than the floating IP.")
        }
        guard !DeviceOwner.isManaged(port) || port.text("device_owner") == DeviceOwner.interface else {
            throw Fault.badRequest("Port \(port.id) is a router's gateway or belongs to a service.")
        }
        let candidates = port.fixedIPs.filter { $0.address.version == 4 && (wanted == nil || $0.address == wanted) }
        guard let fixed = candidates.first, candidates.count == 1 else {
            throw Fault.badRequest(
                candidates.isEmpty
                    ? "Port \(port.id) does not have the fixed IPv4 address \(wanted?.description ?? "that is needed")."
                    : "Port \(port.id) has multiple fixed IPv4 addresses. Must provide a specific one.")
        }
        let gateway = try tx.get(Subnets.self, fixed.subnet).address("gateway_ip")
        let routers = try Routers.ports(on: port.text("network_id"), tx).filter { interface in
            try interface.text("device_owner") == DeviceOwner.interface
                && interface.fixedIPs.contains { $0.subnet == fixed.subnet }
                && tx.count(
                    "port", "device_id = ? AND device_owner = ? AND network_id = ?", interface.text("device_id"),
                    DeviceOwner.gateway, floating.text("floating_network_id")) > 0
        }
        guard let interface = routers.first(where: { $0.fixedIPs.contains { $0.address == gateway } }) ?? routers.first
        else {
            throw Fault.named(
                404, "ExternalGatewayForFloatingIPNotFound",
                "External network \(floating.text("floating_network_id")) is not reachable from subnet \(fixed.subnet). "
                    + "Therefore, cannot associate Port \(port.id) with a Floating IP.")
        }
        return (fixed.address, interface.text("device_id"))
    }

    private static func requireNoForwardings(_ floating: Entity, _ tx: Transaction) throws {
        guard try tx.count("port_forwarding", "floatingip_id = ?", floating.id) > 0 else { return }
        throw Fault.named(409, "FipInUseByPortForwarding", "Floating IP \(floating.id) is in use by port forwardings.")
    }

    private static func associate(_ floating: inout Entity, _ tx: Transaction) throws {
        floating["status"] = "DOWN"
        guard let port = floating["port_id"].string else {
            guard floating["fixed_ip_address"] == .null else {
                throw Fault.badRequest("fixed_ip_address cannot be specified without a port_id")
            }
            floating["router_id"] = .null
            return
        }
        let (address, router) = try path(from: floating, to: port, at: floating.address("fixed_ip_address"), tx)
        let same = "port_id = ? AND fixed_ip_address = ? AND floating_network_id = ? AND id <> ?"
        guard
            try tx.count("floatingip", same, port, "\(address)", floating.text("floating_network_id"), floating.id)
                == 0,
            try tx.count("port_forwarding", "internal_port_id = ? AND internal_ip_address = ?", port, "\(address)") == 0
        else {
            throw Fault.named(
                409, "FloatingIPPortAlreadyAssociated",
                "Address \(address) of port \(port) already has a floating IP or port forwardings.")
        }
        (floating["fixed_ip_address"], floating["router_id"]) = (JSONValue(address), .string(router))
    }
}
