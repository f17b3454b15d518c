import PlatformKit
import ServiceAPI

/// Replaces the disk of a volume with an image. A failure leaves the volume as it was.
struct ReimageVolume: VolumeOperation {
    static let kind = "reimage"
    static let subject = OperationSubject.volume("reimage volume")

    let header: OperationHeader
    let source: VolumeSource
    let imageMetadata: [String: String]
    let target: Disk
    /// In GiB.
    let size: Int
    let wasInError: Bool

    var disks: [Disk] { creation.disks }
    var copiesData: Bool { creation.copiesData }

    private var creation: CreateVolume { CreateVolume(header: header, source: source, target: target, size: size) }

    func perform(_ work: DiskWork) throws -> Commit {
        _ = try creation.fill(work)
        return { change in
            var volume = try header.replaceDisk(with: target, change)
            volume.bootable = true
            volume.imageMetadata = imageMetadata
            try volume.settle(in: change.rows)
            try change.save(volume, event: "reimage.end")
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try change.discard(target)
        try header.failVolume(as: wasInError ? .error : nil, change)
    }

    func release(_ change: Change) throws { try creation.release(change) }
}
