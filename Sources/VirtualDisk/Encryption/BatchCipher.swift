import CCrypto
import Cryptography
import NIOCore

/// AES-256-GCM for the data of one batch, in blocks that can be read and authenticated alone.
///
/// The key depends on the batch's name and the nonce on the block's number, so no block can take another's place.
struct BatchCipher: Sendable {
    private let key: [UInt8]
    private let salt: UInt64

    private static let blockBytes = 4096
    private static let saltBytes = 8
    private static let tagBytes = 16
    private static let storedBlockBytes = saltBytes + blockBytes + tagBytes
    /// No block spans two of the store's chunks, because its read would fetch both.
    private static let blocksPerChunk = ReadPlan.chunkBytes / storedBlockBytes
    static let dataBytesPerChunk = blocksPerChunk * blockBytes
    /// Fetched once: an implicit fetch costs as much as a block.
    nonisolated(unsafe) private static let algorithm = EVP_CIPHER_fetch(nil, "AES-256-GCM", nil)

    init(dataKey: [UInt8], batch: ObjectID, salt: UInt64) {
        var name = ByteBuffer()
        name.write(id: batch)
        key = name.withUnsafeReadableBytes { MessageAuthenticator(key: dataKey).code($0) }
        self.salt = salt
    }

    /// The part of the object that holds a range of the data, which must not be empty.
    static func storedRange(of range: Range<Int>) -> Range<Int> {
        let blocks = blocks(of: range)
        return offset(of: blocks.lowerBound)..<offset(of: blocks.upperBound - 1) + storedBlockBytes
    }

    /// One buffer for each chunk, with the same bytes each time, so that an upload can be repeated. `nil` if libcrypto
    /// fails.
    func encrypt(_ data: ByteBuffer) -> [ByteBuffer]? {
        var chunks: [ByteBuffer] = []
        for start in stride(from: 0, to: data.readableBytes, by: Self.dataBytesPerChunk) {
            let range = start..<min(start + Self.dataBytesPerChunk, data.readableBytes)
            guard var chunk = encrypt(range, of: data) else { return nil }
            if range.upperBound < data.readableBytes {
                chunk.writeRepeatingByte(0, count: ReadPlan.chunkBytes - chunk.readableBytes)
            }
            chunks.append(chunk)
        }
        return chunks
    }

    private func encrypt(_ range: Range<Int>, of data: ByteBuffer) -> ByteBuffer? {
        let place = Self.storedRange(of: range)
        return transform(data, toCount: place.count, encrypts: true) { context, input, output in
            Self.blocks(of: range).allSatisfy { number in
                let block = output + (Self.offset(of: number) - place.lowerBound)
                let body = block + Self.saltBytes
                UnsafeMutableRawPointer(block).storeBytes(of: salt, as: UInt64.self)
                var source = input + number * Self.blockBytes
                let rest = range.upperBound - number * Self.blockBytes
                if rest < Self.blockBytes {
                    body.update(from: source, count: rest)
                    (body + rest).update(repeating: 0, count: Self.blockBytes - rest)
                    source = UnsafePointer(body)
                }
                let tag = body + Self.blockBytes
                var length: Int32 = 0
                return Self.process(block: number, salt: salt, from: source, to: body, context)
                    && EVP_CipherFinal_ex(context, tag, &length) == 1
                    && EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, Int32(Self.tagBytes), tag) == 1
            }
        }
    }

    /// A range of the data, from the bytes of its `storedRange`. `nil` if they have been altered.
    func decrypt(_ range: Range<Int>, from stored: ByteBuffer) -> ByteBuffer? {
        let blocks = Self.blocks(of: range)
        let place = Self.storedRange(of: range)
        guard stored.readableBytes == place.count else { return nil }
        let data = transform(stored, toCount: blocks.count * Self.blockBytes, encrypts: false) {
            context, input, output in
            blocks.allSatisfy { number in
                let block = input + (Self.offset(of: number) - place.lowerBound)
                let body = block + Self.saltBytes
                let salt = UnsafeRawPointer(block).loadUnaligned(as: UInt64.self)
                let tag = UnsafeMutableRawPointer(mutating: body + Self.blockBytes)
                let target = output + (number - blocks.lowerBound) * Self.blockBytes
                var length: Int32 = 0
                return Self.process(block: number, salt: salt, from: body, to: target, context)
                    && EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(Self.tagBytes), tag) == 1
                    && EVP_CipherFinal_ex(context, target, &length) == 1
            }
        }
        return data?.getSlice(at: range.lowerBound % Self.blockBytes, length: range.count)
    }

    private static func blocks(of range: Range<Int>) -> Range<Int> {
        range.lowerBound / blockBytes..<(range.upperBound + blockBytes - 1) / blockBytes
    }

    private static func offset(of block: Int) -> Int {
        block / blocksPerChunk * ReadPlan.chunkBytes + block % blocksPerChunk * storedBlockBytes
    }

    private static func process(
        block number: Int, salt: UInt64, from input: UnsafePointer<UInt8>, to output: UnsafeMutablePointer<UInt8>,
        _ context: OpaquePointer
    ) -> Bool {
        let hasBegun = withUnsafeBytes(of: (salt, UInt32(number).bigEndian)) { nonce in
            EVP_CipherInit_ex2(context, nil, nil, nonce.baseAddress?.assumingMemoryBound(to: UInt8.self), -1, nil) == 1
        }
        var length: Int32 = 0
        return hasBegun && EVP_CipherUpdate(context, output, &length, input, Int32(blockBytes)) == 1
    }

    /// Has `fill` write a new buffer, with a context that has the key. `nil` if it returns false.
    private func transform(
        _ source: ByteBuffer, toCount count: Int, encrypts: Bool,
        _ fill: (OpaquePointer, UnsafePointer<UInt8>, UnsafeMutablePointer<UInt8>) -> Bool
    ) -> ByteBuffer? {
        guard let context = EVP_CIPHER_CTX_new() else { return nil }
        defer { EVP_CIPHER_CTX_free(context) }
        guard EVP_CipherInit_ex2(context, Self.algorithm, key, nil, encrypts ? 1 : 0, nil) == 1 else { return nil }
        var result = ByteBufferAllocator().buffer(capacity: count)
        result.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { output in
            source.withUnsafeReadableBytes { input in
                guard let input = input.baseAddress?.assumingMemoryBound(to: UInt8.self),
                    let output = output.baseAddress?.assumingMemoryBound(to: UInt8.self)
                else { return 0 }
                return fill(context, input, output) ? count : 0
            }
        }
        return result.readableBytes == count ? result : nil
    }
}
