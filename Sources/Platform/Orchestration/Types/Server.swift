import Encoding
import JSON
import PlatformKit

/// `OS::Nova::Server`. It creates the ports that its `networks` do not name, so that it can change them in place.
enum Server {
    private static let api = RESTResource(
        collection: .servers, status: ("status", ["active", "shutoff", "suspended", "paused", "verify_resize"]))

    private static let network: [Property] = [
        .string("network").naming(.networks).formerly("uuid"), .string("subnet").naming(.subnets),
        .string("port").naming(.ports),
        .string("fixed_ip"), .string("floating_ip"), .map("port_extra_properties", ResourceType.portOptions),
    ]

    private static let disk: [Property] = [
        .string("device_name"), .string("volume_id").naming(.volumes), .string("snapshot_id").naming(.snapshots),
        .reference("image", .images), .integer("volume_size"), .string("volume_type"),
        .boolean("delete_on_termination"),
        .integer("boot_index"), .string("device_type"), .string("disk_bus"),
    ]

    private static let properties: [Property] = [
        .string("name").updatable, .string("flavor").naming(.flavors).sent(as: "flavorRef").required.updatable,
        .string("image").naming(.images).sent(as: "imageRef").updatable, .string("key_name").naming(.keyPairs),
        .list("networks", of: network).unsent.updatable,
        .list("security_groups").naming(.securityGroups).unsent.updatable,
        .list("block_device_mapping", of: disk).unsent, .list("block_device_mapping_v2", of: disk).unsent,
        .string("availability_zone"), .map("scheduler_hints").unsent, .boolean("config_drive"),
        .map("metadata").updatable, .string("diskConfig").oneOf("AUTO", "MANUAL").sent(as: "OS-DCF:diskConfig"),
        .list("tags").unsent.updatable, .string("admin_pass").sent(as: "adminPass").secret,
        .string("user_data").unsent.updatable,
        .string("user_data_format").oneOf("RAW", "HEAT_CFNTOOLS", "SOFTWARE_CONFIG").unsent.updatable,
        .string("software_config_transport").oneOf("POLL_SERVER_CFN", "POLL_SERVER_HEAT", "POLL_TEMP_URL").unsent
            .updatable,
        .string("user_data_update_policy").oneOf("REPLACE", "IGNORE").or("REPLACE").unsent.updatable,
        .string("flavor_update_policy").oneOf("RESIZE", "REPLACE").or("RESIZE").unsent.updatable,
        .string("image_update_policy").oneOf("REBUILD", "REPLACE").or("REBUILD").unsent.updatable,
    ]

    static let type = api.type(
        "OS::Nova::Server", "A server.", properties,
        attributes: "name addresses networks first_address instance_name accessIPv4 accessIPv6 tags"
    ).with { type in
        (type.create, type.converge, type.delete, type.attribute, type.pause) = (
            create, converge, delete, attribute, pause
        )
        type.follows = ["OS::Neutron::Subnet", "OS::Neutron::RouterInterface"]
        type.find = {
            try $0.session.send("GET", .servers, query: [("tags", $0.row.id)])["servers"]?.elements.first?["id"]?.string
        }
        type.cleanUp = { try deletePorts(of: $0, except: []) }
        type.validate = { properties in
            guard properties["image"] != .none || !disks(properties).isEmpty || properties.hasUnknown else {
                throw Fault.invalid("Neither an image nor a bootable volume is given.")
            }
            guard
                properties["networks"]?.elements.allSatisfy({ entry in
                    ["network", "subnet", "port"].contains { entry[$0] != .none }
                }) ?? true
            else { throw Fault.invalid("networks: Each entry needs a network, a subnet or a port.") }
        }
        type.needsReplacement = { properties, changed in
            ["flavor", "image", "user_data"].contains {
                changed.contains($0) && properties["\($0)_update_policy"] == "REPLACE"
            } || changed.contains("user_data_format") && properties["user_data_format"] == "SOFTWARE_CONFIG"
        }
        type.conflicts = { properties in
            let entries = (properties["networks"]?.elements ?? []) + disks(properties)
            return entries.contains { entry in ["port", "fixed_ip", "volume_id"].contains { entry[$0] != .none } }
        }
    }

    private static func disks(_ properties: JSONValue) -> [JSONValue] {
        ["block_device_mapping", "block_device_mapping_v2"].flatMap { properties[$0]?.elements ?? [] }
    }

    // MARK: Life cycle

    /// The server is tagged with the resource's id until it is active, so that it can be found after a crash.
    private static func create(_ server: Resource) throws -> String {
        var body = try Property.apiBody(server.properties, properties, server.session)
        (body[given: "name"], body[given: "tags"]) = (.string(server.name), [.string(server.row.id)])
        body[given: "metadata"] = server["metadata"]?.withStringValues
        let text =
            try server["user_data_format"] == "SOFTWARE_CONFIG"
            ? Deployment.userData(of: server) : server.context.config(server.string("user_data") ?? "")
        if !text.isEmpty {
            body[given: "user_data"] = .string(String(decoding: ByteText.base64(Array(text.utf8)), as: UTF8.self))
        }
        let mappings = try disks(server.properties).enumerated().map { index, entry in
            var mapping = try Property.apiBody(entry, disk, server.session)
            let source = ["volume", "snapshot", "image"].first { mapping["\($0)_id"] != .none } ?? "blank"
            (mapping[given: "uuid"], mapping[given: "\(source)_id"]) = (mapping["\(source)_id"], .none)
            (mapping[given: "source_type"], mapping[given: "destination_type"]) = (.string(source), "volume")
            mapping[given: "boot_index"] = mapping["boot_index"] ?? (index == 0 && body["imageRef"] == .none ? 0 : -1)
            return mapping
        }
        if !mappings.isEmpty { body[given: "block_device_mapping_v2"] = .array(mappings) }
        let ports = try ports(of: server)
        let networks = JSONValue.array(ports.map { JSONValue(pairs: [("port", .string($0))]) })
        body[given: "networks"] =
            ports.isEmpty ? JSONValue.string(server["networks"] == .none ? "auto" : "none") : networks
        if server["networks"] == .none, let groups = server["security_groups"] {
            body[given: "security_groups"] = .array(groups.elements.map { ["name": $0] })
        }
        var request: JSONValue = ["server": body]
        request[given: "os:scheduler_hints"] = server["scheduler_hints"]
        return try server.session.send("POST", .servers, body: request)["server"]?["id"]?.plainText ?? ""
    }

    private static func converge(_ server: Resource) throws -> Bool {
        guard try api.isSettled(server), try server.show()[given: "OS-EXT-STS:task_state"] == .none else {
            return false
        }
        if try server.show()["status"] == "VERIFY_RESIZE" { return try act(server, ["confirmResize": .null]) }
        if server.isCreating { server.changed = ["tags"] }
        for property in ["name", "tags", "metadata", "networks", "security_groups", "flavor", "image"]
        where server.changed.contains(property) {
            guard try apply(property, to: server) else { return false }
            server.changed.remove(property)
        }
        for (entry, port) in try existingPorts(of: server) {
            guard let address = entry["floating_ip"]?.string, let port else { continue }
            try server.session.send("PUT", .floatingIPs, [address], body: ["floatingip": ["port_id": .string(port)]])
        }
        return true
    }

    private static func apply(_ property: String, to server: Resource) throws -> Bool {
        let session = server.session
        switch property {
        case "name": try session.send("PUT", .servers, [server.id], body: ["server": ["name": .string(server.name)]])
        case "tags": try session.send("PUT", .servers, [server.id, "tags"], body: ["tags": server["tags"] ?? []])
        case "metadata":
            try session.send(
                "PUT", .servers, [server.id, "metadata"],
                body: ["metadata": server["metadata"]?.withStringValues ?? [:]])
        case "networks": return try attachPorts(server)
        case "security_groups":
            let groups = try securityGroups(of: server) ?? [.string(session.id(of: "default", in: .securityGroups))]
            let ports = try session.list(
                .ports,
                where: server["networks"] == .none ? [("device_id", server.id)] : [("description", server.row.id)])
            for port in ports where port["port_security_enabled"] != false {
                try session.send(
                    "PUT", .ports, [port["id"]?.plainText ?? ""], body: ["port": ["security_groups": groups]])
            }
        case "flavor":
            let flavor = try session.show(server.reference("flavor", in: .flavors) ?? "", in: .flavors)
            guard try server.show()["flavor"]?["original_name"] != flavor?["name"] else { return true }
            return try actOnce(server, ["resize": ["flavorRef": flavor?["id"] ?? .null]])
        default:
            guard let image = try server.reference("image", in: .images),
                try server.show()["image"]?["id"]?.string != image
            else { return true }
            return try actOnce(server, ["rebuild": ["imageRef": .string(image)]])
        }
        return true
    }

    private static func delete(_ server: Resource) throws -> Bool {
        guard let shown = try api.show(server) else { return true }
        guard shown["OS-EXT-STS:task_state"] != "deleting" else { return false }
        let attempt: JSONValue = [.integer(server.row.generation), "delete"]
        guard server.data["requested"] != attempt || shown["status"] != "ERROR" else {
            throw Fault.conflict("The server could not be deleted: \(shown["fault"]?["message"]?.plainText ?? "")")
        }
        try server.waitingForServer { try $0.sendUnlessGone("DELETE", .servers, [server.id]) }
        server.data[given: "requested"] = attempt
        return false
    }

    private static func pause(_ server: Resource, isSuspending: Bool) throws -> Bool {
        guard try api.isSettled(server), try server.show()[given: "OS-EXT-STS:task_state"] == .none else {
            return false
        }
        guard try server.show()["status"] == (isSuspending ? "ACTIVE" : "SUSPENDED") else { return true }
        return try actOnce(server, isSuspending ? ["suspend": .null] : ["resume": .null])
    }

    /// Starts an action. Returns false, because the server has to settle again.
    private static func act(_ server: Resource, _ action: JSONValue) throws -> Bool {
        try server.waitingForServer { try $0.send("POST", .servers, [server.id, "action"], body: action) }
        return false
    }

    /// The same, but fails if the server has settled without the effect of the last attempt.
    private static func actOnce(_ server: Resource, _ action: JSONValue) throws -> Bool {
        let attempt: JSONValue = [.integer(server.row.generation), action]
        guard server.data["requested"] != attempt else {
            throw Fault.conflict("The \(action.entries.first?.name ?? "") failed. See the server's action log.")
        }
        _ = try act(server, action)
        server.data[given: "requested"] = attempt
        return false
    }

    private static func attribute(_ server: Resource, _ name: String, _ path: [JSONValue]) throws -> JSONValue? {
        if name == "instance_name" { return try server.show()["OS-EXT-SRV-ATTR:instance_name"] }
        guard ["addresses", "networks", "first_address"].contains(name) else { return .none }
        let networks = try server.show()["addresses"]?.entries ?? []
        if name == "first_address" { return networks.first?.value.elements.first?["addr"] ?? "" }
        // Each network is listed under its name and under its id.
        let ports = try server.session.list(.ports, where: [("device_id", server.id)])
        var result: JSONValue = [:]
        for network in networks {
            var id: String?
            let addresses = network.value.elements.map { address -> JSONValue in
                let port = ports.first { $0["mac_address"] == address["OS-EXT-IPS-MAC:mac_addr"] }
                id = port?["network_id"]?.string ?? id
                return name == "networks"
                    ? address["addr"] ?? .null : address.with([JSONMember("port", port?["id"] ?? .null)])
            }
            for key in [network.name, id ?? network.name] { result[given: key] = .array(addresses) }
        }
        return result.following(path) ?? .null
    }

    // MARK: Ports

    private static func securityGroups(of server: Resource) throws -> JSONValue? {
        let ids = try (server["security_groups"]?.elements ?? []).map {
            try server.session.id(of: $0.plainText, in: .securityGroups)
        }
        return ids.isEmpty ? .none : .some(JSONValue(strings: ids))
    }

    /// Ports for entries with the same `port_extra_properties` have the same name.
    private static func portName(for entry: JSONValue, of server: Resource) -> String {
        let options = (entry["port_extra_properties"] ?? [:]).text
        return "\(server.row.physicalName)-\(server.context.store.signature(of: "port " + options).prefix(8))"
    }

    /// For each entry of `networks`, the port that it names, or else one of the server's own that fits it.
    /// So a server keeps its addresses when a template describes them differently.
    private static func existingPorts(of server: Resource) throws -> [(entry: JSONValue, port: String?)] {
        var matches = try (server["networks"]?.elements ?? []).map { given in
            let entry = try Property.apiBody(given, network, server.session)
            return (entry: entry, port: entry["port"]?.string)
        }
        let own = try matches.isEmpty ? [] : server.session.list(.ports, where: [("description", server.row.id)])
        // The most specific entries choose first.
        for key in ["fixed_ip", "subnet", "network"] {
            for (index, (entry, known)) in matches.enumerated() where known == nil && entry[key] != .none {
                let name = portName(for: entry, of: server)
                let fitting = own.filter { $0["name"]?.string == name && fits($0, entry) }.compactMap {
                    $0["id"]?.string
                }
                matches[index].port = fitting.filter { id in !matches.contains { $0.port == id } }.min()
            }
        }
        return matches
    }

    private static func fits(_ port: JSONValue, _ entry: JSONValue) -> Bool {
        func agrees(_ key: String, _ actual: JSONValue?) -> Bool { entry[key] == .none || entry[key] == actual }
        let addresses: [JSONValue] = (port["fixed_ips"]?.elements ?? []) + [[:]]
        return agrees("network", port["network_id"])
            && addresses.contains { agrees("subnet", $0["subnet_id"]) && agrees("fixed_ip", $0["ip_address"]) }
    }

    /// The id of the port for each entry of `networks`. Creates those that are missing.
    private static func ports(of server: Resource) throws -> [String] {
        let session = server.session
        return try existingPorts(of: server).map { entry, known in
            if let known { return known }
            var (port, address): (JSONValue, JSONValue) = (entry["port_extra_properties"] ?? [:], [:])
            (address[given: "subnet_id"], address[given: "ip_address"]) = (entry["subnet"], entry["fixed_ip"])
            port[given: "network_id"] =
                try entry["network"] ?? session.show(entry["subnet"]?.plainText ?? "", in: .subnets)?["network_id"]
            port[given: "name"] = .string(portName(for: entry, of: server))
            port[given: "description"] = .string(server.row.id)
            if address != [:] { port[given: "fixed_ips"] = [address] }
            if port["port_security_enabled"] != false {
                port[given: "security_groups"] = try securityGroups(of: server)
            }
            return try session.send("POST", .ports, body: ["port": port])["port"]?["id"]?.plainText ?? ""
        }
    }

    /// Detaches or attaches one port, and returns true when the server has exactly those in `networks`.
    private static func attachPorts(_ server: Resource) throws -> Bool {
        guard server["networks"] != .none else { return true }
        let (kept, path) = (try existingPorts(of: server).compactMap(\.port), [server.id, "os-interface"])
        let attached = try server.session.list(.ports, where: [("device_id", server.id)]).compactMap {
            $0["id"]?.string
        }
        if let extra = attached.first(where: { !kept.contains($0) }) {
            try server.waitingForServer { try $0.sendUnlessGone("DELETE", .servers, path + [extra]) }
            return false
        }
        _ = try deletePorts(of: server, except: kept)
        guard let missing = try ports(of: server).first(where: { !attached.contains($0) }) else { return true }
        try server.waitingForServer {
            try $0.send("POST", .servers, path, body: ["interfaceAttachment": ["port_id": .string(missing)]])
        }
        return false
    }

    private static func deletePorts(of server: Resource, except kept: [String]) throws -> Bool {
        guard server.session.has("networking") else { return true }
        let own = try server.session.list(.ports, where: [("description", server.row.id)]).compactMap {
            $0["id"]?.string
        }
        for id in own where !kept.contains(id) { try server.session.sendUnlessGone("DELETE", .ports, [id]) }
        return true
    }
}
