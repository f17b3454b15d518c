import DiskImages
import JSON
import NIOCore
import PlatformKit
import SQL
import VirtualDisk

/// The image of a server is a snapshot of its virtual disk, which becomes a qcow2 file only while it is read.
extension ImageData {
    private static let readSize: Int64 = 1 << 20

    /// `PUT /v2/images/{id}/disk`, for the block storage service. It is tracked as an upload, so a crash leaks nothing.
    func pinDisk(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let id: String
            let policy: Int
        }
        guard call.isByService, call.address == nil else { throw Fault(404, "The resource could not be found.") }
        let disk: Request = try call.decode("disk")
        let upload = Upload(store: disk.policy, name: try Upload.snapshotPrefix + Upload.make(in: disk.policy).name)
        let way = Way(during: "saving", after: "active", state: .there)
        defer { uploads?.end(upload.name) }
        try images.database.write(locking: [Image.lock(call["id"])]) { rows in
            guard try begin(call, way, rows).disk == "qcow2" else { throw Fault.invalid("The image must be qcow2.") }
            guard try images.image(call["id"], rows)?.isSigned == false else {
                throw ImageSignature.failure("a snapshot of a disk cannot have a signature")
            }
            try expect(upload, for: call["id"], rows)
            try ImageEvents(images: images).record(["image.prepare"], of: call["id"], rows)
        }
        do {
            try withLibrary(of: upload) { try $0.snapshot(disk.id, as: upload.name) }
            let (reader, layout) = try open(upload)
            let found = Found(size: layout.fileSize, virtualSize: reader.size)
            try images.database.write(locking: [Image.lock(call["id"])]) { rows in
                try finish(call["id"], upload, way, found, rows)
                try ImageEvents(images: images).record(["image.upload", "image.activate"], of: call["id"], rows)
            }
        } catch {
            discard(upload)
            throw error
        }
        return .done
    }

    func give(_ range: Range<Int64>, ofSnapshot upload: Upload, to write: (ByteBuffer) throws -> Void) throws {
        try give(range, of: open(upload), to: write)
    }

    /// For many ranges of an image. A snapshot is opened only once.
    func reader(of upload: Upload) throws -> ImageContents.Read {
        let snapshot = try upload.isSnapshot ? open(upload) : nil
        return { range in
            var bytes: [UInt8] = []
            bytes.reserveCapacity(range.count)
            let append: (ByteBuffer) -> Void = { $0.withUnsafeReadableBytes { bytes.append(contentsOf: $0) } }
            if let snapshot {
                try give(range, of: snapshot, to: append)
            } else {
                try give(range, of: upload, to: append)
            }
            guard bytes.count == range.count else { throw Fault(500, "The image's data has another size.") }
            return bytes
        }
    }

    private func give(
        _ range: Range<Int64>, of snapshot: (SnapshotReader, Qcow2Layout), to write: (ByteBuffer) throws -> Void
    ) throws {
        let (reader, layout) = snapshot
        guard range.upperBound <= layout.fileSize else { throw Fault(500, "The image's disk has another size.") }
        for offset in stride(from: range.lowerBound, to: range.upperBound, by: Int(Self.readSize)) {
            let count = Int(min(Self.readSize, range.upperBound - offset))
            var bytes = ByteBuffer()
            try bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { buffer in
                try layout.read(
                    into: UnsafeMutableRawBufferPointer(rebasing: buffer[..<count]), at: offset,
                    disk: reader.read(into:at:))
                return count
            }
            try write(bytes)
        }
    }

    func delete(snapshot upload: Upload) throws { try withLibrary(of: upload) { try $0.deleteSnapshot(upload.name) } }

    private func open(_ upload: Upload) throws -> (SnapshotReader, Qcow2Layout) {
        let reader = try withLibrary(of: upload) { try $0.openSnapshot(upload.name) }
        return (reader, Qcow2Layout(diskSize: reader.size, allocated: reader.allocatedRanges))
    }

    private func withLibrary<Value>(of upload: Upload, _ body: (DiskLibrary) throws -> Value) throws -> Value {
        guard let disks else { throw Fault(500, "This node has no virtual disks.") }
        do { return try body(disks(upload.store)) } catch DiskError.noSpace {
            throw Fault(507, "The store is full.")
        } catch DiskError.unavailable(let detail) {
            throw Fault(503, "The store is unavailable.", detail: detail)
        }
    }
}

extension ImageData.Upload {
    fileprivate static let snapshotPrefix = "image-"

    /// Whether it is the snapshot of a virtual disk, and not a series of objects.
    var isSnapshot: Bool { name.hasPrefix(Self.snapshotPrefix) }
}
