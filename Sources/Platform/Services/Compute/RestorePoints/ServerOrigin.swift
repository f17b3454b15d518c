import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A snapshot or a backup as the source of a new server, which may be in another cloud than the old one.
struct ServerOrigin {
    private let point: RestorePointView
    private let past: ServerDescription
    private let context: Context
    private let call: Call

    init(_ point: RestorePointView, _ context: Context, _ call: Call) throws {
        try point.requireReadable()
        self.point = point
        past = try ServerDescription(of: point)
        self.context = context
        self.call = call
    }

    /// The request is that of `POST /servers` without disks. What it leaves out is as the old server had it.
    func createServer() throws -> Reply {
        var fields = try call.object("server")
        for name in ["imageRef", "block_device_mapping", "block_device_mapping_v2", "min_count", "max_count"]
        where fields.has(name) {
            throw Fault.invalid(name, "It cannot be given for a server from a \(point.kind).")
        }
        func imply(_ name: String, _ value: @autoclosure () throws -> JSONValue?) rethrows {
            if !fields.has(name), let value = try value() { fields = fields.with([JSONMember(name, value)]) }
        }
        imply("name", point.serverName.stored)
        imply("metadata", past.metadata.stored)
        imply("config_drive", past.hasConfigDrive.stored)
        try imply("flavorRef", flavor().id.stored)
        try imply("networks", networks())
        let completed = call.with(body: call.body.with([JSONMember("server", fields)]))
        return try ServerCreation(context: context, call: completed, origin: self).run()
    }

    func apply(to server: inout Server) throws {
        let given = try call.object("server")
        server.imageID = past.imageID
        server.image = try DiskPlan(context: context, call: call).bootImage(past.image.properties, server.flavor)
        server.image.use(diskBus: past.image.diskBus, cdromBus: past.image.cdromBus)
        server.disks = try past.disks.map(point.copy)
        let rootSize = server.flavor.disk
        server.disks.update(where: { $0.isLocal && $0.role == .root }) { $0.size = max($0.size, rootSize) }
        if !past.disks.contains(where: { $0.role == .firmware }) {
            server.disks += GuestProperties(image: server.image.properties, flavor: server.flavor).firmwareDisks
        }
        if !given.has("tags") { server.tags = past.tags }
        if !given.has("description") { server.description = past.description }
        guard !given.has("key_name") else { return }
        server.keyName = past.keyName
        server.keyType = past.keyType
        server.publicKey = past.publicKey
    }

    /// The one of the same name, or else the smallest that is large enough. It is reduced as before, if it can be.
    private func flavor() throws -> Flavor {
        let visible = Flavor.visible(to: call)
        let flavors = try context.read {
            try Flavor.all(where: "\(visible.sql) ORDER BY ram, vcpus, disk, id", visible.values, in: $0)
        }
        .filter { $0.vcpus >= past.vcpus && $0.ram >= past.ram }
        guard let flavor = flavors.first(where: { $0.name == past.flavorName }) ?? flavors.first else {
            throw Fault.invalid("No flavor has \(past.vcpus) vCPUs and \(past.ram) MiB, as the server had. Name one.")
        }
        guard let sizes = past.reducedSizes else { return flavor }
        return try context.read { (try? Flavor.findUsable("\(flavor.id):\(sizes)", for: call, in: $0)) ?? flavor }
    }

    private func networks() throws -> JSONValue? {
        let client = context.networks(as: try call.user, call.id)
        guard
            try past.networks.isEmpty || past.networks.contains(where: { try client.find(NetworkView.self, $0) == nil })
        else {
            return .array(past.networks.map { ["uuid": $0.stored] })
        }
        guard call.minor >= 37 else { return .none }
        return .string(past.networks.isEmpty ? "none" : "auto")
    }

    /// Gives each new port the groups of the old port on its network, unless the request names groups.
    ///
    /// A port on another network gets those that all old ports had. A group that the project lacks is left out.
    func secure(_ server: inout Server) throws {
        guard try !call.object("server").has("security_groups") else { return }
        let ports = try pastPorts()
        let secured = ports.filter(\.isSecured)
        guard !ports.isEmpty else { return }
        let shared = secured.first?.groups.filter { group in secured.allSatisfy { $0.groups.contains(group) } } ?? []
        var unused = ports
        var names: Set<String> = []
        for index in server.interfaces.indices where !server.interfaces[index].isPreexisting {
            let network = server.interfaces[index].networkID
            let old = unused.firstIndex { $0.networkID == network }.map { unused.remove(at: $0) }
            if old?.isSecured == false { server.interfaces[index].hasPortSecurity = false }
            let groups = try (old?.groups ?? shared).compactMap(counterpart)
            server.interfaces[index].securityGroupIDs = Set(groups.map(\.id)).sorted()
            names.formUnion(groups.map(\.name))
        }
        server.securityGroups = names.sorted().map { GroupName(name: $0) }
    }

    /// An older description has only the groups of all ports together. With several ports or no group, the old
    /// server has to tell.
    private func pastPorts() throws -> [ServerDescription.Port] {
        if let ports = past.ports { return ports }
        let groups = past.securityGroups.map { ServerDescription.Port.Group(id: "", name: $0) }
        guard past.networks.count > 1 || groups.isEmpty else {
            return past.networks.map { .init(networkID: $0, isSecured: true, groups: groups) }
        }
        let old = try context.read { try Server.find(point.serverID, in: $0) }
        let present = try old.flatMap { try context.describePorts(of: $0, call.id) } ?? []
        return past.networks.map { network in
            let port = present.first { $0.networkID == network }
            return .init(
                networkID: network, isSecured: port?.isSecured ?? true,
                groups: port?.groups.filter { past.securityGroups.contains($0.name) } ?? [])
        }
    }

    /// The same group, or else the project's only one of that name.
    private func counterpart(of group: ServerDescription.Port.Group) throws -> SecurityGroupView? {
        let (client, project) = (context.networks(as: try call.user, call.id), try call.projectID)
        if !group.id.isEmpty, project == point.projectID, let same = try client.find(SecurityGroupView.self, group.id) {
            return same
        }
        let named = try client.list(SecurityGroupView.self, [("project_id", project), ("name", group.name)])
        return named.count == 1 ? named[0] : nil
    }
}
