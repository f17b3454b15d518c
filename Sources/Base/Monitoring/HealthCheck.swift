package import SQL

/// One question about the cloud's health. `HealthMonitor` asks it in the background, so it may block.
package struct HealthCheck: Sendable {
    /// What stops working when the check finds a problem.
    package enum Impact: Sendable {
        case apis, hypervisor, other
    }

    /// A number that checks export as a gauge, by the name of the metric.
    package enum Gauge: String, CaseIterable, Sendable {
        case ovnLag = "ringfort_ovn_lag_seconds"
        case operations = "ringfort_cloud_operations"
        case hostsUp = "ringfort_compute_hosts_up"
        case hostsDown = "ringfort_compute_hosts_down"
        case failedSchedules = "ringfort_cloud_failed_schedule_runs"

        var help: String {
            switch self {
            case .ovnLag: "Seconds since OVN last had every change"
            case .operations: "Operations in progress"
            case .failedSchedules: "Servers, volumes and databases whose last scheduled snapshot or backup has failed"
            case .hostsUp: "Compute hosts that are up"
            case .hostsDown: "Enabled compute hosts that are down"
            }
        }
    }

    /// What one run of a check has found.
    package struct Outcome: Sendable {
        package var findings: [Finding] = []
        package var gauges: [Gauge: Double] = [:]
        package var facts: [HealthReport.Fact: String] = [:]
    }

    /// Unique on a node; the label `component` of its metrics.
    package let name: String
    let impact: Impact
    let interval: Duration
    let grace: Duration
    let notes: [Finding]
    let failure: Finding?
    let examine: @Sendable (inout Outcome) throws -> Void

    /// - Parameters:
    ///   - grace: a problem is reported once it has lasted this long, because the node repairs most by itself.
    ///   - notes: findings that hold as long as the check exists.
    ///   - failure: reported, with the reason, when `examine` throws or hangs.
    package init(
        _ name: String, impact: Impact = .other, every interval: Duration = .seconds(5), grace: Duration = .zero,
        notes: [Finding] = [], failure: Finding? = nil, examine: @escaping @Sendable (inout Outcome) throws -> Void
    ) {
        self.name = name
        self.impact = impact
        self.interval = interval
        self.grace = grace
        self.notes = notes
        self.failure = failure
        self.examine = examine
    }

    /// The finding of the services' database, before its reason.
    package static let databaseFailure = Finding.problem(
        "database-unavailable", "The database of the OpenStack services is unavailable",
        fix: "Start the PostgreSQL server of --cloud-database, or two of the control nodes, and check the network; "
            + "with SQLite, check the disk of the data directory. The services recover by themselves.")

    /// Whether the services reach their tables. All of them are on one server, or in one directory.
    package static func database(_ database: Database) -> HealthCheck {
        HealthCheck("database", impact: .apis, every: .seconds(2), failure: databaseFailure) { _ in
            _ = try database.read { try $0.row("SELECT 1") != nil }
        }
    }

    /// One cause gets one finding: only the database's own check reports such an error.
    static func isDatabaseOutage(_ error: any Error) -> Bool {
        (error as? SQLFailure).map { $0.kind == .unreachable || $0.kind == .busy } ?? false
    }

    /// Blocks.
    func run() -> Outcome {
        var outcome = Outcome()
        do { try examine(&outcome) } catch {
            guard impact == .apis || !Self.isDatabaseOutage(error) else { return outcome }
            let unexpected = Finding.problem(
                "check-failed", "The health check \(name) has failed", fix: "Read `journalctl -u ringfort`.")
            outcome.findings.append((failure ?? unexpected.about([name])).because(Finding.reason(error)))
        }
        return outcome
    }
}
