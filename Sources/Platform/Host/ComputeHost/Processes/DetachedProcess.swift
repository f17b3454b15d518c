import Daemon
import Glibc
import Hypervisor

/// A program that outlives this process, and that a later one can find again.
///
/// It inherits a lock on the file with its process id. So a process id that was reused, as after a restart of the host,
/// is never taken for it.
struct DetachedProcess {
    /// Its files are `base.pid` and `base.log`.
    let base: String

    /// `F_OFD_GETLK` and `F_OFD_SETLK`, which Swift's Glibc module hides.
    private static let (getLock, setLock): (Int32, Int32) = (36, 37)

    var isRunning: Bool {
        let file = open("\(base).pid", O_RDONLY | O_CLOEXEC)
        // With no descriptor to spare, assuming the worst would restart a healthy guest.
        guard file >= 0 else { return errno != ENOENT }
        defer { close(file) }
        var lock = Self.wholeFile
        return fcntl(file, Self.getLock, &lock) != 0 || lock.l_type != Int16(F_UNLCK)
    }

    /// The end of what it has printed since it was started.
    var output: String {
        String(decoding: (try? Files.read("\(base).log", from: -4096, count: 4096)) ?? [], as: UTF8.self)
    }

    /// The last line of `output`, for error messages.
    var lastLine: String { output.split(separator: "\n").last.map(String.init) ?? "it printed nothing" }

    /// Starts the program unless it is running.
    func start(_ arguments: [String], in directory: String) throws {
        let path = "\(base).pid"
        let file = try FileError.check("open", path) { open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600) }
        defer { close(file) }
        var lock = Self.wholeFile
        guard fcntl(file, Self.setLock, &lock) == 0 else { return }
        try FileError.check("truncate", path) { ftruncate(file, 0) }
        // The shell ends at once, so that init adopts the program.
        let shell = ["/bin/sh", "-c", #"cd "$0" || exit; "$@" & echo $! >&3"#, directory]
        try SpawnedProcess(
            shell[0], arguments: shell + arguments, environment: Self.environment,
            descriptors: [
                3: .duplicate(file), 0: .file("/dev/null", flags: O_RDONLY),
                1: .file("\(base).log", flags: O_WRONLY | O_CREAT | O_TRUNC), 2: .duplicate(1),
            ], isolation: .detached
        ).wait()
    }

    /// `nil` unless it is running.
    var id: pid_t? { pid_t(Files.text("\(base).pid").dropLast()).flatMap { $0 > 1 && isRunning ? $0 : nil } }

    func send(_ signal: Int32) { if let id { kill(id, signal) } }

    /// Asks it to end, and kills it after the timeout.
    func stop(timeout: Duration) throws {
        for signal in [SIGTERM, SIGKILL] {
            send(signal)
            if waitUntil(timeout, { !isRunning }) { return }
        }
        throw HypervisorError.failed("The process in \(base).pid does not end.")
    }

    private static var wholeFile: flock {
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        return lock
    }

    /// The node's other variables can hold passwords, or become options of `ringfort volume export`.
    private static var environment: [String] {
        let own = Files.text("/proc/self/environ").split(separator: "\0").map(String.init)
        return ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"] + own.filter { $0.hasPrefix("HOME=") }
    }
}

/// Checks a condition at growing intervals. Returns false if it is still false after the timeout.
func waitUntil(_ timeout: Duration, _ condition: () throws -> Bool) rethrows -> Bool {
    let deadline = ContinuousClock.now + timeout
    var microseconds: UInt32 = 2000
    while try !condition() {
        guard ContinuousClock.now < deadline else { return false }
        usleep(microseconds)
        microseconds = min(100_000, microseconds + microseconds / 4)
    }
    return true
}
