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
        guard try Round.claim("alarms", seconds: interval, in: database) else { return }
        var failure: (any Error)?
        for owner in owners where goesOn() {
            let alarms = try database.read {
                try Alarm.all(where: "project_id = ? AND type != 'event' ORDER BY id", [owner["project_id"]], in: $0)
            }
            let budget = Budget(requests: Limits.alarmRequestsPerProject)
            for alarm in alarms where alarm.isEnabled && goesOn() {
                do { try evaluate(alarm, lease, Budget(within: budget)) } catch { failure = error }
            }
        }
        if let failure { throw failure }
    }

    private func evaluate(_ alarm: Alarm, _ lease: Lease, _ budget: Budget) throws {
        let periods = alarm.rule.field("evaluation_periods").integer ?? 1
        var (values, problem) = ([Double](), "")
        do { values = try recent(alarm, periods: periods, budget) } catch let fault as Fault {
            guard fault.status < 500 else { throw fault }
            problem = " (\(fault.message))"
        }
        var state = "insufficient data"
        var reason = "\(periods - values.count) datapoints are unknown\(problem)"
        var (disposition, count) = ("unknown", periods - values.count)
        if values.count == periods, let last = values.last {
            let comparison = Comparison.named(alarm.rule.field("comparison_operator").plainText) ?? .eq
            let threshold = alarm.rule.field("threshold").double ?? 0
            let isOutside = comparison.compare(last, threshold)
            count = values.filter { comparison.compare($0, threshold) == isOutside }.count
            // While the periods disagree, a known state stays and an unknown one follows the newest period.
            state = count < periods && alarm.state != state ? alarm.state : isOutside ? "alarm" : "ok"
            disposition = isOutside ? "outside" : "inside"
            let verb = state == alarm.state ? "Remaining as" : "Transition to"
            reason = "\(verb) \(state) due to \(count) samples \(disposition) threshold, most recent: \(last)"
        }
        guard state != alarm.state || alarm.document.field("repeat_actions") == true else { return }
        let data: JSONValue = [
            "type": "threshold", "disposition": .string(disposition), "count": .integer(count),
            "most_recent": .number(values.last ?? .nan),
        ]
        try archive.database.write { rows in
            try lease.check(in: rows)
            guard var current = try Alarm.find(alarm.id, in: rows), current.document == alarm.document else { return }
            try current.enter(state, reason: reason, data: data, in: rows)
        }
    }

    /// The newest values, looking back one period more than needed because measures arrive late.
    private func recent(_ alarm: Alarm, periods: Int, _ budget: Budget) throws -> [Double] {
        let (rule, rights) = (alarm.rule, alarm.rights)
        let (method, type) = (rule.field("aggregation_method").plainText, rule.field("resource_type").plainText)
        let references = (rule.field("metrics").array ?? [rule.field("metric")]).map {
            Expression.Reference(name: $0.plainText, method: method)
        }
        let sources = try archive.database.read { rows in
            guard alarm.type != AlarmRequest.byMetrics else {
                return try AggregateQuery.sources(references, rights, budget, in: rows)
            }
            let resources: [Resource]
            if alarm.type == AlarmRequest.byResource {
                resources = [try Resource.require(rule.field("resource_id").plainText, rights, type: type, in: rows)]
            } else {
                let query = try JSONValue(embedded: rule.field("query").plainText)
                let search = try ResourceSearch(query, type: ResourceType.require(type, in: rows), rights)
                resources = try search.all(budget, in: rows)
            }
            return try AggregateQuery.sources(references, of: resources, budget, in: rows)
        }
        // Series of rates are combined by the plain method: the mean of the rates, not the rate of their mean.
        let across = try Aggregation(
            alarm.type == AlarmRequest.byResource ? "mean" : method.replacing("rate:", with: ""))
        let (seconds, now) = (rule.field("granularity").integer ?? 60, Time.now)
        let query = AggregateQuery(
            archive: archive, expression: .aggregate(across, .metrics(references)),
            start: now - (periods + 1) * seconds * Time.second, stop: now, granularity: seconds)
        let values = try query.run(sources, budget).first?.frame.columns[0] ?? []
        return Array(values.filter(\.isFinite).suffix(periods))
    }
}
