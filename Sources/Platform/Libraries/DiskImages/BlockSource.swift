/// The contents of a disk that do not change while they are read. Calls block, and may come from several threads.
package protocol BlockSource: Sendable {
    /// In bytes.
    var size: Int64 { get }
    /// In ascending order. Everything else reads as zeros.
    func allocatedRanges() throws -> [Range<Int64>]
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws
    /// Identifies the contents of a range without reading them: equal fingerprints mean equal bytes, also across
    /// sources. `nil` if the source cannot tell.
    func fingerprint(of range: Range<Int64>) -> [UInt8]?
}

/// Writes into a new disk, which reads as zeros until then.
package typealias BlockWriter = (_ bytes: UnsafeRawBufferPointer, _ offset: Int64) throws -> Void

/// Reports the part of long work that is done, from 0 to 1. It throws to cancel the work.
package typealias Progress = (_ fraction: Double) throws -> Void

extension BlockSource {
    /// Copies everything but zeros to a new disk.
    package func copy(to write: BlockWriter, progress: Progress) throws {
        let pieceSize: Int64 = 4 << 20
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Int(pieceSize), alignment: 4096)
        defer { buffer.deallocate() }
        for range in try allocatedRanges() {
            for offset in stride(from: range.lowerBound, to: range.upperBound, by: Int(pieceSize)) {
                try progress(Double(offset) / Double(size))
                let piece = UnsafeMutableRawBufferPointer(
                    rebasing: buffer[..<Int(min(pieceSize, range.upperBound - offset))])
                try read(into: piece, at: offset)
                try UnsafeRawBufferPointer(piece).writeSparsely(at: offset, to: write)
            }
        }
    }
}
