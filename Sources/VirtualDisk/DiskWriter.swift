import NIOCore

/// Writes a disk from one thread, for image conversion and restores. Uploads run while the caller goes on.
///
/// It has no thread or timer. Dropping it without `close` loses the writes that were not flushed, like a crash.
package final class DiskWriter {
    private let session: DiskSession
    private let limits: DiskLimits
    private var bytesSinceMaintenance = 0

    init(_ session: DiskSession, limits: DiskLimits) {
        self.session = session
        self.limits = limits
    }

    package var size: Int64 { session.disk.size }

    /// Writes any number of bytes at any offset. They are durable after `flush` or `close`.
    package func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws {
        guard offset >= 0, offset <= size - Int64(bytes.count) else {
            throw DiskError.invalid("the range is outside the disk")
        }
        for start in stride(from: 0, to: bytes.count, by: limits.batchBytes) {
            let part = ByteBuffer(bytes: UnsafeRawBufferPointer(rebasing: bytes[start...].prefix(limits.batchBytes)))
            try waitFor { session.disk.write(part, at: offset + Int64(start), then: $0) }
            bytesSinceMaintenance += part.readableBytes
            if bytesSinceMaintenance >= 32 * limits.batchBytes {
                bytesSinceMaintenance = 0
                _ = try session.maintain()
            }
        }
    }

    /// Makes a range read as zeros and frees its space.
    package func zero(_ range: Range<Int64>) throws { try waitFor { session.disk.zero(range, then: $0) } }

    /// Makes everything written so far durable.
    package func flush() throws { try session.flush() }

    /// Flushes. The writer cannot be used afterwards.
    package func close() throws { try session.close() }
}
