internal import NIOCore

/// Turns the bytes of a blob into those of its file, block by block. Does no I/O.
///
/// Blocks that do not look compressible pass through as slices of what came, without a copy.
struct BlobCompressor {
    /// A block is judged by its first chunk if that has this many bytes. Shorter chunks are gathered first.
    private static let shortestSample = 16 << 10

    private let blockSize: Int
    /// The start of a block that will be compressed when it is complete.
    private var gathered = ByteBuffer()
    /// Bytes that have passed through of a block that stays as it is.
    private var passed = 0
    private var scratch: [UInt8] = []
    /// Where each finished block ends in the file.
    private var ends: [Int64] = []
    private var hasCompressed = false

    init(blockSize: Int) { self.blockSize = blockSize }

    /// For `BlobDescription.storedEnds`: empty if the file is the body after all.
    var storedEnds: [Int64] { hasCompressed ? ends : [] }

    /// Returns what is to be appended to the file.
    mutating func add(_ bytes: ByteBuffer) -> [ByteBuffer] {
        var output: [ByteBuffer] = []
        var rest = bytes
        // Begins with the bytes that have passed through since the last output.
        var unchanged = bytes
        func flushUnchanged() {
            let count = unchanged.readableBytes - rest.readableBytes
            if count > 0, let slice = unchanged.readSlice(length: count) { output.append(slice) }
        }
        while rest.readableBytes > 0 {
            let count = min(rest.readableBytes, blockSize - passed - gathered.readableBytes)
            guard let part = rest.getSlice(at: rest.readerIndex, length: count) else { break }
            let isSample = gathered.readableBytes == 0 && count >= min(Self.shortestSample, blockSize)
            if passed > 0 || isSample && !part.withUnsafeReadableBytes(LZ4Block.isPromising) {
                rest.moveReaderIndex(forwardBy: count)
                passed += count
                if passed == blockSize { endPassedBlock() }
                continue
            }
            flushUnchanged()
            rest.moveReaderIndex(forwardBy: count)
            unchanged = rest
            if count == blockSize {
                output.append(encode(part))
            } else {
                gathered.writeImmutableBuffer(part)
                if gathered.readableBytes == blockSize { output.append(encodeGathered()) }
            }
        }
        flushUnchanged()
        return output
    }

    /// Ends the last block, and returns what is left to append.
    mutating func finish() -> ByteBuffer? {
        defer { scratch = [] }
        if passed > 0 { endPassedBlock() }
        return gathered.readableBytes > 0 ? encodeGathered() : nil
    }

    private mutating func endPassedBlock() {
        ends.append((ends.last ?? 0) + Int64(passed))
        passed = 0
    }

    private mutating func encodeGathered() -> ByteBuffer {
        let block = gathered
        gathered = ByteBuffer()
        guard block.withUnsafeReadableBytes(LZ4Block.isPromising) else { return record(block) }
        return encode(block)
    }

    private mutating func encode(_ block: ByteBuffer) -> ByteBuffer {
        let capacity = LZ4Block.capacity(for: block.readableBytes)
        if scratch.count < capacity { scratch = [UInt8](repeating: 0, count: capacity) }
        let length = scratch.withUnsafeMutableBytes { output in
            let output = UnsafeMutableRawBufferPointer(rebasing: output[..<capacity])
            return block.withUnsafeReadableBytes { LZ4Block.compress($0, into: output) }
        }
        guard let length else { return record(block) }
        hasCompressed = true
        return record(ByteBuffer(bytes: scratch[..<length]))
    }

    private mutating func record(_ stored: ByteBuffer) -> ByteBuffer {
        ends.append((ends.last ?? 0) + Int64(stored.readableBytes))
        return stored
    }
}
