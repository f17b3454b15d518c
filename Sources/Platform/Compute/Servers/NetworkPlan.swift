import JSON
import PlatformClients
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
        guard let items = (groups ?? []).array, items.count <= Self.maxGroups else {
            throw Fault.invalid("security_groups", "It must be a list of at most \(Self.maxGroups).")
        }
        let names = try items.map { try (call.request($0, named: "security_groups", [:]) as Group).name }
        // Ports get the default group by themselves, unless their network has no port security.
        if names != ["default"] {
            server.securityGroupIDs = StoredList(Set(try names.map { try securityGroup($0, missing: 400) }))
        }
        server.securityGroups = .array((names.isEmpty ? ["default"] : names).map { ["name": $0.stored] })
    }

    /// The project's only network, if it has one. An external network that is not shared is for routers, and is only the
    /// last resort of a request that allocates none.
    func defaultNetwork(allocates: Bool) throws -> String? {
        let usable = try client.list(.network, [("project_id", project)]) + client.list(.network, [("shared", "true")])
        let enabled = usable.filter { $0["admin_state_up"]?.bool != false }
        let forServers = enabled.filter { $0["router:external"]?.bool != true || $0["shared"]?.bool == true }
        let ids = Set((forServers.isEmpty && !allocates ? enabled : forServers).map { $0.field("id") })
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
            guard let port = try client.find(.port, id), port.field("project_id") == project else {
                throw Fault(status, "Port id \(id.prefix(100)) could not be found.")
            }
            guard port.field("device_id").isEmpty else { throw Fault.conflict("Port \(id) is still in use.") }
            (interface.portID, interface.networkID, interface.isPreexisting) = (
                port.field("id"), port.field("network_id"), true
            )
            return interface
        }
        guard let found = try client.find(.network, interface.networkID) else {
            throw Fault(status, "Network \(interface.networkID.prefix(100)) could not be found.")
        }
        guard call.isAdmin || found["router:external"]?.bool != true || found["shared"]?.bool == true else {
            throw Fault(403, "It is not allowed to create an interface on external network \(interface.networkID).")
        }
        guard !found.items("subnets").isEmpty || found["port_security_enabled"]?.bool == false else {
            throw Fault.invalid("Network \(interface.networkID) requires a subnet in order to boot instances on.")
        }
        return interface
    }

    /// The id of the project's security group with this name or id.
    func securityGroup(_ name: String, missing status: UInt16) throws -> String {
        if let group = try client.find(.securityGroup, name) { return group.field("id") }
        let found = try client.list(.securityGroup, [("project_id", project), ("name", name)])
        guard found.count <= 1 else { throw Fault.conflict("Several security groups have that name. Use the id.") }
        guard let group = found.first else { throw Fault(status, "Security group \(name.prefix(255)) not found.") }
        return group.field("id")
    }

    /// The request that creates the port of an interface.
    static func port(for interface: ServerInterface, of server: Server, groups: [String]) -> JSONValue {
        var fields: JSONValue = [
            "network_id": interface.networkID.stored, "project_id": server.projectID.stored,
            "device_id": server.id.stored, "device_owner": "compute:nova",
        ]
        if let address = interface.requestedAddress {
            fields = fields + ["fixed_ips": [["ip_address": address.stored]]]
        }
        return groups.isEmpty ? fields : fields + ["security_groups": .array(groups.map(\.stored))]
    }
}
