import Daemon

/// A moment until which something is tried.
struct Deadline {
    private let end: UInt64

    init(after limit: Duration) {
        let nanoseconds = max(.zero, min(limit, .seconds(1 << 32))) / .nanoseconds(1)
        end = MonotonicClock.system.nanoseconds + UInt64(nanoseconds)
    }

    /// Nanoseconds; nil when it is over.
    var left: UInt64? {
        let now = MonotonicClock.system.nanoseconds
        return now < end ? end - now : nil
    }

    /// What something may take that would like to take `patience`: a moment at least.
    func atMost(_ patience: Duration) -> Duration {
        max(.milliseconds(1), min(patience, .nanoseconds(Int64(left ?? 0))))
    }

    /// Sleeps until it is over, or until `isOver` when the bell rings.
    func sleep(_ bell: Wakeup, unless isOver: () -> Bool) {
        while true {
            let seen = bell.changes
            guard let left, !isOver() else { return }
            bell.wait(after: seen, nanoseconds: left)
        }
    }

    /// Lets time pass before something is tried again. False when there is none left.
    func pause(_ pause: Duration = .milliseconds(100)) -> Bool {
        guard left != nil else { return false }
        Wakeup().wait(after: 0, nanoseconds: UInt64(atMost(pause) / .nanoseconds(1)))
        return left != nil
    }
}
