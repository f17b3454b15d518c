package import PlatformKit

/// The request that creates a resource of the block storage service.
package protocol NewVolumeResource: Document {
    associatedtype View: VolumeResource
    /// Only another service may choose the id.
    var chosenID: ResourceID<View.Kind>? { get }
}

/// A volume that is blank, or has one of the sources.
package struct NewVolume: NewVolumeResource {
    package typealias View = VolumeView
    package static let envelope: Envelope = "volume"
    package static let unknownMembers: UnknownMembers? = .refusedSince(53)

    package var id: VolumeID?
    @Field([.alias("display_name"), .volumeText]) package var name: String?
    @Field([.alias("display_description"), .volumeText]) package var description: String?
    /// In GiB.
    @Field(.volumeSize) package var size: Int?
    /// A name or an id.
    @Field(.emptyIsNil) package var volumeType: String?
    @Field(.emptyIsNil) package var availabilityZone: String?
    @Field(.volumeMetadata) package var metadata: [String: String]?
    @Field(["imageRef", .emptyIsNil]) package var imageID: ImageID?
    @Field(.emptyIsNil) package var snapshotID: SnapshotID?
    @Field(["source_volid", .emptyIsNil]) package var sourceVolumeID: VolumeID?
    @Field(.emptyIsNil) package var backupID: BackupID?
    /// Only from the compute service.
    package var restorePoint: RestorePointDisk?
    /// Not an alias, since it also counts beside an empty `imageRef`.
    @Field(["image_id", .emptyIsNil]) private var otherImageID: ImageID?
    @Field(.emptyIsNil) private var groupID: String?
    @Field(.emptyIsNil) private var consistencygroupID: String?
    private var multiattach: Bool?

    package init() {}

    package init(id: VolumeID? = nil, name: String, size: Int, volumeType: String? = nil) {
        self.init()
        self.id = id
        self.name = name
        self.size = size
        self.volumeType = volumeType
    }

    package var chosenID: VolumeID? { id }

    package mutating func validate(_ coding: Coding) throws {
        imageID = imageID ?? otherImageID
        let sources = [snapshotID?.text, sourceVolumeID?.text, imageID?.text, backupID?.text]
        guard sources.count(where: { $0 != nil }) <= 1 else {
            throw Fault.invalid("Invalid input received: May specify only one of snapshot, image, volume or backup.")
        }
        if let group = groupID ?? consistencygroupID {
            throw Fault(404, "Group \(group.prefix(255)) could not be found.")
        }
        guard multiattach != true else { throw Fault.invalid("Multiattach is not supported.") }
    }
}

/// A snapshot of a volume.
package struct NewSnapshot: NewVolumeResource {
    package typealias View = SnapshotView
    package static let envelope: Envelope = "snapshot"

    package var id: SnapshotID?
    /// Cinder takes null for a volume that does not exist.
    @Field([.required, .textOrNumber]) package var volumeID: VolumeID?
    @Field([.alias("display_name"), .volumeText]) package var name: String?
    @Field(.volumeText) package var description: String?
    @Field([.ignoresNull, .volumeMetadata]) package var metadata: [String: String] = [:]
    package var force: Bool?

    package init() {}

    /// Even if the volume is attached.
    package init(id: SnapshotID, volumeID: VolumeID, name: String) {
        self.init()
        self.id = id
        self.volumeID = volumeID
        self.name = name
        force = true
    }

    package var chosenID: SnapshotID? { id }
}

/// A backup of a volume, or of one of its snapshots.
package struct NewVolumeBackup: Document {
    package static let envelope: Envelope = "backup"

    @Field package var volumeID: VolumeID
    @Field(.emptyIsNil) package var snapshotID: SnapshotID?
    @Field(.volumeText) package var name: String?
    @Field(.volumeText) package var description: String?
    /// The name of a backup target.
    @Field([.volumeText, .emptyIsNil]) package var container: String?
    @Field(.emptyIsNil) package var availabilityZone: String?
    @Field([.ignoresNull, .volumeMetadata]) package var metadata: [String: String] = [:]
    @Field(.ignoresNull) package var incremental = false
    @Field(.ignoresNull) package var force = false

    package init() {}

    package init(volumeID: VolumeID, name: String, target: String? = nil) {
        self.init()
        self.volumeID = volumeID
        self.name = name
        container = target
    }
}

/// Makes a volume larger.
package struct ExtendVolumeRequest: Document {
    package static let envelope: Envelope = "os-extend"

    @Field(.volumeSize) package var newSize: Int

    package init() {}
}

/// Gives a volume another type.
package struct RetypeVolumeRequest: Document {
    /// Whether the volume may be copied to another backend.
    package enum Policy: String, FieldChoice {
        case never
        case onDemand = "on-demand"
    }

    package static let envelope: Envelope = "os-retype"

    /// A name or an id.
    @Field package var newType: String
    package var migrationPolicy: Policy?

    package init() {}
}

/// Sets or clears a volume's read-only flag.
package struct ReadOnlyVolumeRequest: Document {
    package static let envelope: Envelope = "os-update_readonly_flag"

    @Field package var readonly: Bool

    package init() {}
}

/// An administrator's correction of a volume's state.
package struct ResetVolumeRequest: Document {
    /// Whether the volume has attachments.
    package enum AttachStatus: String, FieldChoice {
        case attached, detached
    }

    package static let envelope: Envelope = "os-reset_status"

    package var status: VolumeStatus?
    package var attachStatus: AttachStatus?
    @Field(.volumeText) package var migrationStatus: String?

    package init() {}

    package func validate(_ coding: Coding) throws {
        guard status == nil, attachStatus == nil, migrationStatus == nil else { return }
        throw Fault.invalid("Must specify 'status', 'attach_status' or 'migration_status' for update.")
    }
}

/// Copies a volume into an image.
package struct UploadVolumeRequest: Document {
    package static let envelope: Envelope = "os-volume_upload_image"

    @Field(.required) package var imageName = ""
    /// An image that the compute service has created for the volume's bytes.
    package var imageID: ImageID?
    @Field([.emptyIsNil, .ignoresNull, .oneOf(["raw", "qcow2", "vmdk", "vdi", "vhd", "vhdx"])])
    package var diskFormat = "raw"
    @Field([.emptyIsNil, .ignoresNull, .oneOf(["bare"])]) package var containerFormat = "bare"
    @Field([.emptyIsNil, .ignoresNull]) package var visibility = "private"
    @Field(.ignoresNull) package var protected = false
    @Field(.ignoresNull) package var force = false

    package init() {}
}

/// A new volume with what another held at a moment in its rewind window.
package struct RewindVolumeRequest: Document {
    package static let envelope: Envelope = "rewind"

    /// As the user has written it; see `Moment.instant`.
    @Field package var time: String
    @Field(.volumeText) package var name: String?
    @Field(.volumeText) package var description: String?

    package init() {}
}

/// Whether a volume is to have the disk that a spare volume was created with, or its own.
package struct DiskExchange: Document {
    package static let envelope: Envelope = "exchange"
    /// Another operation is using the volume's disk.
    package static let busy = FaultCode("exchange.busy")

    @Field package var spareID: VolumeID
    @Field package var isExchanged: Bool

    package init() {}

    package init(spareID: VolumeID, isExchanged: Bool) {
        self.init()
        self.spareID = spareID
        self.isExchanged = isExchanged
    }
}

/// Gives a volume that has no disk the contents that a backup has of it.
package struct RecoverVolumeRequest: Document {
    package static let envelope: Envelope = "recover"

    /// Of the volume, or of its server.
    @Field(.maxLength(255)) package var backupID: String
    package var skipDamaged = false

    package init() {}
}
