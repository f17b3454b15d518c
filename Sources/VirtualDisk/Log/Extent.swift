/// A run of bytes in one region of a disk, and its place in a batch. It takes 12 bytes, as there can be one per block.
struct Extent: Sendable {
    /// The batch, in the map's `BatchTable`.
    let slot: UInt32
    // Two halves, because a UInt64 would pad the struct to 16 bytes.
    private let high: UInt32
    private let low: UInt32

    /// 20 bits of `start`, 20 bits of `length - 1`, 24 bits of `offset`.
    var packed: UInt64 { UInt64(high) << 32 | UInt64(low) }
    /// From the beginning of the region.
    var start: Int { Int(packed >> 44) }
    var length: Int { Int((packed >> 24) & 0xF_FFFF) + 1 }
    var end: Int { start + length }
    /// In the batch.
    var offset: Int { Int(low & 0xFF_FFFF) }

    init(slot: UInt32, packed: UInt64) {
        self.slot = slot
        high = UInt32(packed >> 32)
        low = UInt32(truncatingIfNeeded: packed)
    }

    init(_ range: Range<Int>, slot: UInt32, offset: Int) {
        let (start, last) = (UInt64(range.lowerBound), UInt64(range.count - 1))
        let place: UInt64 = start << 20 | last
        self.init(slot: slot, packed: place << 24 | UInt64(offset))
    }

    func part(_ range: Range<Int>) -> Extent { Extent(range, slot: slot, offset: offset + range.lowerBound - start) }
}

/// A run of bytes of a disk, and where they are stored.
struct Piece: Equatable, Sendable {
    var range: Range<Int64>
    /// `nil` for a hole, which reads as zeros.
    var batch: ObjectID?
    /// In the batch.
    var offset = 0

    /// Whether both pieces take the bytes that they have in common from the same place.
    func agrees(with other: Piece) -> Bool {
        guard batch == other.batch else { return false }
        return batch == nil || Int64(other.offset - offset) == other.range.lowerBound - range.lowerBound
    }
}
