import PlatformKit
import SQL

/// The member for each type of alarm. An alarm has the one of its type.
struct AlarmRules: Document {
    @Field("event_rule") var event: EventRule?
    @Field("gnocchi_resources_threshold_rule") var byResource: ResourceRule?
    @Field("gnocchi_aggregation_by_metrics_threshold_rule") var byMetrics: MetricsRule?
    @Field("gnocchi_aggregation_by_resources_threshold_rule") var bySearch: SearchRule?

    var threshold: (any ThresholdRule)? { byResource ?? byMetrics ?? bySearch }

    func has(_ kind: Alarm.Kind) -> Bool {
        switch kind {
        case .event: event != nil
        case .byResource: byResource != nil
        case .byMetrics: byMetrics != nil
        case .bySearch: bySearch != nil
        }
    }

    /// Throws if the rule names a resource type or attribute that does not exist.
    func checkReferences(now: Int, in rows: SQLConnection) throws {
        guard let name = byResource?.resourceType ?? bySearch?.resourceType else { return }
        let type = try ResourceType.require(name, status: 400, in: rows)
        if let bySearch { _ = try Filter(UserExpression(embedded: bySearch.query), fields: type.fields, now: now) }
    }
}

/// The rule of an alarm that compares aggregates with a threshold.
protocol ThresholdRule: Document {
    var threshold: Threshold { get }
    /// The series that it reads.
    func sources(_ rights: Rights, _ budget: Budget, now: Int, in rows: SQLConnection) throws -> [AggregateQuery.Source]
}

/// Which aggregates to compare, and with what.
struct Threshold: Document {
    @Field("threshold") var value: Double
    @Field var aggregationMethod: String
    @Field(.ignoresNull) var comparisonOperator = Comparison.eq
    @Field([.ignoresNull, .range(1...1000)]) var evaluationPeriods = 1
    @Field([.ignoresNull, .range(1...31_622_400)]) var granularity = 60

    func validate(_ coding: Coding) throws { _ = try Aggregation(aggregationMethod) }

    fileprivate func reference(to name: String) -> Expression.Reference { .init(name: name, method: aggregationMethod) }
}

/// A threshold for a metric of one resource.
struct ResourceRule: ThresholdRule {
    @Field(.inline) var threshold: Threshold
    @Field(.name) var metric: String
    @Field(.name) var resourceType: String
    /// An id, or the name that the resource was created under.
    @Field(.name) var resourceID: String

    func sources(_ rights: Rights, _ budget: Budget, now: Int, in rows: SQLConnection) throws -> [AggregateQuery.Source]
    {
        let resource = try Resource.require(resourceID, rights, type: resourceType, in: rows)
        return try AggregateQuery.sources([threshold.reference(to: metric)], of: [resource], budget, in: rows)
    }
}

/// A threshold for an aggregate of metrics.
struct MetricsRule: ThresholdRule {
    @Field(.inline) var threshold: Threshold
    @Field([.count(1...100), .each(.uuid)]) var metrics: [MetricID]

    func sources(_ rights: Rights, _ budget: Budget, now: Int, in rows: SQLConnection) throws -> [AggregateQuery.Source]
    {
        try AggregateQuery.sources(metrics.map { threshold.reference(to: $0.text) }, rights, budget, in: rows)
    }
}

/// A threshold for a metric of the resources that a search finds.
struct SearchRule: ThresholdRule {
    @Field(.inline) var threshold: Threshold
    @Field(.name) var metric: String
    @Field(.name) var resourceType: String
    @Field(.bytes(1...Limits.filterBytes)) var query: String

    func sources(_ rights: Rights, _ budget: Budget, now: Int, in rows: SQLConnection) throws -> [AggregateQuery.Source]
    {
        let type = try ResourceType.require(resourceType, in: rows)
        let search = try ResourceSearch(UserExpression(embedded: query), type: type, rights, now: now)
        let resources = try search.all(budget, in: rows)
        return try AggregateQuery.sources([threshold.reference(to: metric)], of: resources, budget, in: rows)
    }
}
