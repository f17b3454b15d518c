internal import NIOCore

/// Reads a blob whose file has compressed blocks. A block that is stored at its full length is not compressed.
struct CompressedBlob {
    let file: any File
    let description: BlobDescription
    /// Of the original body.
    let length: Int64

    private var blockSize: Int { Int(description.blockSize) }

    /// Reads the lengths of the stored blocks that end a description; `nil` if one is impossible.
    static func storedEnds(_ reader: inout ByteReader, blockSize: UInt32, length: UInt64) -> [Int64]? {
        guard blockSize <= LZ4Block.maximumSize else { return nil }
        var ends: [Int64] = []
        var rest = length
        while let stored = reader.next(UInt32.self) {
            let original = min(rest, UInt64(blockSize))
            guard stored > 0, stored <= original else { return nil }
            rest -= original
            ends.append((ends.last ?? 0) + Int64(stored))
        }
        return ends
    }

    /// Returns a range of the body that is not empty; `nil` if a block that it touches is damaged.
    func read(_ range: Range<Int64>, mayBlock: Bool) throws(DeviceLogError) -> ByteBuffer? {
        let blocks = Int(range.lowerBound) / blockSize...Int(range.upperBound - 1) / blockSize
        let start = extent(of: blocks.lowerBound).lowerBound
        let count = extent(of: blocks.upperBound).upperBound - start
        let stored = try file.readBuffer(at: Int64(start), count: count, mayBlock: mayBlock)
        guard stored.readableBytes == count else { return nil }
        var body = ByteBufferAllocator().buffer(capacity: blocks.reduce(0) { $0 + size(of: $1) })
        for block in blocks {
            let written = body.writeWithUnsafeMutableBytes(minimumWritableBytes: size(of: block)) { output in
                stored.withUnsafeReadableBytes { stored in
                    let extent = extent(of: block)
                    return decode(block, stored.part(extent.lowerBound - start, extent.count), into: output)
                        ? size(of: block) : 0
                }
            }
            guard written > 0 else { return nil }
        }
        return body.getSlice(at: Int(range.lowerBound) - blocks.lowerBound * blockSize, length: range.count)
    }

    /// As `BlobReader.verify`, but `nil` for damage.
    func verify(
        mostAtOnce: @escaping () -> Int, background: BackgroundRead?, advance: (Int) -> Bool
    ) throws(DeviceLogError) -> Bool? {
        let window = FileWindow(
            file, limit: Int(description.storedEnds.last ?? 0), size: 1 << 20, isDirect: true, mostAtOnce: mostAtOnce,
            background: background)
        let output = UnsafeMutableRawBufferPointer.allocate(byteCount: blockSize, alignment: 8)
        defer { output.deallocate() }
        for block in description.storedEnds.indices {
            let extent = extent(of: block)
            let stored: UnsafeRawBufferPointer?
            do { stored = try window.bytes(at: extent.lowerBound, count: extent.count) } catch {
                throw DeviceLogError(error)
            }
            guard let stored, decode(block, stored, into: output) else { return nil }
            // The original size, so that the auditor's pace also limits its CPU time.
            guard advance(size(of: block)) else { return false }
        }
        return true
    }

    /// Where a block is in the file.
    private func extent(of block: Int) -> Range<Int> {
        Int(block == 0 ? 0 : description.storedEnds[block - 1])..<Int(description.storedEnds[block])
    }

    /// Of the original block.
    private func size(of block: Int) -> Int { min(blockSize, Int(length) - block * blockSize) }

    /// Writes the original block to the start of `memory`, and returns whether it is intact.
    private func decode(_ block: Int, _ stored: UnsafeRawBufferPointer, into memory: UnsafeMutableRawBufferPointer)
        -> Bool
    {
        let output = UnsafeMutableRawBufferPointer(rebasing: memory[..<size(of: block)])
        if stored.count == output.count {
            output.copyMemory(from: stored)
        } else if !LZ4Block.decompress(stored, into: output) {
            return false
        }
        return CRC32C.checksum(UnsafeRawBufferPointer(output)) == description.checksums[block]
    }
}
