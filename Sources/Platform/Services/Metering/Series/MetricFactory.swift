import PlatformKit
import SQL

/// Creates the metrics of one request. It reads the archive policy rules and counts the project's metrics only once.
final class MetricFactory {
    let rights: Rights
    private let world: World
    private let rows: SQLConnection
    private let budget = Budget()
    private var rules: [(pattern: Wildcard, policyID: String)]?
    private var existing: Int?

    init(_ rights: Rights, _ world: World, in rows: SQLConnection) {
        self.rights = rights
        self.world = world
        self.rows = rows
    }

    func create(_ name: String?, _ settings: MetricSettings, on resource: Resource?) throws -> Metric {
        if let name {
            try Metric.check(name: name, on: resource?.id, in: rows)
        } else if resource != nil {
            throw Fault.input("a metric of a resource needs a name")
        }
        guard let policyID = try settings.archivePolicyName ?? name.flatMap(policy) else {
            throw Fault.invalid("No archive policy name was given, and no archive policy rule matches the metric")
        }
        _ = try Policy.require(policyID, status: 400, in: rows)
        if !rights.writesAll { try countAgainstQuota() }
        try FieldOption.bytes(0...31).check(settings.unit, named: "unit", in: .metering)
        var metric = Metric(
            id: MetricID(world.newID()), name: name, unit: settings.unit, policyID: policyID,
            creatorUser: rights.user, creatorProject: rights.project)
        if let resource { metric.belong(to: resource) }
        try metric.insert(in: rows)
        return metric
    }

    private func policy(for name: String) throws -> String? {
        if rules == nil { rules = try PolicyRule.ordered(in: rows).map { (Wildcard($0.pattern), $0.policyID) } }
        return try rules?.first { try $0.pattern.matches(name, budget) }?.policyID
    }

    private func countAgainstQuota() throws {
        let count = try existing ?? Metric.count(where: "creator_project = ?", [.text(rights.project)], in: rows)
        guard count < Limits.metricsPerProject else {
            throw Fault(403, "A project can create at most \(Limits.metricsPerProject) metrics")
        }
        existing = count + 1
    }
}
