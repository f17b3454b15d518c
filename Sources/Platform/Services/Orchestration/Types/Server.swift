import Addressing
import Encoding
import JSON
import PlatformKit
import ServiceAPI

/// `OS::Nova::Server`. It creates the ports that its `networks` do not name, so that it can change them in place.
enum Server {
    static let api = RESTResource(collection: .servers, status: Condition.ofServer)

    static let network: [Property] = [
        .string("network").naming(.networks).formerly("uuid"), .string("subnet").naming(.subnets),
        .string("port").naming(.ports),
        .string("fixed_ip"), .string("floating_ip"), .map("port_extra_properties", ResourceType.portOptions),
    ]

    static let networks = Property.list("networks", of: network).unsent.updatable
    static let diskProperties = ["block_device_mapping", "block_device_mapping_v2"]

    private static let disk: [Property] = [
        .string("device_name"), .string("volume_id").naming(.volumes), .string("snapshot_id").naming(.snapshots),
        .reference("image", .images), .integer("volume_size"), .string("volume_type").naming(.volumeTypes),
        .boolean("delete_on_termination"),
        .integer("boot_index"), .string("device_type"), .string("disk_bus"),
    ]

    private static let properties: [Property] = [
        .string("name").updatable, .string("flavor").naming(.flavors).sent(as: "flavorRef").required.updatable,
        .string("image").naming(.images).sent(as: "imageRef").updatable, .string("key_name").naming(.keyPairs),
        networks,
        .list("security_groups").naming(.securityGroups).unsent.updatable,
        .list("block_device_mapping", of: disk).unsent, .list("block_device_mapping_v2", of: disk).unsent,
        .string("availability_zone").chosen(at: "OS-EXT-AZ:availability_zone"), .map("scheduler_hints").unsent,
        .boolean("config_drive"),
        .map("metadata").updatable,
        .string("diskConfig").oneOf("AUTO", "MANUAL").sent(as: "OS-DCF:diskConfig").chosen(at: "OS-DCF:diskConfig"),
        .list("tags").unsent.updatable, .string("admin_pass").sent(as: "adminPass").secret.updatable,
        .string("user_data").implying("").unsent.updatable,
        .string("user_data_format").oneOf("RAW", "HEAT_CFNTOOLS", "SOFTWARE_CONFIG").implying("HEAT_CFNTOOLS").unsent
            .updatable,
        .string("software_config_transport").oneOf("POLL_SERVER_CFN", "POLL_SERVER_HEAT", "POLL_TEMP_URL").implying(
            "POLL_SERVER_CFN"
        ).unsent
            .updatable,
        .string("user_data_update_policy").oneOf("REPLACE", "IGNORE", "REBUILD").or("REPLACE").unsent.updatable,
        .string("flavor_update_policy").oneOf("RESIZE", "REPLACE").or("RESIZE").unsent.updatable,
        .string("image_update_policy").oneOf("REBUILD", "REPLACE", "REBUILD_PRESERVE_EPHEMERAL").or("REBUILD").unsent
            .updatable,
    ]

    static let type = api.type(
        "OS::Nova::Server", "A server.", properties,
        attributes: "name addresses networks first_address instance_name accessIPv4 accessIPv6 tags console_urls"
    ).with { type in
        type.create = create
        type.converge = converge
        type.attribute = attribute
        type.pause = pause
        type.simplify = simplify
        type.vet = vet
        type.lastStep = lastStep
        type.claims = claims
        type.holdings = holdings
        type.yielding = yielding
        type.release = release
        type.reclaim = reclaim
        // Only a server that the user has asked to delete takes along the volumes that it was given.
        type.delete = { try delete($0, keepsGivenVolumes: !$0.row.isCurrent || $0.context.isRollingBack()) }
        type.follows = ["OS::Neutron::Subnet", "OS::Neutron::RouterInterface"]
        type.find = { server in
            let query = ServerQuery { $0.tags = [server.row.id] }.parameters
            return try server.session.send("GET", .servers, query: query).view([ServerSummary].self).first?.id.text
        }
        type.cleanUp = { server in
            try deletePorts(of: server, except: [])
            return true
        }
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
    }

    /// The entries of both kinds of mapping, each with a `boot_index`.
    private static func disks(_ properties: JSONValue) -> [JSONValue] {
        let entries = diskProperties.flatMap { properties[$0]?.elements ?? [] }
        let root =
            entries.firstIndex { $0["boot_index"] == 0 }
            ?? entries.firstIndex { ["vda", "/dev/vda"].contains($0["device_name"]?.string) } ?? 0
        return entries.enumerated().map { index, entry in
            guard entry.members != nil, entry["boot_index"] == .none else { return entry }
            return entry.with([JSONMember("boot_index", index == root && properties["image"] == .none ? 0 : -1)])
        }
    }

    private static func simplify(_ properties: JSONValue, _ context: StackContext) throws -> JSONValue {
        var result = properties
        result[given: "metadata"] = properties["metadata"].map { $0 == .unknown ? $0 : $0.withStringValues }
        result[given: "user_data"] = try properties["user_data"]?.string.map {
            JSONValue.string(try context.config($0))
        }
        guard diskProperties.allSatisfy({ properties[$0] != .unknown }) else { return result }
        let defaults = [JSONMember("device_type", "disk"), JSONMember("disk_bus", "virtio")]
        let mappings = disks(properties).map { entry in
            entry.members.map { JSONValue.object($0.filter { !defaults.contains($0) }) } ?? entry
        }
        for name in diskProperties { result[given: name] = .array(mappings) }
        return result
    }

    /// In Base64, unless there is none.
    static func userData(of server: Resource) throws -> JSONValue? {
        let text =
            try server["user_data_format"] == "SOFTWARE_CONFIG"
            ? Deployment.userData(of: server) : server.context.config(server.string("user_data") ?? "")
        return text.isEmpty ? .none : .some(.string(String(decoding: ByteText.base64(Array(text.utf8)), as: UTF8.self)))
    }

    // MARK: Life cycle

    /// The server is tagged with the resource's id until it is active, so that it can be found after a crash.
    private static func create(_ server: Resource) throws -> String {
        var body = try Property.apiBody(server.properties, properties, server.session)
        (body[given: "name"], body[given: "tags"]) = (.string(server.name), [.string(server.row.id)])
        body[given: "metadata"] = server["metadata"]?.withStringValues
        body[given: "user_data"] = try userData(of: server)
        let mappings = try disks(server.properties).map { entry in
            var mapping = try Property.apiBody(entry, disk, server.session)
            let source = ["volume", "snapshot", "image"].first { mapping["\($0)_id"] != .none } ?? "blank"
            (mapping[given: "uuid"], mapping[given: "\(source)_id"]) = (mapping["\(source)_id"], .none)
            (mapping[given: "source_type"], mapping[given: "destination_type"]) = (.string(source), "volume")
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
        return try server.session.send("POST", .servers, body: request).view(CreatedServerView.self).id.text
    }

    private static func converge(_ server: Resource) throws -> Bool {
        guard try isReady(server) else { return false }
        if try view(of: server).state == .resized {
            return try act(server, BareServerAction.confirmResize.requestBody())
        }
        if server.isCreating { server.changed = ["tags"] }
        for property in ["name", "tags", "metadata", "networks", "security_groups", "flavor", "image"]
        where server.changed.contains(property) {
            guard try apply(property, to: server) else { return false }
            server.changed.remove(property)
        }
        try associateFloatingIPs(of: server)
        return true
    }

    static func delete(_ server: Resource, keepsGivenVolumes: Bool) throws -> Bool {
        guard let shown = try api.show(server)?.read(ServerView.self) else { return true }
        guard shown.task != .deleting else { return false }
        let attempt: JSONValue = [.integer(server.context.stack.generation), "delete"]
        guard server.data["requested"] != attempt || shown.state != .error else {
            throw Fault.conflict("The server could not be deleted: \(shown.fault?.message ?? "")")
        }
        try keepVolumes(of: server, includingGiven: keepsGivenVolumes)
        try server.waitingForServer { try $0.sendUnlessGone("DELETE", .servers, [server.id]) }
        server.data[given: "requested"] = attempt
        return false
    }

    private static func pause(_ server: Resource, isSuspending: Bool) throws -> Bool {
        guard try api.isSettled(server, shownAs: server.show()) else { return false }
        guard try view(of: server).state == (isSuspending ? .active : .suspended) else { return true }
        return try actOnce(server, (isSuspending ? BareServerAction.suspend : .resume).requestBody())
    }

    /// Starts an action. Returns false, because the server has to settle again.
    static func act(_ server: Resource, _ action: JSONValue) throws -> Bool {
        try server.waitingForServer { try $0.send("POST", .servers, [server.id, "action"], body: action) }
        return false
    }

    /// The same, but fails if the server has settled without the effect of the last attempt.
    static func actOnce(_ server: Resource, _ action: JSONValue) throws -> Bool {
        try once(action.entries.first?.name ?? "action", on: server) {
            try $0.send("POST", .servers, [server.id, "action"], body: action)
        }
    }

    /// Makes a request whose effect is missing. If that has just been done, its work has failed. Returns false.
    static func once(_ work: String, on server: Resource, _ request: (Session) throws -> Void) throws -> Bool {
        let attempt: JSONValue = [.integer(server.context.stack.generation), .string(work)]
        guard server.data["requested"] != attempt else {
            let cause = try lastAction(of: server)?.message ?? "See the server's action log."
            throw Fault.conflict("The \(work) of server \(server.id) failed: \(cause)")
        }
        try server.waitingForServer(request)
        server.data[given: "requested"] = attempt
        return false
    }

    static func view(of server: Resource) throws -> ServerView { try server.existing(ServerView.self, in: .servers) }

    /// Whether it takes a change now. Throws if it is gone or in error.
    static func isReady(_ server: Resource) throws -> Bool {
        try api.isSettled(server, shownAs: server.show()) && isIdle(server, view(of: server))
    }

    /// Attaching and detaching set no task state, so only the action log tells whether they have ended.
    static func isIdle(_ server: Resource, _ shown: ServerView) throws -> Bool {
        guard shown.state != .building, shown.task == nil else { return false }
        let isBeingCreated = server.isCreating && server.row.status == .inProgress && server.releasing == nil
        guard !isBeingCreated, let id = try lastAction(of: server)?.requestID else { return true }
        let action = try server.session.sendUnlessGone("GET", .servers, [server.id, "os-instance-actions", id])
        return try action?.view(ServerActionView.self).events?.allSatisfy { $0.result != nil } ?? true
    }

    static func lastAction(of server: Resource) throws -> ServerActionView? {
        try server.session.send("GET", .servers, [server.id, "os-instance-actions"], query: [("limit", "1")])
            .view([ServerActionView].self).first
    }

    private static func attribute(_ server: Resource, _ name: String, _ path: [JSONValue]) throws -> JSONValue? {
        if name == "instance_name" { return try server.show()["OS-EXT-SRV-ATTR:instance_name"] }
        if name == "console_urls" { return consoleURLs(of: server).following(path) ?? .null }
        guard ["addresses", "networks", "first_address"].contains(name) else { return .none }
        let networks = try server.show()["addresses"]?.entries ?? []
        if name == "first_address" { return networks.first?.value.elements.first?["addr"] ?? "" }
        // Each network is listed under its name and under its id.
        let ports = try server.session.ports(where: "device_id", is: server.id)
        var result: JSONValue = [:]
        for network in networks {
            var id: String?
            let addresses = try network.value.elements.map { shown -> JSONValue in
                let address = try shown.read(ServerAddress.self)
                let port = ports.first { $0.macAddress.description == address.macAddress }
                id = port?.networkID.text ?? id
                return name == "networks"
                    ? .string(address.address) : shown.with([JSONMember("port", JSONValue(port?.id.text))])
            }
            for key in [network.name, id ?? network.name] { result[given: key] = .array(addresses) }
        }
        return result.following(path) ?? .null
    }

    /// The dashboard's pages. A console's own URL needs no sign-in, and the stack's readers must not get one.
    private static func consoleURLs(of server: Resource) -> JSONValue {
        let page = "\(server.cloudURL)/dashboard/console?id=\(server.id)"
        return ["novnc": .string(page), "serial": .string(page + "&serial=1")]
    }
}
