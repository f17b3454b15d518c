import JSON
package import PlatformKit

/// Whether an attachment may write.
package enum AttachmentMode: String, FieldChoice {
    case rw, ro
}

/// How far an attachment has come.
package enum AttachmentStatus: String, FieldChoice {
    case reserved, attaching, attached
}

/// What a host says about itself.
package struct VolumeConnector: Document {
    package static let unknownMembers: UnknownMembers? = .ignored

    @Field(.volumeText) package var host: String?
    @Field(.volumeText) package var mountpoint: String?

    package init() {}
}

/// Reserves a volume for a server.
package struct NewAttachment: NewVolumeResource {
    package typealias View = AttachmentView
    package static let envelope: Envelope = "attachment"

    package var id: AttachmentID?
    @Field("volume_uuid") package var volumeID: VolumeID
    @Field(["instance_uuid", .emptyIsNil, .uuid]) package var serverID: ServerID?
    @Field(.reads([:], as: .null)) package var connector: VolumeConnector?
    package var mode: AttachmentMode?

    package init() {}

    package init(id: AttachmentID, volumeID: VolumeID, serverID: ServerID) {
        self.init()
        self.id = id
        self.volumeID = volumeID
        self.serverID = serverID
    }

    package var chosenID: AttachmentID? { id }
}

/// Says where an attachment is used.
package struct ConnectAttachmentRequest: Document {
    package static let envelope: Envelope = "attachment"

    @Field(.require([String: Ignored].self, "It must not be empty.") { !$0.isEmpty })
    package var connector: VolumeConnector

    package init() {}
}

/// An attachment in a list without details.
package struct AttachmentSummary: Document {
    package static let envelope: Envelope = "attachment"

    @Field package var id: AttachmentID
    @Field package var status: AttachmentStatus
    @Field package var volumeID: VolumeID
    package var instance: ServerID?

    package init() {}
}

/// The use of a volume by a server or a host.
package struct AttachmentView: VolumeResource {
    package static let name = "attachment"
    package static let envelope: Envelope = "attachment"

    @Field(.inline) package var summary: AttachmentSummary
    package var attachMode = AttachmentMode.rw
    /// Empty while it is only reserved.
    package var connectionInfo = Either<VolumeConnectionView, EmptyDocument>.second(EmptyDocument())
    package var attachedAt: Moment?
    package var detachedAt = Null()

    package init() {}

    package var id: AttachmentID { summary.id }
}

/// How a host reaches a volume.
package struct VolumeConnectionView: Document {
    /// The part that depends on the driver.
    package struct Details: Document {
        @Field package var volumeID: VolumeID
        package var accessMode = AttachmentMode.rw
        package var encrypted = false
        package var discard = true
        package var qosSpecs: [String: String]?

        package init() {}
    }

    package static let envelope: Envelope = "connection_info"

    package var driverVolumeType = "ringfort"
    @Field package var data: Details
    @Field(.omitsNil) package var attachmentID: AttachmentID?

    package init() {}
}
