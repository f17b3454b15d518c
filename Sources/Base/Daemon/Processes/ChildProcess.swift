import Glibc

/// Another program, started without a shell and with an empty environment. It is killed when this value goes, and also
/// when the thread that started it ends.
package final class ChildProcess {
    /// The reading end of standard output or standard error.
    private struct Stream {
        let descriptor: Int32
        let maxBytes: Int
        var bytes: [UInt8] = []
        var hasEnded = false

        mutating func receive() {
            var piece = [UInt8](repeating: 0, count: 4096)
            let count = read(descriptor, &piece, piece.count)
            bytes += piece.prefix(min(max(0, count), maxBytes - bytes.count))
            hasEnded = count == 0
        }
    }

    private let process: SpawnedProcess
    /// Standard output, then standard error.
    private var streams: [Stream]
    /// `nil` while it runs.
    private var succeeded: Bool?

    private static let maxErrorBytes = 64 << 10
    private static let searchPath = getenv("PATH").map { String(cString: $0) } ?? "/usr/bin:/bin"

    /// Whether `program` is on the `PATH`.
    package static func isInstalled(_ program: String) -> Bool {
        guard !program.hasPrefix("/") else { return access(program, X_OK) == 0 }
        return searchPath.split(separator: ":").contains { access("\($0)/\(program)", X_OK) == 0 }
    }

    package init(_ arguments: [String], maxOutputBytes: Int = 64 << 10) throws {
        let output = try Self.makeSocketPair(for: arguments)
        defer { close(output.writer) }
        let errors: (reader: Int32, writer: Int32)
        do { errors = try Self.makeSocketPair(for: arguments) } catch {
            close(output.reader)
            throw error
        }
        defer { close(errors.writer) }
        do {
            process = try SpawnedProcess(
                "setpriv", arguments: ["setpriv", "--pdeathsig", "KILL", "--no-new-privs", "--"] + arguments,
                environment: ["PATH=\(Self.searchPath)"],
                descriptors: [
                    0: .file("/dev/null", flags: O_RDONLY), 1: .duplicate(output.writer), 2: .duplicate(errors.writer),
                ], isolation: .isolated)
        } catch {
            close(output.reader)
            close(errors.reader)
            throw error
        }
        streams = [
            Stream(descriptor: output.reader, maxBytes: maxOutputBytes),
            Stream(descriptor: errors.reader, maxBytes: Self.maxErrorBytes),
        ]
    }

    deinit {
        if succeeded == nil {
            kill(process.id, SIGKILL)
            process.wait()
        }
        for stream in streams { close(stream.descriptor) }
    }

    /// The beginning of the program's standard output, for parsing.
    package var output: String { String(decoding: streams[0].bytes, as: UTF8.self) }

    /// The beginning of its standard error and then of its standard output, for messages.
    package var text: String { String(decoding: streams[1].bytes + streams[0].bytes, as: UTF8.self) }

    /// Asks the program to stop.
    package func terminate() { if succeeded == nil { kill(process.id, SIGTERM) } }

    /// Waits up to the given time. Returns whether the program succeeded, or `nil` if it is still running.
    package func wait(milliseconds: Int32) -> Bool? {
        var events = streams.map { pollfd(fd: $0.hasEnded ? -1 : $0.descriptor, events: Int16(POLLIN), revents: 0) }
        if succeeded == nil, poll(&events, nfds_t(events.count), milliseconds) > 0 {
            for index in streams.indices where events[index].revents != 0 { streams[index].receive() }
            if streams.allSatisfy(\.hasEnded) { succeeded = process.wait() }
        }
        return succeeded
    }

    /// A program that has failed or has not ended in time.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// Runs a program to its end, and returns its standard output without the final line break.
    @discardableResult
    package static func run(_ arguments: [String], named name: String? = nil, seconds: UInt64) throws -> String {
        let child = try ChildProcess(arguments, maxOutputBytes: 16 << 20)
        let name = name ?? arguments.first ?? ""
        let deadline = MonotonicClock.system.nanoseconds + seconds * 1_000_000_000
        while MonotonicClock.system.nanoseconds < deadline {
            guard let succeeded = child.wait(milliseconds: 1000) else { continue }
            func trimmed(_ text: String) -> String { text.hasSuffix("\n") ? String(text.dropLast()) : text }
            guard succeeded else { throw Failure(description: "\(name) failed: \(trimmed(child.text).suffix(500))") }
            return trimmed(child.output)
        }
        throw Failure(description: "\(name) did not finish within \(seconds) seconds")
    }

    private static func makeSocketPair(for arguments: [String]) throws -> (reader: Int32, writer: Int32) {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw FileError(operation: "start", path: arguments.first ?? "", code: errno)
        }
        return (ends[0], ends[1])
    }
}
