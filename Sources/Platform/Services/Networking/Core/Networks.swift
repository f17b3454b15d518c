import HostNetwork
import JSON
import PlatformKit
import SQL

/// Layer-2 networks: a logical switch each.
enum Networks: Resource {
    static let kind = Kind(
        "network", "networks", title: "Network",
        [
            .name, .adminStateUp, .status("ACTIVE"), .shared, .qosPolicy,
            Attribute("router:external", .bool, .admin, default: false),
            Attribute("is_default", .bool, .admin, default: false),
            Attribute("mtu", .unsetBy(0, .integer(NetworkMTU.range))),
            Attribute("port_security_enabled", .bool, default: true),
            Attribute("external_dhcp", .bool, [.admin, .fixed], default: false),
            Attribute(
                "segments", .list(.object(segment.map { ($0.name + "?", $0.type) }), maxCount: 16),
                [.admin, .transient]),
            Attribute("gre_tag", .integer(1...4094), .hidden),
            Attribute("is_automatic", .bool, .hidden, default: false),
            Attribute("dns_domain", .hostName, default: ""),
            Attribute("availability_zone_hints", .list(.choice([Agents.zone]), maxCount: 1), .fixed),
        ] + segment)
    static let quota: String? = "network"
    static let isShareable = true
    private static let provider: Attribute.Options = [.admin, .adminView]
    /// Go clients send an empty string or zero for what they leave out.
    private static let segment = [
        Attribute("provider:network_type", .unsetBy("", .choice(["geneve", "vlan", "flat", "gre"])), provider),
        Attribute("provider:physical_network", .unsetBy("", .word(maxLength: 64, also: "-_")), provider),
        Attribute("provider:segmentation_id", .unsetBy(0, .integer(1...0xFFFF_FFFF)), provider),
    ]

    static func prepare(_ network: inout Entity, _ tx: Transaction) throws {
        try unpackSegments(&network)
        try tx.locks.require(Lock.segments)
        tx.locks.assume(Lock.network(network.id))
        try assignSegment(&network, tx)
        if network["mtu"] == .null { network["mtu"] = .integer(try NetworkMTU.supported(by: network, tx)) }
        if !network.given.contains("qos_policy_id") {
            let policy = try tx.first(QoSPolicies.self, "project_id = ? AND is_default = 1", network.project)
            network["qos_policy_id"] = JSONValue(policy?.id)
        }
        try check(network, tx)
        try SecurityGroups.defaultGroup(of: network.project, tx)
    }

    static func created(_ network: Entity, _ tx: Transaction) throws {
        if network.flag("router:external") { try RBACPolicies.setWildcard(.external, true, on: network, tx) }
    }

    static func update(_ network: inout Entity, from old: Entity, _ tx: Transaction) throws {
        try unpackSegments(&network)
        for name in segment.map(\.name) {
            guard network[name] == .null || network[name] == old[name] else {
                throw Fault.invalidInput("\(name) of a network cannot be changed")
            }
            network[name] = old[name]
        }
        if network["mtu"] == .null { network["mtu"] = .integer(try NetworkMTU.supported(by: network, tx)) }
        try check(network, tx)
        if network.changes("router:external", from: old) {
            guard try network.flag("router:external") || !hasExternalUsers(network.id, tx) else {
                throw Fault.named(
                    409, "ExternalNetworkInUse", "External network \(network.id) has gateways or floating IPs.")
            }
            try RBACPolicies.setWildcard(.external, network.flag("router:external"), on: old, tx)
        }
        if network.number("mtu") < 1280, try tx.count("subnet", "network_id = ? AND ip_version = 6", network.id) > 0 {
            throw Subnets.mtuConflict
        }
    }

    static func delete(_ network: Entity, _ tx: Transaction) throws {
        for subnet in try tx.texts("SELECT id FROM subnet WHERE network_id = ?", network.id) {
            try ProxyPorts.release(subnet, tx)
        }
        try tx.deleteAll(FloatingIPs.self, "floating_network_id = ? AND router_id IS NULL", network.id)
        guard try tx.first(Ports.self, "network_id = ?", network.id) == nil else {
            throw Fault.named(
                409, "NetworkInUse",
                "Unable to complete operation on network \(network.id). There are one or more ports still in use on "
                    + "the network.")
        }
        try tx.deleteAll(Subnets.self, "network_id = ?", network.id)
    }

    static func complete(_ view: inout [String: JSONValue], of network: Entity, _ tx: Transaction) throws {
        let subnets = try tx.select(
            """
            SELECT subnet.id, subnet.ip_version, address_scope_id FROM subnet
            LEFT JOIN subnetpool ON subnetpool.id = subnetpool_id WHERE network_id = ?
            ORDER BY subnet.ip_version, subnet.created_at, subnet.id
            """, [.text(network.id)])
        view["subnets"] = JSONValue(subnets.compactMap { $0.text("id") })
        view["availability_zones"] = JSONValue(subnets.isEmpty ? [] : [Agents.zone])
        for version: Int64 in [4, 6] {
            let subnet = subnets.first { $0.integer("ip_version") == version }
            view["ipv\(version)_address_scope"] = JSONValue(subnet?.text("address_scope_id"))
        }
    }

    static func invalidate(_ network: Entity, _ tx: Transaction) throws {
        try tx.markPending(.network, [network.id])
        try tx.markPending(.subnet, tx.texts("SELECT id FROM subnet WHERE network_id = ?", network.id))
        try tx.markPending(.port, tx.texts("SELECT id FROM port WHERE network_id = ?", network.id))
        try tx.markPending(.router, Routers.ids(on: network.id, tx))
    }

    /// The name under which hosts map the network to a bridge; `nil` for Geneve.
    static func physicalNetwork(of network: Entity) -> String? {
        network.text("provider:network_type") == "gre"
            ? HostPlan.grePhysicalNetwork : network["provider:physical_network"].string
    }

    private static func hasExternalUsers(_ id: String, _ tx: Transaction) throws -> Bool {
        try tx.count(
            "port", "network_id = ? AND device_owner IN (?, ?)", id, DeviceOwner.gateway, DeviceOwner.floatingIP) > 0
    }

    private static func check(_ network: Entity, _ tx: Transaction) throws {
        try ExternalDHCP.check(network)
        try PortNames.checkDomain(network.text("dns_domain"))
        try QoSPolicies.checkReference(of: network, tx)
        // Only an administrator knows whether the hosts' network carries larger frames.
        if !tx.isAdmin, network.given.contains("mtu") {
            let maximum = try NetworkMTU.supported(by: network, tx)
            guard network.number("mtu") <= maximum else {
                throw Fault.invalidInput("Requested MTU is too big, maximum is \(maximum)")
            }
        }
        if network.flag("is_default") { try tx.locks.requireWholeService() }
        let condition = "is_default = 1 AND router_external = 1 AND id <> ?"
        if network.flag("is_default"), network.flag("router:external"),
            let other = try tx.first(Self.self, condition, network.id)
        {
            throw Fault.named(
                409, "DefaultExternalNetworkExists", "A default external network already exists: \(other.id).")
        }
    }

    /// Takes the provider attributes from `segments`, if the request has that list.
    private static func unpackSegments(_ network: inout Entity) throws {
        let segments = network.list("segments")
        guard let only = segments.first else { return }
        guard segments.count == 1 else { throw Fault.invalidInput("a network has exactly one segment") }
        for name in segment.map(\.name) {
            guard !network.given.contains(name) || network[name] == .null else {
                throw Fault.named(
                    400, "SegmentsSetInConjunctionWithProviders", "Segments and provider values cannot both be set.")
            }
            network[name] = only[name] ?? .null
        }
    }

    private static func assignSegment(_ network: inout Entity, _ tx: Transaction) throws {
        let (physical, id) = (network.text("provider:physical_network"), network["provider:segmentation_id"].integer)
        guard network["provider:network_type"] != .null || physical.isEmpty && id == nil else {
            throw Fault.invalidInput("provider:network_type is required with other provider attributes")
        }
        let type = network["provider:network_type"].string ?? "geneve"
        network["provider:network_type"] = .string(type)
        let isTunnel = type == "geneve" || type == "gre"
        guard isTunnel == physical.isEmpty else {
            throw Fault.invalidInput("a \(type) network \(isTunnel ? "has no" : "needs a") provider:physical_network")
        }
        if isTunnel { network["provider:physical_network"] = .null }
        let maximum = ["flat": 0, "vlan": 4094, "geneve": 0xFF_FFFF][type] ?? 0xFFFF_FFFF
        guard id ?? 0 <= maximum, id != nil || type != "vlan" else {
            throw Fault.invalidInput(
                type == "flat"
                    ? "a flat network has no provider:segmentation_id"
                    : "provider:segmentation_id of a \(type) network is a number from 1 to \(maximum)")
        }
        let same = "provider_network_type = ? AND coalesce(provider_physical_network, '') = ?"
        if id == nil, isTunnel {
            let free = try freeNumber("provider_segmentation_id", upTo: maximum, type, tx)
            network["provider:segmentation_id"] = .integer(free)
        } else if try tx.count(
            "network", "\(same) AND coalesce(provider_segmentation_id, 0) = \(id ?? 0)", type, physical)
            > 0
        {
            let name = isTunnel ? "TunnelIdInUse" : type == "vlan" ? "VlanIdInUse" : "FlatNetworkInUse"
            throw Fault.named(409, name, "Unable to create the network. Its \(type) segment is in use.")
        }
        guard type == "gre" else { return }
        let tag = try freeNumber("gre_tag", upTo: 4094, type, tx)
        guard tag <= 4094 else {
            throw Fault.named(503, "NoNetworkAvailable", "A cloud has at most 4094 GRE networks.")
        }
        network["gre_tag"] = .integer(tag)
    }

    /// The number after the highest one in use. Gaps are searched only once that is the maximum.
    private static func freeNumber(_ column: String, upTo maximum: Int, _ type: String, _ tx: Transaction) throws -> Int
    {
        let networks = "FROM network WHERE provider_network_type = ?"
        let highest = try tx.select("SELECT max(\(column)) AS n \(networks)", [.text(type)]).first?.integer("n") ?? 0
        guard highest >= maximum else { return Int(highest) + 1 }
        let used = try tx.select("SELECT \(column) AS n \(networks) ORDER BY \(column)", [.text(type)])
        return used.reduce(1) { $1.integer("n") == Int64($0) ? $0 + 1 : $0 }
    }
}
