import CZlib

/// Decompresses a stream into the caller's buffers, so that the caller limits the memory that it takes.
package final class Inflater {
    /// On the heap, because zlib keeps its address.
    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)

    package init(_ format: ZlibFormat) {
        stream.initialize(to: z_stream())
        let status = inflateInit2_(stream, format.rawValue, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
        precondition(status == Z_OK, "zlib has no memory for a decompressor")
    }

    deinit {
        inflateEnd(stream)
        stream.deallocate()
    }

    /// Decompresses a whole stream. Returns `nil` if it is damaged or does not hold exactly `size` bytes.
    package static func decompress(_ input: ArraySlice<UInt8>, _ format: ZlibFormat, size: Int) -> [UInt8]? {
        var output = [UInt8](repeating: 0, count: size + 1)
        let step = input.withUnsafeBytes { source in
            output.withUnsafeMutableBytes { Inflater(format).decompress(source, into: $0) }
        }
        output.removeLast()
        return step.state == .ended && step.written == size ? output : nil
    }

    /// Begins another stream.
    package func restart() { inflateReset(stream) }

    /// Continues until the source is used up, the target is full or the stream ends.
    package func decompress(
        _ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer
    ) -> DecompressionStep {
        let (length, room) = (UInt32(clamping: source.count), UInt32(clamping: target.count))
        stream.pointee.next_in = UnsafeMutablePointer(mutating: source.baseAddress?.assumingMemoryBound(to: UInt8.self))
        stream.pointee.avail_in = length
        stream.pointee.next_out = target.baseAddress?.assumingMemoryBound(to: UInt8.self)
        stream.pointee.avail_out = room
        let status = inflate(stream, Z_NO_FLUSH)
        // Z_BUF_ERROR only says that there was no progress.
        return DecompressionStep(
            state: status == Z_STREAM_END ? .ended : status == Z_OK || status == Z_BUF_ERROR ? .unfinished : .failed,
            taken: Int(length - stream.pointee.avail_in), written: Int(room - stream.pointee.avail_out))
    }
}

/// The result of one call to a decompressor.
package struct DecompressionStep {
    package enum State { case unfinished, ended, failed }

    package let state: State
    /// Bytes of the source.
    package let taken: Int
    /// Bytes of the target.
    package let written: Int

    package init(state: State, taken: Int, written: Int) {
        self.state = state
        self.taken = taken
        self.written = written
    }
}
