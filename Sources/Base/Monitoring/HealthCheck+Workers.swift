import Daemon

extension HealthCheck {
    /// Longer than the pause between two attempts of a task.
    private static let maxFailureTime = Duration.seconds(45)

    /// Reports background tasks that keep failing, or that an operator has paused, and daemons that have hung.
    static func workers(_ tasks: @escaping @Sendable () -> [PeriodicTask]) -> HealthCheck {
        HealthCheck("workers") { outcome in
            outcome.findings = DaemonRestarts.findings
            for task in tasks().sorted(by: { $0.control.name < $1.control.name }) {
                outcome.findings += [finding(for: task, now: .now)].compactMap { $0 }
            }
        }
    }

    static func finding(for task: PeriodicTask, now: ContinuousClock.Instant) -> Finding? {
        let name = task.control.name
        switch task.control.status.state {
        case .stopped: return nil
        case .paused:
            return .note(
                "worker-paused", "The worker \(name) is paused, so its part of the cloud stands still.",
                fix: "Run `ringfort workers resume \(name)`.")
        case .idle, .running:
            guard let failure = task.failure, !failure.isDatabaseOutage, now - failure.since > maxFailureTime else {
                return nil
            }
            return Finding.problem(
                "worker-failing", "The worker \(name) keeps failing",
                fix: "Remove the cause; the worker tries again by itself. `ringfort workers` counts its errors."
            ).because(failure.reason).about([name])
        }
    }
}
