import DiskImages
import VirtualDisk

/// Volumes as virtual disks in the object store.
struct StoreDriver: VolumeDriver {
    let library: DiskLibrary
    /// For the disks that it creates.
    let keyID: String?

    func create(_ disk: String, size: Int64) throws { try library.create(disk, size: size, keyID: keyID) }

    func create(_ disk: String, size: Int64, fill: (BlockWriter) throws -> Void, progress: Progress) throws {
        try create(disk, size: size)
        let writer = try library.openWriter(disk)
        try fill { try writer.write($0, at: $1) }
        try writer.close()
    }

    func snapshot(_ disk: String, as snapshot: String, progress: Progress) throws {
        try library.snapshot(disk, as: snapshot)
    }

    func clone(_ snapshot: String, as disk: String, size: Int64, progress: Progress) throws {
        try library.clone(snapshot, as: disk, size: size, keyID: keyID)
    }

    func open(_ snapshot: String, progress: Progress) throws -> any BlockSource {
        Source(reader: try library.openSnapshot(snapshot))
    }

    func extend(_ disk: String, to size: Int64) throws { try library.extend(disk, to: size) }
    func fence(_ disk: String) throws { try library.fence(disk) }

    /// False for a snapshot of a disk that the volume had before a restore.
    func revert(_ disk: String, to snapshot: String) throws -> Bool {
        do { try library.revert(disk, to: snapshot) } catch DiskError.invalid { return false }
        return true
    }

    func delete(_ id: String, isSnapshot: Bool) throws {
        try isSnapshot ? library.deleteSnapshot(id) : library.deleteDisk(id)
    }

    private struct Source: BlockSource {
        let reader: SnapshotReader

        var size: Int64 { reader.size }
        func allocatedRanges() -> [Range<Int64>] { reader.allocatedRanges }
        func fingerprint(of range: Range<Int64>) -> [UInt8]? { reader.fingerprint(of: range) }

        func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws {
            try reader.read(into: buffer, at: offset)
        }
    }
}
