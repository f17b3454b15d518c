import HTTPClient
import JSON
import PlatformKit

/// Finds or makes what a server needs to be reached: a routed network, a security group and a floating IP.
struct LaunchNetwork {
    let session: CloudSession
    let log: ProgressLog

    struct Network: Decodable {
        let id: String
        let name: String
        let createdAt: String
        let portSecurityEnabled: Bool?
        let externalDhcp: Bool?
        let projectID: String
        let shared: Bool
    }

    private struct SecurityGroup: Decodable {
        let id: String
        let description: String
    }

    private struct Router: Decodable {
        struct Gateway: Decodable {
            let networkID: String
        }

        let id: String
        let externalGatewayInfo: Gateway?
    }

    private struct Port: Decodable {
        let id: String
        let networkID: String
        let deviceOwner: String
        let fixedIps: JSONValue
        /// From a DHCP server outside the cloud.
        let observedAddress: String?

        var ipv4Address: String? {
            fixedIps.array?.compactMap { $0["ip_address"]?.string }.first { !$0.contains(":") } ?? observedAddress
        }
    }

    private struct FloatingIP: Decodable {
        let id: String
        let floatingIpAddress: String
        let portID: String?
        let revisionNumber: Int
    }

    private static let groupName = "ssh-access"
    /// The group's description until it has its rules.
    private static let incompleteGroup = "Being created by ringfort launch"
    /// Marks the floating IPs that a later launch may take once their server is gone.
    private static let description = "Created by ringfort launch"

    // MARK: The network

    /// The network that the user named, or else the project's oldest with a route out. Changes nothing.
    ///
    /// - Returns: `nil` if one has to be created.
    func find(_ wanted: String?) throws -> Network? {
        if let wanted {
            let found = try UUIDText.isOne(wanted) ? networks(where: ["id": wanted]) : networks(named: wanted)
            guard found.count == 1 else {
                throw LaunchError(
                    found.isEmpty ? "there is no network \(wanted)" : "several networks are named \(wanted); use an id")
            }
            return found[0]
        }
        let routed = try externalNetworks()
        let own = try networks(where: ["project_id": session.project, "admin_state_up": "true"])
        let usable = own.filter { routed[$0.id] != nil }
        if let oldest = usable.min(by: { ($0.createdAt, $0.id) < ($1.createdAt, $1.id) }) { return oldest }
        guard try !networks(where: ["router:external": "true"]).isEmpty else {
            throw LaunchError(
                "the cloud has no external network, so a server could not be reached. Start the node with "
                    + "--hypervisor and --external-network, or pass --network.")
        }
        return nil
    }

    /// Has the networking service create the project's automatic network and its router.
    func create() throws -> Network {
        log.step("Creating a network and a router")
        let topology: Identified = try session.send(.network, "GET", "/v2.0/auto-allocated-topology/\(session.project)")
            .decoded("auto_allocated_topology")
        let network: Network = try session.send(.network, "GET", "/v2.0/networks/\(topology.id)").decoded("network")
        guard try externalNetworks()[network.id] != nil else {
            throw LaunchError(
                "the network \(network.name) has no router to an external network. Add one, or make an external "
                    + "network the default: openstack network set --default NETWORK")
        }
        return network
    }

    /// Administrators see every project's networks, and a name must not put a server on one of those.
    private func networks(named name: String) throws -> [Network] {
        let listed = try networks(where: ["name": name])
        let own = listed.filter { $0.projectID == session.project }
        guard own.isEmpty else { return own }
        let external = try networks(where: ["name": name, "router:external": "true"])
        return external + listed.filter { network in network.shared && !external.contains { $0.id == network.id } }
    }

    private func networks(where query: KeyValuePairs<String, String>) throws -> [Network] {
        try session.list(.network, "/v2.0/networks", "networks", where: query)
    }

    /// The external network that each network reaches over IPv4 through one of the project's routers.
    private func externalNetworks() throws -> [String: String] {
        var reached: [String: String] = [:]
        let routers: [Router] = try session.list(
            .network, "/v2.0/routers", "routers", where: ["project_id": session.project, "admin_state_up": "true"])
        for router in routers {
            guard let gateway = router.externalGatewayInfo else { continue }
            for port in try ports(of: router.id) where port.deviceOwner != "network:router_gateway" {
                if port.ipv4Address != nil { reached[port.networkID] = gateway.networkID }
            }
        }
        return reached
    }

    private func ports(of device: String) throws -> [Port] {
        try session.list(.network, "/v2.0/ports", "ports", where: ["device_id": device])
    }

    // MARK: The security group

    /// The id of the project's group that admits SSH and ping. Other servers may be in it, so once it is complete, or
    /// if the user has made it, its rules stay as they are.
    func securityGroup() throws -> String {
        let known: [SecurityGroup] = try session.list(
            .network, "/v2.0/security-groups", "security_groups",
            where: ["project_id": session.project, "name": Self.groupName])
        let group = try known.first ?? createSecurityGroup()
        guard group.description == Self.incompleteGroup else { return group.id }
        for name in ["tcp", "icmp"] {
            let ports = name == "tcp" ? [JSONMember("port_range_min", 22), JSONMember("port_range_max", 22)] : []
            let rule: JSONValue = [
                "security_group_id": .string(group.id), "direction": "ingress", "protocol": .string(name),
            ]
            do {
                try session.send(
                    .network, "POST", "/v2.0/security-group-rules", ["security_group_rule": rule.with(ports)])
            } catch let refusal as CloudSession.Refusal where refusal.type == "SecurityGroupRuleExists" {}
        }
        try session.send(
            .network, "PUT", "/v2.0/security-groups/\(group.id)",
            ["security_group": ["description": "Admits SSH and ping"]])
        return group.id
    }

    private func createSecurityGroup() throws -> SecurityGroup {
        log.step("Creating the security group \(Self.groupName)")
        let body: JSONValue = [
            "security_group": ["name": .string(Self.groupName), "description": .string(Self.incompleteGroup)]
        ]
        return try session.send(.network, "POST", "/v2.0/security-groups", body).decoded("security_group")
    }

    // MARK: The address

    /// Whether the server is on a network whose addresses come from the LAN's DHCP.
    func isBridged(_ server: String) throws -> Bool {
        try ports(of: server).contains { port in
            try port.fixedIps == [] && networks(where: ["id": port.networkID]).first?.externalDhcp == true
        }
    }

    /// Waits until the host of a bridged server has seen its address. Other servers have theirs from the start.
    func awaitLease(of server: String, deadline: ContinuousClock.Instant) throws {
        func address() throws -> String? { try ports(of: server).compactMap(\.ipv4Address).first }
        guard try address() == nil, try isBridged(server) else { return }
        log.step("Waiting for an address from the LAN's DHCP server")
        guard try waitFor(until: deadline, address) != nil else {
            throw LaunchError(
                "the server has no address from the LAN's DHCP server yet. Repeat the command to wait longer, or see: "
                    + "ringfort server console --log \(server)")
        }
    }

    /// The server's floating IP, which it gets if it has none. On a network without a router, its own address.
    ///
    /// - Returns: `isPrivate` if the address has a meaning only inside its network.
    func address(of server: String) throws -> (text: String, isPrivate: Bool) {
        let ports = try ports(of: server).filter { $0.ipv4Address != nil }
        for port in ports {
            if let known = try floatingIPs(where: ["port_id": port.id]).first {
                return (known.floatingIpAddress, false)
            }
        }
        let routed = try externalNetworks()
        for port in ports {
            if let external = routed[port.networkID] {
                return (try attachFloatingIP(from: external, to: port.id), false)
            }
        }
        guard let port = ports.first, let address = port.ipv4Address else {
            throw LaunchError("the server has no IPv4 address")
        }
        return (address, try !isOpen(port))
    }

    /// The server's floating IP, or its address on an open network; `privately`, its own on any. Changes nothing.
    func existingAddress(of server: String, privately: Bool) throws -> String {
        let ports = try ports(of: server).filter { $0.ipv4Address != nil }
        guard !ports.isEmpty else { throw LaunchError("the server has no IPv4 address") }
        for port in ports where !privately {
            if let known = try floatingIPs(where: ["port_id": port.id]).first { return known.floatingIpAddress }
        }
        guard let address = try ports.first(where: { try privately || isOpen($0) })?.ipv4Address else {
            throw LaunchError("the server has no floating IP; pass --private if this machine reaches its network")
        }
        return address
    }

    /// Whether the port's address has a meaning outside its network.
    private func isOpen(_ port: Port) throws -> Bool {
        guard port.observedAddress == nil else { return true }
        let network: JSONValue = try session.send(.network, "GET", "/v2.0/networks/\(port.networkID)")
            .decoded("network")
        // Only administrators see the physical network, and they share such a network with its users.
        return network["router:external"] == .bool(true) || network["shared"] == .bool(true)
            || network["provider:physical_network"]?.string != nil
    }

    private func attachFloatingIP(from external: String, to port: String) throws -> String {
        let earlier = try floatingIPs(where: [
            "project_id": session.project, "floating_network_id": external, "description": Self.description,
        ])
        for free in earlier where free.portID == nil {
            do {
                try session.send(
                    .network, "PUT", "/v2.0/floatingips/\(free.id)", ["floatingip": ["port_id": .string(port)]],
                    headers: [HTTPField("If-Match", "revision_number=\(free.revisionNumber)")])
                return free.floatingIpAddress
            } catch let refusal as CloudSession.Refusal where [404, 409, 412].contains(refusal.status) {
                // Another launch has taken it, or it forwards ports.
            }
        }
        let fields: JSONValue = [
            "floating_network_id": .string(external), "port_id": .string(port),
            "description": .string(Self.description),
        ]
        let created: FloatingIP = try session.send(.network, "POST", "/v2.0/floatingips", ["floatingip": fields])
            .decoded("floatingip")
        return created.floatingIpAddress
    }

    private func floatingIPs(where query: KeyValuePairs<String, String>) throws -> [FloatingIP] {
        try session.list(.network, "/v2.0/floatingips", "floatingips", where: query)
    }
}
