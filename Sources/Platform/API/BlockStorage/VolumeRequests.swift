package import PlatformKit

/// The request that creates a resource of the block storage service.
package protocol NewVolumeResource: Encodable, Sendable {
    associatedtype View: VolumeResource
    /// The caller chooses it.
    var id: String { get }
}

/// A volume that is blank, or has one of the sources.
package struct NewVolume: NewVolumeResource {
    package typealias View = VolumeView

    private enum CodingKeys: String, ExactKey {
        case id, name, size, metadata
        case volumeType = "volume_type"
        case imageID = "imageRef"
        case snapshotID = "snapshot_id"
        case sourceVolumeID = "source_volid"
        case backupID = "backup_id"
        case restorePoint = "restore_point"
    }

    package let id, name: String
    /// In GiB.
    package let size: Int
    package var volumeType, imageID, snapshotID, sourceVolumeID, backupID: String?
    package var metadata: [String: String]?
    package var restorePoint: RestorePointDisk?

    package init(id: String, name: String, size: Int, volumeType: String? = nil) {
        self.id = id
        self.name = name
        self.size = size
        self.volumeType = volumeType
    }
}

/// A snapshot of a volume, even if that is attached.
package struct NewSnapshot: NewVolumeResource {
    package typealias View = SnapshotView

    package let id, volumeID, name: String
    private let force = true

    package init(id: String, volumeID: String, name: String) {
        self.id = id
        self.volumeID = volumeID
        self.name = name
    }
}

/// Reserves a volume for a server.
package struct NewAttachment: NewVolumeResource {
    package typealias View = AttachmentView

    package let id: String
    private let volumeUUID, instanceUUID: String

    package init(id: String, volumeID: String, serverID: String) {
        self.id = id
        volumeUUID = volumeID
        instanceUUID = serverID
    }
}

/// Whether a volume is to have the disk that a spare volume was created with, or its own.
package struct DiskExchange: StoredValue {
    /// Another operation is using the volume's disk.
    package static let busy = FaultCode("exchange.busy")

    package let spareID: String
    package let isExchanged: Bool

    package init(spareID: String, isExchanged: Bool) {
        self.spareID = spareID
        self.isExchanged = isExchanged
    }
}
