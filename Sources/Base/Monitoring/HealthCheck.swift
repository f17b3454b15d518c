import Glibc
package import SQL

/// One entry of a node's list of checks. `HealthMonitor` runs it in the background, so it may block.
package struct HealthCheck: Sendable {
    /// What a check examines, and so when it runs.
    package enum Scope: Sendable {
        /// The cloud's services and the hypervisor. They are checked all the time, because their readiness follows.
        case services
        /// What only this node can see of the store. It is checked on request; see `RequestedChecks`.
        case node
        /// What every node sees alike. It is checked on request too.
        case cluster
    }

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
        /// What the run has been requested with.
        package var freshness = Freshness.current
        package var findings: [Finding] = []
        /// What other nodes have found. Alerts leave it out, because they ask those nodes themselves.
        package var relayed: [Finding] = []
        /// False if a part could not be examined, which a finding then says.
        package var isComplete = true
        package var gauges: [Gauge: Double] = [:]
        package var facts: [HealthReport.Fact: String] = [:]
    }

    /// Thrown by a check that cannot look now, for a reason that has a finding of its own.
    package struct Skipped: Error {
        let reason: String

        package init(because reason: String) { self.reason = reason }
    }

    /// The pause between two rounds of alerts. Tests shorten it, and with it the intervals of requested checks.
    package static let round = Duration.milliseconds(
        getenv("RINGFORT_TEST_ALERT_MS").flatMap { UInt16(String(cString: $0)) } ?? 15_000)
    /// A check without a `failure` of its own is reported when it has not returned after this time.
    static let maxRunTime = Duration.seconds(90)
    static let failureName = "check-failed"

    /// Unique on a node; the label `component` of its metrics.
    package let name: String
    package let scope: Scope
    let impact: Impact
    let interval: Duration
    let grace: Duration
    let notes: [Finding]
    let failure: Finding?
    let examine: @Sendable (inout Outcome) throws -> Void

    /// - Parameters:
    ///   - interval: the pause between two runs, or for how long the result of a requested one is reused.
    ///   - grace: a problem is reported once it has lasted this long, because the node repairs most by itself.
    ///   - notes: findings that hold as long as the check exists.
    ///   - failure: reported, with the reason, when `examine` throws or hangs.
    package init(
        _ name: String, scope: Scope = .services, impact: Impact = .other, every interval: Duration = .seconds(5),
        grace: Duration = .zero, notes: [Finding] = [], failure: Finding? = nil,
        examine: @escaping @Sendable (inout Outcome) throws -> Void
    ) {
        self.name = name
        self.scope = scope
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

    static func scaled(_ time: Duration) -> Duration { time * (round / .seconds(15)) }

    /// Whether it runs for every `status`.
    var isQuick: Bool { interval == .zero }

    /// Whether it reads so much that only `doctor` waits for it.
    package var isSearch: Bool { interval >= .seconds(600) }

    var pending: Finding {
        Finding.note(
            "check-pending", "The health check \(name) has no current result yet.",
            fix: "Run `ringfort doctor`, which waits for it."
        ).about([name])
    }

    func failure(because reason: String) -> Finding { (failure ?? Self.failure(of: name)).because(reason) }

    private static func failure(of name: String) -> Finding {
        Finding.problem(
            failureName, "The health check \(name) has failed",
            fix: "Fix the other problems first, then read `journalctl -u ringfort`."
        ).about([name])
    }

    /// Names a check, or a part of one, that has thrown.
    package static func finding(for error: any Error, of name: String) -> Finding {
        guard let skipped = error as? Skipped else { return failure(of: name).because(Finding.reason(error)) }
        return Finding.note("check-skipped", "The health check \(name) was skipped", fix: "It runs when that is over.")
            .because(skipped.reason).about([name])
    }

    /// Blocks.
    package func run(_ freshness: Freshness = .current) -> Outcome {
        var outcome = Outcome(freshness: freshness)
        do { try examine(&outcome) } catch {
            outcome.isComplete = false
            guard scope != .services || impact == .apis || !Self.isDatabaseOutage(error) else { return outcome }
            outcome.findings.append(failure?.because(Finding.reason(error)) ?? Self.finding(for: error, of: name))
        }
        return outcome
    }
}
