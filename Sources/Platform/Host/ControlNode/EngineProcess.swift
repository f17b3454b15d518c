import Daemon
import Glibc

/// One supervised daemon. It outlives a crash of the node, and the next start finds it by its process id and arguments.
struct EngineProcess: Sendable {
    static let searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

    /// A log beyond this size replaces the previous one.
    private static let maxLogBytes = 16 << 20
    private static let restartPause = Duration.seconds(3)
    /// One that has run for so long has started well.
    private static let stableTime = Duration.seconds(20)

    let name: String
    let logFile: String
    private let pidFile: String
    /// An argument that no other process has.
    private let marker: String
    private var startedAt: ContinuousClock.Instant?
    private var earlyExits = 0

    init(_ name: String, marker: String, in directory: ControlDirectory) {
        self.name = name
        self.marker = marker
        logFile = "\(directory.path)/\(name).log"
        pidFile = "\(directory.runPath)/\(name).process"
    }

    static func isInstalled(_ program: String) -> Bool {
        searchPath.split(separator: ":").contains { access("\($0)/\(program)", X_OK) == 0 }
    }

    var keepsExiting: Bool { earlyExits >= 3 }
    var isRunning: Bool { id != nil }

    var id: pid_t? {
        guard let bytes = try? AtomicFile.read(pidFile, limit: 32),
            let id = pid_t(String(decoding: bytes, as: UTF8.self)),
            id > 1
        else { return nil }
        let file = open("/proc/\(id)/cmdline", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var line = [UInt8](repeating: 0, count: 8192)
        let count = max(0, read(file, &line, line.count))
        // It has no arguments for a moment while it executes the next program of its command.
        guard count > 0 else { return startedAt.map { $0.duration(to: .now) < .seconds(2) } == true ? id : nil }
        return line.prefix(count).split(separator: 0).contains { $0.elementsEqual(marker.utf8) } ? id : nil
    }

    /// Starts the daemon unless it runs.
    mutating func ensure(_ command: @autoclosure () -> [String]) throws {
        let age = startedAt.map { $0.duration(to: .now) } ?? Self.stableTime
        guard !isRunning else {
            if age >= Self.stableTime { earlyExits = 0 }
            return try rotateLog()
        }
        guard age >= Self.restartPause else { return }
        if age < Self.stableTime { earlyExits += 1 }
        startedAt = .now
        let script = #"log=$1; shift; cd /; setsid "$@" </dev/null >>"$log" 2>&1 & echo $!"#
        let environment = ["env", "PATH=\(Self.searchPath)", "LC_ALL=C.UTF-8"]
        let id = try ChildProcess.run(
            environment + ["sh", "-c", script, "sh", logFile] + command(), named: name, seconds: 30)
        do { try AtomicFile.write(Array(id.utf8), to: pidFile, mode: 0o600) } catch {
            if let id = pid_t(id) { kill(id, SIGTERM) }
            throw error
        }
    }

    func reload() { if let id { kill(id, SIGHUP) } }

    /// Asks it to end, and kills it when the time is over.
    ///
    /// - Parameter isWorthWaiting: is asked every second.
    mutating func stop(within timeout: Duration, isWorthWaiting: () -> Bool = { true }) {
        startedAt = nil
        earlyExits = 0
        guard let id else { return }
        kill(id, SIGTERM)
        let deadline = ContinuousClock.now + timeout
        repeat {
            let pauseEnd = min(deadline, .now + .seconds(1))
            while isRunning, ContinuousClock.now < pauseEnd { usleep(20_000) }
        } while isRunning && ContinuousClock.now < deadline && isWorthWaiting()
        if isRunning { kill(id, SIGKILL) }
    }

    /// The daemon keeps appending to the same file, so that is copied and emptied.
    private func rotateLog() throws {
        var facts = stat()
        guard stat(logFile, &facts) == 0, facts.st_size > Self.maxLogBytes else { return }
        defer { truncate(logFile, 0) }
        try ChildProcess.run(["cp", "-p", logFile, logFile + ".1"], seconds: 30)
    }
}
