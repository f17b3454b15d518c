import Addressing
import JSON
import PlatformKit
import SQL

/// Address ranges of a network, with their DHCP settings.
enum Subnets: Resource {
    static let kind = Kind(
        "subnet", "subnets", title: "Subnet",
        [
            .name, Attribute("network_id", .id, [.required, .fixed]),
            Attribute("ip_version", .integer(4...6), [.required, .fixed]),
            Attribute("cidr", .nullable(.prefix), .fixed),
            Attribute("gateway_ip", .nullable(.address)),
            Attribute("allocation_pools", .list(.object([("start", .address), ("end", .address)]), maxCount: 100)),
            Attribute("enable_dhcp", .bool, default: true),
            Attribute("dns_nameservers", .list(.address, maxCount: 5)),
            Attribute("host_routes", .routes),
            Attribute("ipv6_ra_mode", ipv6Mode, .fixed), Attribute("ipv6_address_mode", ipv6Mode, .fixed),
            Attribute("subnetpool_id", .nullable(.id), .fixed),
            Attribute("prefixlen", .integer(0...128), [.fixed, .transient]),
            Attribute("use_default_subnetpool", .bool, [.fixed, .transient]),
            Attribute("service_types", .list(.name, maxCount: 20)),
        ])
    static let quota: String? = "subnet"
    static let mtuConflict = Fault.named(
        409, "NetworkMTUSubnetConflict", "A network with an IPv6 subnet needs an MTU of at least 1280.")
    private static let ipv6Mode = ValueType.nullable(.choice(["slaac", "dhcpv6-stateful", "dhcpv6-stateless"]))
    /// More do not fit into one DHCP option.
    private static let maxHostRoutes = 20
    /// Of one network. Each gives an address to all of its ports.
    private static let maxAutomatic = 16
    /// Unspecified, loopback, link-local and multicast addresses.
    private static let reserved = [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.169.254/32", "224.0.0.0/3", "::/127", "::ffff:0:0/96", "fe80::/10",
        "ff00::/8",
    ].compactMap { IPPrefix($0) }

    /// How ports get their IPv6 addresses; empty if it is not set.
    static func mode(of subnet: Entity) -> String {
        subnet["ipv6_address_mode"].string ?? subnet.text("ipv6_ra_mode")
    }

    /// Whether addresses follow from the MAC address.
    static func isAutomatic(_ subnet: Entity) -> Bool { ["slaac", "dhcpv6-stateless"].contains(mode(of: subnet)) }

    static func pools(of subnet: Entity) -> [ClosedRange<UInt128>] {
        subnet.list("allocation_pools").compactMap { pool in
            guard let start = IPAddress(pool.text("start")), let end = IPAddress(pool.text("end")), start <= end
            else { return nil }
            return start.value...end.value
        }
    }

    static func prepare(_ subnet: inout Entity, _ tx: Transaction) throws {
        let network = try tx.owned(Networks.self, subnet.text("network_id"))
        guard !network.flag("external_dhcp") else {
            throw Fault.invalidInput("a network with external_dhcp has no subnets")
        }
        let siblings = try tx.all(Self.self, "network_id = ?", network.id)
        let version = subnet.number("ip_version")
        guard version != 5 else { throw Fault.invalidInput("ip_version is 4 or 6") }
        try SubnetPools.allocate(for: &subnet, tx)
        let cidr = subnet.cidr
        guard cidr.version == version else { throw Fault.invalidInput("cidr \(cidr) does not match the ip_version") }
        if let range = reserved.first(where: cidr.overlaps) {
            throw Fault.invalidInput("cidr \(cidr) overlaps the reserved range \(range)")
        }
        guard !siblings.contains(where: { $0.cidr.overlaps(cidr) }) else {
            throw Fault.invalidInput(
                "Requested subnet with cidr: \(cidr) for network: \(network.id) overlaps with another subnet")
        }
        guard !siblings.contains(where: { $0.cidr.version == version && $0.changes("subnetpool_id", from: subnet) })
        else {
            throw Fault.named(
                400, "NetworkSubnetPoolAffinityError",
                "Subnets hosted on the same network must be allocated from the same subnet pool.")
        }
        guard version == 4 || network.number("mtu") >= 1280 else { throw mtuConflict }
        guard !isAutomatic(subnet) || siblings.count(where: isAutomatic) < maxAutomatic else {
            throw Fault.invalidInput("a network has at most \(maxAutomatic) subnets with SLAAC or stateless DHCPv6")
        }
        if !subnet.given.contains("gateway_ip") {
            subnet["gateway_ip"] = JSONValue(cidr.address(cidr.hosts.lowerBound))
        }
        if subnet.list("allocation_pools").isEmpty { subnet["allocation_pools"] = defaultPools(of: subnet) }
        try check(subnet)
        try tx.touch(Networks.self, network.id)
    }

    static func created(_ subnet: Entity, _ tx: Transaction) throws {
        guard isAutomatic(subnet) else { return }
        for old in try tx.all(Ports.self, "network_id = ?", subnet.text("network_id"))
        where DeviceOwner.getsAutomaticAddresses(old) {
            var port = old
            port.fixedIPs.append(try Allocations(tx).takeAutomatic(in: subnet, for: port))
            try tx.save(Ports.self, port, over: old)
        }
    }

    static func update(_ subnet: inout Entity, from old: Entity, _ tx: Transaction) throws {
        try check(subnet)
        guard subnet.changes("gateway_ip", from: old), let gateway = old.address("gateway_ip"),
            let holder = try Allocations(tx).holder(of: gateway, in: subnet.id),
            DeviceOwner.isRouter(try tx.get(Ports.self, holder))
        else { return }
        throw Fault.named(
            409, "GatewayIpInUse", "Current gateway ip \(gateway) already in use by port \(holder). Unable to update.")
    }

    static func delete(_ subnet: Entity, _ tx: Transaction) throws {
        if let member = try tx.first(Members.self, "subnet_id = ?", subnet.id) {
            throw kind.inUse(subnet.id, by: "load balancer member \(member.id)")
        }
        try ProxyPorts.release(subnet.id, tx)
        for id in try tx.texts("SELECT DISTINCT port_id FROM allocation WHERE subnet_id = ?", subnet.id) {
            let old = try tx.get(Ports.self, id)
            guard isAutomatic(subnet), DeviceOwner.getsAutomaticAddresses(old),
                try tx.first(LoadBalancers.self, "vip_port_id = ?", id) == nil
            else {
                throw Fault.named(
                    409, "SubnetInUse",
                    "Unable to complete operation on subnet \(subnet.id): One or more ports have an IP allocation "
                        + "from this subnet.")
            }
            var port = old
            port.fixedIPs.removeAll { $0.subnet == subnet.id }
            try tx.save(Ports.self, port, over: old)
        }
        try tx.rows.run("DELETE FROM allocation WHERE subnet_id = ?", [.text(subnet.id)])
        try tx.touch(Networks.self, subnet.text("network_id"))
    }

    static func visibility(to project: String) -> Condition? {
        let shared = RBACPolicies.grants("subnet.network_id", to: project, action: .shared)
        let external = RBACPolicies.grants("subnet.network_id", to: project, action: .external)
        return (
            "(\(shared.sql) OR \(external.sql) OR network_id IN (SELECT id FROM network WHERE project_id = ?))",
            shared.values + external.values + [.text(project)]
        )
    }

    static func complete(_ view: inout [String: JSONValue], of subnet: Entity, _ tx: Transaction) throws {
        view["router:external"] = .bool(
            try tx.count("network", "id = ? AND router_external = 1", subnet.text("network_id")) > 0)
    }

    static func filter(_ name: String, _ values: [String], _ tx: Transaction) throws -> Condition? {
        guard let column = ["shared": "shared", "router:external": "router_external"][name] else { return nil }
        let value = SQLValue(json: try ValueType.bool.convert(.string(values[0]), of: name))
        return ("network_id IN (SELECT id FROM network WHERE \(column) = ?)", [value])
    }

    static func invalidate(_ subnet: Entity, _ tx: Transaction) throws {
        try tx.markPending(.subnet, [subnet.id])
        try tx.markPending(.port, tx.texts("SELECT port_id FROM allocation WHERE subnet_id = ?", subnet.id))
        try tx.markPending(.router, Routers.ids(on: subnet.text("network_id"), tx))
    }

    /// All host addresses but the gateway.
    private static func defaultPools(of subnet: Entity) -> JSONValue {
        let (cidr, hosts) = (subnet.cidr, subnet.cidr.hosts)
        var ranges = [hosts]
        if let gateway = subnet.address("gateway_ip"), cidr.contains(gateway), hosts.contains(gateway.value) {
            ranges = gateway.value > hosts.lowerBound ? [hosts.lowerBound...gateway.value - 1] : []
            if gateway.value < hosts.upperBound { ranges.append(gateway.value + 1...hosts.upperBound) }
        }
        return .array(
            ranges.map {
                ["start": JSONValue(cidr.address($0.lowerBound)), "end": JSONValue(cidr.address($0.upperBound))]
            })
    }

    private static func check(_ subnet: Entity) throws {
        let cidr = subnet.cidr
        try checkPools(subnet)
        try checkModes(subnet)
        guard !subnet.flag("enable_dhcp") || cidr.length <= cidr.first.bitCount - 2 else {
            throw Fault.invalidInput("Subnet has a prefix length that is incompatible with DHCP service enabled")
        }
        let (routes, servers) = (subnet.list("host_routes"), subnet.texts("dns_nameservers"))
        guard routes.count <= maxHostRoutes else {
            throw Fault.named(400, "HostRoutesExhausted", "A subnet has at most \(maxHostRoutes) host routes.")
        }
        guard Set(routes).count == routes.count, Set(servers).count == servers.count else {
            throw Fault.invalidInput("a host route or name server is listed twice")
        }
        for text in routes.flatMap({ [$0.text("destination"), $0.text("nexthop")] }) {
            guard IPPrefix(text)?.version == cidr.version else {
                throw Fault.invalidInput("host route address \(text) does not match the ip_version")
            }
        }
    }

    private static func checkPools(_ subnet: Entity) throws {
        let cidr = subnet.cidr
        func isHost(_ address: IPAddress) -> Bool { cidr.contains(address) && cidr.hosts.contains(address.value) }
        for pool in subnet.list("allocation_pools") {
            let range = "\(pool.text("start"))-\(pool.text("end"))"
            guard let start = IPAddress(pool.text("start")), let end = IPAddress(pool.text("end")), start <= end else {
                throw Fault.named(400, "InvalidAllocationPool", "The allocation pool \(range) is not valid.")
            }
            guard isHost(start), isHost(end) else {
                throw Fault.named(
                    400, "OutOfBoundsAllocationPool",
                    "The allocation pool \(range) spans beyond the subnet cidr \(cidr).")
            }
        }
        let pools = pools(of: subnet).sorted { $0.lowerBound < $1.lowerBound }
        guard !zip(pools, pools.dropFirst()).contains(where: { $0.overlaps($1) }) else {
            throw Fault.named(
                409, "OverlappingAllocationPools", "Found overlapping allocation pools for subnet \(cidr).")
        }
        guard let gateway = subnet.address("gateway_ip") else { return }
        let isValid = cidr.contains(gateway) ? isHost(gateway) || cidr.version == 6 : isOutsideGateway(gateway)
        guard isValid, gateway.version == cidr.version else {
            throw Fault.invalidInput("Gateway is not valid on subnet")
        }
        guard !pools.contains(where: { $0.contains(gateway.value) }) else {
            throw Fault.named(
                409, "GatewayConflictWithAllocationPools", "Gateway ip \(gateway) conflicts with an allocation pool.")
        }
    }

    /// Whether an address can be the gateway of a subnet that does not contain it. Hosts reach it on the link.
    private static func isOutsideGateway(_ address: IPAddress) -> Bool {
        IPPrefix("fe80::/10")?.contains(address) == true || !reserved.contains { $0.contains(address) }
    }

    private static func checkModes(_ subnet: Entity) throws {
        let modes = ["ipv6_ra_mode", "ipv6_address_mode"].compactMap { subnet[$0].string }
        guard !modes.isEmpty else { return }
        guard subnet.cidr.version == 6, subnet.flag("enable_dhcp") else {
            throw Fault.invalidInput("ipv6_ra_mode and ipv6_address_mode need ip_version 6 and enable_dhcp")
        }
        guard Set(modes).count == 1 else {
            throw Fault.invalidInput("ipv6_ra_mode and ipv6_address_mode must be equal if both are set")
        }
        guard !isAutomatic(subnet) || subnet.cidr.length == 64 else {
            throw Fault.invalidInput("SLAAC and stateless DHCPv6 need a /64 prefix")
        }
    }
}
