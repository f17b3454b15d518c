import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Address ranges of a network, with their DHCP settings.
enum Subnets: Resource {
    typealias Item = SubnetView

    /// By the subnet's network.
    struct Filters: Query {
        var shared: Bool?
        @Field("router:external") var isExternal: Bool?
    }

    static let title = "Subnet"
    static let hasQuota = true
    static let mtuConflict = Fault.named(
        409, "NetworkMTUSubnetConflict", "A network with an IPv6 subnet needs an MTU of at least 1280.")
    /// More do not fit into one DHCP option.
    private static let maxHostRoutes = 20
    /// Of one network. Each gives an address to all of its ports.
    private static let maxAutomatic = 16
    /// Unspecified, loopback, link-local and multicast addresses.
    private static let reserved = [
        "0.0.0.0/8", "127.0.0.0/8", "169.254.169.254/32", "224.0.0.0/3", "::/127", "::ffff:0:0/96", "fe80::/10",
        "ff00::/8",
    ].compactMap { IPPrefix($0) }

    static func lockName(of subnet: SubnetView) -> String? { Lock.network(subnet.networkID) }
    static func network(of request: SubnetView) -> NetworkID? { request.networkID }

    static func listEntries(of subnet: SubnetView) -> Int {
        subnet.allocationPools.count + subnet.dnsNameservers.count + subnet.hostRoutes.count + subnet.serviceTypes.count
    }

    static func prepare(_ subnet: inout SubnetView, _ tx: Transaction) throws {
        let network = try tx.owned(Networks.self, subnet.networkID)
        guard !network.hasExternalDHCP else {
            throw Fault.invalidInput("a network with external_dhcp has no subnets")
        }
        let siblings = try tx.all(Self.self, "network_id = ?", network.id)
        let version = subnet.ipVersion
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
        guard !siblings.contains(where: { $0.cidr.version == version && $0.subnetpoolID != subnet.subnetpoolID })
        else {
            throw Fault.named(
                400, "NetworkSubnetPoolAffinityError",
                "Subnets hosted on the same network must be allocated from the same subnet pool.")
        }
        guard version == 4 || network.mtu >= 1280 else { throw mtuConflict }
        guard !subnet.isAutomatic || siblings.count(where: \.isAutomatic) < maxAutomatic else {
            throw Fault.invalidInput("a network has at most \(maxAutomatic) subnets with SLAAC or stateless DHCPv6")
        }
        if !subnet.$gatewayIP.isGiven {
            subnet.gatewayIP = cidr.address(cidr.hosts.lowerBound)
        }
        if subnet.allocationPools.isEmpty { subnet.allocationPools = defaultPools(of: subnet) }
        try check(subnet)
        try tx.touch(Networks.self, network.id)
    }

    static func created(_ subnet: SubnetView, _ tx: Transaction) throws {
        guard subnet.isAutomatic else { return }
        for old in try tx.all(Ports.self, "network_id = ?", subnet.networkID)
        where !old.isManaged {
            var port = old
            port.fixedIPs.append(try Allocations(tx).takeAutomatic(in: subnet, for: port))
            try tx.save(Ports.self, port, over: old)
        }
    }

    static func update(_ subnet: inout SubnetView, from old: SubnetView, _ tx: Transaction) throws {
        try check(subnet)
        guard subnet.gatewayIP != old.gatewayIP, let gateway = old.gatewayIP,
            let holder = try Allocations(tx).holder(of: gateway, in: subnet.id),
            try tx.get(Ports.self, holder).isRouterPort
        else { return }
        throw Fault.named(
            409, "GatewayIpInUse", "Current gateway ip \(gateway) already in use by port \(holder). Unable to update.")
    }

    static func delete(_ subnet: SubnetView, _ tx: Transaction) throws {
        if let member = try tx.first(Member.self, "subnet_id = ?", subnet.id) {
            throw inUse(subnet.id, by: "load balancer member \(member.id)")
        }
        try ProxyPorts.release(subnet.id, tx)
        for id in try tx.texts("SELECT DISTINCT port_id FROM allocation WHERE subnet_id = ?", subnet.id) {
            let old = try tx.get(Ports.self, PortID(id))
            guard subnet.isAutomatic, !old.isManaged,
                try tx.first(LoadBalancer.self, "vip_port_id = ?", id) == nil
            else {
                throw Fault.named(
                    409, "SubnetInUse",
                    "Unable to complete operation on subnet \(subnet.id): One or more ports have an IP allocation "
                        + "from this subnet.")
            }
            var port = old
            port.fixedIPs.removeAll { $0.subnetID == subnet.id }
            try tx.save(Ports.self, port, over: old)
        }
        try tx.rows.run("DELETE FROM allocation WHERE subnet_id = ?", [subnet.id.sql])
        try tx.touch(Networks.self, subnet.networkID)
    }

    static func visibility(to project: String) -> Condition? {
        let shared = RBACPolicies.grants("subnet.network_id", to: project, action: .shared)
        let external = RBACPolicies.grants("subnet.network_id", to: project, action: .external)
        return (
            "(\(shared.sql) OR \(external.sql) OR network_id IN (SELECT id FROM network WHERE project_id = ?))",
            shared.values + external.values + [.text(project)]
        )
    }

    static func complete(_ subnet: inout SubnetView, _ tx: Transaction) throws {
        subnet.isExternal = try tx.count("network", "id = ? AND router_external = 1", subnet.networkID) > 0
    }

    static func conditions(_ filters: Filters, _ tx: Transaction) -> [Condition?] {
        [("shared", filters.shared), ("router_external", filters.isExternal)].map { column, wanted in
            wanted.map { ("network_id IN (SELECT id FROM network WHERE \(column) = ?)", [SQLValue($0)]) }
        }
    }

    static func invalidate(_ subnet: SubnetView, _ tx: Transaction) throws {
        try tx.markPending(.subnet, [subnet.id])
        try tx.markPending(.port, tx.texts("SELECT port_id FROM allocation WHERE subnet_id = ?", subnet.id))
        try tx.markPending(.router, Routers.ids(on: subnet.networkID, tx))
    }

    /// All host addresses but the gateway.
    private static func defaultPools(of subnet: SubnetView) -> [SubnetView.AllocationPool] {
        let cidr = subnet.cidr
        let hosts = cidr.hosts
        var ranges = [hosts]
        if let gateway = subnet.gatewayIP, cidr.contains(gateway), hosts.contains(gateway.value) {
            ranges = gateway.value > hosts.lowerBound ? [hosts.lowerBound...gateway.value - 1] : []
            if gateway.value < hosts.upperBound { ranges.append(gateway.value + 1...hosts.upperBound) }
        }
        return ranges.map { .init(start: cidr.address($0.lowerBound), end: cidr.address($0.upperBound)) }
    }

    private static func check(_ subnet: SubnetView) throws {
        let cidr = subnet.cidr
        try checkPools(subnet)
        try checkModes(subnet)
        guard !subnet.enableDHCP || cidr.length <= cidr.first.bitCount - 2 else {
            throw Fault.invalidInput("Subnet has a prefix length that is incompatible with DHCP service enabled")
        }
        let routes = subnet.hostRoutes
        let servers = subnet.dnsNameservers
        guard routes.count <= maxHostRoutes else {
            throw Fault.named(400, "HostRoutesExhausted", "A subnet has at most \(maxHostRoutes) host routes.")
        }
        guard Set(routes).count == routes.count, Set(servers).count == servers.count else {
            throw Fault.invalidInput("a host route or name server is listed twice")
        }
        for route in routes where route.destination.version != cidr.version || route.nexthop.version != cidr.version {
            let wrong = route.destination.version == cidr.version ? "\(route.nexthop)" : "\(route.destination)"
            throw Fault.invalidInput("host route address \(wrong) does not match the ip_version")
        }
    }

    private static func checkPools(_ subnet: SubnetView) throws {
        let cidr = subnet.cidr
        func isHost(_ address: IPAddress) -> Bool { cidr.contains(address) && cidr.hosts.contains(address.value) }
        for pool in subnet.allocationPools {
            let range = "\(pool.start)-\(pool.end)"
            guard pool.start <= pool.end else {
                throw Fault.named(400, "InvalidAllocationPool", "The allocation pool \(range) is not valid.")
            }
            guard isHost(pool.start), isHost(pool.end) else {
                throw Fault.named(
                    400, "OutOfBoundsAllocationPool",
                    "The allocation pool \(range) spans beyond the subnet cidr \(cidr).")
            }
        }
        let pools = subnet.pools.sorted { $0.lowerBound < $1.lowerBound }
        guard !zip(pools, pools.dropFirst()).contains(where: { $0.overlaps($1) }) else {
            throw Fault.named(
                409, "OverlappingAllocationPools", "Found overlapping allocation pools for subnet \(cidr).")
        }
        guard let gateway = subnet.gatewayIP else { return }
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

    private static func checkModes(_ subnet: SubnetView) throws {
        let modes = [subnet.ipv6RAMode, subnet.ipv6AddressMode].compactMap(\.self)
        guard !modes.isEmpty else { return }
        guard subnet.cidr.version == 6, subnet.enableDHCP else {
            throw Fault.invalidInput("ipv6_ra_mode and ipv6_address_mode need ip_version 6 and enable_dhcp")
        }
        guard Set(modes).count == 1 else {
            throw Fault.invalidInput("ipv6_ra_mode and ipv6_address_mode must be equal if both are set")
        }
        guard !subnet.isAutomatic || subnet.cidr.length == 64 else {
            throw Fault.invalidInput("SLAAC and stateless DHCPv6 need a /64 prefix")
        }
    }
}

extension SubnetView {
    /// How ports get their IPv6 addresses.
    var mode: IPv6Mode? { ipv6AddressMode ?? ipv6RAMode }

    /// Whether addresses follow from the MAC address.
    var isAutomatic: Bool { mode == .slaac || mode == .stateless }

    var pools: [ClosedRange<UInt128>] {
        allocationPools.compactMap { $0.start.value <= $0.end.value ? $0.start.value...$0.end.value : nil }
    }
}
