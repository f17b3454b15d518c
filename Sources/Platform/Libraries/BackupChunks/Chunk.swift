import CCrypto
import CLZ4
import Encoding

/// The SHA-256 of a chunk's uncompressed bytes, which is also its name.
package struct ChunkHash: Hashable, Comparable, Sendable {
    package static let length = 32
    /// Enough for marking live chunks: a collision only keeps garbage.
    package let prefix: UInt64
    /// Not an array, because a catalog holds millions.
    private let second, third, fourth: UInt64

    /// Takes `length` bytes.
    package init(bytes: some Collection<UInt8>) {
        var rest = bytes.makeIterator()
        func word() -> UInt64 { (0..<8).reduce(0) { word, _ in word << 8 | UInt64(rest.next() ?? 0) } }
        prefix = word()
        second = word()
        third = word()
        fourth = word()
    }

    package init(of contents: [UInt8]) {
        var digest = [UInt8](repeating: 0, count: Self.length)
        SHA256(contents, contents.count, &digest)
        self.init(bytes: digest)
    }

    package init?(hex: String) {
        guard let bytes = ByteText.bytes(hex: hex.utf8), bytes.count == Self.length else { return nil }
        self.init(bytes: bytes)
    }

    package var hex: String { String(decoding: ByteText.hex(bytes), as: UTF8.self) }

    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(Self.length)
        for word in [prefix, second, third, fourth] { withUnsafeBytes(of: word.bigEndian) { bytes += $0 } }
        return bytes
    }

    package static func < (left: Self, right: Self) -> Bool {
        (left.prefix, left.second, left.third, left.fourth) < (right.prefix, right.second, right.third, right.fourth)
    }
}

/// The stored form of up to 1 MiB: a version, a codec, and the bytes. See Documentation/formats/volume-backup.md.
package enum Chunk {
    package static let size = 1 << 20
    private static let version: UInt8 = 1
    private static let headerLength = 2

    private enum Codec: UInt8 {
        case none, lz4
    }

    package static func encode(_ contents: [UInt8]) -> [UInt8] {
        var result = [UInt8](repeating: version, count: headerLength + contents.count)
        // With no more room than the input, LZ4 gives up on what it cannot shrink.
        let length = result.withUnsafeMutableBytes { output in
            contents.withUnsafeBytes { input in
                LZ4_compress_default(
                    input.baseAddress?.assumingMemoryBound(to: CChar.self),
                    output.baseAddress?.advanced(by: headerLength).assumingMemoryBound(to: CChar.self),
                    Int32(input.count), Int32(input.count))
            }
        }
        result[1] = (length > 0 ? Codec.lz4 : .none).rawValue
        if length > 0 {
            result.removeLast(contents.count - Int(length))
        } else {
            result.replaceSubrange(headerLength..., with: contents)
        }
        return result
    }

    /// Throws unless the contents have the expected hash.
    package static func decode(_ stored: [UInt8], expecting hash: ChunkHash) throws -> [UInt8] {
        guard let contents = contents(of: stored), ChunkHash(of: contents) == hash else {
            throw BackupError.damaged("Chunk \(hash.hex) of the backup is damaged.")
        }
        return contents
    }

    private static func contents(of stored: [UInt8]) -> [UInt8]? {
        guard (headerLength + 1...headerLength + size).contains(stored.count), stored[0] == version,
            let codec = Codec(rawValue: stored[1])
        else { return nil }
        guard codec == .lz4 else { return Array(stored[headerLength...]) }
        var result = [UInt8](repeating: 0, count: size)
        let length = result.withUnsafeMutableBytes { output in
            stored.withUnsafeBytes { input in
                LZ4_decompress_safe(
                    input.baseAddress?.advanced(by: headerLength).assumingMemoryBound(to: CChar.self),
                    output.baseAddress?.assumingMemoryBound(to: CChar.self), Int32(input.count - headerLength),
                    Int32(size))
            }
        }
        guard length > 0 else { return nil }
        result.removeLast(size - Int(length))
        return result
    }
}
