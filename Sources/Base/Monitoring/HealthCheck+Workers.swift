import Daemon

extension HealthCheck {
    /// Longer than the pause between two attempts of a task.
    private static let maxFailureTime = scaled(.seconds(45))
    /// Some steps, such as the copy of a large object, take long. So a standstill is only a note.
    private static let maxStandstill = Duration.seconds(3600)
    /// Any user can make these fail with a rule of a bucket.
    private static let workersOfUsers: Set = ["bucket-rules", "container-sync", "inventory", "notifications"]

    /// Reports workers that keep failing, that hang or that an operator has paused, and daemons that have hung.
    static func workers(scope: Scope, _ all: @escaping @Sendable () -> [WorkerControl]) -> HealthCheck {
        HealthCheck("workers", scope: scope, every: scope == .services ? .seconds(5) : .zero) { outcome in
            outcome.findings = DaemonRestarts.findings + all().compactMap(finding)
        }
    }

    static func finding(for worker: WorkerControl) -> Finding? {
        let name = worker.name
        switch worker.status.state {
        case .stopped: return nil
        case .paused:
            return Finding.note(
                "worker-paused", "The worker \(name) is paused, so its work stands still.",
                fix: "Run `ringfort workers resume \(name)`."
            ).about([name])
        case .running where worker.standstill > maxStandstill:
            return Finding.note(
                "worker-stalled", "The worker \(name) has made no progress for an hour.",
                fix: "`ringfort workers` shows what it is doing. If it waits for nothing, restart the node."
            ).about([name])
        case .idle, .running:
            guard let cause = worker.failure(lasting: maxFailureTime) else { return nil }
            let finding = workersOfUsers.contains(name) ? Finding.note : Finding.problem
            return finding(
                "worker-failing", "The worker \(name) keeps failing",
                "Remove the cause. The worker tries again by itself, or at once with `ringfort workers run \(name)`."
            ).because(cause).about([name])
        }
    }
}
