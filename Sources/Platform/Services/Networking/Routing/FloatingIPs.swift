import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Addresses on an external network that a router translates to a port's.
enum FloatingIPs: Resource {
    typealias Item = FloatingIPView

    static let title = "FloatingIP"
    static let hasQuota = true

    static func prepare(_ floating: inout FloatingIPView, _ tx: Transaction) throws {
        let network = floating.floatingNetworkID
        try Routers.requireExternal(network, tx)
        try QoSPolicies.checkReference(floating.$qosPolicyID, tx)
        let subnets = try tx.all(Subnets.self, "network_id = ? AND ip_version = 4", network)
        let subnet = floating.subnetID
        let address = floating.$address.isGiven ? floating.address : nil
        guard !subnets.isEmpty, subnet == nil || subnets.contains(where: { $0.id == subnet }),
            address?.version ?? 4 == 4
        else { throw Fault.badRequest("Floating IPs need an IPv4 subnet of network \(network).") }
        let request = IPRequest(subnetID: subnet, ipAddress: address)
        var port = try Ports.createManaged(
            DeviceOwner.floatingIP, device: floating.id.text, on: network, project: "",
            fixedIPs: subnet == nil && address == nil ? nil : [request], tx)
        guard let fixed = port.fixedIPs.first(where: { $0.ipAddress.version == 4 }) else {
            throw Fault.named(
                400, "ExternalIpAddressExhausted", "Unable to find any IP address on external network \(network).")
        }
        if port.fixedIPs.count > 1 {
            let old = port
            port.fixedIPs = try Allocations(tx).assign([fixed.request], to: port)
            try tx.save(Ports.self, port, over: old)
        }
        floating.floatingPortID = port.id
        floating.address = fixed.ipAddress
        try associate(&floating, tx)
    }

    static func update(_ floating: inout FloatingIPView, from old: FloatingIPView, _ tx: Transaction) throws {
        try QoSPolicies.checkReference(floating.$qosPolicyID, tx)
        // Older clients disassociate with an empty update, which Neutron still supports.
        if !floating.fieldValues.contains(where: \.isGiven) { floating.portID = nil }
        guard floating.portID != old.portID || floating.fixedAddress != old.fixedAddress else { return }
        try requireNoForwardings(floating, tx)
        if !floating.$fixedAddress.isGiven { floating.fixedAddress = nil }
        try associate(&floating, tx)
    }

    static func delete(_ floating: FloatingIPView, _ tx: Transaction) throws {
        try tx.deleteAll(PortForwardings.self, "floatingip_id = ?", floating.id)
        try Ports.deleteManaged(floating.floatingPortID, tx)
    }

    static func complete(_ floating: inout FloatingIPView, _ tx: Transaction) throws {
        floating.portDetails = try tx.find(Ports.self, floating.portID).map(FloatingIPView.PortDetails.init(of:))
        floating.portForwardings = try tx.views(PortForwardings.self, "floatingip_id = ?", floating.id)
    }

    static func invalidate(_ floating: FloatingIPView, _ tx: Transaction) throws {
        try tx.markPending(.floatingIP, [floating.id])
        guard let port = floating.portID else { return }
        try tx.markPending(.loadBalancer, tx.texts("SELECT id FROM loadbalancer WHERE vip_port_id = ?", port))
    }

    /// The addresses that a router translates floating IPs to.
    static func internalAddresses(behind router: RouterID, _ tx: Transaction) throws -> [IPAddress] {
        try tx.texts(
            """
            SELECT fixed_ip_address FROM floatingip WHERE router_id = ?1 UNION SELECT internal_ip_address
            FROM port_forwarding WHERE floatingip_id IN (SELECT id FROM floatingip WHERE router_id = ?1)
            """, router
        ).compactMap { IPAddress($0) }
    }

    /// The port's address that a floating IP is to reach, and the router between them.
    static func path(
        from floating: FloatingIPView, to portID: PortID, at wanted: IPAddress?, _ tx: Transaction
    ) throws -> (address: IPAddress, router: RouterID) {
        let port = try tx.visible(Ports.self, portID)
        guard tx.isAdmin || port.projectID == floating.projectID else {
            throw Fault.badRequest("Port \(port.id) belongs to another project than the floating IP.")
        }
        guard !port.isManaged || port.deviceOwner == DeviceOwner.interface else {
            throw Fault.badRequest("Port \(port.id) is a router's gateway or belongs to a service.")
        }
        let candidates = port.fixedIPs.filter { $0.ipAddress.version == 4 && (wanted == nil || $0.ipAddress == wanted) }
        guard let fixed = candidates.first, candidates.count == 1 else {
            throw Fault.badRequest(
                candidates.isEmpty
                    ? "Port \(port.id) does not have the fixed IPv4 address \(wanted?.description ?? "that is needed")."
                    : "Port \(port.id) has multiple fixed IPv4 addresses. Must provide a specific one.")
        }
        let gateway = try tx.get(Subnets.self, fixed.subnetID).gatewayIP
        let routers = try Routers.ports(on: port.networkID, tx).filter { interface in
            try interface.deviceOwner == DeviceOwner.interface
                && interface.fixedIPs.contains { $0.subnetID == fixed.subnetID }
                && tx.count(
                    "port", "device_id = ? AND device_owner = ? AND network_id = ?", interface.deviceID,
                    DeviceOwner.gateway, floating.floatingNetworkID) > 0
        }
        guard
            let interface = routers.first(where: { $0.fixedIPs.contains { $0.ipAddress == gateway } }) ?? routers.first
        else {
            throw Fault.named(
                404, "ExternalGatewayForFloatingIPNotFound",
                "External network \(floating.floatingNetworkID) is not reachable from subnet \(fixed.subnetID). "
                    + "Therefore, cannot associate Port \(port.id) with a Floating IP.")
        }
        return (fixed.ipAddress, RouterID(interface.deviceID))
    }

    private static func requireNoForwardings(_ floating: FloatingIPView, _ tx: Transaction) throws {
        guard try tx.count("port_forwarding", "floatingip_id = ?", floating.id) > 0 else { return }
        throw Fault.named(409, "FipInUseByPortForwarding", "Floating IP \(floating.id) is in use by port forwardings.")
    }

    private static func associate(_ floating: inout FloatingIPView, _ tx: Transaction) throws {
        floating.status = .down
        guard let port = floating.portID else {
            guard floating.fixedAddress == nil else {
                throw Fault.badRequest("fixed_ip_address cannot be specified without a port_id")
            }
            floating.routerID = nil
            return
        }
        let (address, router) = try path(from: floating, to: port, at: floating.fixedAddress, tx)
        let same = "port_id = ? AND fixed_ip_address = ? AND floating_network_id = ? AND id <> ?"
        guard
            try tx.count("floatingip", same, port, "\(address)", floating.floatingNetworkID, floating.id)
                == 0,
            try tx.count("port_forwarding", "internal_port_id = ? AND internal_ip_address = ?", port, "\(address)") == 0
        else {
            throw Fault.named(
                409, "FloatingIPPortAlreadyAssociated",
                "Address \(address) of port \(port) already has a floating IP or port forwardings.")
        }
        floating.fixedAddress = address
        floating.routerID = router
    }
}
