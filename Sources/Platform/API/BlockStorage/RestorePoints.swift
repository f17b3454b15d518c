package import JSON
package import PlatformKit

/// Where a restore point keeps its data: beside the disks, or at a backup target.
package enum RestorePointKind: String, FieldChoice {
    case snapshot, backup
}

/// What a restore point is doing.
package enum RestorePointStatus: String, FieldChoice {
    case creating, available, verifying, restoring, deleting, error
    /// A verification has failed. Some of its disks may still be whole.
    case damaged
    case errorDeleting = "error_deleting"

    package var condition: VolumeCondition {
        switch self {
        case .available: .available
        case .deleting: .deleting
        case .error, .errorDeleting, .damaged: .failed
        case .creating, .verifying, .restoring: .busy
        }
    }
}

/// All disks of a server at one instant. Block storage keeps them, and users reach them through the compute service.
package struct RestorePointView: VolumeData {
    /// One of the disks.
    package struct Part: Document {
        @Field package var volumeID: VolumeID
        /// In GiB.
        package var size = 0

        package init() {}
    }

    package static let name = "restore_point"
    package static let envelope: Envelope = "restore_point"

    @Field package var id: RestorePointID
    @Field package var name: String
    @Field package var projectID: String
    @Field package var serverID: ServerID
    @Field package var serverName: String
    package var description, failReason, target: String?
    @Field package var kind: RestorePointKind
    @Field package var status: RestorePointStatus
    /// Whether it still waits for its disks to be taken.
    package var isPending = false
    package var percent = 0
    /// Microseconds since 1970.
    @Field package var createdAt: Int64
    package var verifiedAt: Int64?
    /// `nil` unless it is locked now.
    package var lockedUntil: Int64?
    package var isProtected = false
    /// True for an `OperatorBackup`, and otherwise `nil`.
    @Field(.omitsNil) package var isOperators: Bool?
    /// The last `DiskRestore` that it has accepted.
    package var restoreID: String?
    /// The compute service's description of the server.
    package var server = JSONValue.null
    package var parts: [Part] = []

    package init() {}

    package var condition: VolumeCondition { status.condition }
}

/// A restore point of volumes. Without a backup or a time, it waits for `take` and `complete`.
package struct NewRestorePoint: NewVolumeResource {
    package typealias View = RestorePointView
    package static let envelope: Envelope = "restore_point"

    @Field package var id: RestorePointID
    @Field(.volumeName) package var name: String
    @Field(.volumeText) package var description: String?
    @Field package var serverID: ServerID
    @Field package var serverName: String
    @Field package var kind: RestorePointKind
    @Field package var server: JSONValue
    @Field package var disks: [DiskPair]
    package var target: String?
    /// Either of these makes it a temporary snapshot to roll back to, which users do not see.
    package var backupID: RestorePointID?
    package var time: Int64?
    /// The snapshot before a rollback fits as long as the project is not over its quota already.
    package var mayExceedQuota = false

    package init() {}

    package init(
        id: RestorePointID, kind: RestorePointKind, name: String, serverID: ServerID, serverName: String,
        server: JSONValue,
        disks: [DiskPair]
    ) {
        self.init()
        self.id = id
        self.kind = kind
        self.name = name
        self.serverID = serverID
        self.serverName = serverName
        self.server = server
        self.disks = disks
    }

    package var chosenID: RestorePointID? { id }
}

/// A present volume, and the volume in a restore point that it stands for. A resize or a rebuild makes them differ.
package struct DiskPair: Document {
    @Field package var volumeID: VolumeID
    @Field package var sourceID: VolumeID

    package init() {}

    package init(_ volumeID: VolumeID, from sourceID: VolumeID? = nil) {
        self.init()
        self.volumeID = volumeID
        self.sourceID = sourceID ?? volumeID
    }
}

/// Gives volumes the contents of a snapshot: all of them, or none. Their guest must be off.
package struct DiskRestore: Document {
    package static let envelope: Envelope = "restore"

    /// That of the operation that asks for it.
    @Field package var id: String
    @Field package var disks: [DiskPair]

    package init() {}

    package init(id: String, disks: [DiskPair]) {
        self.init()
        self.id = id
        self.disks = disks
    }
}

/// One disk of a restore point, as the source of a new volume.
package struct RestorePointDisk: Document {
    @Field package var pointID: RestorePointID
    @Field package var volumeID: VolumeID

    package init() {}

    package init(pointID: RestorePointID, volumeID: VolumeID) {
        self.init()
        self.pointID = pointID
        self.volumeID = volumeID
    }
}

/// How far a volume, or all disks of a server together, can be rewound.
package struct RewindWindow: Document {
    package static let envelope: Envelope = "rewind_window"
    /// In seconds.
    package static let lengths = 60...(30 * 86_400)

    package var seconds = 0
    /// `nil` while a disk has no history.
    @Field(.time(.secondsWithZone)) package var earliest: Moment?
    /// What the history takes in the store, before replication.
    package var bytes = 0

    package init() {}
}

/// Sets the rewind window of a server.
package struct RewindWindowRequest: Document {
    package static let envelope: Envelope = "rewind_window"

    @Field package var seconds: Int

    package init() {}

    package func validate(_ coding: Coding) throws {
        guard seconds != 0, !RewindWindow.lengths.contains(seconds) else { return }
        throw Fault.invalid("A rewind window is from 60 seconds to 30 days, or 0 for none.")
    }
}

/// Asks for one page of an import of server backups.
package struct BackupImportRequest: Document {
    package static let envelope: Envelope = "import"

    @Field package var target: String
    /// The project that has made them, in the other cloud.
    package var sourceProjectID: String?
    @Field(.uuid) package var marker: String?

    package init() {}
}

/// What one page of an import of backups has found.
package struct BackupImport: Document {
    package static let envelope: Envelope = "import"

    package var imported: [RestorePointID] = []
    /// Those that another project of this cloud has already.
    package var inOtherProjects: [RestorePointID] = []
    /// Why others could not be read.
    package var problems: [String] = []
    /// Continues the import; `nil` at its end.
    package var marker: String?

    package init() {}
}

/// The actions on a restore point that have no arguments.
package enum RestorePointAction: String, Sendable {
    /// Takes a snapshot of each disk before it returns, in place of those of an earlier call.
    case take
    /// Accepts what `take` has taken. A backup begins its upload.
    case complete
    /// Deletes a restore point if it is pending or temporary.
    case abandon
    case verify, protect, unprotect
    /// Removes a backup from this cloud, and leaves it at its target.
    case forget
}

extension VolumeClient {
    /// One page, newest first.
    package func restorePoints(_ query: RestorePointQuery) throws -> [RestorePointView] {
        try send("GET", ["restore_points"], query: query.parameters).view()
    }

    package func perform(_ action: RestorePointAction, on point: RestorePointID) throws {
        try send("POST", ["restore_points", point.text, action.rawValue])
    }

    package func begin(_ restore: DiskRestore, from point: RestorePointID) throws {
        try send("POST", ["restore_points", point.text, "restore"], body: restore.requestBody())
    }

    /// Passes on an administrator's request.
    package func importBackups(_ request: BackupImportRequest) throws -> BackupImport {
        try send("POST", ["restore_points", "import"], body: request.requestBody()).view()
    }

    /// Deletes a server's snapshots and its rewind window. Its backups stay.
    package func forget(server: ServerID) throws { try send("DELETE", ["servers", server.text]) }

    package func rewindWindow(of server: ServerID) throws -> RewindWindow {
        try send("GET", ["servers", server.text, "rewind_window"]).view()
    }

    /// Passes on a user's request.
    package func setRewindWindow(of server: ServerID, _ request: RewindWindowRequest) throws {
        try send("PUT", ["servers", server.text, "rewind_window"], body: request.requestBody())
    }

    /// The GiB that a project's quota has left; `nil` without a limit.
    package func freeGibibytes(of project: String) throws -> Int? {
        let reply = try send("GET", ["os-quota-sets", project], query: VolumeQuotaQuery { $0.usage = true }.parameters)
        let quota = try reply.view(VolumeQuotaSet<VolumeQuotaUsage>.self).quotas["gigabytes"]
        return quota.flatMap { $0.limit == Quotas.unlimited ? nil : max(0, $0.limit - $0.inUse) }
    }

    /// A project's quotas, by resource.
    package func limits(of project: String) throws -> [String: Int] {
        try send("GET", ["os-quota-sets", project]).view(VolumeQuotaSet<Int>.self).quotas
    }
}
