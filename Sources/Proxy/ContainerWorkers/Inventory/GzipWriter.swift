import CZlib
import NIOCore

/// Packs what comes in pieces as one gzip stream (RFC 1952).
///
/// Takes the processor long: not for event loops.
final class GzipWriter: @unchecked Sendable {
    // Unchecked: one user at a time, as with `Decompressor`.

    /// On the heap: zlib keeps its address.
    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    private static let piece = 64 << 10

    init() {
        stream.initialize(to: z_stream())
        // The largest window, with a gzip wrapper, and zlib's usual memory.
        let opened = deflateInit2_(
            stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, 31, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
            Int32(MemoryLayout<z_stream>.size))
        precondition(opened == Z_OK, "zlib has no memory for a compressor")
    }

    deinit {
        deflateEnd(stream)
        stream.deallocate()
    }

    /// What is to be written for some more bytes, which may be nothing yet.
    ///
    /// - Parameter isLast: nothing may follow then.
    func pack(_ bytes: [UInt8], isLast: Bool) -> ByteBuffer {
        var output = ByteBuffer()
        bytes.withUnsafeBufferPointer { source in
            stream.pointee.next_in = UnsafeMutablePointer(mutating: source.baseAddress)
            stream.pointee.avail_in = UInt32(source.count)
            var isFull = true
            while isFull {
                output.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.piece) { target in
                    stream.pointee.next_out = target.baseAddress?.assumingMemoryBound(to: UInt8.self)
                    stream.pointee.avail_out = UInt32(Self.piece)
                    deflate(stream, isLast ? Z_FINISH : Z_NO_FLUSH)
                    isFull = stream.pointee.avail_out == 0
                    return Self.piece - Int(stream.pointee.avail_out)
                }
            }
        }
        return output
    }
}
