internal import Glibc
internal import NIOCore

extension RecordReader {
    /// Opens the body of a record that has a `PackedBody`.
    ///
    /// - Parameter isLive: whether the segment has live records, and so cannot have been recycled yet.
    func openPacked(
        _ header: RecordHeader, mayBlock: Bool, isLive: () -> Bool, reportDamage: @escaping @Sendable () -> Void
    ) throws(DeviceLogError) -> BlobReader {
        guard header.bodyTotal < header.bodyLength else { throw .corrupt }
        let tableLength = Int(header.bodyLength) - Int(header.bodyTotal)
        let start = Int64(header.offset) + Int64(RecordHeader.size) + Int64(header.metadataLength)
        let pinned: PinnedSegment
        do { pinned = try PinnedSegment(header.segment, of: files, recent) } catch {
            throw error.errno == ENOENT ? .corrupt : DeviceLogError(error)
        }
        guard isLive() else { throw .corrupt }
        let table = try SegmentPart(pinned, start: start).readBuffer(at: 0, count: tableLength, mayBlock: mayBlock)
        guard let description = table.withUnsafeReadableBytes({ PackedBody.description($0, length: header.bodyTotal) })
        else { throw .corrupt }
        return BlobReader(
            length: Int64(header.bodyTotal), file: SegmentPart(pinned, start: start + Int64(tableLength)),
            description: description, reportDamage: reportDamage)
    }
}

extension BlobReader {
    /// Whether the body is in its record, and has no file of its own.
    package var isPacked: Bool { description.id == 0 }
}

/// An open segment whose file is not written again as a spare while this exists.
private final class PinnedSegment: Sendable {
    let number: UInt32
    let file: any File
    let recent: RecentLog
    private let files: SegmentFiles

    init(_ number: UInt32, of files: SegmentFiles, _ recent: RecentLog) throws(FileError) {
        file = try files.file(number)
        (self.number, self.files, self.recent) = (number, files, recent)
        files.changeReaders(of: number, by: 1)
    }

    deinit { files.changeReaders(of: number, by: -1) }
}

/// A segment from an offset on, as a read-only file.
private final class SegmentPart: File {
    private let segment: PinnedSegment
    private let start: Int64

    init(_ segment: PinnedSegment, start: Int64) { (self.segment, self.start) = (segment, start) }

    func length() throws(FileError) -> Int64 { try segment.file.length() - start }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int {
        try segment.file.read(into: buffer, at: start + offset)
    }

    func readIfCached(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(FileError) -> Int? {
        if segment.recent.read(segment: segment.number, offset: Int(start + offset), into: buffer) {
            return buffer.count
        }
        return try segment.file.readIfCached(into: buffer, at: start + offset)
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(FileError) { throw FileError(errno: EBADF) }
    func allocate(at offset: Int64, count: Int64) throws(FileError) { throw FileError(errno: EBADF) }
    func sync() throws(FileError) { throw FileError(errno: EBADF) }
}
