extension Workflow {
    /// Thrown by a step that cannot go on yet. The workflow gives up its thread and its lease, and the step starts again
    /// later, on any node. Waiting does not count as an attempt.
    package struct Wait: Error {
        /// What the step waits for, for the log.
        package let reason: String

        package init(for reason: String) { self.reason = reason }
    }

    /// When a waiting workflow runs next: after 1 second, then twice as long each time, up to 16 seconds.
    struct Backoff: Sendable {
        let seconds: UInt64
        /// On the monotonic clock, in nanoseconds.
        let due: UInt64

        init(after previous: Backoff?, now: UInt64) {
            seconds = previous.map { min(16, $0.seconds * 2) } ?? 1
            due = now + seconds * 1_000_000_000
        }
    }
}
