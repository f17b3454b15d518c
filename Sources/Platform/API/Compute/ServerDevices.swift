package import PlatformKit

/// Gives a server a volume.
package struct AttachServerVolumeRequest: Document {
    package static let envelope: Envelope = "volumeAttachment"

    @Field(["volumeId", .uuid, .lowercased]) package var volumeID: VolumeID
    /// As with Nova's libvirt driver, the response says which device the volume has got instead.
    package var device: String?
    @Field([.since(49), .serverTag]) package var tag: String?
    @Field([.since(79), .ignoresNull]) package var deleteOnTermination = false

    package init() {}
}

/// Changes `deleteOnTermination`. The other members must be as they are.
package struct UpdateServerVolumeRequest: Document {
    package static let envelope: Envelope = "volumeAttachment"

    @Field(["volumeId", .uuid, .lowercased]) package var volumeID: VolumeID
    package var id: VolumeID?
    @Field("serverId") package var serverID: ServerID?
    package var device, tag: String?
    package var deleteOnTermination: Bool?

    package init() {}
}

/// A volume of a server.
package struct ServerVolumeView: Document, Equatable {
    package static let envelope: Envelope = "volumeAttachment"

    /// From 2.89 on only the response to an attach request has it, in place of the last two.
    @Field(.omitsNil) package var id: VolumeID?
    @Field("volumeId") package var volumeID: VolumeID
    @Field("serverId") package var serverID = ServerID.blank
    package var device: String?
    @Field(.since(70)) package var tag: String?
    @Field(.since(79)) package var deleteOnTermination: Bool?
    @Field([.since(89), .omitsNil]) package var attachmentID: AttachmentID?
    @Field([.since(89), .omitsNil]) package var bdmUUID: VolumeID?

    package init() {}

    package func adapted(to coding: Coding) -> Self? {
        guard coding.minor < 89 else { return nil }
        var older = self
        older.id = volumeID
        return older
    }
}

/// Gives a server an existing port, or a new one on a network. Without either, that is the project's only network.
package struct AttachPortRequest: Document {
    /// The address of a new port.
    package struct Address: Document {
        package static let unknownMembers: UnknownMembers? = .ignored

        @Field(.computeAddress()) package var ipAddress: String

        package init() {}
    }

    package static let envelope: Envelope = "interfaceAttachment"

    package var portID: PortID?
    package var netID: NetworkID?
    @Field(.count(1...1)) package var fixedIPs: [Address]?
    @Field([.since(49), .serverTag]) package var tag: String?

    package init() {}

    package func validate(_ coding: Coding) throws {
        guard portID == nil || netID == nil else { throw Fault.invalid("Name a network or a port, not both.") }
        guard fixedIPs == nil || netID != nil else { throw InvalidField("fixed_ips needs net_id.") }
    }
}

/// A port of a server.
package struct ServerPortView: Document {
    package static let envelope: Envelope = "interfaceAttachment"

    @Field package var portID: PortID
    @Field package var netID: NetworkID
    @Field(.since(70)) package var tag: String?
    @Field("mac_addr") package var macAddress = ""
    package var portState = ""
    package var fixedIPs: [PortView.FixedIP] = []

    package init() {}
}

/// Gives a server a volume as a CD.
package struct InsertCDRequest: Document {
    package static let envelope: Envelope = "cdrom"

    @Field([.uuid, .lowercased]) package var volumeID: VolumeID
    @Field(.ignoresNull) package var deleteOnTermination = false

    package init() {}
}

/// A CD of a server.
package struct ServerCDView: Document {
    package enum Status: String, FieldChoice { case attached, ejecting }

    package static let envelope: Envelope = "cdrom"

    @Field package var id: VolumeID
    package var device = ""
    package var imageID: ImageID?
    /// `nil` unless it is one of the user's volumes.
    package var volumeID: VolumeID?
    package var status = Status.attached

    package init() {}
}

/// Grows a server's root disk.
package struct RootDiskRequest: Document {
    package static let envelope: Envelope = "root_disk"

    /// In GiB.
    @Field package var size: Int

    package init() {}
}

/// Another service's report of a change to a server's port or volume.
package struct ExternalServerEvent: Document {
    package enum Name: String, FieldChoice {
        case networkChanged = "network-changed"
        case portPlugged = "network-vif-plugged"
        case portUnplugged = "network-vif-unplugged"
        case portDeleted = "network-vif-deleted"
        case volumeExtended = "volume-extended"
        case acceleratorBound = "accelerator-request-bound"
    }

    package enum Status: String, FieldChoice {
        case completed, failed
        case inProgress = "in-progress"
    }

    package static let envelope: Envelope = "event"

    @Field package var name: Name
    @Field("server_uuid") package var serverID: ServerID
    /// The HTTP status of this event alone.
    @Field(.readOnly) package var code = 200
    @Field(.ignoresNull) package var status = Status.completed
    /// The id of the port or volume.
    @Field(.omitsNil) package var tag: String?

    package init() {}

    package func validate(_ coding: Coding) throws {
        let firstVersions: [Name: Int] = [.volumeExtended: 51, .acceleratorBound: 82]
        guard coding.minor >= firstVersions[name, default: 1] else {
            throw InvalidField("The name \(name.rawValue) is not supported.")
        }
    }
}
