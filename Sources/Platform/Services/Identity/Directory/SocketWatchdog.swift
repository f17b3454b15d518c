import Daemon
import Glibc
import Synchronization

/// Shuts a socket down when a blocking call on it takes too long.
///
/// libldap's own timeouts do not cover the TLS handshake, or a response that stops halfway.
final class SocketWatchdog {
    private final class Shared: Sendable {
        let deadline = Mutex<ContinuousClock.Instant?>(nil)
        let hasFired = Atomic(false)
    }

    private let shared = Shared()
    /// A duplicate, so that the number stays this socket's when libldap closes its own.
    private let socket: Int32
    private let thread: ServiceThread

    private static let checkMilliseconds: Int32 = 100

    /// - Parameter isCancelled: ends the connection regardless of any deadline.
    init(socket original: Int32, isCancelled: @escaping @Sendable () -> Bool) throws {
        let socket = fcntl(original, F_DUPFD_CLOEXEC, 0)
        guard socket >= 0 else { throw DirectoryError("no file descriptor is free") }
        self.socket = socket
        do {
            thread = try ServiceThread(named: "ldap timeout") { [shared] in
                // Without events, only a socket that has been shut down ends the wait.
                var watched = pollfd(fd: socket, events: 0, revents: 0)
                while poll(&watched, 1, Self.checkMilliseconds) <= 0 {
                    let isLate = shared.deadline.withLock { $0.map { $0 < .now } ?? false }
                    guard isLate || isCancelled() else { continue }
                    shared.hasFired.store(true, ordering: .sequentiallyConsistent)
                    shutdown(socket, Int32(SHUT_RDWR))
                    return
                }
            }
        } catch {
            close(socket)
            throw error
        }
    }

    deinit {
        shutdown(socket, Int32(SHUT_RDWR))
        thread.join()
        close(socket)
    }

    var hasFired: Bool { shared.hasFired.load(ordering: .sequentiallyConsistent) }

    func run<Value>(within timeout: Duration, _ body: () -> Value) -> Value {
        shared.deadline.withLock { $0 = .now + timeout }
        defer { shared.deadline.withLock { $0 = nil } }
        return body()
    }
}
