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
        try imply("security_groups", securityGroups())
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

    /// The one of the same name, or else the smallest that is large enough.
    private func flavor() throws -> Flavor {
        let visible = Flavor.visible(to: call)
        let flavors = try context.read {
            try Flavor.all(where: "\(visible.sql) ORDER BY ram, vcpus, disk, id", visible.values, in: $0)
        }
        .filter { $0.vcpus >= past.vcpus && $0.ram >= past.ram }
        guard let flavor = flavors.first(where: { $0.name == past.flavorName }) ?? flavors.first else {
            throw Fault.invalid("No flavor has \(past.vcpus) vCPUs and \(past.ram) MiB, as the server had. Name one.")
        }
        return flavor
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

    /// Those of the old server's that the project has.
    private func securityGroups() throws -> JSONValue {
        let client = context.networks(as: try call.user, call.id)
        let names = try past.securityGroups.filter {
            try !client.list(SecurityGroupView.self, [("project_id", call.projectID), ("name", $0)]).isEmpty
        }
        return .array(names.map { ["name": $0.stored] })
    }
}
