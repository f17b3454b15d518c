import Daemon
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

    private let id: pid_t
    /// Standard output, then standard error.
    private var streams: [Stream]
    private var exitStatus: Int32?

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
        var (actions, attributes, signals) = (posix_spawn_file_actions_t(), posix_spawnattr_t(), sigset_t())
        posix_spawn_file_actions_init(&actions)
        posix_spawnattr_init(&attributes)
        defer {
            posix_spawn_file_actions_destroy(&actions)
            posix_spawnattr_destroy(&attributes)
        }
        posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        posix_spawn_file_actions_adddup2(&actions, output.writer, 1)
        posix_spawn_file_actions_adddup2(&actions, errors.writer, 2)
        // A child that outlives this process must not keep its listeners and locks.
        typealias CloseFrom = @convention(c) (UnsafeMutablePointer<posix_spawn_file_actions_t>, Int32) -> Int32
        if let closeFrom = dlsym(nil, "posix_spawn_file_actions_addclosefrom_np") {
            _ = unsafeBitCast(closeFrom, to: CloseFrom.self)(&actions, 3)
        }
        // Servers block the signals that stop them, and a child would inherit that.
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
        let words = (["setpriv", "--pdeathsig", "KILL", "--no-new-privs", "--"] + arguments).map { strdup($0) }
        let environment = [strdup("PATH=\(Self.searchPath)")]
        defer { for text in words + environment { free(text) } }
        var child: pid_t = 0
        let code = posix_spawnp(&child, "setpriv", &actions, &attributes, words + [nil], environment + [nil])
        guard code == 0 else {
            close(output.reader)
            close(errors.reader)
            throw FileError(operation: "start", path: "setpriv", code: code)
        }
        id = child
        streams = [
            Stream(descriptor: output.reader, maxBytes: maxOutputBytes),
            Stream(descriptor: errors.reader, maxBytes: Self.maxErrorBytes),
        ]
    }

    deinit {
        if exitStatus == nil {
            kill(id, SIGKILL)
            while waitpid(id, nil, 0) < 0, errno == EINTR {}
        }
        for stream in streams { close(stream.descriptor) }
    }

    /// The beginning of the program's standard output, for parsing.
    package var output: String { String(decoding: streams[0].bytes, as: UTF8.self) }

    /// The beginning of its standard error and then of its standard output, for messages.
    package var text: String { String(decoding: streams[1].bytes + streams[0].bytes, as: UTF8.self) }

    /// Asks the program to stop.
    package func terminate() { if exitStatus == nil { kill(id, SIGTERM) } }

    /// Waits up to the given time. Returns whether the program succeeded, or `nil` if it is still running.
    package func wait(milliseconds: Int32) -> Bool? {
        var events = streams.map { pollfd(fd: $0.hasEnded ? -1 : $0.descriptor, events: Int16(POLLIN), revents: 0) }
        if exitStatus == nil, poll(&events, nfds_t(events.count), milliseconds) > 0 {
            for index in streams.indices where events[index].revents != 0 { streams[index].receive() }
            if streams.allSatisfy(\.hasEnded) {
                var status: Int32 = -1
                while waitpid(id, &status, 0) < 0, errno == EINTR {}
                exitStatus = status
            }
        }
        return exitStatus.map { $0 == 0 }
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
