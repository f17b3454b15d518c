import PlatformKit
import SQL

extension Engine {
    /// How long after its timeout an operation may still be ending.
    private static let graceMinutes = 5

    /// Reports stacks that are in progress beyond their timeout, which should have failed them.
    var healthCheck: HealthCheck {
        HealthCheck("stack-operations", every: .seconds(10)) { [self] outcome in
            let rows = try store.database.read {
                try $0.rows(
                    "SELECT id, started_at, timeout_minutes FROM stack WHERE status = 'IN_PROGRESS' ORDER BY id")
            }
            outcome.gauges[.operations] = Double(rows.count)
            let overdue = rows.filter { row in
                guard let start = row.integer("started_at") else { return false }
                let minutes = (store.now - Int(start)) / (60 * microsecondsPerSecond)
                let timeout = row.integer("timeout_minutes").map { Int($0) } ?? Limits.defaultTimeoutMinutes
                return minutes - Self.graceMinutes >= timeout
            }.compactMap { $0.text("id") }
            guard !overdue.isEmpty else { return }
            outcome.findings = [
                .problem(
                    "operation-stuck", "These stacks are in progress beyond their timeout: \(Finding.list(overdue)).",
                    fix: "Fix the other findings, and search the log for the stack's id. "
                        + "`openstack stack event list` shows how far it has come."
                ).about(overdue)
            ]
        }
    }
}
