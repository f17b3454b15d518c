/// Thrown by a step that cannot go on yet. The operation gives up its thread and its lease, and the step starts again
/// later, on any node. Waiting does not count as an attempt.
package struct Wait: Error {
    /// The timers that measure a step's waits, and its outages.
    static let (timerName, outageTimerName) = ("wait", "outage")
    static let maxPause = Duration.seconds(16)

    /// What the step waits for. It completes "Timed out waiting for ...".
    package let reason: String
    /// Without one, the step is retried after pauses that grow with the time that it has waited.
    let signal: Signal?
    private(set) var pauses = Duration.milliseconds(50)...Wait.maxPause
    private(set) var deadline: (timeout: Duration, fault: Fault)?
    private(set) var timer = Wait.timerName

    /// Nothing is written until the signal comes. Without one, each retry costs two writes.
    package init(for reason: String, until signal: Signal? = nil) {
        self.reason = reason
        self.signal = signal
    }

    /// Retries while something is unavailable. Once that has lasted for `limit`, the step fails with `fault`.
    package static func outage(_ fault: Fault, limit: Duration) -> Wait {
        var wait = Wait(for: fault.message).limited(to: limit, else: fault)
        wait.pauses = .seconds(1)...wait.pauses.upperBound
        wait.timer = outageTimerName
        return wait
    }

    /// The step fails with `fault` once it has waited for so long, counted from its first wait.
    package func limited(to timeout: Duration, else fault: Fault) -> Wait {
        var wait = self
        wait.deadline = (timeout, fault)
        return wait
    }

    /// Retries at least this often.
    package func retrying(within pause: Duration) -> Wait {
        var wait = self
        wait.pauses = min(pauses.lowerBound, pause)...pause
        return wait
    }

    /// How long the step rests when it has waited for `elapsed`. `nil`: until the signal.
    func pause(after elapsed: Duration) -> Duration? {
        let remaining = deadline.map { max(.zero, $0.timeout - elapsed) }
        guard signal == nil else { return remaining }
        let pause = min(max(pauses.lowerBound, elapsed / 2), pauses.upperBound)
        return min(pause, remaining ?? pause)
    }
}
