import PlatformKit
import ServiceAPI

/// The deprecated routes through which old clients reach volumes and snapshots. They end with microversion 2.35.
struct StorageProxies: Sendable {
    let context: Context

    var routes: [Route] {
        let creations = [
            Route(.post, "/os-volumes", .proxy, [.until(35), .errors(413)], run: createVolume),
            Route(.post, "/os-snapshots", .proxy, [.until(35), .errors(413)], run: createSnapshot),
        ]
        return creations + routes(ProxyVolumeView.init(of:)) + routes(ProxySnapshotView.init(of:))
    }

    private func client(_ call: Call) throws -> VolumeClient {
        try VolumeClient(context.service("volume"), as: call.user, requestID: call.id, isByService: false)
    }

    private func routes<Resource: VolumeResource, View: Document>(_ view: @escaping @Sendable (Resource) -> View)
        -> [Route]
    {
        @Sendable func list(_ call: Call, _ part: SliceQuery) throws -> [View] {
            part.slice(try client(call).list(Resource.self)).map(view)
        }
        @Sendable func show(_ call: Call) throws -> View { view(try client(call).show(Resource.self, call.pathID())) }
        @Sendable func delete(_ call: Call) throws -> NoContent {
            _ = try show(call)
            try client(call).delete(Resource.self, call.pathID())
            return .done
        }
        let path = "/os-\(Resource.name)s"
        return [
            Route(.get, path, .proxy, .until(35), run: list),
            Route(.get, "\(path)/detail", .proxy, .until(35), run: list),
            Route(.get, "\(path)/{id}", .proxy, .until(35), run: show),
            Route(.delete, "\(path)/{id}", .proxy, [202, .until(35)], run: delete),
        ]
    }

    private func createVolume(_ call: Call, _ request: ProxyVolumeRequest) throws -> ProxyVolumeView {
        ProxyVolumeView(of: try client(call).create(request.volume))
    }

    private func createSnapshot(_ call: Call, _ request: ProxySnapshotRequest) throws -> ProxySnapshotView {
        var snapshot = request.snapshot
        snapshot.description = snapshot.description ?? request.displayDescription
        return ProxySnapshotView(of: try client(call).create(snapshot))
    }
}

/// Block storage's request, with unknown members refused at every microversion.
struct ProxyVolumeRequest: Document {
    static let envelope: Envelope = "volume"

    @Field(.inline) var volume: NewVolume
}

/// Block storage's request, with Nova's name for the description.
struct ProxySnapshotRequest: Document {
    static let envelope: Envelope = "snapshot"

    @Field(.inline) var snapshot: NewSnapshot
    var displayDescription: String?
}

/// A volume in Nova's format.
struct ProxyVolumeView: Document {
    /// Its use by a server.
    struct Attachment: Document {
        @Field var id: VolumeID
        @Field("volumeId") var volumeID: VolumeID
        @Field("serverId") var serverID: ServerID
        var device: String?
    }

    static let envelope: Envelope = "volume"

    @Field var id: VolumeID
    @Field var status: VolumeStatus
    var size = 0
    @Field("createdAt") var createdAt: Moment
    @Field("displayName") var name: String?
    @Field("displayDescription") var description: String?
    @Field("availabilityZone") var availabilityZone: String
    @Field("volumeType") var volumeType: String?
    @Field("snapshotId") var snapshotID: SnapshotID?
    var metadata: [String: String] = [:]
    var attachments: [Attachment] = []
}

extension ProxyVolumeView {
    init(of volume: VolumeView) {
        self.init()
        id = volume.id
        status = volume.status
        size = volume.size
        createdAt = volume.createdAt
        name = volume.name
        description = volume.description
        availabilityZone = volume.availabilityZone
        volumeType = volume.volumeType
        snapshotID = volume.snapshotID
        metadata = volume.metadata
        for use in volume.attachments {
            guard let server = use.serverID else { continue }
            var attachment = Attachment()
            attachment.id = volume.id
            attachment.volumeID = volume.id
            attachment.serverID = server
            attachment.device = use.device
            attachments.append(attachment)
        }
    }
}

/// A volume's snapshot in Nova's format.
struct ProxySnapshotView: Document {
    static let envelope: Envelope = "snapshot"

    @Field var id: SnapshotID
    @Field var status: SnapshotStatus
    var size = 0
    @Field("createdAt") var createdAt: Moment
    @Field("displayName") var name: String?
    @Field("displayDescription") var description: String?
    @Field("volumeId") var volumeID: VolumeID
}

extension ProxySnapshotView {
    init(of snapshot: SnapshotView) {
        self.init()
        id = snapshot.id
        status = snapshot.status
        size = snapshot.size
        createdAt = snapshot.createdAt
        name = snapshot.name
        description = snapshot.description
        volumeID = snapshot.volumeID
    }
}
