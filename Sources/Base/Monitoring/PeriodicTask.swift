package import Daemon
package import Logging
import Synchronization

/// Background work of a service that repeats, and shows in `ringfort workers`.
package final class PeriodicTask: Sendable {
    /// One pass at a time, and how the last one went.
    private final class Passes: Sendable {
        let control: WorkerControl
        let logger: Logger
        let hasFailed = Atomic(false)

        init(control: WorkerControl, logger: Logger) {
            self.control = control
            self.logger = logger
        }

        /// Returns whether the pass has succeeded.
        func run(_ work: (_ goesOn: () -> Bool) throws -> Void) -> Bool {
            guard control.advance(0) else { return true }
            control.beginPass(total: nil)
            defer { control.endPass() }
            var recoveryTime =
                hasFailed.load(ordering: .relaxed) ? ContinuousClock.now + PeriodicTask.recoveryTime : nil
            do {
                try work {
                    if let time = recoveryTime, ContinuousClock.now > time {
                        recoveryTime = nil
                        recover()
                    }
                    return control.advance(1)
                }
                recover()
                return true
            } catch {
                fail(error)
                return false
            }
        }

        private func recover() {
            if hasFailed.exchange(false, ordering: .relaxed) { control.noteRecovery() }
        }

        private func fail(_ error: any Error) {
            // An outage of the database fails every task, and its health check reports and logs it once.
            let isOutage = HealthCheck.isDatabaseOutage(error)
            control.note(error: "\(error)", cause: isOutage ? nil : Finding.reason(error))
            guard !hasFailed.exchange(true, ordering: .relaxed) else { return }
            logger.log(
                level: isOutage ? .debug : .error,
                "A background task failed and will be retried",
                metadata: ["task": "\(control.name)", "reason": "\(error)"])
        }
    }

    /// Some passes last as long as their connection. One that has worked for this long ends the failure before it.
    private static let recoveryTime = Duration.seconds(10)
    /// The longest pause after a pass that has failed.
    private static let maxRetrySeconds: UInt64 = 30

    private let passes: Passes
    private let repeated: RepeatedWork

    /// Starts the task. `work` calls `goesOn` often and returns when that is false; it blocks while the task is paused.
    package init(
        _ name: String, everySeconds seconds: UInt64, logger: Logger,
        _ work: @escaping @Sendable (_ goesOn: () -> Bool) throws -> Void
    ) throws {
        let passes = Passes(control: WorkerControl(name: name, unit: .objects), logger: logger)
        let repeated = try RepeatedWork { .seconds(passes.run(work) ? seconds : min(seconds, Self.maxRetrySeconds)) }
        self.passes = passes
        self.repeated = repeated
        passes.control.onChange { repeated.hurry() }
        passes.control.onRequest { repeated.hurry() }
    }

    package var control: WorkerControl { passes.control }

    /// Ends the task and waits for it.
    package func stop() {
        control.stop()
        repeated.stop()
    }
}
