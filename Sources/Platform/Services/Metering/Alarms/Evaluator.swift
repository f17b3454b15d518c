import JSON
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
                try Alarm.all(where: "project_id = ? AND type != 'event' ORDER BY id", [owner["project_id"]], in: $0)
            }
            let budget = Budget(requests: Limits.alarmRequestsPerProject)
            for alarm in alarms where goesOn() {
                do { try evaluate(alarm, lease, Budget(within: budget)) } catch { failure = error }
            }
        }
        if let failure { throw failure }
    }

    private func evaluate(_ alarm: Alarm, _ lease: Lease, _ budget: Budget) throws {
        let definition = try alarm.definition
        guard definition.enabled else { return }
        let rule = try alarm.thresholdRule
        let periods = rule.evaluationPeriods
        let rights = Rights(user: definition.userID, project: alarm.projectID, readsAll: alarm.seesAll)
        var (values, problem) = ([Double](), "")
        do { values = try recent(rule, rights, budget) } catch let fault as Fault {
            guard fault.status < 500 else { throw fault }
            problem = " (\(fault.message))"
        }
        var state = "insufficient data"
        var reason = "\(periods - values.count) datapoints are unknown\(problem)"
        var (disposition, count) = ("unknown", periods - values.count)
        if values.count == periods, let last = values.last {
            let comparison = Comparison.named(rule.comparisonOperator) ?? .eq
            let isOutside = comparison.compare(last, rule.threshold)
            count = values.filter { comparison.compare($0, rule.threshold) == isOutside }.count
            // While the periods disagree, a known state stays and an unknown one follows the newest period.
            state = count < periods && definition.state != state ? definition.state : isOutside ? "alarm" : "ok"
            disposition = isOutside ? "outside" : "inside"
            let verb = state == definition.state ? "Remaining as" : "Transition to"
            reason = "\(verb) \(state) due to \(count) samples \(disposition) threshold, most recent: \(last)"
        }
        guard state != definition.state || definition.repeatActions else { return }
        let data: JSONValue = [
            "type": "threshold", "disposition": .string(disposition), "count": .integer(count),
            "most_recent": .number(values.last ?? .nan),
        ]
        try archive.database.write(locking: [Lock.project(alarm.projectID)]) { rows in
            try lease.check(in: rows)
            guard var current = try Alarm.find(alarm.id, in: rows), current.document == alarm.document else { return }
            try current.enter(state, reason: reason, data: data, archive.world, in: rows)
        }
    }

    /// The newest values, looking back one period more than needed because measures arrive late.
    private func recent(_ rule: ThresholdRule, _ rights: Rights, _ budget: Budget) throws -> [Double] {
        let method = rule.aggregationMethod
        let now = archive.world.time
        let references = (rule.metrics ?? [rule.metric].compactMap { $0 }).map {
            Expression.Reference(name: $0, method: method)
        }
        let sources = try archive.database.read { rows in
            guard let type = rule.resourceType else {
                return try AggregateQuery.sources(references, rights, budget, in: rows)
            }
            var resources: [Resource] = []
            if let id = rule.resourceID {
                resources = [try Resource.require(id, rights, type: type, in: rows)]
            } else if let query = rule.query {
                let search = try ResourceSearch(
                    JSONValue(embedded: query), type: ResourceType.require(type, in: rows), rights, now: now)
                resources = try search.all(budget, in: rows)
            }
            return try AggregateQuery.sources(references, of: resources, budget, in: rows)
        }
        // Series of rates are combined by the plain method: the mean of the rates, not the rate of their mean.
        let across = try Aggregation(rule.resourceID != nil ? "mean" : method.replacing("rate:", with: ""))
        let query = AggregateQuery(
            archive: archive, expression: .aggregate(across, .metrics(references)),
            start: now - (rule.evaluationPeriods + 1) * rule.granularity * Time.second, stop: now,
            granularity: rule.granularity)
        let values = try query.run(sources, budget).first?.frame.columns[0] ?? []
        return Array(values.filter(\.isFinite).suffix(rule.evaluationPeriods))
    }
}
