import PlatformKit
import ServiceAPI

extension Resources {
    private static let serverIsGone = Fault.conflict("The instance's server has been deleted.")

    private var serverID: ServerID {
        get throws {
            guard let id = instance.serverID else { throw Self.serverIsGone }
            return id
        }
    }

    private func server() throws -> ServerView {
        guard let server = try cloud.compute.find(server: serverID) else { throw Self.serverIsGone }
        return server
    }

    /// The server, once it has no task.
    private func settledServer() throws -> ServerView {
        let server = try server()
        guard !server.isBusy else { throw Wait(for: "the server", until: Signal(.server, server.id.text)) }
        return server
    }

    private func act(_ action: BareServerAction) throws {
        try act(action.rawValue) { try cloud.compute.act(on: $0, action) }
    }

    private func act(_ name: String, _ request: (ServerID) throws -> Void) throws {
        let id = try serverID
        guard try ignoring(409, body: { try request(id) }) != nil else {
            throw Wait(for: "the server to accept \(name)")
        }
    }

    private func servers() throws -> [ServerView] { try cloud.compute.servers(tagged: instance.id.text) }

    /// Makes the instance's only server one of this image. `marker` tells it from those that were made before.
    func ensureServer(image: ImageID, marker: String) throws {
        // A server is not given up for one that cannot be made.
        if try !hasServer(marked: marker) { _ = try DatastoreVersion.image(image, tags: [], cloud) }
        try deleteServers { !$0.tags.contains(marker) }
        if try servers().isEmpty {
            try cloud.requireAvailable(volume())
            try createServer(image: image, marker: marker)
        }
        guard let server = try servers().first else { throw Wait(for: "the server") }
        if instance.serverID != server.id { try fence.update(instance.id) { $0.serverID = server.id } }
        try Self.requireRunning(server)
    }

    private func hasServer(marked marker: String) throws -> Bool { try servers().contains { $0.tags.contains(marker) } }

    func replaceMissingServer(marker: String) throws {
        guard try servers().isEmpty || hasServer(marked: marker) else { return }
        try ensureServer(image: instance.imageID, marker: marker)
    }

    private static func requireRunning(_ server: ServerView) throws {
        guard !server.isBusy else { throw Wait(for: "the server", until: Signal(.server, server.id.text)) }
        guard server.state != .error else {
            throw Fault.conflict("The server has failed: \(server.fault?.message ?? "")")
        }
    }

    /// The root disk is a volume of the image's size, so that a flavor's disk never stands in the way of a resize.
    private func createServer(image id: ImageID, marker: String) throws {
        let image = try DatastoreVersion.image(id, tags: [], cloud)
        let size = max(1, image.minDisk, ((image.virtualSize ?? image.size ?? 0) - 1) >> 30 + 1)
        var server = CreateServerRequest()
        server.name = "database \(String(instance.name.unicodeScalars.prefix(200))) \(instance.id)"
        server.flavorRef = instance.flavor.id.text
        server.availabilityZone = instance.zone
        server.networks = .first([CreateServerRequest.Network(port: try portID())])
        server.blockDeviceMappingV2 = [
            BlockDeviceMapping(rootFrom: id, size: size), BlockDeviceMapping(volume: instance.volumeID),
        ]
        server.tags = [instance.id.text, marker]
        try cloud.compute.create(server, in: ensureServerGroup()?.id)
    }

    func deleteServers(where isChosen: (ServerView) -> Bool) throws {
        let chosen = try servers().filter(isChosen)
        for server in chosen { try cloud.compute.delete(server: server.id) }
        if let server = chosen.first {
            throw Wait(for: "the deletion of the server", until: Signal(.server, server.id.text))
        }
    }

    // MARK: Locality

    private func serverGroup() throws -> ServerGroupView? {
        try instance.serverGroup.flatMap { name in try cloud.compute.serverGroups().first { $0.name == name } }
    }

    private func ensureServerGroup() throws -> ServerGroupView? {
        guard let name = instance.serverGroup, let locality = instance.locality else { return nil }
        let policy: ServerGroupPolicy = locality == .affinity ? .affinity : .antiAffinity
        return try serverGroup() ?? cloud.compute.createServerGroup(named: name, policy: policy)
    }

    func deleteServerGroup() throws {
        if let group = try serverGroup(), group.members.isEmpty { try cloud.compute.delete(serverGroup: group.id) }
    }

    // MARK: Power and size

    func awaitServer() throws { try Self.requireRunning(server()) }

    func powerOn() throws {
        let server = try server()
        try Self.requireRunning(server)
        if server.state == .stopped { try act(.start) }
    }

    func reboot() throws { try act("reboot") { try cloud.compute.act(on: $0, RebootRequest(.hard)) } }

    func resize(to flavor: Flavor) throws {
        let server = try settledServer()
        guard server.state == .resized else {
            return try act("resize") { try cloud.compute.act(on: $0, ResizeServerRequest(flavor: flavor.id)) }
        }
        // An earlier operation may have left its resize undecided.
        if server.flavor.originalName != flavor.name { try endResize(confirming: true) }
    }

    func awaitResize() throws {
        guard try settledServer().state != .resized else { return }
        let message = try cloud.compute.actions(of: serverID).first?.message
        throw Fault.conflict("The server could not be resized: \(message ?? "")")
    }

    func endResize(confirming: Bool) throws {
        guard try settledServer().state == .resized else { return }
        try act(confirming ? .confirmResize : .revertResize)
        throw Wait(for: "the end of the resize", until: Signal(.server, try serverID.text))
    }

    // MARK: The data volume

    func detachVolume() throws {
        let status = try volume()?.status
        guard status != .available else { return }
        if status == .inUse {
            try ignoring(400, 404, 409) { try cloud.compute.detach(volume: instance.volumeID, from: serverID) }
        }
        throw Wait(for: "the volume to be detached")
    }

    func attachVolume() throws {
        let status = try volume()?.status
        guard status != .inUse else { return }
        if status == .available {
            try ignoring(400, 409) { try cloud.compute.attach(volume: instance.volumeID, to: serverID) }
        }
        throw Wait(for: "the volume to be attached")
    }
}
