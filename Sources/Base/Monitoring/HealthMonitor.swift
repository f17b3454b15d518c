package import Daemon
package import Logging
import Synchronization

/// A node's list of health checks. It runs them in the background and keeps their results, which all views show.
package final class HealthMonitor: Sendable {
    /// How far the start of the services, or of the hypervisor, has come.
    package enum Stage: Sendable {
        case starting
        case started
        case failed(Finding)
    }

    private struct State {
        var board = HealthBoard()
        var runs: [String: RepeatedWork] = [:]
        var isClosed = false
        var publisher: RepeatedWork?
        /// The checks that the current refresh waits for, each with whether it has begun a run since.
        var awaited: [String: Bool]?
    }

    private struct Published {
        var report: HealthReport?
        /// The checks of the problems that have been logged.
        var problems: Set<String> = []
        var isClosed = false
    }

    /// The store's checks.
    package let requested = RequestedChecks()
    private let logger: Logger
    private let show: @Sendable ([WorkerControl]) -> Void
    private let write: @Sendable (HealthReport) throws -> Void
    private let state = Mutex(State())
    /// Held while a report is written, which may wait for the disk. Readers never take it.
    private let published = Mutex(Published())
    private let outageReason = Mutex<String?>(nil)
    private let stopping = Atomic(false)
    /// A worker whose passes run all checks at once, and only on request.
    private let refresh = WorkerControl(name: "health-refresh", unit: .objects)

    /// - Parameters:
    ///   - workers: those of `ringfort workers`, which all get a check.
    ///   - show: adds some to them.
    ///   - write: gets the first report before this returns, and then each one that differs from the last. It
    ///     is not called on a node that only stores.
    package init(
        hasCloud: Bool, isHypervisor: Bool, logger: Logger, workers: @escaping @Sendable () -> [WorkerControl],
        show: @escaping @Sendable ([WorkerControl]) -> Void, write: @escaping @Sendable (HealthReport) throws -> Void
    ) throws {
        self.logger = logger
        self.show = show
        self.write = write
        guard hasCloud || isHypervisor else {
            try add([.workers(scope: .node, workers)])
            return
        }
        state.withLock { state in
            state.board.cloud = hasCloud ? .starting : nil
            state.board.hypervisor = isHypervisor ? .starting : nil
        }
        publish()
        let publisher = try RepeatedWork { [self] in
            publishAndRefresh()
            return .seconds(1)
        }
        state.withLock { $0.publisher = publisher }
        refresh.onRequest { publisher.hurry() }
        show([refresh])
        try add([.workers(scope: .services, workers)])
    }

    /// About the cloud alone. Never blocks.
    package var report: HealthReport { state.withLock { $0.board.report(now: .now) } }

    /// What every view shows: the findings about the cloud and the store, with the problems first. Blocks for up to the
    /// timeout of `freshness`.
    ///
    /// - Parameter node: the name of this one.
    package func report(_ freshness: Freshness, of scopes: [HealthCheck.Scope] = [.cluster, .node], on node: String?)
        -> HealthReport
    {
        let (own, relayed) = requested.results(of: scopes, freshness)
        var report = report
        var findings = own[.cluster]?.findings ?? []
        findings += report.findings.map { $0.isAboutHost ? $0.on(node) : $0 }
        findings += (own[.node]?.findings ?? []).map { $0.on(node) }
        // Nodes that share a database find the same.
        findings += relayed.filter { other in
            other.node != nil
                || !report.findings.contains { $0.check == other.check && ($0.isProblem || !other.isProblem) }
        }
        report.findings = findings.filter(\.isProblem) + findings.filter { !$0.isProblem }
        return report
    }

    /// Why no request to the APIs can succeed now, in words that anybody may read.
    package var outage: String? {
        get { outageReason.withLock { $0 } }
        set { outageReason.withLock { $0 = newValue } }
    }

    /// Turns load balancers away while the APIs still work. It is no finding.
    package func announceStop() { stopping.store(true, ordering: .relaxed) }

    package var isStopping: Bool { stopping.load(ordering: .relaxed) }

    package func setCloud(_ stage: Stage) {
        state.withLock { $0.board.cloud = stage }
        publish()
    }

    package func setHypervisor(_ stage: Stage) {
        state.withLock { $0.board.hypervisor = stage }
        publish()
    }

    /// Starts checks. Each replaces the one with its name.
    package func add(_ checks: [HealthCheck]) throws {
        remove(checks)
        for check in checks where check.scope != .services { try requested.add(check) }
        for check in checks where check.scope == .services {
            state.withLock { $0.board.add(check) }
            let run = try RepeatedWork { [self] in
                state.withLock { state in
                    state.board.begin(check.name, now: .now)
                    if state.awaited?[check.name] != nil { state.awaited?[check.name] = true }
                }
                let outcome = check.run()
                state.withLock { state in
                    state.board.end(check.name, with: outcome, now: .now)
                    if state.awaited?[check.name] == true { state.awaited?[check.name] = nil }
                    return state.awaited?.isEmpty == true ? state.publisher : nil
                }?.hurry()
                return check.interval
            }
            let isOpen = state.withLock { state in
                state.runs[check.name] = run
                return !state.isClosed
            }
            if !isOpen { run.cancel() }
        }
    }

    package func remove(_ checks: [HealthCheck]) {
        requested.remove(where: checks.map(\.name).contains)
        for check in checks {
            let run = state.withLock { state in
                state.board.remove(check.name)
                state.awaited?[check.name] = nil
                return state.runs.removeValue(forKey: check.name)
            }
            run?.cancel()
        }
    }

    /// Shows tasks in `ringfort workers`, and reports those that keep failing.
    package func watch(_ tasks: [PeriodicTask]) { show(tasks.map(\.control)) }

    package func register(on registry: MetricsRegistry) throws {
        let current = report
        guard current.cloud != nil || current.hypervisor != nil else { return }
        if current.cloud != nil {
            try registry.gauge("ringfort_cloud_up", "1 if the OpenStack APIs of this node work") { [self] in
                report.cloud?.ready == true ? 1 : 0
            }
        }
        if current.hypervisor != nil {
            try registry.gauge("ringfort_hypervisor_up", "1 if this node can run servers") { [self] in
                report.hypervisor?.ready == true ? 1 : 0
            }
        }
        try registry.gauges("ringfort_cloud_findings", "Current findings about the cloud", by: "check") { [self] in
            Dictionary(report.findings.map { ($0.check, 1.0) }, uniquingKeysWith: +)
        }
        try registry.gauges("ringfort_cloud_problems", "Problems of each part of the cloud", by: "component") {
            [self] in state.withLock { $0.board.problemCounts(now: .now) }
        }
        for gauge in HealthCheck.Gauge.allCases {
            try registry.gauges(gauge.rawValue, gauge.help, by: "component") { [self] in
                state.withLock { $0.board.values(of: gauge) }
            }
        }
    }

    /// Nothing is written after this. It does not wait for checks, which may hang.
    package func close() {
        published.withLock { $0.isClosed = true }
        requested.remove { _ in true }
        let runs = state.withLock { state in
            state.isClosed = true
            let publisher = state.publisher.take()
            return Array(state.runs.values) + [publisher].compactMap { $0 }
        }
        for run in runs { run.cancel() }
    }

    /// Ends a refresh only after its results have been written.
    private func publishAndRefresh() {
        let (isIdle, hasEnded) = state.withLock { ($0.awaited == nil, $0.awaited?.isEmpty == true) }
        publish()
        if hasEnded {
            state.withLock { $0.awaited = nil }
            refresh.endPass()
        } else if isIdle, refresh.isAwaited {
            refresh.beginPass(total: nil)
            let runs = state.withLock { state in
                state.awaited = state.runs.mapValues { _ in false }
                return state.runs.values
            }
            for run in runs { run.hurry() }
        }
    }

    private func publish() {
        published.withLock { published in
            let current = report
            guard !published.isClosed, current != published.report else { return }
            let problems = current.findings.filter { $0.isProblem && !$0.check.hasSuffix("-starting") }
            for problem in problems where !published.problems.contains(problem.check) {
                logger.error(
                    "A health check has found a problem",
                    metadata: ["check": "\(problem.check)", "problem": "\(problem.message)", "fix": "\(problem.fix)"])
            }
            let checks = Set(problems.map(\.check))
            for check in published.problems.subtracting(checks) {
                logger.notice("A problem is over", metadata: ["check": "\(check)"])
            }
            published.problems = checks
            // After a failure it is written again a second later.
            published.report = (try? write(current)).map { current }
        }
    }
}
