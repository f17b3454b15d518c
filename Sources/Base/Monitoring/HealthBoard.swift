/// The latest results of a node's checks, and the report that follows from them. Does no I/O and reads no clock.
struct HealthBoard {
    typealias Instant = ContinuousClock.Instant

    private struct Entry {
        let check: HealthCheck
        var outcome = HealthCheck.Outcome()
        /// When the current run began.
        var runningSince: Instant?
        /// When the run that gave `outcome` ended, and when the first of the runs with a problem did.
        var lastRun: Instant?
        var failingSince: Instant?
    }

    /// A check that has not returned after this time counts as failed.
    static let timeoutSeconds = 30

    /// `nil` on a node without that part.
    var cloud: HealthMonitor.Stage?
    var hypervisor: HealthMonitor.Stage?
    private var entries: [String: Entry] = [:]

    mutating func add(_ check: HealthCheck) { entries[check.name] = Entry(check: check) }
    mutating func remove(_ name: String) { entries[name] = nil }
    mutating func begin(_ name: String, now: Instant) { entries[name]?.runningSince = now }

    mutating func end(_ name: String, with outcome: HealthCheck.Outcome, now: Instant) {
        guard var entry = entries[name] else { return }
        entry.outcome = outcome
        entry.runningSince = nil
        entry.lastRun = now
        entry.failingSince = outcome.findings.contains(where: \.isProblem) ? entry.failingSince ?? now : nil
        entries[name] = entry
    }

    func report(now: Instant) -> HealthReport {
        let checked = entries.sorted { $0.key < $1.key }.map { _, entry in
            (impact: entry.check.impact, findings: Self.findings(of: entry, now: now))
        }
        func readiness(_ stage: HealthMonitor.Stage, _ own: Finding?, _ impact: HealthCheck.Impact)
            -> HealthReport.Readiness
        {
            if case .starting = stage { return .init(.starting, because: own) }
            let problem =
                own ?? checked.filter { $0.impact == impact }.flatMap { $0.findings }.first(where: \.isProblem)
            return .init(problem == nil ? .ready : .failed, because: problem)
        }
        let cloudProblem = cloud.flatMap { Self.problem($0, starting: Self.cloudStarting) }
        // A hypervisor starts with the services, so it waits for what they wait for.
        let hostProblem = hypervisor.flatMap { Self.problem($0, starting: cloudProblem ?? Self.hypervisorStarting) }
        let stages = [cloudProblem, hostProblem == cloudProblem ? nil : hostProblem].compactMap { $0 }
        var report = HealthReport()
        report.cloud = cloud.map { readiness($0, cloudProblem, .apis) }
        report.hypervisor = hypervisor.map { readiness($0, hostProblem, .hypervisor) }
        report.findings = stages + checked.flatMap { $0.findings }
        for entry in entries.values { report.facts.merge(entry.outcome.facts) { $1 } }
        return report
    }

    /// By check.
    func problemCounts(now: Instant) -> [String: Double] {
        entries.mapValues { Double(Self.findings(of: $0, now: now).count(where: \.isProblem)) }
    }

    /// By check.
    func values(of gauge: HealthCheck.Gauge) -> [String: Double] {
        entries.compactMapValues { $0.outcome.gauges[gauge] }
    }

    private static func findings(of entry: Entry, now: Instant) -> [Finding] {
        let check = entry.check
        if let since = entry.runningSince, now - since > .seconds(timeoutSeconds), let failure = check.failure {
            return check.notes + [failure.because("no response for \(timeoutSeconds) seconds")]
        }
        if let since = entry.runningSince, now - since > HealthCheck.maxRunTime {
            return check.notes + entry.outcome.findings + [check.pending]
        }
        guard let since = entry.failingSince, let last = entry.lastRun, last - since < check.grace else {
            return check.notes + entry.outcome.findings
        }
        return check.notes + entry.outcome.findings.filter { !$0.isProblem }
    }

    private static func problem(_ stage: HealthMonitor.Stage, starting: Finding) -> Finding? {
        switch stage {
        case .starting: starting
        case .started: nil
        case .failed(let finding): finding
        }
    }

    private static let cloudStarting = Finding.problem(
        "cloud-starting", "The OpenStack services are still starting.",
        fix: "Wait. If it takes minutes, read `journalctl -u ringfort`.")
    private static let hypervisorStarting = Finding.problem(
        "hypervisor-starting", "The hypervisor is still starting, and takes no servers yet.",
        fix: "Wait. If it takes minutes, read the logs in `hypervisor` and `ovn` in the data directory.")
}
