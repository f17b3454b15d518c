import DiskImages
import NIOCore
import ServiceAPI
import PlatformKit

/// Copies a volume into an image that waits for its bytes.
struct UploadVolume: VolumeOperation {
    static let kind = "upload"
    static let subject = OperationSubject.volume("upload volume to image")

    let header: OperationHeader
    let disk: Disk
    /// Temporary, so that the volume can be written meanwhile.
    let snapshot: Disk
    let imageID: ImageID
    let imageFormat: String
    /// For the image of a server, which shares the disk's blocks: the size of the disk in bytes.
    var sharedSize: Int64?

    var disks: [Disk] { [disk] }
    var otherLocks: [String] { [Lock.image(imageID)] }
    var copiesData: Bool { sharedSize == nil }

    func perform(_ work: DiskWork) throws -> Commit {
        try work.take(snapshot, of: disk)
        switch try work.images.find(imageID)?.status {
        case .queued? where sharedSize != nil:
            try work.images.pin(imageID, toDisk: disk.id, policy: disk.backend.policy ?? 0)
        case .queued?: try send(contents(work), work)
        // An earlier attempt was cut off, and the image service has not noticed yet.
        case .saving?: throw Fault(503, "The image is still being written.")
        case .active?: break
        default: throw Fault.conflict("Image \(imageID) has been deleted or changed.")
        }
        return { change in
            var volume = try header.subject(Volume.self, in: change.rows)
            try volume.settle(in: change.rows)
            try change.save(volume, event: "upload.end")
            // Servers that boot from the image are clones of the snapshot, so nothing is converted.
            let key = ImageBase.key(image: imageID, contents: "", disk.backend)
            guard let sharedSize, try ImageBase.find(key, in: change.rows) == nil else { return }
            try ImageBase(id: key, imageID: imageID, disk: snapshot, size: sharedSize).insert(in: change.rows)
        }
    }

    func undo(_ context: Context, problem: String?) throws {
        try context.images(for: header).delete(imageID, because: problem)
    }

    func fail(_ problem: String, _ change: Change) throws { try header.failVolume(as: nil, change) }
    func release(_ change: Change) throws { try ImageBase.discardUnlessBase(snapshot, change) }

    private func contents(_ work: DiskWork) throws -> any BlockSource {
        let source = try work.driver(snapshot).open(snapshot.id, progress: work.progress)
        guard let format = QemuImage.formats[imageFormat], format != "raw" else { return source }
        let directory = work.context.configuration.scratchDirectory
        let raw = try ScratchFile(in: directory)
        let converted = try ScratchFile(in: directory)
        try raw.resize(to: source.size)
        try source.copy(to: { try raw.write($0, at: $1) }, progress: work.progress)
        try QemuImage.convert(raw.path, format: "raw", to: converted, format: format, progress: work.progress)
        withExtendedLifetime(raw) {}
        return converted
    }

    private func send(_ source: any BlockSource, _ work: DiskWork) throws {
        let size = source.size
        var offset: Int64 = 0
        try work.images.upload(imageID) {
            guard offset < size else { return nil }
            try work.progress(Double(offset) / Double(size))
            let count = Int(min(1 << 20, size - offset))
            var buffer = ByteBuffer()
            try buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { bytes in
                try source.read(into: UnsafeMutableRawBufferPointer(rebasing: bytes[..<count]), at: offset)
                return count
            }
            offset += Int64(count)
            return buffer
        }
    }
}
