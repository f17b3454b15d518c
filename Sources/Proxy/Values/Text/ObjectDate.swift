internal import HTTPServer
package import StorageWire

/// The date of an object, a part, an upload or a bucket, as one response shows it and compares conditions with it.
///
/// It is rounded down, and a time in the future is replaced by the present (RFC 9110 8.8.2.1). Such a time comes from
/// a clock that is ahead, or from a write that had to be ordered after one.
package struct ObjectDate: Sendable {
    /// In units of 10 microseconds since 1970.
    package let ticks: UInt64
    private let writtenSeconds: Int64

    /// - Parameter now: by the clock of the response's `Date`, and read before that is.
    package init(_ written: Timestamp, now: Timestamp) {
        ticks = min(written.ticks, now.ticks)
        writtenSeconds = written.seconds
    }

    package var seconds: Int64 { Int64(ticks / SwiftTimestamp.ticksPerSecond) }

    /// For `Last-Modified`.
    package var header: [UInt8] { HTTPDate.text(Int(seconds)) }

    /// For S3's documents.
    package var s3: [UInt8] { SwiftTimestamp.s3(ticks) }

    /// Whether a condition names the date that this node shows, or that a node with a later clock does.
    package func matches(_ date: Int64) -> Bool { date == seconds || date == writtenSeconds }

    /// Whether it was modified since `date`. A clock that is behind must not hide a modification.
    func isAfter(_ date: Int64) -> Bool { writtenSeconds > date && date != seconds }
}
