import JSON
package import PlatformKit

extension RestorePointKind {
    /// Of a `ServerPointView` and a `CreateServerPointRequest`.
    package var serverEnvelope: Envelope { Envelope(rawValue) }
}

/// A snapshot or a backup of a server, as its users see it. Sizes are in GiB.
package struct ServerPointView: Document {
    /// One of its disks.
    package struct Disk: Document {
        package var device = ""
        package var size = 0
        /// `nil` for a local disk.
        package var volumeID: VolumeID?

        package init() {}
    }

    @Field package var id: RestorePointID
    package var name = ""
    package var description: String?
    package var projectID = ""
    @Field package var serverID: ServerID
    package var serverName = ""
    @Field package var status: RestorePointStatus
    package var failReason: String?
    package var flavorName = ""
    package var size = 0
    package var disks: [Disk] = []
    /// The names of those that a restored server joins. `nil` from 0.11 or earlier.
    package var securityGroups: [String]?
    @Field(.time(.secondsWithZone)) package var createdAt: Moment
    // Only a backup has the others.
    @Field(.omitsUnset) package var target: String?
    @Field(.omitsUnset) package var progress: Int?
    @Field([.omitsUnset, .time(.secondsWithZone)]) package var verifiedAt: Moment?
    @Field([.omitsUnset, .time(.secondsWithZone)]) package var lockedUntil: Moment?
    @Field(.omitsUnset) package var protected: Bool?
    /// True for an `OperatorBackup`, and otherwise `nil`.
    @Field(.omitsNil) package var isOperators: Bool?

    package init() {}
}

/// The snapshot or the backup that a request has begun, and that request's id in the server's action log.
package struct StartedServerPointView: Document {
    @Field(.omitsNil) package var snapshot: ServerPointView?
    @Field(.omitsNil) package var backup: ServerPointView?
    package var requestID = ""
    /// The disks that a rewind leaves as they are, because they were last attached after its time.
    @Field(.omitsNil) package var skippedDevices: [String]?

    package init() {}
}

/// Where a restored server is, and how it differs from its snapshot or backup.
package struct ServerRestoreView: Document {
    /// A volume of the old server that still exists.
    package struct Volume: Document {
        package var device = ""
        @Field package var volumeID: VolumeID
        /// Whether the new server gets this volume. Otherwise it gets a copy with the earlier contents.
        package var attached = false

        package init() {}
    }

    package var projectID = ""
    /// Whether it has the old server's id. Otherwise it is a copy.
    package var isSameMachine = false
    package var survivingVolumes: [Volume] = []
    /// The names of the groups that the server had and does not get.
    package var missingSecurityGroups: [String] = []
    /// A sentence for each way in which it differs.
    package var notes: [String] = []
    /// The notes as one text.
    package var message = ""

    package init() {}
}

/// `POST /servers/{id}/os-snapshots` and `os-backups`.
package struct CreateServerPointRequest: Document {
    @Field([.emptyIsNil, .printableName]) package var name: String?
    package var description, target: String?

    package init() {}
}

/// `GET /os-server-snapshots` and `os-server-backups`.
package struct ServerPointQuery: Query {
    package static let unknownMembers: UnknownMembers? = .refusedSince(75)

    package var serverID: [ServerID] = []
    package var serverName: [String] = []
    /// Those of the server that this one is a restored copy of.
    package var restoredAs: ServerID?
    package var name: [String] = []
    package var status: [String] = []
    package var marker: String?
    @Field(.computeFlag) package var allTenants: Bool?
    @Field(.atLeast(0)) package var limit: Int?

    package init() {}
}

/// `DELETE` of a server's snapshot or backup.
package struct DeleteServerPointQuery: Query {
    package static let unknownMembers: UnknownMembers? = .refusedSince(75)

    @Field(.computeFlag) package var force = false

    package init() {}
}

/// A new volume from one disk of a server's snapshot or backup.
package struct RestoreDiskRequest: Document {
    package static let envelope: Envelope = "volume"

    @Field package var device: String
    package var name, volumeType: String?
    /// Writes zeros for damaged chunks instead of failing.
    @Field(.omitsNil) package var skipDamaged: Bool?
    /// The new volume's project. Defaults to the one that owns the snapshot or backup.
    @Field([.omitsNil, .emptyIsNil]) package var projectID: String?

    package init() {}
}

/// The volume that a `RestoreDiskRequest` has begun.
package struct RestoredDiskView: Document {
    package static let envelope: Envelope = "volume"

    @Field package var id: VolumeID

    package init() {}
}

/// `POST /servers/{id}/os-rollback`, with one of a snapshot, a backup and a time.
package struct RollbackRequest: Document {
    package static let envelope: Envelope = "rollback"

    package var snapshotID, backupID: RestorePointID?
    /// As the user has written it. It must name its zone.
    package var time: String?
    /// Without them, all disks.
    @Field(.count(1...ServerLimits.maxDisks)) package var devices: [String]?

    package init() {}
}

extension ComputeClient {
    /// Starts to take a snapshot or a backup of a server.
    package func take(_ kind: RestorePointKind, of server: ServerID, _ request: CreateServerPointRequest) throws
        -> ServerPointView
    {
        let body = request.requestBody(in: kind.serverEnvelope)
        return try send("POST", ["servers", server.text, "os-\(kind)s"], body: body).view(in: kind.serverEnvelope)
    }

    /// Starts to delete one.
    package func delete(_ kind: RestorePointKind, _ id: RestorePointID) throws {
        try send("DELETE", ["os-server-\(kind)s", id.text])
    }
}
