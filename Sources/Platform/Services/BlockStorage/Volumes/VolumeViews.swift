import PlatformKit
import SQL
import ServiceAPI

extension VolumeDataSummary {
    init<Item: Resource>(_ item: Item, _ call: Call) where Item.ID == ResourceID<View.Kind> {
        self.init()
        id = item.id
        name = item.name
        links = call.links(View.name + "s", item.id)
    }
}

extension VolumeView {
    /// The response to creating or updating a volume.
    init(_ volume: Volume, _ call: Call, in rows: SQLConnection) throws {
        self.init()
        id = volume.id
        name = volume.name
        description = volume.description
        links = call.links("volumes", volume.id)
        status = volume.status
        size = volume.size
        bootable = volume.bootable
        metadata = volume.metadata
        if let isReadonly = volume.isReadonly { metadata["readonly"] = isReadonly ? "True" : "False" }
        attachments = try volume.attachments(in: rows).filter { $0.status == .attached }.map { Attachment($0, call) }
        let type = try VolumeType.find(volume.typeID, in: rows)
        volumeType = type?.name
        volumeTypeID = volume.typeID
        availabilityZone = volume.zone
        userID = volume.userID
        snapshotID = volume.snapshotID
        sourceVolumeID = volume.sourceVolid
        migrationStatus = volume.migrationStatus
        providerID = volume.disk?.id
        encrypted = volume.disk?.isEncrypted ?? (type?.encryption != nil)
        encryptionKeyID = volume.disk?.keyID
        createdAt = Moment(volume.createdAt)
        updatedAt = volume.updatedAt.map { Moment($0) }
    }

    init(inDetail volume: Volume, _ call: Call, _ backends: Backends, in rows: SQLConnection) throws {
        try self.init(volume, call, in: rows)
        projectID = volume.projectID
        if !volume.imageMetadata.isEmpty { volumeImageMetadata = volume.imageMetadata }
        guard call.isAdmin else { return }
        host = try volume.disk.map { try backends.name(of: $0.backend, in: rows) }
        migstat = volume.migrationStatus
        nameID = Null()
    }
}

extension VolumeView.Attachment {
    /// As in Cinder, only administrators and services learn the host, which is a hypervisor.
    fileprivate init(_ attachment: VolumeAttachment, _ call: Call) {
        self.init()
        id = attachment.volumeID
        attachmentID = attachment.id
        volumeID = attachment.volumeID
        serverID = attachment.instanceID
        device = attachment.device
        if call.isAdmin || call.caller?.isService == true { hostName = attachment.hostName }
        attachedAt = attachment.attachedAt.map { Moment($0) }
    }
}

/// The sums over a project's volumes.
struct VolumeTotalsView: Document {
    static let envelope: Envelope = "volume-summary"

    var totalCount: Int64 = 0
    var totalSize: Int64 = 0
    /// All values of each key.
    @Field(.since(36)) var metadata: [String: [String]] = [:]
}

/// A volume that is being copied, and the image that it becomes.
struct VolumeUploadView: Document {
    static let envelope: Envelope = "os-volume_upload_image"

    @Field var id: VolumeID
    var status = VolumeStatus.uploading
    var displayDescription: String?
    var size = 0
    @Field var volumeType: VolumeTypeView
    @Field var updatedAt: Moment
    @Field var imageID: ImageID
    var imageName = ""
    var containerFormat = ""
    var diskFormat = ""
    @Field(.since(1)) var visibility = ""
    @Field(.since(1)) var protected = false
}

extension VolumeUploadView {
    init(_ volume: Volume, to image: ImageID, _ request: UploadVolumeRequest, _ call: Call, _ change: Change) throws {
        self.init()
        id = volume.id
        displayDescription = volume.description
        size = volume.size
        volumeType = VolumeTypeView(try VolumeType.of(volume, in: change.rows), call)
        updatedAt = Moment(change.now)
        imageID = image
        imageName = request.imageName
        containerFormat = request.containerFormat
        diskFormat = request.diskFormat
        visibility = request.visibility
        protected = request.protected
    }
}
