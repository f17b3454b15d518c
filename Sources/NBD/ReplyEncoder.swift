import NIOCore

/// Encodes the reply to one request. A structured reply is always a single chunk.
struct ReplyEncoder: Sendable {
    private enum Chunk: UInt16 {
        case empty = 0
        case data = 1
        case blockStatus = 5
        case error = 32769
    }

    private static let simpleMagic: UInt32 = 0x6744_6698
    private static let structuredMagic: UInt32 = 0x668E_33EF
    private static let isLastChunk: UInt16 = 1
    private static let holeOfZeros: UInt32 = 3

    let cookie: UInt64
    let isStructured: Bool

    func success() -> [ByteBuffer] { [isStructured ? chunk(.empty, length: 0) : simple(error: 0)] }

    func failure(_ error: NBDError) -> [ByteBuffer] {
        guard isStructured else { return [simple(error: error.rawValue)] }
        var bytes = chunk(.error, length: 6)
        bytes.writeMultipleIntegers(error.rawValue, UInt16(0))
        return [bytes]
    }

    /// The parts are passed on without a copy.
    func data(_ parts: [ByteBuffer], of range: Range<Int64>) -> [ByteBuffer] {
        guard isStructured, !range.isEmpty else { return success() + parts }
        var header = chunk(.data, length: 8 + range.count)
        header.writeInteger(range.lowerBound)
        return [header] + parts
    }

    /// - Parameter allocated: at most `NBDLimits.statusRanges`; what follows so many is unknown and left out.
    func blockStatus(of range: Range<Int64>, allocated: [Range<Int64>], onlyFirst: Bool) -> [ByteBuffer] {
        var extents: [(length: Int64, flags: UInt32)] = []
        var covered = range.lowerBound
        for part in allocated {
            if covered < part.lowerBound { extents.append((part.lowerBound - covered, Self.holeOfZeros)) }
            extents.append((Int64(part.count), 0))
            covered = part.upperBound
        }
        if covered < range.upperBound, allocated.count < NBDLimits.statusRanges {
            extents.append((range.upperBound - covered, Self.holeOfZeros))
        }
        let sent = extents.prefix(onlyFirst ? 1 : extents.count)
        var bytes = chunk(.blockStatus, length: 4 + 8 * sent.count)
        bytes.writeInteger(Negotiation.allocationContext)
        for extent in sent { bytes.writeMultipleIntegers(UInt32(extent.length), extent.flags) }
        return [bytes]
    }

    private func simple(error: UInt32) -> ByteBuffer {
        var bytes = ByteBufferAllocator().buffer(capacity: 16)
        bytes.writeMultipleIntegers(Self.simpleMagic, error, cookie)
        return bytes
    }

    private func chunk(_ type: Chunk, length: Int) -> ByteBuffer {
        var bytes = ByteBufferAllocator().buffer(capacity: 32)
        bytes.writeMultipleIntegers(Self.structuredMagic, Self.isLastChunk, type.rawValue, cookie, UInt32(length))
        return bytes
    }
}
