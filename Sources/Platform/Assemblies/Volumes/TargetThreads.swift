import Daemon
import PlatformKit
import Synchronization

/// Threads for each backup target that has been used, so that one which hangs holds up only its own backups.
final class TargetThreads: Sendable {
    /// Further targets, and those whose threads cannot be started, use the shared ones.
    private static let maxTargets = 16
    private static let closeNanoseconds: UInt64 = 5_000_000_000

    private let shared: Turns
    /// `nil` once it is closed.
    private let byTarget = Mutex<[String: Turns]?>([:])

    init(sharing shared: Turns) { self.shared = shared }

    func work(at target: String) -> LongWork {
        let own = byTarget.withLock { all -> Turns? in
            if let count = all?.count, count < Self.maxTargets, all?[target] == nil {
                all?[target] = try? Turns(named: "backup target")
            }
            return all?[target]
        }
        return { [turns = own ?? shared] in turns.submit(for: $0, $1) }
    }

    /// A job that waits for its target is left behind. Its lease ends with the service, so it can record nothing.
    func close() {
        // All at once, so that every job learns that it is to stop.
        let closing = (byTarget.withLock { $0.take() } ?? [:]).values.map { turns in
            let closed = Wakeup()
            let seen = closed.changes
            let thread = try? ServiceThread(named: "target close") {
                turns.close()
                closed.change()
            }
            if let thread { thread.detach() } else { turns.close() }
            return (closed: closed, seen: seen)
        }
        for one in closing { one.closed.wait(after: one.seen, nanoseconds: Self.closeNanoseconds) }
    }
}
