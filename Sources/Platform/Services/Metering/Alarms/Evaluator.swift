import PlatformKit
import SQL

/// Compares recent aggregates with the thresholds of alarms.
struct Evaluator: Sendable {
    let archive: Archive
    /// Seconds between two evaluations.
    let interval: Int

    /// Evaluates every alarm, unless a node has done so in this interval. Each project has a budget, so that its
    /// alarms delay those of the others only so much.
    func run(leases: Leases, goesOn: () -> Bool) throws {
        let database = archive.database
        let owners = try database.read { try $0.rows("SELECT DISTINCT project_id FROM alarm WHERE type != 'event'") }
        guard !owners.isEmpty, let lease = try leases.acquire("alarms") else { return }
        defer { lease.release() }
        guard try Round.claim("alarms", seconds: interval, now: archive.world.time, in: database) else { return }
        var failure: (any Error)?
        for owner in owners where goesOn() {
            let alarms = try database.read {
                try $0.rows(
                    "SELECT * FROM alarm WHERE project_id = ? AND type != 'event' ORDER BY id", [owner["project_id"]])
            }
            let budget = Budget(requests: Limits.alarmRequestsPerProject)
            // Each is decoded by itself, so that an unreadable one does not stop the others.
            for row in alarms where goesOn() {
                do { try evaluate(Alarm(row), lease, Budget(within: budget)) } catch { failure = error }
            }
        }
        if let failure { throw failure }
    }

    private func evaluate(_ alarm: Alarm, _ lease: Lease, _ budget: Budget) throws {
        let view = alarm.document
        guard view.settings.enabled, let rule = view.rules.threshold else { return }
        let threshold = rule.threshold
        let periods = threshold.evaluationPeriods
        let rights = Rights(user: view.userID, project: alarm.projectID, readsAll: alarm.seesAll)
        var values = [Double]()
        var problem = ""
        do { values = try recent(rule, rights, budget) } catch let fault as Fault {
            guard fault.status < 500 else { throw fault }
            problem = " (\(fault.message))"
        }
        var state = Alarm.State.insufficientData
        var cause = AlarmNotice.ThresholdCause(count: periods - values.count, mostRecent: values.last)
        var reason = "\(cause.count) datapoints are unknown\(problem)"
        if values.count == periods, let last = values.last {
            let isOutside = threshold.comparisonOperator.compare(last, threshold.value)
            cause.count = values.count { threshold.comparisonOperator.compare($0, threshold.value) == isOutside }
            cause.disposition = isOutside ? .outside : .inside
            // While the periods disagree, a known state stays and an unknown one follows the newest period.
            state = cause.count < periods && view.state != state ? view.state : isOutside ? .alarm : .ok
            let verb = state == view.state ? "Remaining as" : "Transition to"
            let samples = "\(cause.count) samples \(cause.disposition.rawValue) threshold"
            reason = "\(verb) \(state.rawValue) due to \(samples), most recent: \(last)"
        }
        guard state != view.state || view.settings.repeatActions else { return }
        try archive.database.write(locking: [Lock.project(alarm.projectID)]) { rows in
            try lease.check(in: rows)
            guard var current = try Alarm.find(alarm.id, in: rows), current.document.stored == view.stored else {
                return
            }
            try current.enter(state, reason: reason, cause: .second(cause), archive.world, in: rows)
        }
    }

    /// The newest values, looking back one period more than needed because measures arrive late.
    private func recent(_ rule: any ThresholdRule, _ rights: Rights, _ budget: Budget) throws -> [Double] {
        let threshold = rule.threshold
        let method = threshold.aggregationMethod
        let now = archive.world.time
        let sources = try archive.database.read { try rule.sources(rights, budget, now: now, in: $0) }
        // Series of rates are combined by the plain method: the mean of the rates, not the rate of their mean.
        let across = try Aggregation(rule is ResourceRule ? "mean" : method.replacing("rate:", with: ""))
        let query = AggregateQuery(
            archive: archive, expression: .aggregate(across, .metrics(sources.map(\.reference))),
            start: now - (threshold.evaluationPeriods + 1) * threshold.granularity * Int.second, stop: now,
            granularity: threshold.granularity)
        let values = try query.run(sources, budget).first?.frame.columns[0] ?? []
        return Array(values.filter(\.isFinite).suffix(threshold.evaluationPeriods))
    }
}
