package import PlatformKit

/// What a volume is doing.
package enum VolumeStatus: String, FieldChoice {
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
package enum SnapshotStatus: String, FieldChoice {
    case creating, available, deleting, restoring, error
    case backingUp = "backing-up"
    case errorDeleting = "error_deleting"
}

/// What a backup is doing.
package enum BackupStatus: String, FieldChoice {
    case creating, available, restoring, deleting, error
    case errorDeleting = "error_deleting"
}

/// A resource of the block storage service.
package protocol VolumeResource: Document {
    associatedtype Kind
    /// Its member in requests and responses. The plural is its path.
    static var name: String { get }
    var id: ResourceID<Kind> { get }
}

/// A volume, a snapshot or a backup. The signal `.volume` is raised when an operation on it ends.
package protocol VolumeData: VolumeResource {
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

/// A volume or a backup in a list without details.
package struct VolumeDataSummary<View: VolumeData>: Document {
    package static var envelope: Envelope { View.envelope }

    @Field package var id: ResourceID<View.Kind>
    package var name: String?
    package var links: [LinkView] = []

    package init() {}
}

/// A volume.
package struct VolumeView: VolumeData {
    /// An attachment that is complete.
    package struct Attachment: Document {
        /// That of the volume, as in Cinder.
        @Field package var id: VolumeID
        @Field package var attachmentID: AttachmentID
        @Field package var volumeID: VolumeID
        package var serverID: ServerID?
        package var hostName, device: String?
        package var attachedAt: Moment?

        package init() {}
    }

    package static let name = "volume"
    package static let envelope: Envelope = "volume"

    @Field package var id: VolumeID
    package var name, description: String?
    package var links: [LinkView] = []
    @Field package var status: VolumeStatus
    /// In GiB.
    @Field package var size: Int
    @Field("bootable") private var bootableText = "false"
    package var metadata: [String: String] = [:]
    package var attachments: [Attachment] = []
    package var availabilityZone = ""
    package var userID = ""
    @Field package var createdAt: Moment
    package var updatedAt: Moment?
    package var volumeType: String?
    @Field(.since(63)) package var volumeTypeID: VolumeTypeID?
    package var snapshotID: SnapshotID?
    @Field("source_volid") package var sourceVolumeID: VolumeID?
    @Field(.adminView) package var migrationStatus: String?
    @Field([.since(21), .adminView]) package var providerID: String?

    // The responses to a creation and an update lack these.
    @Field(["os-vol-tenant-attr:tenant_id", .omitsNil]) package var projectID: String?
    @Field(.omitsNil) package var volumeImageMetadata: [String: String]?
    @Field(["os-vol-host-attr:host", .adminView, .omitsUnset]) package var host: String?
    @Field(["os-vol-mig-status-attr:migstat", .adminView, .omitsUnset]) package var migstat: String?
    @Field(["os-vol-mig-status-attr:name_id", .adminView, .omitsUnset]) package var nameID: Null

    package var encrypted = false
    @Field([.since(64), .omitsNil]) package var encryptionKeyID: String?

    // The same for every volume.
    package var multiattach = false
    package var replicationStatus = Null()
    package var consistencygroupID = Null()
    @Field(.since(13)) package var groupID: Null
    @Field(.since(48)) package var serviceUUID: Null
    @Field(.since(48)) package var sharedTargets = false
    @Field([.since(61), .adminView]) package var clusterName: Null
    @Field(.since(65)) package var consumesQuota = true

    package init() {}

    package var bootable: Bool {
        get { bootableText == "true" }
        set { bootableText = "\(newValue)" }
    }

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

/// A snapshot of a volume.
package struct SnapshotView: VolumeData {
    package static let name = "snapshot"
    package static let envelope: Envelope = "snapshot"

    @Field package var id: SnapshotID
    package var name, description: String?
    @Field package var volumeID: VolumeID
    @Field package var status: SnapshotStatus
    /// In GiB.
    @Field package var size: Int
    package var metadata: [String: String] = [:]
    @Field package var createdAt: Moment
    package var updatedAt: Moment?
    @Field(.since(14)) package var groupSnapshotID: Null
    @Field(.since(41)) package var userID = ""
    @Field(.since(65)) package var consumesQuota = true
    @Field(["os-extended-snapshot-attributes:project_id", .omitsNil]) package var projectID: String?
    @Field(["os-extended-snapshot-attributes:progress", .omitsNil]) package var progress: String?

    package init() {}

    package var condition: VolumeCondition {
        switch status {
        case .available: .available
        case .deleting: .deleting
        case .error, .errorDeleting: .failed
        case .creating, .restoring, .backingUp: .busy
        }
    }
}

/// A backup of a volume.
package struct BackupView: VolumeData {
    package static let name = "backup"
    package static let envelope: Envelope = "backup"

    @Field package var id: BackupID
    package var name, description, container, failReason: String?
    package var links: [LinkView] = []
    @Field package var status: BackupStatus
    /// Of its volume, in GiB.
    @Field package var size: Int
    @Field package var volumeID: VolumeID
    package var snapshotID: SnapshotID?
    package var availabilityZone = ""
    package var objectCount = 0
    package var isIncremental = false
    package var hasDependentBackups = false
    @Field package var dataTimestamp: Moment
    @Field package var createdAt: Moment
    package var updatedAt: Moment?
    @Field(["os-backup-project-attr:project_id", .since(18)]) package var projectID = ""
    @Field(.since(43)) package var metadata: [String: String] = [:]
    @Field(.since(56)) package var userID = ""
    @Field([.since(64), .omitsNil]) package var encryptionKeyID: String?

    package init() {}

    package var condition: VolumeCondition {
        switch status {
        case .available: .available
        case .deleting: .deleting
        case .error, .errorDeleting: .failed
        case .creating, .restoring: .busy
        }
    }
}

/// Why something has failed after its request was accepted.
package struct VolumeMessageView: Document {
    package static let envelope: Envelope = "message"

    @Field package var id: ResourceID<VolumeMessageView>
    package var requestID = ""
    package var eventID = ""
    package var messageLevel = "ERROR"
    package var resourceType = ""
    package var resourceUUID = ""
    @Field package var userMessage: String
    @Field package var createdAt: Moment
    @Field package var guaranteedUntil: Moment
    package var links: [LinkView] = []

    package init() {}
}

/// What users learn about a backup target.
package struct BackupTargetView: Document {
    package static let envelope: Envelope = "backup_target"
    /// Stands for this store.
    package static let local = "local"

    package var name = local
    package var isDefault = false
    package var isEncrypted = false
    package var isReadOnly = false
    /// The longest that a new backup stays locked.
    package var maxLockSeconds: Int?

    package init() {}

    /// Server backups leave this store only encrypted.
    package static func missingKey(_ name: String) -> Fault {
        .conflict(
            "Backup target \(name) has no encryption key. An operator adds one with `ringfort volume backup-target "
                + "add --key-file`. Until then, use the target local.")
    }
}
