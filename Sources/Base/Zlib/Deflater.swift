import CZlib

/// Compresses a stream piece by piece. It is CPU-bound, so keep large inputs off event loops.
package final class Deflater: @unchecked Sendable {
    // Unchecked: it may pass from one thread to another, but has one user at a time.

    /// How much of the input so far the output must cover.
    package enum Flush {
        case none
        /// All of it, and a raw `Inflater` can start at the next byte of output.
        case full
        /// All of it, and the stream ends.
        case finish
    }

    /// The level that zlib chooses. Levels run from 0, which only stores, to 9.
    package static let defaultLevel: Int32 = -1
    private static let outputStep = 64 << 10

    /// On the heap, because zlib keeps their addresses.
    private let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    private let header = UnsafeMutablePointer<gz_header>.allocate(capacity: 1)

    /// - Parameter modificationTime: for a gzip header, which then names no operating system.
    package init(_ format: ZlibFormat, level: Int32 = defaultLevel, modificationTime: UInt? = nil) {
        stream.initialize(to: z_stream())
        header.initialize(to: gz_header())
        let (memoryLevel, size): (Int32, Int32) = (8, Int32(MemoryLayout<z_stream>.size))
        let status = deflateInit2_(
            stream, level, Z_DEFLATED, format.rawValue, memoryLevel, Z_DEFAULT_STRATEGY, ZLIB_VERSION, size)
        precondition(status == Z_OK, "zlib has no memory for a compressor")
        guard let modificationTime else { return }
        header.pointee.time = modificationTime
        header.pointee.os = 255
        deflateSetHeader(stream, header)
    }

    deinit {
        deflateEnd(stream)
        stream.deallocate()
        header.deallocate()
    }

    /// Returns the next bytes of the compressed stream, which may be none yet.
    package func compress(_ bytes: [UInt8], flush: Flush = .none) -> [UInt8] {
        let mode = flush == .none ? Z_NO_FLUSH : flush == .full ? Z_FULL_FLUSH : Z_FINISH
        var compressed: [UInt8] = []
        bytes.withUnsafeBufferPointer { input in
            stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            stream.pointee.avail_in = UInt32(input.count)
            repeat { compressed += output { deflate(stream, mode) } } while stream.pointee.avail_out == 0
            stream.pointee.next_in = nil
        }
        return compressed
    }

    /// Changes the level after a full flush. Returns the next bytes of the compressed stream.
    package func setLevel(_ level: Int32) -> [UInt8] {
        output { deflateParams(stream, level, Z_DEFAULT_STRATEGY) }
    }

    private func output(of call: () -> Int32) -> [UInt8] {
        withUnsafeTemporaryAllocation(of: UInt8.self, capacity: Self.outputStep) { room in
            stream.pointee.next_out = room.baseAddress
            stream.pointee.avail_out = UInt32(room.count)
            _ = call()
            return Array(room.dropLast(Int(stream.pointee.avail_out)))
        }
    }
}
