/// Walks the records of one segment by their headers, and finds its way again behind damage.
final class SegmentScanner {
    /// The most bytes that records and batches take.
    struct Longest {
        var record: Int
        var batch: Int
    }

    enum Event: Equatable {
        case record(RecordHeader)
        /// Bytes between two records, or before the known end, that are no record.
        case damage(from: UInt32, to: UInt32)
        /// Nothing more; `offset` is behind the last record.
        case end
    }

    private static let windowSize = 256 << 10
    /// When the whole segment is read from the disk, past the page cache.
    private static let directWindowSize = 1 << 20
    /// The least that a disk writes as a whole.
    private static let sector = 512
    /// So many bytes that are not zero are not in a sector by chance.
    private static let tellingBytes = 4

    let segment: UInt32
    private let window: FileWindow
    private let limit: UInt32
    private let isLimitKnown: Bool
    private let longest: Longest?
    /// Where the next record is expected.
    private(set) var offset: UInt32
    /// Records of earlier batches are leftovers of a write that failed.
    var minimumBatch: UInt64

    /// - Parameters:
    ///   - end: behind the last record, when the following segment tells it.
    ///   - isDirect: past the page cache; what the disk cannot read is damage then, and no error.
    ///   - mostAtOnce: bytes to read at a time, asked each time; more where a record is longer.
    ///   - background: lets the disk read ahead when `isDirect`.
    ///   - longest: lets the end be found without reading all that is behind it.
    init(
        segment: UInt32, file: any File, from offset: UInt32, end: UInt32?, minimumBatch: UInt64,
        isDirect: Bool = false, mostAtOnce: @escaping () -> Int = { .max }, background: BackgroundRead? = nil,
        longest: Longest? = nil, windowSize: Int? = nil
    ) throws(FileError) {
        self.segment = segment
        self.offset = offset
        self.minimumBatch = minimumBatch
        let length = UInt32(clamping: try file.length())
        limit = min(end ?? length, length)
        isLimitKnown = end != nil
        self.longest = longest
        window = FileWindow(
            file, limit: Int(limit), size: windowSize ?? (isDirect ? Self.directWindowSize : Self.windowSize), isDirect: isDirect,
            mostAtOnce: mostAtOnce, background: background)
    }

    func next() throws(FileError) -> Event {
        if let header = try header(at: offset) {
            offset = header.end
            minimumBatch = max(minimumBatch, header.batch)
            return .record(header)
        }
        let start = offset
        guard start < limit else { return .end }
        if let found = try resynchronise() {
            offset = found
            return .damage(from: start, to: found)
        }
        guard isLimitKnown else { return .end }
        offset = limit
        return .damage(from: start, to: limit)
    }

    /// Reads the rest of a record whose header is at the end of the window.
    func prefetch(_ header: RecordHeader) throws(FileError) {
        _ = try window.bytes(at: Int(header.offset), count: Int(header.length))
    }

    /// Metadata and body of a record, when they verify; valid until the next call.
    func content(of header: RecordHeader) throws(FileError) -> UnsafeRawBufferPointer? {
        let count = Int(header.metadataLength) + Int(header.bodyLength)
        guard let bytes = try window.bytes(at: Int(header.offset) + RecordHeader.size, count: count),
            header.verifies(content: bytes)
        else { return nil }
        return bytes
    }

    /// Whether a record was written here of which one bit has changed since. A write that was cut off lacks whole sectors, and looks different.
    func hasChangedBit(at offset: UInt32) throws(FileError) -> Bool {
        guard let header = try header(at: offset) else {
            guard var block = try window.bytes(at: Int(offset), count: RecordHeader.size).map({ [UInt8]($0) }) else {
                return false
            }
            return block.withUnsafeMutableBytes { block in
                let summed = UnsafeRawBufferPointer(block).part(0, RecordHeader.size - 4)
                let checksum = UnsafeRawPointer(block.baseAddress!).get(UInt32.self, at: summed.count)
                guard let bit = CRC32C.changedBit(in: summed, checksum: checksum) else { return false }
                block[bit / 8] ^= 1 << UInt8(bit % 8)
                // It may be what the file held before.
                guard let header = RecordHeader(block.baseAddress!, segment: segment, offset: offset) else {
                    return false
                }
                // A sector in which a batch only begins may have the beginning of another header for this place.
                let isApart = (Int(offset) + bit / 8) / Self.sector < (Int(offset) + summed.count) / Self.sector
                return header.batch >= minimumBatch && !(isApart && header.batchOffset == 0)
            }
        }
        let metadata = Int(header.metadataLength)
        let body = Int(header.bodyLength)
        guard let bytes = try window.bytes(at: Int(offset) + RecordHeader.size, count: metadata + body) else {
            return false
        }
        let damaged = [(0, metadata, header.metadataChecksum), (metadata, body, header.bodyChecksum)].filter {
            CRC32C.checksum(bytes.part($0, $1)) != $2
        }
        guard damaged.count == 1, let (start, count, checksum) = damaged.first,
            let bit = CRC32C.changedBit(in: bytes.part(start, count), checksum: checksum), bit < count * 8
        else { return false }
        // In a long body one bit explains a torn write by chance too often.
        if header.hasPackedBody, start == metadata, !PackedBody.mayHaveChanged(byte: bit / 8, in: bytes.part(start, count), length: header.bodyTotal) {
            return false
        }
        return try isWritten(sectorOf: Int(offset) + RecordHeader.size + start + bit / 8, in: header)
    }

    /// Whether the sector with a byte of a record has enough of the write in it. Where it has only the record's last bytes, or nothing but zeros,
    /// what it held before may be the same but for one bit, and a write that was cut off is the likelier story by far.
    private func isWritten(sectorOf place: Int, in record: RecordHeader) throws(FileError) -> Bool {
        let first = place / Self.sector * Self.sector
        let sector = first..<first + Self.sector
        if sector.contains(Int(record.end)), try header(at: record.end) != nil { return true }
        let contentEnd = Int(record.offset) + RecordHeader.size + Int(record.metadataLength) + Int(record.bodyLength)
        let part = sector.clamped(to: Int(record.offset)..<contentEnd)
        let bytes = try window.bytes(at: part.lowerBound, count: part.count)
        return bytes?.count { $0 != 0 } ?? 0 >= (part == sector ? 1 : Self.tellingBytes)
    }

    private func header(at offset: UInt32) throws(FileError) -> RecordHeader? {
        guard let bytes = try window.bytes(at: Int(offset), count: RecordHeader.size),
            let header = RecordHeader(bytes.baseAddress!, segment: segment, offset: offset),
            header.batch >= minimumBatch, Int(offset) + Int(header.length) <= Int(limit)
        else { return nil }
        return header
    }

    /// The next place with an intact header.
    ///
    /// Where the end is not known and no record follows within a batch, this is the end, and the rest of the file is what it was made of. A hole
    /// that the disk left there passes for the end only if less than its length was written behind it: some places further on are looked at.
    private func resynchronise() throws(FileError) -> UInt32? {
        let start = Int(offset) + 8
        guard let longest, !isLimitKnown else { return try search(from: start, to: Int(limit)) }
        let horizon = start + longest.batch.roundedUpToPage
        if let found = try search(from: start, to: horizon) { return found }
        var distance = longest.batch.roundedUpToPage
        while horizon + distance < Int(limit) {
            let place = horizon + distance
            if try search(from: place, to: place + longest.record) != nil {
                return try search(from: horizon, to: Int(limit))
            }
            distance *= 2
        }
        return nil
    }

    /// The first intact header that begins in a range; records begin at multiples of 8.
    private func search(from start: Int, to end: Int) throws(FileError) -> UInt32? {
        var place = start
        let end = min(end, Int(limit))
        while place < end, place + RecordHeader.size <= Int(limit) {
            let count = min(Self.windowSize / 2, end - place)
            guard let bytes = try window.bytes(at: place, count: count), let start = bytes.baseAddress else {
                return nil
            }
            var index = 0
            while index + 8 <= count {
                if start.get(UInt32.self, at: index) == RecordHeader.magic {
                    // Reading the header may move the window.
                    if try header(at: UInt32(place + index)) != nil { return UInt32(place + index) }
                    break
                }
                index += 8
            }
            place += index + 8 <= count ? index + 8 : max(index, 8)
        }
        return nil
    }
}
