internal import CLZ4

/// Compresses and decompresses single blocks in the LZ4 block format.
enum LZ4Block {
    /// Shorter blocks are not worth the attempt.
    static let minimumSize = 512
    /// No block is decompressed to more than this, whatever a record says.
    static let maximumSize = 4 << 20

    private static let sampleSize = 4 << 10

    /// The most that a compressed block may take: compression has to save an eighth.
    static func capacity(for size: Int) -> Int { size - size / 8 }

    /// Returns the compressed length; `nil` if that would exceed `output`.
    static func compress(_ input: UnsafeRawBufferPointer, into output: UnsafeMutableRawBufferPointer) -> Int? {
        guard input.count <= maximumSize, let source = input.baseAddress, let target = output.baseAddress else {
            return nil
        }
        let length = LZ4_compress_default(
            source.assumingMemoryBound(to: CChar.self), target.assumingMemoryBound(to: CChar.self), Int32(input.count),
            Int32(clamping: output.count))
        return length > 0 ? Int(length) : nil
    }

    /// Returns whether `input` is a block that fills `output` exactly. Safe for any input.
    static func decompress(_ input: UnsafeRawBufferPointer, into output: UnsafeMutableRawBufferPointer) -> Bool {
        guard input.count <= maximumSize, output.count <= maximumSize, let source = input.baseAddress,
            let target = output.baseAddress
        else { return false }
        let length = LZ4_decompress_safe(
            source.assumingMemoryBound(to: CChar.self), target.assumingMemoryBound(to: CChar.self), Int32(input.count),
            Int32(output.count))
        return Int(length) == output.count
    }

    /// Guesses from samples whether compression would pay, at a small fraction of its cost.
    static func isPromising(_ bytes: UnsafeRawBufferPointer) -> Bool {
        guard bytes.count >= minimumSize else { return false }
        // Random-looking bytes can still repeat. Only a large block can afford to look for that.
        if looksRandom(bytes) { return bytes.count >= 256 << 10 && sampleShrinks(bytes, at: bytes.count / 2) }
        // Few distinct bytes need not repeat, as in Base64.
        return bytes.count < 4 * sampleSize || sampleShrinks(bytes, at: bytes.count / 8)
            || sampleShrinks(bytes, at: bytes.count / 8 * 5)
    }

    /// Counts the distinct values among 128 bytes from eight places. Random bytes have 101, with a deviation of 4.
    private static func looksRandom(_ bytes: UnsafeRawBufferPointer) -> Bool {
        withUnsafeTemporaryAllocation(byteCount: 256, alignment: 8) { seen in
            seen.initializeMemory(as: UInt8.self, repeating: 0)
            let stride = (bytes.count - 16) / 7
            for run in 0..<8 {
                for index in 0..<16 { seen[Int(bytes[run * stride + index])] = 1 }
            }
            // Adds eight of the flags at a time, and then the eight sums.
            var sums: UInt64 = 0
            for word in 0..<32 { sums &+= seen.load(fromByteOffset: word * 8, as: UInt64.self) }
            return (sums &* 0x0101_0101_0101_0101) >> 56 > 86
        }
    }

    /// A sample has less to refer back to than its block, so half the usual saving is enough.
    private static func sampleShrinks(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Bool {
        withUnsafeTemporaryAllocation(byteCount: sampleSize - sampleSize / 16, alignment: 1) { output in
            compress(bytes.part(offset, sampleSize), into: output) != nil
        }
    }
}
