package import PlatformKit

/// What a volume is doing.
package enum VolumeStatus: String, StoredValue {
    case creating, available, reserved, attaching, detaching, maintenance, deleting, extending, retyping
    case uploading, downloading, reverting, error
    case inUse = "in-use"
    case backingUp = "backing-up"
    case restoringBackup = "restoring-backup"
    case awaitingTransfer = "awaiting-transfer"
    case errorDeleting = "error_deleting"
    case errorExtending = "error_extending"
    case errorRestoring = "error_restoring"
}

/// What a snapshot is doing.
package enum SnapshotStatus: String, StoredValue {
    case creating, available, deleting, restoring, error
    case backingUp = "backing-up"
    case errorDeleting = "error_deleting"
}

/// What a backup is doing.
package enum BackupStatus: String, StoredValue {
    case creating, available, restoring, deleting, error
    case errorDeleting = "error_deleting"
}

/// A resource of the block storage service.
package protocol VolumeResource: Decodable, Sendable {
    /// Its member in requests and responses. The plural is its path.
    static var name: String { get }
}

/// A volume, a snapshot or a backup. The signal `.volume` is raised when an operation on it ends.
package protocol VolumeData: VolumeResource {
    var id: String { get }
    var condition: VolumeCondition { get }
}

/// What the statuses of volumes, snapshots and backups have in common.
package enum VolumeCondition: Sendable {
    case available, deleting, failed
    /// An operation of the block storage service is at work on it.
    case busy
    /// A server or a transfer has it, or is about to get it or give it up.
    case taken
}

/// A volume, as other services see it.
package struct VolumeView: VolumeData {
    /// An attachment that is complete.
    package struct Attachment: Decodable, Sendable {
        package let attachmentID: String
        package let serverID, device: String?
    }

    private enum CodingKeys: String, CodingKey {
        case id, name, description, status, size, bootable, metadata, attachments, createdAt, availabilityZone
        case volumeType, volumeTypeID, snapshotID, volumeImageMetadata
        case projectID = "os-vol-tenant-attr:tenant_id"
    }

    package static let name = "volume"

    package let id: String
    package let name, description: String?
    package let status: VolumeStatus
    /// In GiB.
    package let size: Int
    package let bootable: Bool
    package let metadata: [String: String]
    package let attachments: [Attachment]
    package let createdAt, availabilityZone: String
    package let volumeType, volumeTypeID, snapshotID: String?
    /// The response to its creation has neither of these.
    package let projectID: String?
    package let volumeImageMetadata: [String: String]?

    package var isReadOnly: Bool { metadata["readonly"] == "True" }

    package var condition: VolumeCondition {
        switch status {
        case .available: .available
        case .deleting: .deleting
        case .error, .errorDeleting, .errorExtending, .errorRestoring: .failed
        case .creating, .extending, .retyping, .uploading, .downloading, .reverting, .backingUp, .restoringBackup: .busy
        case .reserved, .attaching, .inUse, .detaching, .maintenance, .awaitingTransfer: .taken
        }
    }
}

/// A snapshot, as other services see it.
package struct SnapshotView: VolumeData {
    package static let name = "snapshot"

    package let id, volumeID, createdAt: String
    package let name, description: String?
    package let status: SnapshotStatus
    /// In GiB.
    package let size: Int

    package var condition: VolumeCondition {
        switch status {
        case .available: .available
        case .deleting: .deleting
        case .error, .errorDeleting: .failed
        case .creating, .restoring, .backingUp: .busy
        }
    }
}

/// A backup, as other services see it.
package struct BackupView: VolumeData {
    package static let name = "backup"

    package let id: String
    package let status: BackupStatus
    /// Of its volume, in GiB.
    package let size: Int
    package let failReason: String?

    package var condition: VolumeCondition {
        switch status {
        case .available: .available
        case .deleting: .deleting
        case .error, .errorDeleting: .failed
        case .creating, .restoring: .busy
        }
    }
}

/// An attachment, as other services see it.
package struct AttachmentView: VolumeResource {
    package static let name = "attachment"

    package let id: String
}

/// What users learn about a backup target.
package struct BackupTargetView: StoredValue {
    /// Stands for this store.
    package static let local = "local"

    package let name: String
    package let isDefault, isEncrypted: Bool

    package init(name: String, isDefault: Bool, isEncrypted: Bool) {
        self.name = name
        self.isDefault = isDefault
        self.isEncrypted = isEncrypted
    }

    /// Server backups leave this store only encrypted.
    package static func missingKey(_ name: String) -> Fault {
        .conflict(
            "Backup target \(name) has no encryption key. An operator adds one with `ringfort volume backup-target "
                + "add --key-file`. Until then, use the target local.")
    }
}
