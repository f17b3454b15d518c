import Addressing
import Login
import PlatformKit
import ServiceAPI

/// Finds or makes what a server needs to be reached: a routed network, a security group and a floating IP.
struct LaunchNetwork {
    let session: CloudSession
    let log: ProgressLog
    /// The project whose networks and addresses it uses, if that is not the session's.
    var owner: String?

    private var project: String { owner ?? session.project }

    static let groupName = "ssh-access"
    /// The group's description until it has its rules.
    private static let incompleteGroup = "Being created by ringfort launch"
    /// Marks the floating IPs that a later launch may take once their server is gone.
    private static let description = "Created by ringfort launch"

    // MARK: The network

    /// The network that the user named, or else the project's oldest with a route out. Changes nothing.
    ///
    /// - Returns: `nil` if one has to be created.
    func find(_ wanted: String?) throws -> NetworkView? {
        if let wanted {
            let found =
                try UUIDText.isOne(wanted)
                ? session.all(NetworkView.self) { $0.id = NetworkID(wanted) } : networks(named: wanted)
            guard found.count == 1 else {
                throw LaunchError(
                    found.isEmpty ? "there is no network \(wanted)" : "several networks are named \(wanted); use an id")
            }
            return found[0]
        }
        let routed = try externalNetworks()
        let own = try session.all(NetworkView.self) {
            $0.projectID = project
            $0.adminStateUp = true
        }
        let usable = own.filter { routed[$0.id] != nil }
        if let oldest = usable.min(by: { ($0.common.createdAt, $0.id) < ($1.common.createdAt, $1.id) }) {
            return oldest
        }
        guard try !session.all(NetworkView.self, where: { $0.isExternal = true }).isEmpty else {
            throw LaunchError(
                "the cloud has no external network, so a server could not be reached. Start the node with "
                    + "--hypervisor and --external-network, or pass --network.")
        }
        return nil
    }

    /// Has the networking service create the project's automatic network and its router.
    func create() throws -> NetworkView {
        log.step("Creating a network and a router")
        let path = "/v2.0/auto-allocated-topology/\(project)"
        let network = try session.network(session.get(AutomaticTopologyView.self, .network, path).id)
        guard try externalNetworks()[network.id] != nil else {
            throw LaunchError(
                "the network \(network.name) has no router to an external network. Add one, or make an external "
                    + "network the default: openstack network set --default NETWORK")
        }
        return network
    }

    /// Administrators see every project's networks, and a name must not put a server on one of those.
    private func networks(named name: String) throws -> [NetworkView] {
        let listed = try session.all(NetworkView.self) { $0.name = name }
        let own = listed.filter { $0.projectID == project }
        guard own.isEmpty else { return own }
        return listed.filter { $0.isExternal || $0.shared }
    }

    /// The external network that each network reaches over IPv4 through one of the project's routers.
    private func externalNetworks() throws -> [NetworkID: NetworkID] {
        var reached: [NetworkID: NetworkID] = [:]
        let routers = try session.all(RouterView.self) {
            $0.projectID = project
            $0.adminStateUp = true
        }
        for router in routers {
            guard let gateway = router.externalGatewayInfo else { continue }
            for port in try ports(of: router.id) where port.deviceOwner != "network:router_gateway" {
                if port.ipv4Address != nil { reached[port.networkID] = gateway.networkID }
            }
        }
        return reached
    }

    func ports<Kind>(of device: ResourceID<Kind>) throws -> [PortView] {
        try session.all(PortView.self) { $0.deviceID = device.text }
    }

    // MARK: The security group

    /// The id of the project's group that admits SSH and ping. Other servers may be in it, so once it is complete, or
    /// if the user has made it, its rules stay as they are.
    func securityGroup() throws -> SecurityGroupID {
        let known = try session.all(SecurityGroupView.self) {
            $0.projectID = project
            $0.name = Self.groupName
        }
        let group = try known.first ?? createSecurityGroup()
        guard group.description == Self.incompleteGroup else { return group.id }
        for name in ["tcp", "icmp"] {
            var rule = SecurityGroupRuleView(ingressTo: group.id, remotePrefix: nil)
            rule.protocol = name
            rule.portRangeMin = name == "tcp" ? 22 : nil
            rule.portRangeMax = rule.portRangeMin
            do {
                try session.create(rule)
            } catch let refusal as CloudSession.Refusal where refusal.type == "SecurityGroupRuleExists" {}
        }
        try session.update(group.id, SecurityGroupView { $0.description = "Admits SSH and ping" })
        return group.id
    }

    private func createSecurityGroup() throws -> SecurityGroupView {
        log.step("Creating the security group \(Self.groupName)")
        var group = SecurityGroupView()
        group.name = Self.groupName
        group.description = Self.incompleteGroup
        return try session.create(group)
    }

    // MARK: The address

    /// Whether the server is on a network whose addresses come from the LAN's DHCP.
    func isBridged(_ server: ServerID) throws -> Bool {
        try ports(of: server).contains { port in
            try port.fixedIPs.isEmpty
                && session.all(NetworkView.self) { $0.id = port.networkID }.contains(where: \.hasExternalDHCP)
        }
    }

    /// Waits until the host of a bridged server has seen its address. Other servers have theirs from the start.
    func awaitLease(of server: ServerID, deadline: ContinuousClock.Instant) throws {
        func address() throws -> String? { try ports(of: server).compactMap(\.ipv4Address).first }
        guard try address() == nil, try isBridged(server) else { return }
        log.step("Waiting for an address from the LAN's DHCP server")
        guard try waitFor(until: deadline, address) != nil else {
            throw LaunchError(
                "the server has no address from the LAN's DHCP server yet. Repeat the command to wait longer, or see: "
                    + "ringfort server console --log \(server)")
        }
    }

    /// The server's floating IP, which it gets if it has none. `nil` on a network without a router.
    ///
    /// - Parameter preferred: an address of the project, which it gets if that is free.
    func floatingAddress(of server: ServerID, preferring preferred: String?) throws -> String? {
        for port in try ports(of: server) {
            if let known = try floatingAddress(of: port.id) { return known }
        }
        guard let port = try routedPort(of: server) else { return nil }
        return try attachFloatingIP(from: port.external, to: port.id, preferring: preferred)
    }

    /// The server's first port that a router connects to an external network.
    func routedPort(of server: ServerID) throws -> (id: PortID, external: NetworkID)? {
        let routed = try externalNetworks()
        for port in try ports(of: server) where port.ipv4Address != nil {
            if let external = routed[port.networkID] { return (port.id, external) }
        }
        return nil
    }

    /// The server's own address, or `nil` if it has none yet.
    ///
    /// - Returns: `isPrivate` if the address has a meaning only inside its network.
    func ownAddress(of server: ServerID) throws -> (text: String, isPrivate: Bool)? {
        guard let port = try ports(of: server).first(where: { $0.ipv4Address != nil }), let address = port.ipv4Address
        else { return nil }
        return (address, try !isOpen(port))
    }

    /// The server's floating IP, or its address on an open network; `privately`, its own on any. Changes nothing.
    func existingAddress(of server: ServerID, privately: Bool) throws -> String {
        let ports = try ports(of: server).filter { $0.ipv4Address != nil }
        guard !ports.isEmpty else { throw LaunchError("the server has no IPv4 address") }
        for port in ports where !privately {
            if let known = try floatingAddress(of: port.id) { return known }
        }
        guard let address = try ports.first(where: { try privately || isOpen($0) })?.ipv4Address else {
            throw LaunchError(
                "the server has no floating IP. Give it one with `ringfort server address attach`, or pass --private "
                    + "if this machine reaches its network")
        }
        return address
    }

    /// Whether the port's address has a meaning outside its network.
    private func isOpen(_ port: PortView) throws -> Bool {
        guard port.observedAddress == nil else { return true }
        let network = try session.network(port.networkID)
        // Only administrators see the physical network, and they share such a network with its users.
        return network.isExternal || network.shared || network.segment.physicalNetwork != nil
    }

    private func attachFloatingIP(from external: NetworkID, to port: PortID, preferring preferred: String?) throws
        -> String
    {
        let own = try session.all(FloatingIPView.self) {
            $0.projectID = project
            $0.floatingNetworkID = external
        }
        let earlier =
            own.filter { $0.address.description == preferred } + own.filter { $0.description == Self.description }
        for free in earlier where free.portID == nil {
            do {
                try session.update(free.id, FloatingIPView { $0.portID = port }, revision: free.common.revisionNumber)
                return free.address.description
            } catch let refusal as CloudSession.Refusal where [404, 409, 412].contains(refusal.status) {
                // Another launch has taken it, or it forwards ports.
            }
        }
        var fields = FloatingIPView()
        fields.floatingNetworkID = external
        fields.portID = port
        fields.projectID = project
        fields.description = Self.description
        return try session.create(fields).address.description
    }

    private func floatingAddress(of port: PortID) throws -> String? {
        try session.all(FloatingIPView.self) { $0.portID = port }.first?.address.description
    }
}

extension PortView {
    /// Its own, or one from a DHCP server outside the cloud.
    fileprivate var ipv4Address: String? { addresses.first { !$0.contains(":") } ?? observedAddress }
}
