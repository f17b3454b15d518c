package import Daemon
package import Logging

/// Background work of a service that repeats on a thread of its own, and shows in `ringfort workers`.
package final class PeriodicTask: Sendable {
    package let control: WorkerControl
    private let thread: ServiceThread

    /// Starts the task. `work` calls `goesOn` often and returns when that is false; it blocks while the task is paused.
    package init(
        _ name: String, everySeconds seconds: UInt64, logger: Logger,
        _ work: @escaping @Sendable (_ goesOn: () -> Bool) throws -> Void
    ) throws {
        let control = WorkerControl(name: name, unit: .objects)
        self.control = control
        thread = try ServiceThread(named: name) {
            var isFailing = false
            while control.advance(0) {
                control.beginPass(total: nil)
                do {
                    try work { control.advance(1) }
                    isFailing = false
                } catch {
                    control.note(error: "\(error)")
                    if !isFailing {
                        logger.error(
                            "A background task failed and will be retried",
                            metadata: ["task": "\(name)", "reason": "\(error)"])
                    }
                    isFailing = true
                }
                control.endPass()
                guard control.rest(seconds: seconds) else { return }
            }
        }
    }

    /// Ends the task and waits for it.
    package func stop() {
        control.stop()
        thread.join()
    }
}
