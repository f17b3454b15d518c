package import PlatformKit

/// What a server can have attached for reading.
package enum AttachedBackupKind: String, FieldChoice {
    /// Of a server.
    case snapshot, backup
    case volumeBackup = "volume_backup"
}

/// `POST /servers/{id}/os-attached-backups`.
package struct AttachBackupRequest: Document {
    package static let envelope: Envelope = "attached_backup"

    @Field package var kind: AttachedBackupKind
    @Field(.uuid) package var sourceID: String
    /// Which disk of a server's snapshot or backup. Without it, the root disk.
    @Field(.emptyIsNil) package var sourceDevice: String?

    package init() {}
}

/// One disk of a snapshot or a backup, which a server has as a read-only disk.
package struct AttachedBackupView: Document {
    package enum Status: String, FieldChoice { case attaching, attached, detaching }

    package static let envelope: Envelope = "attached_backup"

    /// Also the disk's serial number.
    @Field package var id: VolumeID
    package var device = ""
    package var status = Status.attached
    @Field package var kind: AttachedBackupKind
    package var sourceID = ""
    package var sourceName = ""
    package var sourceDevice: String?
    /// In GiB.
    package var size = 0

    package init() {}
}
