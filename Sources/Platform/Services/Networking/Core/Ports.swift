import Addressing
import PlatformKit
import SQL
import ServiceAPI

/// Connections to a network: a logical switch port each.
enum Ports: Resource {
    typealias Item = PortView

    /// Each value is `subnet_id=…`, `ip_address=…` or `ip_address_substr=…`.
    struct Filters: Query {
        var fixedIPs: [String] = []
    }

    static let title = "Port"
    static let hasQuota = true
    /// In one list request. No index finds a substring.
    private static let maxSubstringFilters = 10

    static func lockName(of port: PortView) -> String? { Lock.network(port.networkID) }
    static func network(of request: PortView) -> NetworkID? { request.networkID }

    static func lock(_ id: PortID, _ tx: Transaction) throws {
        if let network = try tx.texts("SELECT network_id FROM port WHERE id = ?", id).first {
            try tx.locks.requireFirst(Lock.network(NetworkID(network)), in: tx.rows)
        }
    }

    static func prepare(_ port: inout PortView, _ tx: Transaction) throws {
        let network = try tx.visible(Networks.self, port.networkID)
        guard try tx.owns(network) || RBACPolicies.isShared(network.id, with: tx.project, tx) else {
            throw Fault.notAuthorized("create_port")
        }
        guard !port.isManaged || tx.allowsOwnResources else { throw reservedOwner(port) }
        guard port.deviceOwner != DeviceOwner.subport else { throw reservedOwner(port) }
        if !port.$portSecurityEnabled.isGiven {
            port.portSecurityEnabled = network.portSecurityEnabled && !port.isManaged
        }
        var blank = PortView()
        blank.portSecurityEnabled = network.portSecurityEnabled
        try authorize(port, from: blank, changesMAC: port.requestedMAC != nil, on: network, tx)
        if !port.$securityGroups.isGiven, port.portSecurityEnabled {
            port.securityGroups = [try SecurityGroups.defaultGroup(of: port.projectID, tx).id]
        }
        port.macAddress = try requestedMAC(of: port, tx)
        try settle(&port, from: blank, on: network, tx)
        port.fixedIPs = try Allocations(tx).assign(port.requestedIPs, to: port)
    }

    static func update(_ port: inout PortView, from old: PortView, _ tx: Transaction) throws {
        let network = try tx.get(Networks.self, port.networkID)
        if old.isManaged || port.isManaged,
            port.deviceOwner != old.deviceOwner || port.deviceID != old.deviceID
                || port.portSecurityEnabled != old.portSecurityEnabled
        {
            throw old.isManaged ? inService(old) : reservedOwner(port)
        }
        guard port.deviceOwner != DeviceOwner.subport || port.deviceOwner == old.deviceOwner else {
            throw reservedOwner(port)
        }
        let changesMAC = port.$requestedMAC.isGiven && port.requestedMAC != old.macAddress
        if changesMAC, !old.boundHost.isEmpty {
            throw Fault.named(409, "PortBound", "Port \(port.id) is bound, so its MAC address cannot change.")
        }
        if port.deviceID != old.deviceID || port.deviceOwner != old.deviceOwner || port.host != old.host,
            old.deviceOwner == DeviceOwner.subport,
            old.trunkID != nil
        {
            throw Fault.named(409, "PortInUseAsSubPort", "Port \(port.id) is a subport of a trunk.")
        }
        try authorize(port, from: old, changesMAC: changesMAC, on: network, tx)
        if changesMAC || port.deviceID != old.deviceID { port.observedAddress = nil }
        if port.$dhcpOptions.isGiven { port.dhcpOptions = DHCPOptions.merged(port.dhcpOptions, over: old.dhcpOptions) }
        if changesMAC { port.macAddress = try requestedMAC(of: port, tx) }
        try settle(&port, from: old, on: network, tx)
        let present = old.fixedIPs.map(\.request)
        let requests = port.requestedIPs ?? present
        guard changesMAC || requests != present else { return }
        port.fixedIPs = try Allocations(tx).assign(requests, to: port, previous: old.fixedIPs)
        guard !old.isManaged || port.fixedIPs == old.fixedIPs else { throw inService(old) }
        try requireUnused(Set(old.fixedIPs).subtracting(port.fixedIPs), of: port, tx)
    }

    /// Throws if something refers to addresses that a port is to give up.
    static func requireUnused(_ addresses: some Sequence<FixedIP>, of port: PortView, _ tx: Transaction) throws {
        for gone in addresses {
            let id = port.id
            let address = gone.ipAddress.description
            guard try tx.count("floatingip", "port_id = ? AND fixed_ip_address = ?", id, address) == 0,
                try tx.count("port_forwarding", "internal_port_id = ? AND internal_ip_address = ?", id, address) == 0,
                try tx.count("loadbalancer", "vip_port_id = ? AND vip_address = ?", id, address) == 0
            else { throw inUse(id, by: "a floating IP or load balancer at \(address)") }
        }
    }

    static func delete(_ port: PortView, _ tx: Transaction) throws {
        guard try !port.isManaged && tx.first(LoadBalancer.self, "vip_port_id = ?", port.id) == nil else {
            throw inService(port)
        }
        if let trunk = port.trunkID {
            let name = port.deviceOwner == DeviceOwner.subport ? "SubPort" : "TrunkParent"
            throw Fault.named(409, "PortInUseAs\(name)", "Port \(port.id) belongs to trunk \(trunk).")
        }
        try releaseAddresses(of: port, tx)
    }

    /// Creates a port that the service manages.
    static func createManaged(
        _ owner: String, device: String, on network: NetworkID, project: String, fixedIPs: [IPRequest]?,
        _ tx: Transaction
    ) throws -> PortView {
        var port = PortView()
        port.projectID = project
        port.networkID = network
        port.deviceOwner = owner
        port.deviceID = device
        port.requestedIPs = fixedIPs
        return try tx.asService.create(Self.self, port)
    }

    /// Deletes a port that the service manages.
    static func deleteManaged(_ id: PortID?, _ tx: Transaction) throws {
        guard let port = try tx.find(Self.self, id) else { return }
        try invalidate(port, tx)
        try tx.elevated.delete(Self.self, tx.set(Self.self, port) { $0.deviceOwner = "" })
    }

    static func complete(_ port: inout PortView, _ tx: Transaction) throws {
        let network = try tx.rows.row(
            "SELECT dns_domain, qos_policy_id FROM network WHERE id = ?", [port.networkID.sql])
        port.qosNetworkPolicyID = network?.text("qos_policy_id").map { QoSPolicyID($0) }
        port.dnsAssignment = PortNames.assignments(of: port, networkDomain: network?.text("dns_domain") ?? "")
        port.vifDetails = port.vifType.details
        if port.deviceOwner != DeviceOwner.subport, let trunk = try tx.find(Trunks.self, port.trunkID) {
            port.trunkDetails = try Trunks.details(of: trunk, tx)
        }
    }

    /// The owner of a network may remove anyone's port from it.
    static func mayDelete(_ port: PortView, _ tx: Transaction) throws -> Bool {
        try tx.owns(port) || tx.owns(tx.get(Networks.self, port.networkID))
    }

    static func visibility(to project: String) -> Condition? {
        ("network_id IN (SELECT id FROM network WHERE project_id = ?)", [.text(project)])
    }

    static func links(of port: PortView) -> [String: [String]] {
        [
            "security_groups": port.securityGroups.map(\.text),
            "allowed_address_pairs": port.allowedAddressPairs.map(\.ipAddress),
        ]
    }

    static func listEntries(of port: PortView) -> Int {
        port.fixedIPs.count + port.securityGroups.count + port.allowedAddressPairs.count + port.dhcpOptions.count
    }

    static func conditions(_ filters: Filters, _ tx: Transaction) throws -> [Condition?] {
        guard !filters.fixedIPs.isEmpty else { return [] }
        var tests: [String: [Condition]] = [:]
        for value in filters.fixedIPs {
            let (key, text) = (String(value.prefix { $0 != "=" }), String(value.drop { $0 != "=" }.dropFirst()))
            switch key {
            case "subnet_id": tests[key, default: []].append(("subnet_id = ?", [.text(text)]))
            case "ip_address":
                tests[key, default: []].append(("address = ?", [.text(IPAddress(text)?.description ?? text)]))
            case "ip_address_substr" where text.allSatisfy({ $0.isHexDigit || ".:".contains($0) }):
                tests[key, default: []].append(("address LIKE ?", [.text("%\(text.lowercased())%")]))
            default: throw Fault.invalidInput("fixed_ips takes subnet_id, ip_address or ip_address_substr")
            }
        }
        guard tests["ip_address_substr", default: []].count <= maxSubstringFilters else {
            throw Fault.invalidInput("a request has at most \(maxSubstringFilters) ip_address_substr filters")
        }
        let groups = Array(tests.values)
        let sql = groups.map { "(" + $0.map(\.sql).joined(separator: " OR ") + ")" }.joined(separator: " AND ")
        // With substrings alone, look at the addresses of the ports that the caller sees, and not at all in the cloud.
        let hasIndex = tests.keys.contains { $0 != "ip_address_substr" }
        let subquery =
            hasIndex
            ? "id IN (SELECT port_id FROM allocation WHERE \(sql))"
            : "EXISTS (SELECT 1 FROM allocation WHERE port_id = port.id AND \(sql))"
        return [(subquery, groups.flatMap { $0.flatMap(\.values) })]
    }

    static func invalidate(_ port: PortView, _ tx: Transaction) throws {
        try tx.markPending(.port, [port.id])
        try tx.markPending(.loadBalancer, tx.texts("SELECT id FROM loadbalancer WHERE vip_port_id = ?", port.id))
        if port.isRouterPort {
            try tx.markPending(.router, [port.deviceID])
            try LoadBalancer.invalidate(near: port, tx)
        }
        for fixed in port.fixedIPs {
            try tx.markPending(
                .loadBalancer,
                tx.texts(
                    "SELECT DISTINCT loadbalancer_id FROM member WHERE address = ? AND subnet_id = ?",
                    fixed.ipAddress.description, fixed.subnetID))
        }
        for pair in port.allowedAddressPairs {
            guard let address = IPAddress(pair.ipAddress),
                let holder = try Allocations(tx).holder(of: address, onNetwork: port.networkID)
            else { continue }
            try tx.markPending(.port, [holder])
        }
    }

    /// Ends what refers to the port's addresses, and frees them.
    private static func releaseAddresses(of port: PortView, _ tx: Transaction) throws {
        try tx.deleteAll(PortForwardings.self, "internal_port_id = ?", port.id)
        for address in try tx.all(FloatingIPs.self, "port_id = ?", port.id) {
            try tx.elevated.update(FloatingIPs.self, address, FloatingIPView { $0.portID = nil })
        }
        try Allocations(tx).release(of: port.id)
    }

    /// On someone else's network, a user cannot choose addresses or loosen the checks against spoofing.
    private static func authorize(
        _ port: PortView, from old: PortView, changesMAC: Bool, on network: NetworkView, _ tx: Transaction
    ) throws {
        guard !tx.owns(network) else { return }
        let named = Set(port.requestedIPs?.compactMap(\.ipAddress) ?? [])
        let refused: [(String, Bool)] = [
            ("mac_address", changesMAC),
            ("port_security_enabled", port.portSecurityEnabled != old.portSecurityEnabled),
            ("allowed_address_pairs", port.allowedAddressPairs != old.allowedAddressPairs),
            (
                "device_owner",
                port.deviceOwner.hasPrefix("network:") && port.deviceOwner != old.deviceOwner
            ),
            ("fixed_ips:ip_address", !named.isSubset(of: old.fixedIPs.map(\.ipAddress))),
        ]
        if let (name, _) = refused.first(where: \.1) { throw Fault.notAuthorized("update_port:\(name)") }
    }

    /// Checks and completes all but the addresses.
    private static func settle(_ port: inout PortView, from old: PortView, on network: NetworkView, _ tx: Transaction)
        throws
    {
        try checkSecurity(&port, from: old, tx)
        try QoSPolicies.checkReference(port.$qosPolicyID, tx)
        try DHCPOptions.check(port.dhcpOptions)
        try PortNames.settle(&port, from: old, on: network, tx)
        guard port.$host.isGiven else { return }
        let host = port.boundHost
        port.host = host
        if host != old.boundHost { port.status = .down }
        port.vifType = try PortBindings.vifType(on: host, network, tx)
        if host.isEmpty || host == port.inactiveHost { port.inactiveHost = nil }
    }

    private static func checkSecurity(_ port: inout PortView, from old: PortView, _ tx: Transaction) throws {
        let namesGroups = port.$securityGroups.isGiven
        var seen: Set<SecurityGroupID> = []
        let groups = port.securityGroups.filter { seen.insert($0).inserted }
        port.securityGroups = groups
        if port.securityGroups != old.securityGroups {
            let known = old.securityGroups
            let found = try groups.map { try (known.contains($0) ? tx.elevated : tx).visible(SecurityGroups.self, $0) }
            guard Set(found.map { $0.stateful }).count <= 1 else {
                throw Fault.named(
                    409, "SecurityGroupConflict", "A port cannot have both stateful and stateless security groups.")
            }
        }
        var pairs = port.allowedAddressPairs
        for index in pairs.indices where pairs[index].macAddress == nil { pairs[index].macAddress = port.macAddress }
        guard Set(pairs).count == pairs.count else {
            throw Fault.named(400, "DuplicateAddressPairInRequest", "The request lists an address pair twice.")
        }
        port.allowedAddressPairs = pairs
        guard !port.portSecurityEnabled else { return }
        guard pairs.isEmpty else {
            throw Fault.named(
                409, "AddressPairAndPortSecurityRequired",
                "Port security must be enabled to have allowed address pairs.")
        }
        guard !groups.isEmpty else { return }
        guard namesGroups else {
            throw Fault.named(
                409, "PortSecurityPortHasSecurityGroup",
                "Port has security group associated. Cannot disable port security until it is removed.")
        }
        throw Fault.named(
            400, "PortSecurityAndIPRequiredForSecurityGroups", "Port security must be enabled to use security groups.")
    }

    /// The one that the request names, or a new one.
    private static func requestedMAC(of port: PortView, _ tx: Transaction) throws -> MACAddress {
        guard let mac = port.requestedMAC else { return try unusedMAC(tx) }
        guard mac.description != SwitchTranslation.serviceMAC,
            try tx.count("port", "network_id = ? AND mac_address = ?", port.networkID, mac.description) == 0
        else {
            throw Fault.named(
                409, "MacAddressInUse",
                "Unable to complete operation for network \(port.networkID). The mac address \(mac) is in use.")
        }
        return mac
    }

    private static func unusedMAC(_ tx: Transaction) throws -> MACAddress {
        for _ in 0..<100 {
            let mac = MACAddress(bytes: [0xFA, 0x16, 0x3E] + (0..<3).map { _ in tx.world.randomByte() })
            if try tx.count("port", "mac_address = ?", mac.description) == 0 { return mac }
        }
        throw Fault.named(503, "HostMacAddressGenerationFailure", "Unable to generate a unique MAC address.")
    }

    private static func reservedOwner(_ port: PortView) -> Fault {
        .named(
            409, "UnsupportedPortDeviceOwner", "Only the service sets the device owner \(port.deviceOwner).")
    }

    private static func inService(_ port: PortView) -> Fault {
        .named(
            409, "ServicePortInUse",
            "Port \(port.id) cannot be changed or deleted directly via the port API: it belongs to a router, floating "
                + "IP or load balancer.")
    }
}
