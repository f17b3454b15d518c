import JSON
import ServiceAPI
import PlatformKit
import SQL

extension Resources {
    private static let taskState = "OS-EXT-STS:task_state"

    private var serverPath: [String] { ["servers", instance.serverID ?? ""] }

    private func server() throws -> JSONValue {
        let server = try cloud.find(.compute, "servers", instance.serverID ?? "")
        guard server.has("id") else { throw Fault.conflict("The instance's server has been deleted.") }
        return server
    }

    /// The status of the server once it has no task.
    private func settledStatus() throws -> String {
        let server = try server()
        guard server.field(Self.taskState).isEmpty else { throw Wait(for: "the server") }
        return server.field("status")
    }

    private func act(_ name: String, _ arguments: JSONValue = .null) throws {
        let path = serverPath + ["action"]
        guard case .some = try ignoring(409, body: { try cloud.send(.compute, "POST", path, [name: arguments]) }) else {
            throw Wait(for: "the server to accept \(name)")
        }
    }

    private func servers() throws -> [JSONValue] {
        try cloud.send(.compute, "GET", ["servers", "detail"], query: [("tags", instance.id)]).items("servers")
    }

    /// Makes the instance's only server one of this image. `marker` tells it from those that were made before.
    func ensureServer(image: String, marker: String) throws {
        // A server is not given up for one that cannot be made.
        if try !hasServer(marked: marker) { _ = try DatastoreVersion.image(image, tags: [], cloud) }
        try deleteServers { !$0.items("tags").contains(.string(marker)) }
        guard let server = try servers().first else {
            try cloud.requireAvailable("volume", instance.volumeID, status: volume().field("status"))
            try createServer(image: image, marker: marker)
            throw Wait(for: "the server")
        }
        if instance.serverID != server.field("id") {
            try fence.update(instance.id) { $0.serverID = server.field("id") }
        }
        try Self.requireRunning(server)
    }

    private func hasServer(marked marker: String) throws -> Bool {
        try servers().contains { $0.items("tags").contains(.string(marker)) }
    }

    func replaceMissingServer(marker: String) throws {
        guard try servers().isEmpty || hasServer(marked: marker) else { return }
        try ensureServer(image: instance.imageID, marker: marker)
    }

    private static func requireRunning(_ server: JSONValue) throws {
        guard server.field("status") != "ERROR" else {
            throw Fault.conflict("The server has failed: \(server["fault"].stored.field("message"))")
        }
        guard server.field("status") != "BUILD", server.field(taskState).isEmpty else { throw Wait(for: "the server") }
    }

    /// The root disk is a volume of the image's size, so that a flavor's disk never stands in the way of a resize.
    private func createServer(image id: String, marker: String) throws {
        let image = try DatastoreVersion.image(id, tags: [], cloud)
        let size = max(1, image.minDisk, ((image.virtualSize ?? image.size ?? 0) - 1) >> 30 + 1)
        let root: JSONValue = [
            "source_type": "image", "destination_type": "volume", "uuid": id.stored, "boot_index": 0,
            "volume_size": size.stored, "delete_on_termination": true,
        ]
        let data: JSONValue = ["source_type": "volume", "destination_type": "volume", "uuid": instance.volumeID.stored]
        var server: JSONValue = [
            "name": .string("database \(String(instance.name.unicodeScalars.prefix(200))) \(instance.id)"),
            "flavorRef": instance.flavor.id.stored, "availability_zone": instance.zone.stored,
        ]
        server += ["networks": [["port": try portID().stored]], "block_device_mapping_v2": [root, data]]
        server += ["tags": JSONValue(strings: [instance.id, marker])]
        var body: JSONValue = ["server": server.withoutNulls]
        if let group = try ensureServerGroup() { body += ["os:scheduler_hints": ["group": group.stored]] }
        try cloud.send(.compute, "POST", ["servers"], body)
    }

    func deleteServers(where isChosen: (JSONValue) -> Bool) throws {
        let chosen = try servers().filter(isChosen)
        for server in chosen {
            try ignoring(404) { try cloud.send(.compute, "DELETE", ["servers", server.field("id")]) }
        }
        guard chosen.isEmpty else { throw Wait(for: "the deletion of the server") }
    }

    // MARK: Locality

    private func serverGroupID() throws -> String? {
        guard let name = instance.serverGroup else { return nil }
        let groups = try cloud.send(.compute, "GET", ["os-server-groups"]).items("server_groups")
        return groups.first { $0.field("name") == name }?.field("id")
    }

    private func ensureServerGroup() throws -> String? {
        guard let name = instance.serverGroup else { return nil }
        let body: JSONValue = ["server_group": ["name": name.stored, "policy": instance.locality.stored]]
        return try serverGroupID()
            ?? cloud.send(.compute, "POST", ["os-server-groups"], body)["server_group"].stored.field("id")
    }

    func deleteServerGroup() throws {
        guard let id = try serverGroupID(), try cloud.find(.compute, "os-server-groups", id).items("members").isEmpty
        else { return }
        try ignoring(404) { try cloud.send(.compute, "DELETE", ["os-server-groups", id]) }
    }

    // MARK: Power and size

    func awaitServer() throws { try Self.requireRunning(server()) }

    func powerOn() throws {
        let server = try server()
        try Self.requireRunning(server)
        if server.field("status") == "SHUTOFF" { try act("os-start") }
    }

    func reboot() throws { try act("reboot", ["type": "HARD"]) }

    func resize(to flavor: Flavor) throws {
        guard try settledStatus() == "VERIFY_RESIZE" else { return try act("resize", ["flavorRef": flavor.id.stored]) }
        // An earlier operation may have left its resize undecided.
        if try server()["flavor"].stored.field("original_name") != flavor.name { try endResize(with: "confirmResize") }
    }

    func awaitResize() throws {
        guard try settledStatus() != "VERIFY_RESIZE" else { return }
        let actions = try cloud.send(.compute, "GET", serverPath + ["os-instance-actions"]).items("instanceActions")
        throw Fault.conflict("The server could not be resized: \(actions.first?.field("message") ?? "")")
    }

    /// `action` is `confirmResize` or `revertResize`.
    func endResize(with action: String) throws {
        guard try settledStatus() == "VERIFY_RESIZE" else { return }
        try act(action)
        throw Wait(for: "the end of the resize")
    }

    // MARK: The data volume

    private var attachments: [String] { serverPath + ["os-volume_attachments"] }

    func detachVolume() throws {
        let (path, status) = (attachments + [instance.volumeID], try volume().field("status"))
        guard status != "available" else { return }
        if status == "in-use" { try ignoring(400, 404, 409) { try cloud.send(.compute, "DELETE", path) } }
        throw Wait(for: "the volume to be detached")
    }

    func attachVolume() throws {
        let status = try volume().field("status")
        guard status != "in-use" else { return }
        let body: JSONValue = ["volumeAttachment": ["volumeId": instance.volumeID.stored]]
        if status == "available" { try ignoring(400, 409) { try cloud.send(.compute, "POST", attachments, body) } }
        throw Wait(for: "the volume to be attached")
    }
}
