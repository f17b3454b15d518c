import PlatformKit
import SQL

/// `/v1/aggregates`, and the older `/v1/aggregation`.
struct AggregateHandlers: Sendable {
    /// One result, or one for each group of resources.
    private typealias Grouped<View: FieldValue> = Either<View, [GroupView<View>]>

    let archive: Archive

    var routes: [Route] {
        let rule = Rule.reader("metric:get_measures")
        return [
            Route(.post, "/v1/aggregates", rule, run: aggregates),
            Route(.get, "/v1/aggregation/metric", rule, run: acrossMetrics),
            Route(.post, "/v1/aggregation/metric", rule, run: acrossMetrics),
            Route(.post, "/v1/aggregation/resource/{type}/metric/{name}", rule, run: acrossResources),
        ]
    }

    private func query(_ expression: Expression, _ window: WindowQuery, _ gaps: GapQuery, overlap: Double) throws
        -> AggregateQuery
    {
        let now = archive.world.time
        var query = try AggregateQuery(
            archive: archive, expression: expression, start: window.start?.resolved(now: now),
            stop: window.stop?.resolved(now: now), granularity: window.granularity?.seconds)
        if let fill = gaps.fill {
            query.fill = try AggregateQuery.Fill(fill)
        } else {
            guard let needed = (gaps.neededOverlap ?? .first(overlap)).first, (0...100).contains(needed) else {
                throw Fault.input("needed_overlap must be a percentage")
            }
            query.neededOverlap = needed
        }
        return query
    }

    private func search(_ expression: UserExpression, type name: String, _ call: Call) throws -> ResourceSearch {
        let type = try archive.database.read { try ResourceType.require(name, in: $0) }
        return try ResourceSearch(expression, type: type, call.rights, now: archive.world.time)
    }

    /// The result for the resources that a search finds, or one for each group of them.
    private func grouped<View>(
        _ query: AggregateQuery, _ search: ResourceSearch, by names: [String], _ budget: Budget, skipsEmptyGroups: Bool,
        view: ([AggregateQuery.Source]) throws -> View
    ) throws -> Grouped<View> {
        let fields = names.reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
        guard Set(fields).isSubset(of: search.type.fields) else {
            throw Fault.input("groupby names an unknown attribute")
        }
        let resources = try archive.database.read { try search.all(budget, in: $0) }
        let references = query.expression.references
        let all = try archive.database.read { try AggregateQuery.sources(references, of: resources, budget, in: $0) }
        if fields.isEmpty { return .first(try view(all)) }
        try budget.spend(resources.count * fields.count, on: .comparisons)
        let byResource = Dictionary(grouping: all, by: \.metric.resourceID)
        var groups: [String: (group: Attributes, sources: [AggregateQuery.Source])] = [:]
        for resource in resources where !skipsEmptyGroups || byResource[resource.id] != nil {
            let group = Attributes(fields, of: resource)
            groups[group.storedText, default: (group, [])].sources += byResource[resource.id] ?? []
        }
        let ordered = groups.sorted { $0.key < $1.key }.map { $0.value }
        return .second(try ordered.map { GroupView(group: $0.group, measures: try view($0.sources)) })
    }

    private func aggregates(_ call: Call, _ options: AggregatesQuery, _ request: AggregatesRequest) throws
        -> Grouped<AggregatesView>
    {
        let query = try query(Expression.parse(request.operations), options.window, options.gaps, overlap: 0)
        let budget = Budget()
        func view(_ sources: [AggregateQuery.Source]) throws -> AggregatesView {
            let series = try query.run(sources, budget).flatMap { table in
                try table.labels.indices.map {
                    (label: table.labels[$0][...], points: try table.points(column: $0, budget))
                }
            }
            var view = AggregatesView(measures: SeriesTree(series))
            if options.details { view.references = try references(sources, areResources: request.search != nil) }
            return view
        }
        if let expression = request.search {
            let search = try search(expression, type: request.resourceType, call)
            return try grouped(query, search, by: options.groupby, budget, skipsEmptyGroups: true, view: view)
        }
        let sources = try archive.database.read {
            try AggregateQuery.sources(query.expression.references, call.rights, budget, in: $0)
        }
        return .first(try view(sources))
    }

    private func references(_ sources: [AggregateQuery.Source], areResources: Bool) throws -> AggregatesView.References
    {
        try archive.database.read { rows in
            guard areResources else {
                var metrics = try sources.map(\.metric).map(MetricView.withPolicies(in: rows))
                for index in metrics.indices { metrics[index].archivePolicyName = sources[index].metric.policyID }
                return .first(metrics)
            }
            let ids = Set(sources.compactMap(\.metric.resourceID)).sorted()
            let resources = try ids.compactMap { try Resource.find($0, in: rows) }
            return .second(try resources.map { try ResourceView(withMetrics: $0, in: rows) })
        }
    }

    private func reaggregation(_ options: ReaggregationQuery, of names: [String]) throws -> AggregateQuery {
        let method = options.measures.aggregation
        var series = Expression.metrics(names.map { Expression.Reference(name: $0, method: method) })
        if let period = options.measures.resample { series = .resample(try Aggregation(method), period, series) }
        let combined = Expression.aggregate(try Aggregation(options.reaggregation ?? method), series)
        return try query(combined, options.measures.window, options.gaps, overlap: 100)
    }

    /// The ids are a list in the body, or in the query.
    private func acrossMetrics(_ call: Call, _ options: AcrossMetricsQuery, _ ids: [MetricID]?) throws -> [Point] {
        let query = try reaggregation(options.common, of: (ids ?? options.metric).map(\.text))
        let budget = Budget()
        let sources = try archive.database.read {
            try AggregateQuery.sources(query.expression.references, call.rights, status: 404, budget, in: $0)
        }
        return try query.run(sources, budget).flatMap { try $0.points(column: 0, budget) }
    }

    private func acrossResources(_ call: Call, _ options: AcrossResourcesQuery, _ body: UserExpression) throws
        -> Grouped<[Point]>
    {
        let query = try reaggregation(options.common, of: [call["name"]])
        let search = try search(options.search.expression(or: body), type: call["type"], call)
        let budget = Budget()
        return try grouped(query, search, by: options.groupby, budget, skipsEmptyGroups: false) { sources in
            try query.run(sources, budget).flatMap { try $0.points(column: 0, budget) }
        }
    }
}
