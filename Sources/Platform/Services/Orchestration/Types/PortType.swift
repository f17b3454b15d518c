import Addressing
import JSON
import PlatformKit
import ServiceAPI

/// `OS::Neutron::Port`. During an update it has its old addresses beside the new ones, and gives them up last.
///
/// `Resource.data` has its `original` addresses, those of them that are `leaving`, and those that it has `lent`.
extension ResourceType {
    static let fixedIP: [Property] = [.reference("subnet", .subnets), .string("ip_address")]

    /// What a server's `port_extra_properties` may set too.
    static let portOptions: [Property] = [
        .string("mac_address").updatable, .boolean("port_security_enabled").updatable,
        .boolean("admin_state_up").implying(true).updatable,
        .list("allowed_address_pairs", of: [.string("ip_address").required, .string("mac_address")]).updatable,
        .string("binding:vnic_type").implying("normal").updatable, .reference("qos_policy", .qosPolicies).updatable,
    ]

    static let port: ResourceType = {
        var api = RESTResource(collection: .ports, special: ["fixed_ips"], extra: addAddresses)
        api.adjust = { port, body in
            guard port.isCreating else {
                let hasLostGroups = port.changed.contains("security_groups") && port["security_groups"] == .none
                if hasLostGroups,
                    try (port["port_security_enabled"]?.bool ?? port.view(PortView.self)?.portSecurityEnabled) != false
                {
                    body[given: "security_groups"] = try port.defaultSecurityGroups()
                }
                return
            }
            // As in Heat, an empty list leaves the choice to the service.
            if body["fixed_ips"] == [] { body[given: "fixed_ips"] = .none }
            if port["no_fixed_ips"] == true { body[given: "fixed_ips"] = [] }
        }
        let properties: [Property] =
            networkCommon + portOptions + [
                .reference("network", .networks).required, .list("fixed_ips", of: fixedIP).updatable,
                .boolean("no_fixed_ips").implying(false).unsent, .string("dns_name").updatable,
                .list("security_groups").naming(.securityGroups).updatable, .string("device_id").updatable,
                .string("device_owner").updatable, .string("replacement_policy").oneOf("AUTO").unsent.updatable,
            ]
        let attributes =
            "admin_state_up device_id device_owner fixed_ips mac_address name network_id security_groups status tenant_id "
            + "allowed_address_pairs subnets network port_security_enabled qos_policy_id dns_assignment"
        return api.type("OS::Neutron::Port", "A port on a network.", properties, attributes: attributes).with {
            [api] type in
            type.follows = ["OS::Neutron::Subnet"]
            type.validate = { properties in
                guard properties["no_fixed_ips"] != true || properties["fixed_ips"]?.elements.isEmpty ?? true else {
                    throw Fault.invalid("no_fixed_ips and fixed_ips cannot both be given.")
                }
            }
            type.show = { port in
                guard var shown = try api.show(port) else { return .none }
                let leaving = port.data["leaving"]?.elements ?? []
                shown[given: "fixed_ips"] = .array(shown["fixed_ips"]?.elements.filter { !leaving.contains($0) } ?? [])
                return shown
            }
            type.attribute = portAttribute
            type.lastStep = LastStep(
                properties: ["fixed_ips"], isFirst: true, rehearse: { try dropAddresses($0, isDryRun: true) },
                obstacles: floatingIPs, apply: { try dropAddresses($0, isDryRun: false) })
            type.claims = { port in Set(try (port["fixed_ips"]?.elements ?? []).compactMap { try claim($0, of: port) })
            }
            type.holdings = { port in Set(try addresses(of: port).compactMap { try claim($0, of: port) }) }
            type.yielding = { _, _ in .setAside }
            type.release = lendAddresses
            type.reclaim = { port in
                if let lent = port.data["lent"] { try setAddresses(lent.elements, of: port) }
                port.data[given: "lent"] = .none
                return true
            }
        }
    }()

    private static func portAttribute(_ port: Resource, _ name: String, _ path: [JSONValue]) throws -> JSONValue? {
        if name == "network" {
            return try port.session.show(port.view(PortView.self)?.networkID.text ?? "", in: .networks)?.following(path)
        }
        guard name == "subnets" else { return .none }
        let ids = try port.view(PortView.self)?.fixedIPs.map(\.subnetID.text) ?? []
        return JSONValue.array(try ids.compactMap { try port.session.show($0, in: .subnets) }).following(path)
    }

    private static func addAddresses(_ port: Resource) throws -> Bool {
        guard !port.isCreating, port.changed.contains("fixed_ips") else { return true }
        let present = try addresses(of: port)
        guard let original = port.data["original"]?.elements else {
            port.data[given: "original"] = .array(present)
            return false
        }
        let named = try port["fixed_ips"]?.elements.map { try Property.apiBody($0, fixedIP, port.session) } ?? []
        var wanted = named.isEmpty ? original.filter(present.contains) : named
        var leaving = original.filter(present.contains) + present.filter { !original.contains($0) }
        // Entries with an address choose first. One with only a subnet keeps an address that the port has there.
        for key in ["ip_address", "subnet_id"] {
            for (index, entry) in wanted.enumerated() where (entry["ip_address"] != .none) == (key == "ip_address") {
                guard let match = leaving.firstIndex(where: { $0[key]?.string == entry[key]?.string?.lowercased() })
                else { continue }
                wanted[index] = leaving.remove(at: match)
            }
        }
        port.data[given: "leaving"] = .array(leaving)
        try setAddresses(wanted + leaving, of: port)
        return true
    }

    private static func floatingIPs(on port: Resource) throws -> [FloatingIPView] {
        let leaving = try port.data["leaving"]?.read([PortView.FixedIP].self).map(\.ipAddress) ?? []
        return try port.session.floatingIPs(where: []).filter { address in
            let target = address.portID?.text == port.id ? address.fixedAddress : nil
            return leaving.contains { $0 == target }
                || address.portForwardings.contains { leaving.contains($0.address) }
        }
    }

    private static func dropAddresses(_ port: Resource, isDryRun: Bool) throws -> Bool {
        if let leaving = port.data["leaving"]?.elements, !leaving.isEmpty {
            try setAddresses(addresses(of: port).filter { !leaving.contains($0) }, of: port, isDryRun: isDryRun)
        }
        guard !isDryRun else { return true }
        port.data[given: "original"] = .none
        port.data[given: "leaving"] = .none
        return true
    }

    private static func lendAddresses(_ port: Resource, _ claims: Set<Claim>) throws -> Bool {
        let present = try addresses(of: port)
        let kept = try present.filter { try claim($0, of: port).map(claims.contains) != true }
        guard kept != present else { return true }
        guard port.data["lent"] != .none else {
            port.data[given: "lent"] = .array(present)
            return false
        }
        try setAddresses(kept, of: port)
        return true
    }

    private static func claim(_ address: JSONValue, of port: Resource) throws -> Claim? {
        guard let text = address["ip_address"]?.string, let network = try port.resolved("network") else { return nil }
        return Claim(.portAddress, "\(network.plainText) \(text.lowercased())")
    }

    /// In the form that the entries of a template's `fixed_ips` have in a request.
    private static func addresses(of port: Resource) throws -> [JSONValue] {
        try port.row.physicalID.flatMap { try port.session.port($0) }?.fixedIPs.map(\.stored) ?? []
    }

    private static func setAddresses(_ addresses: [JSONValue], of port: Resource, isDryRun: Bool = false) throws {
        let body: JSONValue = ["port": ["fixed_ips": .array(addresses)]]
        try port.session.send("PUT", .ports, [port.id], body: body, isDryRun: isDryRun)
    }
}
