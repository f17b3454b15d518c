extension Workflow {
    /// Thrown by a step that cannot go on yet. The workflow gives up its thread and its lease, and the step starts again
    /// later, on any node. Waiting does not count as an attempt.
    package struct Wait: Error {
        /// What the step waits for, for the log.
        package let reason: String

        /// The longest pause between two attempts, in seconds.
        let maxPause: UInt64

        package init(for reason: String, maxPause: UInt64 = 16) { (self.reason, self.maxPause) = (reason, maxPause) }
    }

    /// When a waiting workflow runs next: after 1 second, then twice as long each time, up to the limit.
    struct Backoff: Sendable {
        let seconds: UInt64
        /// On the monotonic clock, in nanoseconds.
        let due: UInt64

        init(after previous: Backoff?, now: UInt64, limit: UInt64 = 16) {
            seconds = previous.map { min(limit, $0.seconds * 2) } ?? 1
            due = now + seconds * 1_000_000_000
        }
    }
}
