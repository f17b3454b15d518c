import NIOCore

/// The end of a batch object, which says where its data belongs. The data comes first, so that it stays aligned.
struct BatchIndex: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        var range: Range<Int64>
        /// Otherwise the range has the next bytes of the batch's data.
        var isZero: Bool
    }

    /// In the order in which they apply.
    private(set) var entries: [Entry] = []

    static let maximumEntries = 2048
    static let maximumDataBytes = 1 << 24
    /// Reading this much from the end of a batch always yields its whole index.
    static let maximumBytes = maximumEntries * entryBytes + lengthBytes + 8
    private static let entryBytes = 17
    private static let lengthBytes = 4

    var dataBytes: Int { entries.reduce(0) { $0 + ($1.isZero ? 0 : $1.range.count) } }

    init() {}

    mutating func append(_ range: Range<Int64>, isZero: Bool) {
        if let last = entries.last, last.isZero == isZero, last.range.upperBound == range.lowerBound {
            entries[entries.count - 1].range = last.range.lowerBound..<range.upperBound
        } else {
            entries.append(Entry(range: range, isZero: isZero))
        }
    }

    func encoded() -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.write(magic: .batch)
        for entry in entries {
            bytes.writeMultipleIntegers(entry.range.lowerBound, Int64(entry.range.count))
            bytes.write(flag: entry.isZero)
        }
        bytes.write(count: entries.count)
        return bytes
    }

    /// - Parameter tail: the last bytes of a batch, at least its whole index.
    init(tail: ByteBuffer, name: String) throws {
        let end = tail.writerIndex - Self.lengthBytes
        guard let count = tail.getInteger(at: end, as: UInt32.self).map({ Int($0) }), count <= Self.maximumEntries,
            case let length = 8 + count * Self.entryBytes, let index = tail.getSlice(at: end - length, length: length)
        else { throw DiskError.corrupt("\(name) has no index") }
        var reader = try FieldReader(index, .batch, name: name)
        for _ in 0..<count {
            let (start, length) = (try reader.size(), try reader.size())
            try reader.require(length > 0 && start + length <= DiskLimits.maximumDiskSize)
            entries.append(Entry(range: start..<start + length, isZero: try reader.flag()))
        }
        try reader.require(dataBytes <= Self.maximumDataBytes)
    }
}
