package import JSON
import PlatformKit

/// Where a restore point keeps its data: beside the disks, or at a backup target.
package enum RestorePointKind: String, StoredValue, CaseIterable {
    case snapshot, backup
}

/// What a restore point is doing.
package enum RestorePointStatus: String, StoredValue {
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
package struct RestorePointView: VolumeData, StoredValue {
    /// One of the disks.
    package struct Part: StoredValue {
        package let volumeID: String
        /// In GiB.
        package let size: Int
    }

    package static let name = "restore_point"

    package let id, name, projectID, serverID, serverName: String
    package let description, failReason, target: String?
    package let kind: RestorePointKind
    package let status: RestorePointStatus
    /// Whether it still waits for its disks to be taken.
    package let isPending: Bool
    package let percent: Int
    /// Microseconds since 1970.
    package let createdAt: Int64
    package let verifiedAt: Int64?
    /// The last `DiskRestore` that it has accepted.
    package let restoreID: String?
    /// The compute service's description of the server.
    package let server: JSONValue
    package let parts: [Part]

    package var condition: VolumeCondition { status.condition }
}

/// A restore point of volumes. Without a backup or a time, it waits for `take` and `complete`.
package struct NewRestorePoint: NewVolumeResource, StoredValue {
    package typealias View = RestorePointView

    package let id, name, serverID, serverName: String
    package let kind: RestorePointKind
    package let server: JSONValue
    package var disks: [DiskPair]
    package var description, target: String?
    /// Either of these makes it a temporary snapshot to roll back to, which users do not see.
    package var backupID: String?
    package var time: Int64?
    /// The snapshot before a rollback fits as long as the project is not over its quota already.
    package var mayExceedQuota = false

    package init(
        id: String, kind: RestorePointKind, name: String, serverID: String, serverName: String, server: JSONValue,
        disks: [DiskPair]
    ) {
        self.id = id
        self.kind = kind
        self.name = name
        self.serverID = serverID
        self.serverName = serverName
        self.server = server
        self.disks = disks
    }
}

/// A present volume, and the volume in a restore point that it stands for. A resize or a rebuild makes them differ.
package struct DiskPair: StoredValue {
    package let volumeID, sourceID: String

    package init(_ volumeID: String, from sourceID: String? = nil) {
        self.volumeID = volumeID
        self.sourceID = sourceID ?? volumeID
    }
}

/// Gives volumes the contents of a snapshot: all of them, or none. Their guest must be off.
package struct DiskRestore: StoredValue {
    package let id: String
    package let disks: [DiskPair]

    package init(id: String, disks: [DiskPair]) {
        self.id = id
        self.disks = disks
    }
}

/// One disk of a restore point, as the source of a new volume.
package struct RestorePointDisk: StoredValue {
    package let pointID, volumeID: String

    package init(pointID: String, volumeID: String) {
        self.pointID = pointID
        self.volumeID = volumeID
    }
}

/// How far a volume, or all disks of a server together, can be rewound.
package struct RewindWindow: StoredValue {
    package let seconds: Int
    /// `nil` while a disk has no history.
    package let earliest: String?
    /// What the history takes in the store, before replication.
    package let bytes: Int

    package init(seconds: Int, earliest: String?, bytes: Int) {
        self.seconds = seconds
        self.earliest = earliest
        self.bytes = bytes
    }
}

/// What one page of an import of backups has found.
package struct BackupImport: StoredValue {
    package var imported: [String] = []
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
    case verify
}

extension VolumeClient {
    /// One page, newest first.
    package func restorePoints(_ query: [(name: String, value: String)]) throws -> [RestorePointView] {
        try send("GET", ["restore_points"], query: query).read([RestorePointView].self, "restore_points")
    }

    package func perform(_ action: RestorePointAction, on point: String) throws {
        try send("POST", ["restore_points", point, action.rawValue])
    }

    package func begin(_ restore: DiskRestore, from point: String) throws {
        try send("POST", ["restore_points", point, "restore"], body: ["restore": restore.stored])
    }

    /// Passes on an administrator's request.
    package func importBackups(_ body: JSONValue) throws -> BackupImport {
        try send("POST", ["restore_points", "import"], body: body).read(BackupImport.self, "import")
    }

    /// Deletes a server's snapshots and its rewind window. Its backups stay.
    package func forget(server: String) throws { try send("DELETE", ["servers", server]) }

    package func rewindWindow(of server: String) throws -> RewindWindow {
        try send("GET", ["servers", server, "rewind_window"]).read(RewindWindow.self, "rewind_window")
    }

    /// Passes on a user's request.
    package func setRewindWindow(of server: String, _ body: JSONValue) throws {
        try send("PUT", ["servers", server, "rewind_window"], body: body)
    }

    /// The GiB that a project's quota has left; `nil` without a limit.
    package func freeGibibytes(of project: String) throws -> Int? {
        struct Quota: Decodable { let limit, inUse: Int }
        struct QuotaSet: Decodable { let gigabytes: Quota }
        let quota = try send("GET", ["os-quota-sets", project], query: [("usage", "true")])
            .read(QuotaSet.self, "quota_set").gigabytes
        return quota.limit == Quotas.unlimited ? nil : max(0, quota.limit - quota.inUse)
    }

    /// A project's quotas, by resource.
    package func limits(of project: String) throws -> [String: Int] {
        let members = try send("GET", ["os-quota-sets", project]).read(JSONValue.self, "quota_set").members ?? []
        return Dictionary(members.compactMap { member in member.value.integer.map { (member.name, $0) } }) { $1 }
    }
}
