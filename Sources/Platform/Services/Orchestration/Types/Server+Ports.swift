import Addressing
import JSON
import PlatformKit
import ServiceAPI

/// A server's own ports have the id of its resource as their description. None is deleted before an update's last step.
///
/// `Resource.data` lists ports by id:
/// - `original_ports` were attached before the update. They are the first choice, so a rollback returns to them.
/// - `given_ports` were named by the template, before the update or in it.
/// - `automatic_ports` were made by the compute service, which deletes them when they are detached.
extension Server {
    /// An entry of `networks` with ids for its names, and the port that it stands for.
    private typealias Match = (entry: JSONValue, id: String?)

    static func ownPorts(of server: Resource) throws -> [PortView] {
        try server.session.has("networking") ? server.session.ports(where: "description", is: server.row.id) : []
    }

    static func attachedPorts(of server: Resource) throws -> [String] {
        try server.session.has("networking")
            ? server.session.ports(where: "device_id", is: server.id).map(\.id.text) : []
    }

    static func givenPorts(in networks: JSONValue?) -> [String] {
        networks?.elements.compactMap { $0["port"]?.string } ?? []
    }

    /// The id of the port for each entry of `networks`. Creates those that are missing.
    static func ports(of server: Resource) throws -> [String] {
        let session = server.session
        let own = try ownPorts(of: server)
        return try matches(of: server).map { entry, known in
            if let known {
                let port = own.first { $0.id.text == known }
                if let port, entry["port"] == .none, port.name != portName(for: entry, of: server) {
                    try configure(port, as: entry, of: server)
                }
                return known
            }
            let networkID =
                try entry["network"]?.plainText
                ?? session.find(SubnetView.self, entry["subnet"]?.plainText ?? "", in: .subnets)?.networkID.text
            if let port = try releasedPort(for: entry, on: networkID, of: server) {
                try configure(port, as: entry, of: server)
                return port.id.text
            }
            var port = fields(for: entry, of: server)
            var address: JSONValue = [:]
            address[given: "subnet_id"] = entry["subnet"]
            address[given: "ip_address"] = entry["fixed_ip"]
            port[given: "network_id"] = networkID.map(JSONValue.string)
            if address != [:] { port[given: "fixed_ips"] = [address] }
            if port["port_security_enabled"] != false {
                port[given: "security_groups"] = try securityGroups(of: server)
            }
            return try session.send("POST", .ports, body: ["port": port]).view(PortView.self).id.text
        }
    }

    /// Detaches or attaches one port, and returns true when the server has those in `networks`.
    static func changePorts(of server: Resource) throws -> Bool {
        let attached = try attachedPorts(of: server)
        let hadNetworks = server.before?.given["networks"] != .none
        let named = try [server.before?.value(of: networks, server.session), server.resolved("networks")]
        let given = Set(server.data.list("given_ports") + named.flatMap(givenPorts))
        guard server.data["original_ports"] != .none, given == Set(server.data.list("given_ports")) else {
            if server.data["original_ports"] == .none {
                server.data[given: "original_ports"] = JSONValue(strings: attached)
                let isUntouched =
                    try !hadNetworks && ownPorts(of: server).isEmpty && server.data["automatic_ports"] == .none
                if isUntouched { server.data[given: "automatic_ports"] = JSONValue(strings: attached) }
            }
            server.data[given: "given_ports"] = JSONValue(strings: given.sorted())
            return false
        }
        let known = try given.union(ownPorts(of: server).map(\.id.text)).subtracting(
            server.data.list("automatic_ports"))
        let kept = try keptPorts(of: server)
        if let extra = attached.first(where: { known.contains($0) && !kept.contains($0) }) {
            return try detach(port: extra, from: server)
        }
        let wanted = try server["networks"] == .none ? kept.filter(known.contains) : ports(of: server)
        return try attach(ports: wanted, to: server)
    }

    /// The last step of a change of `networks`, which gives up the addresses that are no longer wanted.
    static func dropUnwantedPorts(of server: Resource) throws -> Bool {
        guard server.data["original_ports"] != .none else { return true }
        let kept = try keptPorts(of: server)
        let automatic = server.data.list("automatic_ports")
        if let extra = try attachedPorts(of: server).first(where: { automatic.contains($0) && !kept.contains($0) }) {
            return try detach(port: extra, from: server)
        }
        try deletePorts(of: server, except: kept)
        server.data[given: "original_ports"] = .none
        server.data[given: "given_ports"] = .none
        return true
    }

    static func deletePorts(of server: Resource, except kept: [String]) throws {
        for id in try ownPorts(of: server).map(\.id.text) where !kept.contains(id) {
            try server.session.sendUnlessGone("DELETE", .ports, [id])
        }
    }

    /// Attaches the first of the ports that is missing, and returns true if there is none.
    static func attach(ports: [String], to server: Resource) throws -> Bool {
        let attached = try attachedPorts(of: server)
        guard let missing = ports.first(where: { !attached.contains($0) }) else { return true }
        let body = AttachPortRequest { $0.portID = PortID(missing) }.requestBody()
        return try once("attachment of port \(missing)", on: server) {
            try $0.send("POST", .servers, [server.id, "os-interface"], body: body)
        }
    }

    static func detach(port: String, from server: Resource) throws -> Bool {
        try once("detachment of port \(port)", on: server) {
            try $0.sendUnlessGone("DELETE", .servers, [server.id, "os-interface", port])
        }
    }

    static func applySecurityGroups(to server: Resource) throws {
        let session = server.session
        let groups = try securityGroups(of: server) ?? server.defaultSecurityGroups()
        let automatic = server.data.list("automatic_ports")
        let attached = try session.ports(where: "device_id", is: server.id).filter { port in
            server["networks"] == .none || automatic.contains(port.id.text)
        }
        let secured = try (attached + ownPorts(of: server)).filter(\.portSecurityEnabled)
        for id in Set(secured.map(\.id.text)) {
            try session.send("PUT", .ports, [id], body: ["port": ["security_groups": groups]])
        }
    }

    /// Points the floating IP addresses in `networks` at their ports, and frees those that it no longer names.
    static func associateFloatingIPs(of server: Resource) throws {
        let session = server.session
        let isNamed = server["networks"]?.elements.contains { $0["floating_ip"] != .none } == true
        var wanted: JSONValue = [:]
        for (entry, port) in try isNamed ? matches(of: server) : [] {
            if let address = entry["floating_ip"]?.string, let port { wanted[given: address] = .string(port) }
        }
        for old in server.data["floating_ips"]?.entries ?? [] where wanted[old.name] == .none {
            guard try session.floatingIP(old.name)?.portID?.text == old.value.plainText else { continue }
            try session.point(floatingIP: old.name, at: nil)
        }
        server.data[given: "floating_ips"] = wanted
        for pair in wanted.entries {
            try session.point(floatingIP: pair.name, at: PortID(pair.value.plainText))
        }
    }

    // MARK: Which port is which

    /// Without `networks`, a server keeps the ports that it had.
    private static func keptPorts(of server: Resource) throws -> [String] {
        try server["networks"] == .none ? server.data.list("original_ports") : matches(of: server).compactMap(\.id)
    }

    /// For each entry of `networks`, the port that it names, or else one of the server's own that fits it.
    /// So a server keeps its addresses when a template describes them differently.
    private static func matches(of server: Resource) throws -> [Match] {
        var matches = try (server.resolved("networks")?.elements ?? []).map { given -> Match in
            let entry = try Property.apiBody(given, network, server.session)
            return (entry, entry["port"]?.string)
        }
        guard !matches.isEmpty else { return [] }
        let original = server.data.list("original_ports")
        let automatic = try server.data.list("automatic_ports").compactMap { try server.session.port($0) }
        let candidates = try ownPorts(of: server) + automatic
        // The most specific entries choose first: among the original ports, and those that have their options already.
        for key in ["fixed_ip", "subnet", "network"] {
            for (needsOriginal, needsName) in [(true, true), (true, false), (false, true), (false, false)] {
                for (index, (entry, known)) in matches.enumerated() where known == nil && entry[key] != .none {
                    let name = portName(for: entry, of: server)
                    let fitting = candidates.filter { port in
                        fits(port, entry) && (!needsName || port.name == name)
                            && (entry["port_extra_properties"] == .none || !automatic.contains { $0.id == port.id })
                    }
                    matches[index].id = fitting.map(\.id.text).filter { id in
                        (!needsOriginal || original.contains(id)) && !matches.contains { $0.id == id }
                    }.min()
                }
            }
        }
        return matches
    }

    private static func fits(_ port: PortView, _ entry: JSONValue) -> Bool {
        func agrees(_ wanted: JSONValue?, _ actual: String?) -> Bool {
            wanted == .none || wanted?.plainText.lowercased() == actual
        }
        let addresses: [PortView.FixedIP?] = port.fixedIPs + [nil]
        return agrees(entry["network"], port.networkID.text)
            && agrees(entry["port_extra_properties"]?["mac_address"], port.macAddress.description)
            && addresses.contains {
                agrees(entry["subnet"], $0?.subnetID.text) && agrees(entry["fixed_ip"], $0?.ipAddress.description)
            }
    }

    /// The port with a new server's fixed address, if an old server of the stack has let go of it.
    private static func releasedPort(for entry: JSONValue, on network: String?, of server: Resource) throws -> PortView?
    {
        guard server.isCreating, let address = entry["fixed_ip"]?.string, let network else { return .none }
        let query = [
            (name: "network_id", value: network), (name: "fixed_ips", value: "ip_address=\(address)"),
        ]
        guard let port = try server.session.send("GET", .ports, query: query).view([PortView].self).first,
            port.deviceID.isEmpty, fits(port, entry),
            let row = try server.context.row(withID: port.description, among: [type]),
            row.stackID == server.row.stackID, try !Resource(row, server.context).released.isEmpty
        else { return .none }
        return port
    }

    // MARK: Options

    /// Ports for entries with the same `port_extra_properties` have the same name.
    private static func portName(for entry: JSONValue, of server: Resource) -> String {
        let options = (entry["port_extra_properties"] ?? [:]).text
        return "\(server.row.physicalName)-\(server.context.store.signature(of: "port " + options).prefix(8))"
    }

    private static func fields(for entry: JSONValue, of server: Resource) -> JSONValue {
        (entry["port_extra_properties"] ?? [:]).with([
            JSONMember("name", .string(portName(for: entry, of: server))),
            JSONMember("description", .string(server.row.id)),
        ])
    }

    /// Makes an existing port the server's own, with the options that a new one would get.
    private static func configure(_ port: PortView, as entry: JSONValue, of server: Resource) throws {
        let session = server.session
        let network = try session.find(NetworkView.self, port.networkID.text, in: .networks)
        let defaults: JSONValue = [
            "admin_state_up": true, "allowed_address_pairs": [], "qos_policy_id": .null,
            "port_security_enabled": .bool(network?.portSecurityEnabled ?? true),
        ]
        var update = defaults.with(fields(for: entry, of: server).entries)
        var groups: JSONValue = []
        if update["port_security_enabled"] == true {
            groups = try securityGroups(of: server) ?? server.defaultSecurityGroups()
        }
        update[given: "security_groups"] = groups
        try session.send("PUT", .ports, [port.id.text], body: ["port": update])
    }

    private static func securityGroups(of server: Resource) throws -> JSONValue? {
        let ids = try (server.resolved("security_groups")?.elements ?? []).map {
            try server.session.id(of: $0.plainText, in: .securityGroups)
        }
        return ids.isEmpty ? .none : .some(JSONValue(strings: ids))
    }
}

extension Resource {
    /// What a port has when it is given no security groups.
    func defaultSecurityGroups() throws -> JSONValue {
        let filter = [(name: "name", value: "default"), (name: "project_id", value: context.stack.projectID)]
        return JSONValue(strings: try session.list(.securityGroups, where: filter).ids)
    }
}

extension [JSONValue] {
    var ids: [String] { compactMap { $0["id"]?.string } }
}

extension JSONValue {
    /// The strings in a member.
    func list(_ name: String) -> [String] { self[name]?.strings ?? [] }
}
