internal import Glibc
internal import NIOCore
internal import Ring

/// Where the records of one batch are laid out, to be written with one call.
final class BatchBuffer {
    /// Room for the first batch; the next ones get as much as the last one took, and a quarter more.
    private static let usual = 64 << 10

    private let recent: RecentLog
    /// Of the recent log, or `own`.
    private var memory = UnsafeMutableRawBufferPointer(start: nil, count: 0)
    /// For a batch that is too long to be kept.
    private var own: UnsafeMutableRawBufferPointer?
    /// Bytes before the batch, which are on disk already.
    private var lead = 0
    private(set) var count = 0
    private(set) var records = 0
    private var segment: UInt32 = 0
    private var offset: UInt32 = 0
    private var batch: UInt64 = 0

    init(_ recent: RecentLog) {
        self.recent = recent
    }

    deinit {
        own?.deallocate()
    }

    var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(memory).part(lead, count) }

    /// The batch with its lead, and zeros to the end of the last page.
    func pages() -> UnsafeRawBufferPointer {
        let padding = (lead + count).roundedUpToPage - lead - count
        reserve(padding)
        (memory.baseAddress! + lead + count).initializeMemory(as: UInt8.self, repeating: 0, count: padding)
        return UnsafeRawBufferPointer(memory).part(0, lead + count + padding)
    }

    /// The lead of a batch after this one.
    var lastPage: UnsafeRawBufferPointer {
        let end = lead + count
        return UnsafeRawBufferPointer(memory).part(end - end % directAlignment, end % directAlignment)
    }

    /// - Parameter lead: what the write begins with, up to `offset`.
    func begin(segment: UInt32, offset: UInt32, batch: UInt64, lead: UnsafeRawBufferPointer) {
        let length = min(max(Self.usual, count + count / 4) + directAlignment, max(Self.usual, recent.blockSize))
        self.segment = segment
        self.offset = offset
        self.batch = batch
        memory = UnsafeMutableRawBufferPointer(start: nil, count: 0)
        own?.deallocate()
        own = nil
        self.lead = 0
        count = 0
        records = 0
        move(to: length)
        // Where the last batch is before this one it is there already, and others may be reading it.
        if let first = lead.baseAddress, memcmp(memory.baseAddress!, first, lead.count) != 0 {
            memory.copyMemory(from: lead)
        }
        self.lead = lead.count
    }

    /// Adds a record; place, lengths and checksums of `header` are filled in.
    func append(
        _ header: RecordHeader, metadata: UnsafeRawBufferPointer, body: UnsafeRawBufferPointer
    ) -> RecordLocation {
        let length = RecordHeader.recordLength(metadata: metadata.count, body: body.count)
        reserve(length)
        let start = memory.baseAddress! + lead + count
        let content = start + RecordHeader.size
        if metadata.count > 0 { content.copyMemory(from: metadata.baseAddress!, byteCount: metadata.count) }
        if body.count > 0 { (content + metadata.count).copyMemory(from: body.baseAddress!, byteCount: body.count) }
        let used = RecordHeader.size + metadata.count + body.count
        if length > used { (start + used).initializeMemory(as: UInt8.self, repeating: 0, count: length - used) }

        var header = header
        header.segment = segment
        header.offset = offset + UInt32(count)
        header.length = UInt32(length)
        header.batch = batch
        header.batchOffset = UInt32(count)
        header.metadataLength = UInt32(metadata.count)
        header.bodyLength = UInt32(body.count)
        // Over the copy: what is checked is what is written.
        header.metadataChecksum = CRC32C.checksum(UnsafeRawBufferPointer(start: content, count: metadata.count))
        header.bodyChecksum = CRC32C.checksum(
            UnsafeRawBufferPointer(start: content + metadata.count, count: body.count))
        header.encode(to: start)
        count += length
        records += 1
        return header.location
    }

    func append(_ header: RecordHeader, metadata: ByteBuffer, body: ByteBuffer) -> RecordLocation {
        metadata.withUnsafeReadableBytes { metadata in
            body.withUnsafeReadableBytes { append(header, metadata: metadata, body: $0) }
        }
    }

    /// The metadata of a record of this batch; `nil` for an earlier one.
    func metadata(at record: RecordLocation) -> ByteBuffer? {
        guard record.segment == segment, record.offset >= offset else { return nil }
        let start = Int(record.offset - offset)
        return bytes.baseAddress.flatMap { RecordHeader($0 + start, segment: segment, offset: record.offset) }
            .map { ByteBuffer(bytes: bytes.part(start + RecordHeader.size, Int($0.metadataLength))) }
    }

    private func reserve(_ length: Int) {
        let needed = lead + count + length
        guard needed > memory.count else { return }
        // Twice as much, but not so much that it would not be kept for that.
        let double = 2 * (lead + count)
        move(to: max(needed, needed <= recent.blockSize ? min(double, recent.blockSize) : double))
    }

    /// Goes on in a memory of at least `length` bytes.
    private func move(to length: Int) {
        let used = UnsafeRawBufferPointer(memory).part(0, lead + count)
        let room = own == nil ? recent.room(segment: segment, offset: offset, length: length) : nil
        let larger = room ?? .allocate(byteCount: length, alignment: directAlignment)
        larger.copyMemory(from: used)
        own?.deallocate()
        own = room == nil ? larger : nil
        memory = larger
    }
}
