internal import CDigest
internal import CISAL

/// A checksum over bytes that go by. It may be taken over several pieces in turn.
package struct RunningChecksum {
    private enum State {
        case crc32(UInt32)
        /// Not inverted, as ISA-L has it.
        case crc32c(UInt32)
        case crc64(UInt64)
        case digest(RunningDigest)
    }

    private var state: State

    package init(_ algorithm: ChecksumAlgorithm) {
        state =
            switch algorithm {
            case .crc32: .crc32(0)
            case .crc32c: .crc32c(.max)
            case .crc64nvme: .crc64(0)
            case .sha1: .digest(RunningDigest(.sha1))
            case .sha256: .digest(RunningDigest(.sha256))
            case .sha512: .digest(RunningDigest(.sha512))
            case .md5: .digest(RunningDigest(.md5))
            }
    }

    /// Takes the next bytes.
    package mutating func update(_ bytes: UnsafeRawBufferPointer) {
        guard let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return }
        switch state {
        case .crc32(let value):
            state = .crc32(crc32_gzip_refl(value, start, UInt64(bytes.count)))
        case .crc32c(var value):
            // ISA-L counts in `int` here and takes a mutable pointer that it only reads.
            for offset in stride(from: 0, to: bytes.count, by: 1 << 30) {
                let count = Int32(min(bytes.count - offset, 1 << 30))
                value = crc32_iscsi(UnsafeMutablePointer(mutating: start + offset), count, value)
            }
            state = .crc32c(value)
        case .crc64(let value):
            state = .crc64(crc64_nvme(value, start, bytes.count))
        case .digest(let digest):
            digest.update(bytes)
        }
    }

    /// The value, highest byte first; the checksum is of no more use after this.
    package func finish() -> [UInt8] {
        switch state {
        case .crc32(let value): Self.bytes(value)
        case .crc32c(let value): Self.bytes(~value)
        case .crc64(let value): Self.bytes(value)
        case .digest(let digest): digest.finish()
        }
    }

    private static func bytes(_ value: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: value.bigEndian) { Array($0) }
    }
}
