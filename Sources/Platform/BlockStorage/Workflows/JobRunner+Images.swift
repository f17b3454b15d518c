import DiskImages
import JSON
import NIOCore
import PlatformClients
import PlatformKit
import SQL

/// An image that has been converted for one backend. Volumes are clones of it.
///
/// It outlives the image while a server's own disk was made of it, so that the server can be rescued.
struct ImageBase: Record {
    static let table = "image_base"

    /// The image, its checksum, the number of a further disk of an OVA, and the backend.
    let id: String
    let imageID: String
    let disk: Disk
    /// In bytes.
    let size: Int64

    func isUsedByServer(in rows: SQLConnection) throws -> Bool {
        let member = "\"image_id\": \(JSONValue.string(imageID).text)"
        return try rows.row(
            "SELECT 1 FROM volume WHERE project_id = ? AND replace(image_metadata, ?, '') <> image_metadata LIMIT 1",
            [.text(VolumeClient.serverDiskProject), .text(member)]) != nil
    }
}

extension JobRunner {
    /// The disk that the job converts an image into, and the snapshot of it that becomes the base.
    private func conversion(in backend: Backend) -> (disk: Disk, snapshot: Disk) {
        (Disk(id: job.id, backend: backend), Disk(id: job.resourceID, backend: backend))
    }

    func copyImage(to target: Disk, _ progress: @escaping Progress) throws {
        let image = try required(job.imageID)
        // The first disk of an OVA sorts before the others, and is the one that rescues a server.
        let contents = "\(job.imageChecksum ?? "")\(job.ovaDisk.map { "/\($0)" } ?? "")"
        let key = "\(image) \(contents) \(target.backend.stored.text)"
        if let base = try context.read({ try ImageBase.find(key, in: $0) }) {
            return try clone(base, to: target, progress)
        }
        // Other volumes from the same image wait for this conversion instead of repeating it.
        guard let lease = try context.leases.acquire("image \(key)") else { throw Workflow.Wait(for: "image \(image)") }
        defer { lease.release() }
        let (disk, snapshot) = conversion(in: target.backend)
        if let base = try context.read({ try ImageBase.find(key, in: $0) }) {
            return try clone(base, to: target, progress)
        }
        let size = try convert(image, to: disk, progress)
        try driver(disk).snapshot(disk.id, as: snapshot.id, progress: progress)
        let base = try context.write { change in
            let known = try ImageBase.find(key, in: change.rows)
            let base = known ?? ImageBase(id: key, imageID: image, disk: snapshot, size: size)
            if known == nil { try base.insert(in: change.rows) }
            return base
        }
        try clone(base, to: target, progress)
    }

    /// Removes what a conversion has left, apart from a base that is in use.
    func discardConversion(_ change: Change) throws {
        let (disk, snapshot) = conversion(in: try required(job.target).backend)
        try change.discard(disk)
        guard try ImageBase.count(where: "disk = ?", [.text(snapshot.stored.text)], in: change.rows) == 0 else {
            return
        }
        try change.discard(snapshot, isSnapshot: true)
    }

    private func clone(_ base: ImageBase, to target: Disk, _ progress: Progress) throws {
        try requireRoom(for: base.size)
        try copy(base.disk, to: target, progress)
    }

    private func requireRoom(for bytes: Int64) throws {
        guard bytes > job.size.gibibytes else { return }
        throw Fault.invalid("The image holds a disk of \(bytes) bytes, which does not fit in \(job.size) GiB.")
    }

    /// Returns the size of the disk, which is the image's rounded up to a whole MiB.
    private func convert(_ image: String, to disk: Disk, _ progress: @escaping Progress) throws -> Int64 {
        let source = try rawContents(of: image, progress)
        try requireRoom(for: source.size)
        let size = max(1, (source.size + (1 << 20) - 1) >> 20) << 20
        try driver(disk).create(
            disk.id, size: size, fill: { try source.copy(to: $0, progress: progress) }, progress: progress)
        return size
    }

    /// Downloads an image. `qemu-img` opens it only after it has passed the inspection.
    private func rawContents(of image: String, _ progress: @escaping Progress) throws -> ScratchFile {
        let (declared, directory) = (try required(job.imageFormat), context.configuration.scratchDirectory)
        let download = try ScratchFile(in: directory)
        var (inspection, length) = (FormatInspection(), Int64(0))
        try images.download(image, only: job.ovaFile) { buffer in
            try progress(0)
            try buffer.withUnsafeReadableBytes { bytes in
                inspection.add(bytes)
                try bytes.writeSparsely(at: length) { try download.write($0, at: $1) }
            }
            length += Int64(buffer.readableBytes)
        }
        guard length > 0 else { throw Fault.invalid("Image \(image) has no data.") }
        try download.resize(to: length)
        if let refusal = inspection.refusal(of: declared, in: "bare") { throw Fault.invalid(refusal) }
        guard let format = QemuImage.formats[declared], format != "raw" else { return download }
        try requireRoom(for: QemuImage.virtualSize(of: download.path, format: format))
        let raw = try ScratchFile(in: directory)
        try QemuImage.convert(download.path, format: format, to: raw, format: "raw", progress: progress)
        withExtendedLifetime(download) {}
        return raw
    }

    func upload(_ progress: @escaping Progress) throws -> Commit {
        let image = try required(job.imageID)
        switch try images.find(image)?.status {
        case "queued": try send(contents(as: required(job.imageFormat), progress), to: image, progress)
        // An earlier attempt was cut off, and the image service has not noticed yet.
        case "saving": throw Fault(503, "The image is still being written.")
        case "active": break
        default: throw Fault.conflict("Image \(image) has been deleted or changed.")
        }
        return { change in
            var volume = try subject(Volume.self, in: change.rows)
            try volume.settle(in: change.rows)
            try change.save(volume, event: "upload.end")
        }
    }

    private func contents(as format: String, _ progress: Progress) throws -> any BlockSource {
        let snapshot = try required(job.snapshot)
        let source = try driver(snapshot).open(snapshot.id, progress: progress)
        guard let format = QemuImage.formats[format], format != "raw" else { return source }
        let directory = context.configuration.scratchDirectory
        let (raw, converted) = (try ScratchFile(in: directory), try ScratchFile(in: directory))
        try raw.resize(to: source.size)
        try source.copy(to: { try raw.write($0, at: $1) }, progress: progress)
        try QemuImage.convert(raw.path, format: "raw", to: converted, format: format, progress: progress)
        withExtendedLifetime(raw) {}
        return converted
    }

    private func send(_ source: any BlockSource, to image: String, _ progress: @escaping Progress) throws {
        let size = source.size
        var offset: Int64 = 0
        try images.upload(image) {
            guard offset < size else { return nil }
            try progress(Double(offset) / Double(size))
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
