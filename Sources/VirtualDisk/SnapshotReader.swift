import Cryptography
import NIOCore

/// Reads a snapshot with blocking calls, from any number of threads.
package final class SnapshotReader: Sendable {
    package let size: Int64
    private let disk: OpenDisk

    /// Bytes that one call has in flight.
    private static let window = 8 << 20

    init(_ disk: OpenDisk) {
        self.disk = disk
        size = disk.size
    }

    /// The ranges that hold data, in order. Everything else reads as zeros.
    package var allocatedRanges: [Range<Int64>] { disk.allocatedRanges(in: 0..<size) }

    /// Fills the buffer with the bytes from `offset` on.
    package func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws {
        guard offset >= 0, offset <= size - Int64(buffer.count) else {
            throw DiskError.invalid("the range is outside the snapshot")
        }
        var done = 0
        while done < buffer.count {
            let start = offset + Int64(done)
            let range = start..<start + Int64(min(buffer.count - done, Self.window))
            for part in try waitFor({ disk.read(range, then: $0) }) {
                let target = UnsafeMutableRawBufferPointer(rebasing: buffer[done...])
                part.withUnsafeReadableBytes { target.copyMemory(from: $0) }
                done += part.readableBytes
            }
        }
    }

    /// A digest of where a range is stored, computed without reading it.
    ///
    /// Batches never change and their names are never reused, so equal fingerprints imply equal bytes, also after the
    /// other snapshot is gone. Equal bytes can have different fingerprints: compaction moves them.
    package func fingerprint(of range: Range<Int64>) -> [UInt8] {
        var description = ByteBuffer()
        for piece in disk.update({ $0.map.pieces(in: range.clamped(to: 0..<size)) }) {
            description.writeMultipleIntegers(piece.range.lowerBound, piece.range.upperBound, Int64(piece.offset))
            description.write(flag: piece.batch != nil)
            if let batch = piece.batch { description.write(id: batch) }
        }
        return KeyedDigest.sha256.code(of: Array(description.readableBytesView), key: Array("extents".utf8))
    }
}
