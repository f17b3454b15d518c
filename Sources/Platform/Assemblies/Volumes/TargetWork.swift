import Daemon
package import PlatformKit
import Synchronization

/// Stops work that may be waiting for a backup target, which can take minutes to time out.
package enum TargetWork {
    private static let graceNanoseconds: UInt64 = 2_000_000_000

    package static func stop(_ tasks: [PeriodicTask]) { stop(by: tasks.map { task in { task.stop() } }) }

    /// Work that has not ended soon is left behind, as a crash would leave it. Its lease ends with its service.
    static func stop(by stops: [@Sendable () -> Void]) {
        let (remaining, ended) = (Counter(stops.count), Wakeup())
        let seen = ended.changes
        for stop in stops {
            @Sendable func run() {
                stop()
                if remaining.value.subtract(1, ordering: .relaxed).newValue == 0 { ended.change() }
            }
            if let thread = try? ServiceThread(named: "target stop", run) { thread.detach() } else { run() }
        }
        if !stops.isEmpty { ended.wait(after: seen, nanoseconds: graceNanoseconds) }
    }

    private final class Counter: Sendable {
        let value: Atomic<Int>

        init(_ count: Int) { value = Atomic(count) }
    }
}
