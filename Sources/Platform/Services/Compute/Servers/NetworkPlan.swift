import JSON
import ServiceAPI
import PlatformKit

/// Turns requested networks, ports and security groups into a server's interfaces. Looks everything up as the caller.
struct NetworkPlan {
    static let maxInterfaces = 16
    private static let maxGroups = 50

    let context: Context
    let call: Call
    /// The server's.
    let project: String

    private var client: NetworkClient { get throws { context.networks(as: try call.user, call.id) } }

    func plan(_ server: inout Server, networks: JSONValue?, groups: JSONValue?) throws {
        struct Request: Decodable { let uuid, port, fixedIP, tag: String? }
        struct Group: Decodable { let name: String }
        if let items = networks?.array {
            try Validation.number(items.count, "number of networks", max: Self.maxInterfaces)
            for item in items {
                let request: Request = try call.request(item, named: "networks", ["tag": 32...latest])
                let interface = try self.interface(
                    network: request.uuid, port: request.port, address: request.fixedIP, tag: request.tag, missing: 400)
                guard interface.portID == nil || !server.interfaces.contains(where: { $0.portID == interface.portID })
                else { throw Fault.invalid("A port is named twice.") }
                server.interfaces.append(interface)
            }
        } else if call.minor >= 37 ? !["auto", "none"].contains(networks?.string) : networks?.text ?? "null" != "null" {
            throw Fault.invalid("networks", "It must be a list or, from 2.37 on, 'auto' or 'none'.")
        }
        if server.interfaces.isEmpty, networks?.string != "none",
            let network = try defaultNetwork(allocates: networks?.string == "auto")
        {
            server.interfaces.append(try interface(network: network, port: nil, address: nil, tag: nil, missing: 400))
        }
        // The metadata service knows guests by addresses that the cloud has assigned.
        if try !Self.networksWithExternalDHCP(server.interfaces.map(\.networkID), client).isEmpty {
            server.hasConfigDrive = true
        }
        guard let items = (groups ?? []).array, items.count <= Self.maxGroups else {
            throw Fault.invalid("security_groups", "It must be a list of at most \(Self.maxGroups).")
        }
        let names = try items.map { try (call.request($0, named: "security_groups", [:]) as Group).name }
        // Ports get the default group by themselves, unless their network has no port security.
        if names != ["default"] {
            server.securityGroupIDs = Array(Set(try names.map { try securityGroup($0, missing: 400) }))
        }
        server.securityGroups = (names.isEmpty ? ["default"] : names).map { GroupName(name: $0) }
    }

    /// Those of the ids whose guests get their addresses from outside the cloud.
    static func networksWithExternalDHCP(_ ids: [String], _ client: NetworkClient) throws -> [String] {
        guard !ids.isEmpty else { return [] }
        return try client.list(NetworkView.self, where: "id", in: ids).filter { $0.hasExternalDHCP == true }.map(\.id)
    }

    /// The project's only network, if it has one. An external network that is not shared is for routers, and is only the
    /// last resort of a request that allocates none.
    func defaultNetwork(allocates: Bool) throws -> String? {
        let usable =
            try client.list(NetworkView.self, [("project_id", project)])
            + client.list(NetworkView.self, [("shared", "true")])
        // No security group protects a server on the LAN, so it gets there only on request.
        let enabled = usable.filter { $0.adminStateUp && $0.hasExternalDHCP != true }
        let forServers = enabled.filter { !$0.isExternal || $0.shared }
        let ids = Set((forServers.isEmpty && !allocates ? enabled : forServers).map { $0.id })
        guard ids.count <= 1 else {
            throw Fault.conflict("Multiple possible networks found, use a Network ID to be more specific.")
        }
        guard ids.isEmpty, allocates else { return ids.first }
        guard let id = try client.autoAllocatedNetwork(of: project) else {
            throw Fault.invalid("The project has no network, and none could be allocated. Create one first.")
        }
        return id
    }

    /// `status` is the response to a network or port that does not exist.
    func interface(network: String?, port: String?, address: String?, tag: String?, missing status: UInt16) throws
        -> ServerInterface
    {
        var interface = ServerInterface(
            networkID: network ?? "", requestedAddress: try Validation.address(address, "fixed_ip"),
            tag: try Validation.tag(tag))
        if let id = port.nonEmpty {
            guard address == nil else { throw Fault.invalid("A fixed address cannot be combined with a port.") }
            guard let port = try client.find(PortView.self, id), port.projectID == project else {
                throw Fault(status, "Port id \(id.prefix(100)) could not be found.")
            }
            guard port.deviceID.isEmpty else { throw Fault.conflict("Port \(id) is still in use.") }
            (interface.portID, interface.networkID, interface.isPreexisting) = (
                port.id, port.networkID, true
            )
            return interface
        }
        guard let found = try client.find(NetworkView.self, interface.networkID) else {
            throw Fault(status, "Network \(interface.networkID.prefix(100)) could not be found.")
        }
        guard call.isAdmin || !found.isExternal || found.shared else {
            throw Fault(403, "It is not allowed to create an interface on external network \(interface.networkID).")
        }
        guard !found.subnets.isEmpty || !found.portSecurityEnabled else {
            throw Fault.invalid("Network \(interface.networkID) requires a subnet in order to boot instances on.")
        }
        return interface
    }

    /// The id of the project's security group with this name or id.
    func securityGroup(_ name: String, missing status: UInt16) throws -> String {
        if let group = try client.find(SecurityGroupView.self, name) { return group.id }
        let found = try client.list(SecurityGroupView.self, [("project_id", project), ("name", name)])
        guard found.count <= 1 else { throw Fault.conflict("Several security groups have that name. Use the id.") }
        guard let group = found.first else { throw Fault(status, "Security group \(name.prefix(255)) not found.") }
        return group.id
    }

    /// The request that creates the port of an interface.
    static func port(for interface: ServerInterface, of server: Server, groups: [String]) -> PortFields {
        var fields = PortFields(deviceID: server.id, deviceOwner: "compute:nova")
        fields.networkID = interface.networkID
        fields.projectID = server.projectID
        fields.fixedIPs = interface.requestedAddress.map { [PortFields.FixedIP(ipAddress: $0)] }
        fields.securityGroups = interface.securityGroupIDs ?? (groups.isEmpty ? nil : groups)
        if interface.securityGroupIDs != nil { fields.portSecurityEnabled = interface.hasPortSecurity ?? true }
        return fields
    }
}
