import DiskImages
import JSON
import NIOCore
import ServiceAPI
import PlatformKit
import SQL

/// An image that has been converted for one backend. Volumes are clones of it.
///
/// It outlives the image while a server's own disk was made of it, so that the server can be rescued.
struct ImageBase: Record {
    static let table = "image_base"

    /// The image, its checksum, the number of a further disk of an OVA, and the backend.
    let id: String
    let imageID: ImageID
    let disk: Disk
    /// In bytes.
    let size: Int64

    static func key(image: ImageID, contents: String, _ backend: Backend) -> String {
        "\(image) \(contents) \(backend.stored.text)"
    }

    static func discardUnlessBase(_ snapshot: Disk, _ change: Change) throws {
        guard try count(where: "disk = ?", [.text(snapshot.stored.text)], in: change.rows) == 0 else { return }
        try change.discard(snapshot, isSnapshot: true)
    }

    func isUsedByServer(in rows: SQLConnection) throws -> Bool {
        let member = ["image_id": imageID].stored.text
        return try rows.row(
            "SELECT 1 FROM volume WHERE project_id = ? AND json_contains(image_metadata, ?) LIMIT 1",
            [.text(VolumeClient.serverDiskProject), .text(member)]) != nil
    }
}

/// The image that a volume is made of.
struct ImageSource: Sendable {
    let id: ImageID
    let format: String
    var checksum: String?
    /// The part of an OVA image that holds the disk, and which disk that is if not the first.
    var ovaFile: ImageClient.OVADisk.File?
    var ovaDisk: Int?
    /// Whether it has been converted before.
    var hasBase = false
}

/// Fills a new disk from an image, by way of its base.
struct ImageConversion {
    let work: DiskWork
    let image: ImageSource
    let target: Disk
    /// In GiB.
    let size: Int

    /// The disk that an operation converts an image into, and the snapshot of it that becomes the base.
    private static func disks(of header: OperationHeader, in backend: Backend) -> (disk: Disk, snapshot: Disk) {
        (Disk(id: header.id, backend: backend), Disk(id: header.resourceID, backend: backend))
    }

    /// Removes what a conversion has left, apart from a base that is in use.
    static func discard(after header: OperationHeader, in backend: Backend, _ change: Change) throws {
        let (disk, snapshot) = disks(of: header, in: backend)
        try change.discard(disk)
        try ImageBase.discardUnlessBase(snapshot, change)
    }

    func run() throws {
        // The first disk of an OVA sorts before the others, and is the one that rescues a server.
        let contents = "\(image.checksum ?? "")\(image.ovaDisk.map { "/\($0)" } ?? "")"
        let key = ImageBase.key(image: image.id, contents: contents, target.backend)
        let base = try work.context.read { try ImageBase.find(key, in: $0) } ?? makeBase(key)
        try requireRoom(for: base.size)
        // Also for an encrypted volume: the store has the image in plaintext anyway.
        try work.driver(target).clone(base.disk.id, as: target.id, size: size.gibibytes, progress: work.progress)
    }

    /// Other volumes from the same image wait for this conversion instead of repeating it.
    private func makeBase(_ key: String) throws -> ImageBase {
        let released = Signal(.lease, "image \(key)")
        guard let lease = try work.context.leases.acquire(released.id) else {
            throw Wait(for: "image \(image.id)", until: released)
        }
        defer {
            lease.release()
            work.context.world.signals.raise(released)
        }
        if let base = try work.context.read({ try ImageBase.find(key, in: $0) }) { return base }
        let (disk, snapshot) = Self.disks(of: work.header, in: target.backend)
        let bytes = try convert(to: disk)
        try work.take(snapshot, of: disk)
        return try work.write(alsoLocking: [Lock.image(image.id)]) { change in
            if let known = try ImageBase.find(key, in: change.rows) { return known }
            let base = ImageBase(id: key, imageID: image.id, disk: snapshot, size: bytes)
            try base.insert(in: change.rows)
            return base
        }
    }

    private func requireRoom(for bytes: Int64) throws {
        guard bytes > size.gibibytes else { return }
        throw Fault.invalid("The image holds a disk of \(bytes) bytes, which does not fit in \(size) GiB.")
    }

    /// Returns the size of the disk, which is the image's rounded up to a whole MiB.
    private func convert(to disk: Disk) throws -> Int64 {
        let source = try rawContents()
        try requireRoom(for: source.size)
        let bytes = max(1, (source.size + (1 << 20) - 1) >> 20) << 20
        try work.driver(disk).create(
            disk.id, size: bytes, fill: { try source.copy(to: $0, progress: work.progress) }, progress: work.progress)
        return bytes
    }

    /// Downloads the image. `qemu-img` opens it only after it has passed the inspection.
    private func rawContents() throws -> ScratchFile {
        let directory = work.context.configuration.scratchDirectory
        let download = try ScratchFile(in: directory)
        var inspection = FormatInspection()
        var length: Int64 = 0
        try work.images.download(image.id, only: image.ovaFile) { buffer in
            try work.progress(0)
            try buffer.withUnsafeReadableBytes { bytes in
                inspection.add(bytes)
                try bytes.writeSparsely(at: length) { try download.write($0, at: $1) }
            }
            length += Int64(buffer.readableBytes)
        }
        guard length > 0 else { throw Fault.invalid("Image \(image.id) has no data.") }
        try download.resize(to: length)
        if let refusal = inspection.refusal(of: image.format, in: "bare") { throw Fault.invalid(refusal) }
        guard let format = QemuImage.formats[image.format], format != "raw" else { return download }
        try requireRoom(for: QemuImage.virtualSize(of: download.path, format: format))
        let raw = try ScratchFile(in: directory)
        try QemuImage.convert(download.path, format: format, to: raw, format: "raw", progress: work.progress)
        withExtendedLifetime(download) {}
        return raw
    }
}
