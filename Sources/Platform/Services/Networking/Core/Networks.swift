import HostNetwork
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Layer-2 networks: a logical switch each.
enum Networks: Resource {
    typealias Item = NetworkView

    static let title = "Network"
    static let hasQuota = true
    static var sharing: WritableKeyPath<Item, Bool>? { \.shared }

    static func lockName(of network: NetworkView) -> String? { Lock.network(network.id) }

    static func prepare(_ network: inout NetworkView, _ tx: Transaction) throws {
        try unpackSegments(&network)
        try tx.locks.require(Lock.segments)
        tx.locks.assume(Lock.network(network.id))
        try assignSegment(&network, tx)
        network.mtu = try network.requestedMTU ?? NetworkMTU.supported(by: network, tx)
        try check(network, tx)
        if !network.$qosPolicyID.isGiven {
            network.qosPolicyID = try tx.first(
                QoSPolicies.self, "project_id = ? AND is_default = 1", network.projectID)?.id
        }
        try SecurityGroups.defaultGroup(of: network.projectID, tx)
    }

    static func created(_ network: NetworkView, _ tx: Transaction) throws {
        if network.isExternal { try RBACPolicies.setWildcard(.external, true, on: Self.self, network, tx) }
    }

    static func update(_ network: inout NetworkView, from old: NetworkView, _ tx: Transaction) throws {
        try unpackSegments(&network)
        for (new, former) in zip(network.segment.fieldValues, old.segment.fieldValues)
        where new.value != new.field.defaultValue && new.value != former.value {
            throw Fault.invalidInput("\(new.field.name) of a network cannot be changed")
        }
        network.segment = old.segment
        if network.$requestedMTU.isGiven {
            network.mtu = try network.requestedMTU ?? NetworkMTU.supported(by: network, tx)
        }
        try check(network, tx)
        if network.isExternal != old.isExternal {
            guard try network.isExternal || !hasExternalUsers(network.id, tx) else {
                throw Fault.named(
                    409, "ExternalNetworkInUse", "External network \(network.id) has gateways or floating IPs.")
            }
            try RBACPolicies.setWildcard(.external, network.isExternal, on: Self.self, old, tx)
        }
        if network.mtu < 1280, try tx.count("subnet", "network_id = ? AND ip_version = 6", network.id) > 0 {
            throw Subnets.mtuConflict
        }
    }

    static func delete(_ network: NetworkView, _ tx: Transaction) throws {
        for subnet in try tx.texts("SELECT id FROM subnet WHERE network_id = ?", network.id) {
            try ProxyPorts.release(SubnetID(subnet), tx)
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

    static func complete(_ network: inout NetworkView, _ tx: Transaction) throws {
        let subnets = try tx.select(
            """
            SELECT subnet.id, subnet.ip_version, address_scope_id FROM subnet
            LEFT JOIN subnetpool ON subnetpool.id = subnetpool_id WHERE network_id = ?
            ORDER BY subnet.ip_version, subnet.created_at, subnet.id
            """, [network.id.sql])
        func scope(version: Int64) -> AddressScopeID? {
            subnets.first { $0.integer("ip_version") == version }?.text("address_scope_id").map { AddressScopeID($0) }
        }
        network.subnets = subnets.compactMap { $0.text("id") }.map { SubnetID($0) }
        network.availabilityZones = subnets.isEmpty ? [] : [.nova]
        network.ipv4AddressScope = scope(version: 4)
        network.ipv6AddressScope = scope(version: 6)
    }

    static func invalidate(_ network: NetworkView, _ tx: Transaction) throws {
        try tx.markPending(.network, [network.id])
        try tx.markPending(.subnet, tx.texts("SELECT id FROM subnet WHERE network_id = ?", network.id))
        try tx.markPending(.port, tx.texts("SELECT id FROM port WHERE network_id = ?", network.id))
        try tx.markPending(.router, Routers.ids(on: network.id, tx))
    }

    private static func hasExternalUsers(_ id: NetworkID, _ tx: Transaction) throws -> Bool {
        try tx.count(
            "port", "network_id = ? AND device_owner IN (?, ?)", id, DeviceOwner.gateway, DeviceOwner.floatingIP) > 0
    }

    private static func check(_ network: NetworkView, _ tx: Transaction) throws {
        try ExternalDHCP.check(network)
        try PortNames.checkDomain(network.dnsDomain)
        try QoSPolicies.checkReference(network.$qosPolicyID, tx)
        // Only an administrator knows whether the hosts' network carries larger frames.
        if !tx.isAdmin, network.$requestedMTU.isGiven {
            let maximum = try NetworkMTU.supported(by: network, tx)
            guard network.mtu <= maximum else {
                throw Fault.invalidInput("Requested MTU is too big, maximum is \(maximum)")
            }
        }
        if network.isDefault { try tx.locks.requireWholeService() }
        let condition = "is_default = 1 AND router_external = 1 AND id <> ?"
        if network.isDefault, network.isExternal,
            let other = try tx.first(Self.self, condition, network.id)
        {
            throw Fault.named(
                409, "DefaultExternalNetworkExists", "A default external network already exists: \(other.id).")
        }
    }

    /// Takes the provider attributes from `segments`, if the request has that list.
    private static func unpackSegments(_ network: inout NetworkView) throws {
        guard let only = network.segments.first else { return }
        guard network.segments.count == 1 else { throw Fault.invalidInput("a network has exactly one segment") }
        var named = NetworkView.Segment()
        named.merge(network.segment)
        guard named == NetworkView.Segment() else {
            throw Fault.named(
                400, "SegmentsSetInConjunctionWithProviders", "Segments and provider values cannot both be set.")
        }
        network.segment = only
    }

    private static func assignSegment(_ network: inout NetworkView, _ tx: Transaction) throws {
        let physical = network.segment.physicalNetwork
        let id = network.segment.id
        guard network.segment.type != nil || physical == nil && id == nil else {
            throw Fault.invalidInput("provider:network_type is required with other provider attributes")
        }
        let type = network.segment.type ?? .geneve
        network.segment.type = type
        let isTunnel = type == .geneve || type == .gre
        guard isTunnel == (physical == nil) else {
            throw Fault.invalidInput("a \(type) network \(isTunnel ? "has no" : "needs a") provider:physical_network")
        }
        let maximum =
            switch type {
            case .flat: 0
            case .vlan: 4094
            case .geneve: 0xFF_FFFF
            case .gre: 0xFFFF_FFFF
            }
        guard id ?? 0 <= maximum, id != nil || type != .vlan else {
            throw Fault.invalidInput(
                type == .flat
                    ? "a flat network has no provider:segmentation_id"
                    : "provider:segmentation_id of a \(type) network is a number from 1 to \(maximum)")
        }
        let same = "provider_network_type = ? AND coalesce(provider_physical_network, '') = ?"
        if id == nil, isTunnel {
            network.segment.id = try freeNumber("provider_segmentation_id", upTo: maximum, type.rawValue, tx)
        } else if try tx.count(
            "network", "\(same) AND coalesce(provider_segmentation_id, 0) = \(id ?? 0)", type.rawValue, physical ?? "")
            > 0
        {
            let name = isTunnel ? "TunnelIdInUse" : type == .vlan ? "VlanIdInUse" : "FlatNetworkInUse"
            throw Fault.named(409, name, "Unable to create the network. Its \(type) segment is in use.")
        }
        guard type == .gre else { return }
        let tag = try freeNumber("gre_tag", upTo: 4094, type.rawValue, tx)
        guard tag <= 4094 else {
            throw Fault.named(503, "NoNetworkAvailable", "A cloud has at most 4094 GRE networks.")
        }
        network.greTag = tag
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

extension NetworkView {
    /// The name under which hosts map the network to a bridge; `nil` for Geneve.
    var physicalNetwork: String? { segment.type == .gre ? HostPlan.grePhysicalNetwork : segment.physicalNetwork }
}
