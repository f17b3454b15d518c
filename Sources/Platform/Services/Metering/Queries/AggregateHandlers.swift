import JSON
import PlatformKit
import SQL

/// `/v1/aggregates`, and the older `/v1/aggregation`.
struct AggregateHandlers: Sendable {
    let archive: Archive

    var routes: [Route] {
        let rule = Rule.reader("metric:get_measures")
        return [
            Route("POST", "/v1/aggregates", rule, aggregates),
            Route("GET", "/v1/aggregation/metric", rule, acrossMetrics),
            Route("POST", "/v1/aggregation/metric", rule, acrossMetrics),
            Route("POST", "/v1/aggregation/resource/{type}/metric/{name}", rule, acrossResources),
        ]
    }

    private func query(_ call: Call, _ expression: Expression, overlap: String) throws -> AggregateQuery {
        let now = archive.world.time
        var query = try AggregateQuery(
            archive: archive, expression: expression, start: call.time("start", now: now),
            stop: call.time("stop", now: now),
            granularity: call.seconds("granularity"))
        if let fill = call.query("fill") {
            query.fill = try AggregateQuery.Fill(fill)
        } else {
            guard let needed = Double(call.query("needed_overlap") ?? overlap), (0...100).contains(needed) else {
                throw Fault.input("needed_overlap must be a percentage")
            }
            query.neededOverlap = needed
        }
        return query
    }

    /// The result for the resources that a search finds, or one for each group of them.
    private func grouped(
        _ call: Call, _ query: AggregateQuery, search: JSONValue, type name: String, _ budget: Budget,
        skipsEmptyGroups: Bool, render: ([Expression.Table], [AggregateQuery.Source]) throws -> JSONValue
    ) throws -> Reply {
        let fields = call.values("groupby").reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
        let resources = try archive.database.read { rows in
            let type = try ResourceType.require(name, in: rows)
            guard Set(fields).isSubset(of: type.fields) else { throw Fault.input("groupby names an unknown attribute") }
            return try ResourceSearch(search, type: type, call.rights, now: archive.world.time).all(budget, in: rows)
        }
        let references = query.expression.references
        let all = try archive.database.read { try AggregateQuery.sources(references, of: resources, budget, in: $0) }
        if fields.isEmpty { return Reply(200, try render(query.run(all, budget), all)) }
        try budget.spend(resources.count * fields.count, on: .comparisons)
        let byResource = Dictionary(grouping: all, by: \.metric.resourceID)
        var groups: [JSONValue: [AggregateQuery.Source]] = [:]
        for resource in resources where !skipsEmptyGroups || byResource[resource.id] != nil {
            let view = resource.view
            let group = JSONValue.object(fields.map { JSONMember($0, view.field($0)) })
            groups[group, default: []] += byResource[resource.id] ?? []
        }
        let ordered = groups.map { (text: $0.key.text, group: $0.key, sources: $0.value) }.sorted { $0.text < $1.text }
        let results = try ordered.map { entry -> JSONValue in
            ["group": entry.group, "measures": try render(query.run(entry.sources, budget), entry.sources)]
        }
        return Reply(200, .array(results))
    }

    private func aggregates(_ call: Call) throws -> Reply {
        try call.body.allow(["operations", "search", "resource_type"])
        guard !call.isWanted("use_history") else { throw Fault.input("use_history is not supported") }
        let query = try query(call, Expression.parse(call.body.field("operations")), overlap: "0")
        let budget = Budget()
        func render(_ tables: [Expression.Table], _ sources: [AggregateQuery.Source]) throws -> JSONValue {
            let series = try tables.flatMap { table in
                try table.labels.indices.map {
                    (table.labels[$0][...], try table.frame.view(column: $0, granularity: table.granularity, budget))
                }
            }
            let body: JSONValue = ["measures": nest(series)]
            guard call.isWanted("details") else { return body }
            let isSearch = call.body.given("search") != .none
            return body.merging(["references": .array(try references(sources, areResources: isSearch))])
        }
        if let search = call.body.given("search") {
            let type = try call.body.optionalString("resource_type") ?? "generic"
            return try grouped(call, query, search: search, type: type, budget, skipsEmptyGroups: true, render: render)
        }
        let sources = try archive.database.read {
            try AggregateQuery.sources(query.expression.references, call.rights, budget, in: $0)
        }
        return Reply(200, try render(query.run(sources, budget), sources))
    }

    /// The metrics that a result comes from, or their resources.
    private func references(_ sources: [AggregateQuery.Source], areResources: Bool) throws -> [JSONValue] {
        try archive.database.read { rows in
            guard areResources else { return try sources.map(\.metric.view).map(Metric.policyExpander(in: rows)) }
            let ids = Set(sources.compactMap(\.metric.resourceID)).sorted()
            return try ids.compactMap { try Resource.find($0, in: rows) }.map { try $0.viewWithMetrics(in: rows) }
        }
    }

    private func nest(_ series: [(ArraySlice<String>, [JSONValue])]) -> JSONValue {
        if series.first?.0.isEmpty == true { return .array(series.flatMap { $0.1 }) }
        let groups = Dictionary(grouping: series) { $0.0.first ?? "" }.sorted { $0.key < $1.key }
        return .object(groups.map { JSONMember($0.key, nest($0.value.map { ($0.0.dropFirst(), $0.1) })) })
    }

    private func reaggregation(_ call: Call, of names: [String]) throws -> AggregateQuery {
        let method = call.query("aggregation") ?? "mean"
        var series = Expression.metrics(names.map { Expression.Reference(name: $0, method: method) })
        if let period = try call.period("resample") {
            guard call.query("granularity") != nil else { throw Fault.input("resample needs a granularity") }
            series = .resample(try Aggregation(method), period, series)
        }
        return try query(call, .aggregate(Aggregation(call.query("reaggregation") ?? method), series), overlap: "100")
    }

    private func flatten(_ tables: [Expression.Table], _ budget: Budget) throws -> JSONValue {
        .array(try tables.flatMap { try $0.frame.view(column: 0, granularity: $0.granularity, budget) })
    }

    /// The ids are in the query, or a list in the body.
    private func acrossMetrics(_ call: Call) throws -> Reply {
        guard call.body == .null || call.body.array != nil else { throw Fault.input("expected a list of metrics") }
        let query = try reaggregation(call, of: call.body.array?.map(\.plainText) ?? call.values("metric"))
        let budget = Budget()
        let sources = try archive.database.read {
            try AggregateQuery.sources(query.expression.references, call.rights, status: 404, budget, in: $0)
        }
        return Reply(200, try flatten(query.run(sources, budget), budget))
    }

    private func acrossResources(_ call: Call) throws -> Reply {
        let (query, budget) = (try reaggregation(call, of: [call["name"]]), Budget())
        return try grouped(call, query, search: call.search, type: call["type"], budget, skipsEmptyGroups: false) {
            tables, _ in try flatten(tables, budget)
        }
    }
}
