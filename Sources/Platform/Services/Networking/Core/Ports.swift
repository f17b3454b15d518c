import Addressing
import JSON
import PlatformKit
import SQL

/// The `device_owner` of ports that the service manages itself.
enum DeviceOwner {
    static let interface = "network:router_interface"
    static let gateway = "network:router_gateway"
    static let floatingIP = "network:floatingip"
    /// Holds the source address of health checks.
    static let healthMonitor = "ovn-lb-hm:distributed"
    static let loadBalancer = "Octavia"
    /// Of a load balancer's HAProxy on one host.
    static let proxy = "Octavia:proxy"
    static let subport = "trunk:subport"

    static func isRouter(_ port: Entity) -> Bool { [interface, gateway].contains(port.text("device_owner")) }

    /// Only the service creates, changes and deletes these.
    static func isManaged(_ port: Entity) -> Bool {
        isRouter(port) || [floatingIP, healthMonitor, proxy].contains(port.text("device_owner"))
    }

    static func getsAutomaticAddresses(_ port: Entity) -> Bool { !isManaged(port) }
}

/// Connections to a network: a logical switch port each.
enum Ports: Resource {
    static let kind = Kind(
        "port", "ports", title: "Port",
        [
            .name, .adminStateUp, .status("DOWN"), .qosPolicy, Attribute("network_id", .id, [.required, .fixed]),
            Attribute("mac_address", .nullable(.mac)),
            Attribute("fixed_ips", .list(fixedIP, maxCount: 64), .ignoresNull),
            Attribute("device_id", .name, default: ""), Attribute("device_owner", .name, default: ""),
            Attribute("security_groups", .list(.id, maxCount: 64), .linked),
            Attribute("port_security_enabled", .bool),
            Attribute(
                "allowed_address_pairs",
                .list(.object([("ip_address", .addressOrPrefix), ("mac_address?", .mac)]), maxCount: 10), .linked),
            Attribute("extra_dhcp_opts", DHCPOptions.type),
            Attribute("dns_name", .hostName, default: ""), Attribute("dns_domain", .hostName, default: ""),
            Attribute("binding:host_id", .nullable(.hostName), [.admin, .adminView], default: ""),
            Attribute("binding:profile", .document, [.admin, .adminView], default: .object([])),
            Attribute("binding:vnic_type", .choice(["normal"]), default: "normal"),
            Attribute("binding:vif_type", .name, [.readOnly, .adminView], default: "unbound"),
            // The destination of a migration.
            Attribute("inactive_host", .hostName, .hidden),
            // Of a parent port and of subports.
            Attribute("trunk_id", .id, .hidden),
            // See `ExternalDHCP`. Only ports that have one show it.
            Attribute("observed_address", .address, .hidden),
        ])
    static let quota: String? = "port"
    static let fixedIP = ValueType.object([("subnet_id?", .id), ("ip_address?", .address)])
    /// In one list request. No index finds a substring.
    private static let maxSubstringFilters = 10

    static func lock(_ id: String, _ tx: Transaction) throws {
        if let network = try tx.texts("SELECT network_id FROM port WHERE id = ?", id).first {
            try tx.locks.requireFirst(Lock.network(network), in: tx.rows)
        }
    }

    static func prepare(_ port: inout Entity, _ tx: Transaction) throws {
        let network = try tx.visible(Networks.self, port.text("network_id"))
        guard try tx.owns(network) || RBACPolicies.isShared(network.id, with: tx.project, tx) else {
            throw Fault.notAuthorized("create_port")
        }
        // The service presets the id of its own ports.
        guard !DeviceOwner.isManaged(port) || port.given.contains("id") else { throw reservedOwner(port) }
        guard port.text("device_owner") != DeviceOwner.subport else { throw reservedOwner(port) }
        if port["port_security_enabled"] == .null {
            port["port_security_enabled"] = .bool(network.flag("port_security_enabled") && !DeviceOwner.isManaged(port))
        }
        var blank = Entity(kind)
        blank["port_security_enabled"] = network["port_security_enabled"]
        try authorize(port, from: blank, on: network, tx)
        if !port.given.contains("security_groups"), port.flag("port_security_enabled") {
            port["security_groups"] = [try SecurityGroups.defaultGroup(of: port.project, tx)["id"]]
        }
        try settle(&port, from: blank, on: network, tx)
        port.fixedIPs = try Allocations(tx).assign(
            port.given.contains("fixed_ips") ? port.list("fixed_ips") : nil, to: port)
    }

    static func update(_ port: inout Entity, from old: Entity, _ tx: Transaction) throws {
        let network = try tx.get(Networks.self, port.text("network_id"))
        if DeviceOwner.isManaged(old) || DeviceOwner.isManaged(port),
            port.changes("device_owner", "device_id", "port_security_enabled", from: old)
        {
            throw DeviceOwner.isManaged(old) ? inService(old) : reservedOwner(port)
        }
        guard port.text("device_owner") != DeviceOwner.subport || !port.changes("device_owner", from: old) else {
            throw reservedOwner(port)
        }
        if port.changes("mac_address", from: old), !old.text("binding:host_id").isEmpty {
            throw Fault.named(409, "PortBound", "Port \(port.id) is bound, so its MAC address cannot change.")
        }
        if port.changes("device_id", "device_owner", "binding:host_id", from: old),
            old.text("device_owner") == DeviceOwner.subport,
            old["trunk_id"] != .null
        {
            throw Fault.named(409, "PortInUseAsSubPort", "Port \(port.id) is a subport of a trunk.")
        }
        try authorize(port, from: old, on: network, tx)
        if port.changes("device_id", "mac_address", from: old) { port["observed_address"] = .null }
        if port.given.contains("extra_dhcp_opts") { port["extra_dhcp_opts"] = DHCPOptions.merged(port, over: old) }
        try settle(&port, from: old, on: network, tx)
        guard port.changes("fixed_ips", "mac_address", from: old) else { return }
        port.fixedIPs = try Allocations(tx).assign(port.list("fixed_ips"), to: port, previous: old.fixedIPs)
        guard !DeviceOwner.isManaged(old) || port.fixedIPs == old.fixedIPs else { throw inService(old) }
        try requireUnused(Set(old.fixedIPs).subtracting(port.fixedIPs), of: port, tx)
    }

    /// Throws if something refers to addresses that a port is to give up.
    static func requireUnused(_ addresses: some Sequence<FixedIP>, of port: Entity, _ tx: Transaction) throws {
        for gone in addresses {
            let (id, address) = (port.id, gone.address.description)
            guard try tx.count("floatingip", "port_id = ? AND fixed_ip_address = ?", id, address) == 0,
                try tx.count("port_forwarding", "internal_port_id = ? AND internal_ip_address = ?", id, address) == 0,
                try tx.count("loadbalancer", "vip_port_id = ? AND vip_address = ?", id, address) == 0
            else { throw kind.inUse(id, by: "a floating IP or load balancer at \(address)") }
        }
    }

    static func delete(_ port: Entity, _ tx: Transaction) throws {
        guard try !DeviceOwner.isManaged(port) && tx.first(LoadBalancers.self, "vip_port_id = ?", port.id) == nil else {
            throw inService(port)
        }
        guard port["trunk_id"] == .null else {
            let name = port.text("device_owner") == DeviceOwner.subport ? "SubPort" : "TrunkParent"
            throw Fault.named(409, "PortInUseAs\(name)", "Port \(port.id) belongs to trunk \(port.text("trunk_id")).")
        }
        try releaseAddresses(of: port, tx)
    }

    /// Creates a port that the service manages.
    static func createManaged(
        _ owner: String, device: String, on network: String, project: String, fixedIPs: [JSONValue]?, _ tx: Transaction
    ) throws -> Entity {
        let body: JSONValue = [
            "network_id": .string(network), "device_owner": .string(owner), "device_id": .string(device),
        ]
        return try tx.elevated.create(
            Self.self, body.with(fixedIPs.map { [JSONMember("fixed_ips", .array($0))] } ?? []),
            preset: ["id": .string(tx.world.newID()), "project_id": .string(project)])
    }

    /// Deletes a port that the service manages.
    static func deleteManaged(_ id: String, _ tx: Transaction) throws {
        guard let port = try tx.find(Self.self, id) else { return }
        try invalidate(port, tx)
        try tx.elevated.delete(Self.self, tx.set(Self.self, port, ["device_owner": ""]))
    }

    static func complete(_ view: inout [String: JSONValue], of port: Entity, _ tx: Transaction) throws {
        let network = try tx.rows.row(
            "SELECT dns_domain, qos_policy_id FROM network WHERE id = ?", [.text(port.text("network_id"))])
        view["qos_network_policy_id"] = JSONValue(network?.text("qos_policy_id"))
        view["dns_assignment"] = PortNames.assignments(of: port, networkDomain: network?.text("dns_domain") ?? "")
        if port["observed_address"] != .null { view["observed_address"] = port["observed_address"] }
        if tx.readsAll { view["binding:vif_details"] = PortBindings.details(port.text("binding:vif_type")) }
        if port.text("device_owner") != DeviceOwner.subport, let trunk = try tx.find(Trunks.self, port.text("trunk_id"))
        {
            view["trunk_details"] = try Trunks.details(of: trunk, tx)
        }
    }

    /// The owner of a network may remove anyone's port from it.
    static func mayDelete(_ port: Entity, _ tx: Transaction) throws -> Bool {
        try tx.owns(port) || tx.owns(tx.get(Networks.self, port.text("network_id")))
    }

    static func visibility(to project: String) -> Condition? {
        ("network_id IN (SELECT id FROM network WHERE project_id = ?)", [.text(project)])
    }

    static func filter(_ name: String, _ values: [String], _ tx: Transaction) throws -> Condition? {
        guard name == "fixed_ips" else { return nil }
        var tests: [String: [Condition]] = [:]
        for value in values {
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
        return (subquery, groups.flatMap { $0.flatMap(\.values) })
    }

    static func invalidate(_ port: Entity, _ tx: Transaction) throws {
        try tx.markPending(.port, [port.id])
        try tx.markPending(.loadBalancer, tx.texts("SELECT id FROM loadbalancer WHERE vip_port_id = ?", port.id))
        if DeviceOwner.isRouter(port) {
            try tx.markPending(.router, [port.text("device_id")])
            try LoadBalancers.invalidate(near: port, tx)
        }
        for fixed in port.fixedIPs {
            try tx.markPending(
                .loadBalancer,
                tx.texts(
                    "SELECT DISTINCT loadbalancer_id FROM member WHERE address = ? AND subnet_id = ?",
                    fixed.address.description, fixed.subnet))
        }
        for pair in port.list("allowed_address_pairs") {
            guard let address = IPAddress(pair.text("ip_address")) else { continue }
            try tx.markPending(.port, [Allocations(tx).holder(of: address, onNetwork: port.text("network_id")) ?? ""])
        }
    }

    /// Ends what refers to the port's addresses, and frees them.
    private static func releaseAddresses(of port: Entity, _ tx: Transaction) throws {
        try tx.deleteAll(PortForwardings.self, "internal_port_id = ?", port.id)
        for address in try tx.all(FloatingIPs.self, "port_id = ?", port.id) {
            try tx.elevated.update(FloatingIPs.self, address, ["port_id": .null])
        }
        try Allocations(tx).release(of: port.id)
    }

    /// On someone else's network, a user cannot choose addresses or loosen the checks against spoofing.
    private static func authorize(_ port: Entity, from old: Entity, on network: Entity, _ tx: Transaction) throws {
        guard !tx.owns(network) else { return }
        let known = old.list("fixed_ips").map { $0.text("ip_address") } + [""]
        let refused: [(String, Bool)] = [
            ("mac_address", port.changes("mac_address", from: old)),
            ("port_security_enabled", port.changes("port_security_enabled", from: old)),
            ("allowed_address_pairs", port.changes("allowed_address_pairs", from: old)),
            (
                "device_owner",
                port.text("device_owner").hasPrefix("network:") && port.changes("device_owner", from: old)
            ),
            ("fixed_ips:ip_address", port.list("fixed_ips").contains { !known.contains($0.text("ip_address")) }),
        ]
        if let (name, _) = refused.first(where: \.1) { throw Fault.notAuthorized("update_port:\(name)") }
    }

    /// Checks and completes all but the addresses.
    private static func settle(_ port: inout Entity, from old: Entity, on network: Entity, _ tx: Transaction) throws {
        if port["mac_address"] == .null {
            port["mac_address"] = .string(try unusedMAC(tx))
        } else if port.changes("mac_address", from: old), try isTaken(port.text("mac_address"), on: network.id, tx) {
            throw Fault.named(
                409, "MacAddressInUse",
                "Unable to complete operation for network \(network.id). The mac address "
                    + "\(port.text("mac_address")) is in use.")
        }
        try checkSecurity(&port, from: old, tx)
        try QoSPolicies.checkReference(of: port, tx)
        port["extra_dhcp_opts"] = try DHCPOptions.checked(port.list("extra_dhcp_opts"))
        try PortNames.settle(&port, from: old, on: network, tx)
        guard port.given.contains("binding:host_id") else { return }
        let host = port.text("binding:host_id")
        port["binding:host_id"] = .string(host)
        if host != old.text("binding:host_id") { port["status"] = "DOWN" }
        port["binding:vif_type"] = .string(try PortBindings.vifType(on: host, network, tx))
        if host.isEmpty || host == port.text("inactive_host") { port["inactive_host"] = .null }
    }

    private static func checkSecurity(_ port: inout Entity, from old: Entity, _ tx: Transaction) throws {
        var seen: Set<String> = []
        let groups = port.texts("security_groups").filter { seen.insert($0).inserted }
        port["security_groups"] = JSONValue(groups)
        if port.changes("security_groups", from: old) {
            let known = old.texts("security_groups")
            let found = try groups.map { try (known.contains($0) ? tx.elevated : tx).visible(SecurityGroups.self, $0) }
            guard Set(found.map { $0.flag("stateful") }).count <= 1 else {
                throw Fault.named(
                    409, "SecurityGroupConflict", "A port cannot have both stateful and stateless security groups.")
            }
        }
        let pairs: [JSONValue] = port.list("allowed_address_pairs").map {
            ["ip_address": $0["ip_address"] ?? .null, "mac_address": $0["mac_address"] ?? port["mac_address"]]
        }
        guard Set(pairs).count == pairs.count else {
            throw Fault.named(400, "DuplicateAddressPairInRequest", "The request lists an address pair twice.")
        }
        port["allowed_address_pairs"] = .array(pairs)
        guard !port.flag("port_security_enabled") else { return }
        guard pairs.isEmpty else {
            throw Fault.named(
                409, "AddressPairAndPortSecurityRequired",
                "Port security must be enabled to have allowed address pairs.")
        }
        guard !groups.isEmpty else { return }
        guard port.given.contains("security_groups") else {
            throw Fault.named(
                409, "PortSecurityPortHasSecurityGroup",
                "Port has security group associated. Cannot disable port security until it is removed.")
        }
        throw Fault.named(
            400, "PortSecurityAndIPRequiredForSecurityGroups", "Port security must be enabled to use security groups.")
    }

    private static func isTaken(_ mac: String, on network: String, _ tx: Transaction) throws -> Bool {
        try mac == SwitchTranslation.serviceMAC
            || tx.count("port", "network_id = ? AND mac_address = ?", network, mac) > 0
    }

    private static func unusedMAC(_ tx: Transaction) throws -> String {
        for _ in 0..<100 {
            let mac = MACAddress(bytes: [0xFA, 0x16, 0x3E] + (0..<3).map { _ in tx.world.randomByte() }).description
            if try tx.count("port", "mac_address = ?", mac) == 0 { return mac }
        }
        throw Fault.named(503, "HostMacAddressGenerationFailure", "Unable to generate a unique MAC address.")
    }

    private static func reservedOwner(_ port: Entity) -> Fault {
        .named(
            409, "UnsupportedPortDeviceOwner", "Only the service sets the device owner \(port.text("device_owner")).")
    }

    private static func inService(_ port: Entity) -> Fault {
        .named(
            409, "ServicePortInUse",
            "Port \(port.id) cannot be changed or deleted directly via the port API: it belongs to a router, floating "
                + "IP or load balancer.")
    }
}
