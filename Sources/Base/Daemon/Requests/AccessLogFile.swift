import Glibc
import Logging

/// A log with one line per API request. Lines are queued, so a slow disk drops lines instead of delaying requests.
package final class AccessLogFile: Sendable {
    /// One finished request.
    package struct Entry: Sendable {
        package var requestID = ""
        package var client: String?
        package var user: String?
        package var api: String
        package var operation: String
        package var method = ""
        /// Without the query, which may hold a signature.
        package var path = ""
        package var status: UInt16
        package var receivedBytes: UInt64 = 0
        package var sentBytes: UInt64 = 0
        package var nanoseconds: UInt64

        package init(api: String, operation: String, status: UInt16, nanoseconds: UInt64) {
            self.api = api
            self.operation = operation
            self.status = status
            self.nanoseconds = nanoseconds
        }
    }

    /// `nil` for standard error.
    private let path: String?
    private let descriptor: Int32
    private let format: LogFormat
    private let clock: WallClock
    private let writer: LogWriter

    /// Bytes of lines that may wait for the disk.
    private static let queueLimit = 8 << 20

    /// Opens the file at `path` for appending. The descriptor stays open for the life of the process.
    package init(path: String, format: LogFormat, clock: WallClock = .system) throws(FileError) {
        self.path = path
        self.format = format
        self.clock = clock
        descriptor = try Self.open(path)
        writer = try LogWriter(descriptor: descriptor, limit: Self.queueLimit) { dropped in
            var line = LogLine(
                format: format, ticks: clock.ticks, level: .warning, label: "access", message: "log lines dropped")
            line.append("count", String(dropped))
            return line.finish()
        }
    }

    /// Writes to the process's log, through its queue, so that the lines of the two never interleave.
    init(sharing writer: LogWriter, format: LogFormat, clock: WallClock) {
        path = nil
        descriptor = STDERR_FILENO
        self.format = format
        self.clock = clock
        self.writer = writer
    }

    /// Queues the line for a request.
    package func append(_ entry: Entry) {
        var line = LogLine(format: format, ticks: clock.ticks, level: .info, label: "access", message: "request")
        line.append("request_id", entry.requestID)
        line.append("client", entry.client ?? "-")
        line.append("user", entry.user ?? "-")
        line.append("api", entry.api)
        line.append("operation", entry.operation)
        line.append("method", entry.method)
        line.append("path", entry.path)
        line.append("status", number: UInt64(entry.status))
        line.append("received_bytes", number: entry.receivedBytes)
        line.append("sent_bytes", number: entry.sentBytes)
        line.append("duration_us", number: entry.nanoseconds / 1000)
        writer.append(line.finish())
    }

    /// Opens the path again after log rotation. On failure, lines keep going to the old file.
    package func reopen() throws(FileError) {
        guard let path else { return }
        let new = try Self.open(path)
        defer { close(new) }
        try FileError.check("reopen", path) { dup2(new, descriptor) }
        _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
    }

    /// Lines dropped from the file because the queue was full.
    package var dropped: UInt64 { path == nil ? 0 : writer.dropped }

    /// Waits up to a second for the queued lines to be written.
    package func drain() { writer.drain(milliseconds: 1000) }

    private static func open(_ path: String) throws(FileError) -> Int32 {
        try FileError.check("open", path) { Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o640) }
    }
}
