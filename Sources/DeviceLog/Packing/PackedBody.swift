internal import NIOCore

/// A streamed body in the form that its record holds: a table of block checksums, then its bytes.
///
/// The table lets a reader verify a range without reading the rest. `Documentation/formats/device-log.md` has the layout.
package struct PackedBody: Sendable {
    let stored: ByteBuffer
    /// Of the body alone.
    let length: Int

    init(_ chunks: [ByteBuffer], blockSize: Int) {
        length = chunks.reduce(0) { $0 + $1.readableBytes }
        let blocks = (length + blockSize - 1) / blockSize
        let table = Self.tableLength(blocks: blocks)
        var stored = ByteBufferAllocator().buffer(capacity: table + length)
        stored.writeRepeatingByte(0, count: table)
        for chunk in chunks { stored.writeImmutableBuffer(chunk) }
        stored.withUnsafeMutableReadableBytes { [length] memory in
            guard let start = memory.baseAddress else { return }
            let bytes = UnsafeRawBufferPointer(memory)
            start.put(UInt32(blockSize), at: 0)
            for block in 0..<blocks {
                let offset = block * blockSize
                start.put(
                    CRC32C.checksum(bytes.part(table + offset, min(blockSize, length - offset))), at: 4 + 4 * block)
            }
            start.put(CRC32C.checksum(bytes.part(0, table - 4)), at: table - 4)
        }
        self.stored = stored
    }

    static func tableLength(blocks: Int) -> Int { 8 + 4 * blocks }

    /// Reads a table; `nil` unless it is intact and fits a body of this length.
    static func description(_ table: UnsafeRawBufferPointer, length: UInt64) -> BlobDescription? {
        guard table.count >= tableLength(blocks: 0), let start = table.baseAddress,
            CRC32C.checksum(table.part(0, table.count - 4)) == start.get(UInt32.self, at: table.count - 4),
            case let size = start.get(UInt32.self, at: 0), size > 0,
            case let blocks = Int((length + UInt64(size) - 1) / UInt64(size)),
            table.count == tableLength(blocks: blocks)
        else { return nil }
        let checksums = (0..<blocks).map { start.get(UInt32.self, at: 4 + 4 * $0) }
        return BlobDescription(id: 0, blockSize: size, checksums: checksums)
    }

    /// Whether the block checksums of a damaged body agree that the damage is all in this byte.
    static func mayHaveChanged(byte: Int, in stored: UnsafeRawBufferPointer, length: UInt64) -> Bool {
        guard length < stored.count else { return false }
        let start = stored.count - Int(length)
        guard let table = description(stored.part(0, start), length: length) else { return byte < start }
        let size = Int(table.blockSize)
        let damaged = table.checksums.indices.filter {
            CRC32C.checksum(stored.part(start + $0 * size, min(size, Int(length) - $0 * size))) != table.checksums[$0]
        }
        return byte >= start && damaged == [(byte - start) / size]
    }
}

extension RecordHeader {
    /// Whether the record holds its body in the form of `PackedBody`.
    var hasPackedBody: Bool { kind == .put && flags & Self.flagPacked != 0 }
}

extension BatchBuffer {
    func append(_ header: RecordHeader, metadata: ByteBuffer, packed body: PackedBody) -> RecordLocation {
        var header = header
        header.bodyTotal = UInt64(body.length)
        header.flags |= RecordHeader.flagPacked
        return append(header, metadata: metadata, body: body.stored)
    }
}
