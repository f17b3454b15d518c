import JSON
import PlatformKit
import SQL

/// Evaluates an expression over several metrics.
struct AggregateQuery {
    /// A series that a reference stands for.
    struct Source: Sendable {
        let reference: Expression.Reference
        let metric: Metric
        let label: [String]
    }

    let archive: Archive
    var expression: Expression
    var start, stop, granularity: Int?
    /// The value of a series at times that only other series have.
    var fill = Double.nan
    /// The percentage of times that all series must have.
    var neededOverlap = 0.0

    static func sources(
        _ references: [Expression.Reference], _ rights: Rights, status: UInt16 = 400, in rows: SQLConnection
    ) throws -> [Source] {
        try Set(references).sorted { ($0.name, $0.method) < ($1.name, $1.method) }.map { reference in
            let metric = try Metric.require(reference.name, rights, status: status, in: rows)
            return Source(reference: reference, metric: metric, label: [metric.id, reference.method])
        }
    }

    static func sources(_ references: [Expression.Reference], of resources: [Resource], in rows: SQLConnection) throws
        -> [Source]
    {
        var sources: [Source] = []
        let patterns = Set(references).map { ($0, Wildcard($0.name)) }
        for resource in resources {
            for metric in try Metric.all(of: resource.id, in: rows) {
                let name = metric.name ?? ""
                for (reference, pattern) in patterns where pattern.matches(name) {
                    sources.append(
                        Source(reference: reference, metric: metric, label: [resource.id, name, reference.method]))
                }
                guard sources.count <= Limits.queryMetrics else {
                    throw Fault.input("a request reads at most \(Limits.queryMetrics) metrics")
                }
            }
        }
        return sources
    }

    /// One table for each granularity that all sources have, coarsest first. `budget` counts points.
    func run(_ sources: [Source], budget: inout Int) throws -> [Expression.Table] {
        guard !sources.isEmpty else { return [] }
        let policies = try archive.database.read { rows in
            try Set(sources.map(\.metric.policyID)).map { try Policy.require($0, in: rows) }
        }
        let common = policies[0].levels.reversed().map { $0.seconds }.filter { seconds in
            policies.allSatisfy { $0.levels.contains { $0.seconds == seconds } } && seconds == granularity ?? seconds
        }
        guard !common.isEmpty else { throw Fault.invalid("Metrics can't be aggregated: no granularity matches") }
        return try common.map { seconds in
            let series = try sources.map { source -> Frame in
                guard let snapshot = try archive.snapshot(source.metric.id) else { return Frame() }
                let frame = try archive.read(
                    snapshot, source.reference.method, granularity: seconds, start: start, stop: stop)
                budget -= frame.times.count + snapshot.metric.buffered
                guard budget >= 0 else { throw Fault.tooManyPoints }
                return frame
            }
            let grid = try align(series)
            let table = try expression.evaluate { references in
                let wanted = Set(references)
                let chosen = sources.indices.filter { wanted.contains(sources[$0].reference) }
                return Expression.Table(
                    frame: Frame(times: grid.times, columns: chosen.map { grid.columns[$0] }),
                    labels: chosen.map { sources[$0].label }, granularity: seconds)
            }
            budget -= table.frame.times.count * table.labels.count * (Limits.queryPoints / Limits.responsePoints)
            guard budget >= 0 else { throw Fault.tooManyPoints }
            return table
        }
    }

    /// Puts series on the times that any of them has.
    private func align(_ series: [Frame]) throws -> Frame {
        var grid = Frame(times: Set(series.flatMap(\.times)).sorted(), columns: [])
        guard grid.times.count * series.count <= Limits.queryPoints else { throw Fault.tooManyPoints }
        var present = [Int](repeating: 0, count: grid.times.count)
        for frame in series {
            var column = [Double](repeating: fill, count: grid.times.count)
            for (time, value) in zip(frame.times, frame.columns[0]) where !value.isNaN {
                let index = grid.index(of: time)
                column[index] = value
                present[index] += 1
            }
            grid.columns.append(column)
        }
        guard neededOverlap > 0, present.contains(where: { $0 > 0 }) else { return grid }
        // An open end of the period is where the series begin or cease to overlap.
        let complete = present.indices.filter { present[$0] == series.count }
        let first = start == nil ? complete.first ?? 0 : 0
        let range = first..<(stop == nil ? (complete.last ?? 0) + 1 : present.count)
        guard Double(complete.count) * 100 >= neededOverlap * Double(range.count) else {
            throw Fault.invalid("Metrics can't be aggregated: less than \(neededOverlap)% of their points overlap")
        }
        return grid[range]
    }
}

/// `/v1/aggregates`, and the older `/v1/aggregation`.
struct AggregateHandlers: Sendable {
    let archive: Archive

    var routes: [Route] {
        let rule = Rule.reader("metric:get_measures")
        return [
            Route("POST", "/v1/aggregates", rule, aggregates),
            Route("GET", "/v1/aggregation/metric", rule, acrossMetrics),
            Route("POST", "/v1/aggregation/resource/{type}/metric/{name}", rule, acrossResources),
        ]
    }

    private func query(_ call: Call, _ expression: Expression, overlap: String) throws -> AggregateQuery {
        var query = try AggregateQuery(
            archive: archive, expression: expression, start: call.time("start"), stop: call.time("stop"),
            granularity: call.seconds("granularity"))
        if let fill = call.query("fill") {
            guard let value = ["null", "dropna"].contains(fill) ? Double.nan : JSONValue.string(fill).number else {
                throw Fault.input("fill must be a number, null or dropna")
            }
            query.fill = value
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
        _ call: Call, _ query: AggregateQuery, search: JSONValue, type: String,
        render: ([Expression.Table], [Resource]) -> JSONValue
    ) throws -> Reply {
        let fields = call.values("groupby")
        let resources = try archive.database.read { rows in
            guard try Set(fields).isSubset(of: ResourceType.require(type, in: rows).fields) else {
                throw Fault.input("groupby names an unknown attribute")
            }
            return try Resource.search(search, type: type, call.rights, in: rows)
        }
        var budget = Limits.queryPoints
        func result(_ resources: [Resource]) throws -> JSONValue {
            let references = query.expression.references
            let sources = try archive.database.read { try AggregateQuery.sources(references, of: resources, in: $0) }
            return render(try query.run(sources, budget: &budget), resources)
        }
        if fields.isEmpty { return Reply(200, try result(resources)) }
        let groups = Dictionary(grouping: resources) { resource in
            JSONValue.object(fields.map { JSONMember($0, resource.view.field($0)) })
        }
        let results = try groups.sorted { $0.key.text < $1.key.text }.map { group -> JSONValue in
            ["group": group.key, "measures": try result(group.value)]
        }
        return Reply(200, .array(results))
    }

    private func aggregates(_ call: Call) throws -> Reply {
        try call.body.allow(["operations", "search", "resource_type"])
        guard !call.isWanted("use_history") else { throw Fault.input("use_history is not supported") }
        let query = try query(call, Expression.parse(call.body.field("operations")), overlap: "0")
        func render(_ tables: [Expression.Table], _ references: [JSONValue]) -> JSONValue {
            let series = tables.flatMap { table in
                table.labels.indices.map {
                    (table.labels[$0][...], table.frame.view(column: $0, granularity: table.granularity))
                }
            }
            let body: JSONValue = ["measures": nest(series)]
            return call.isWanted("details") ? body.merging(["references": .array(references)]) : body
        }
        if let search = call.body.given("search") {
            let type = try call.body.optionalString("resource_type") ?? "generic"
            return try grouped(call, query, search: search, type: type) { render($0, $1.map(\.view)) }
        }
        var budget = Limits.queryPoints
        let sources = try archive.database.read {
            try AggregateQuery.sources(query.expression.references, call.rights, in: $0)
        }
        return Reply(200, render(try query.run(sources, budget: &budget), sources.map(\.metric.view)))
    }

    private func nest(_ series: [(ArraySlice<String>, [JSONValue])]) -> JSONValue {
        if series.first?.0.isEmpty == true { return .array(series.flatMap { $0.1 }) }
        let groups = Dictionary(grouping: series) { $0.0.first ?? "" }.sorted { $0.key < $1.key }
        return .object(groups.map { JSONMember($0.key, nest($0.value.map { ($0.0.dropFirst(), $0.1) })) })
    }

    private func reaggregation(_ call: Call, of names: [String]) throws -> AggregateQuery {
        let method = call.query("aggregation") ?? "mean"
        var series = Expression.metrics(names.map { Expression.Reference(name: $0, method: method) })
        if let seconds = try call.seconds("resample") {
            series = .resample(try Aggregation(method), seconds: seconds, series)
        }
        return try query(call, .aggregate(Aggregation(call.query("reaggregation") ?? method), series), overlap: "100")
    }

    private func flatten(_ tables: [Expression.Table]) -> JSONValue {
        .array(tables.flatMap { $0.frame.view(column: 0, granularity: $0.granularity) })
    }

    private func acrossMetrics(_ call: Call) throws -> Reply {
        let query = try reaggregation(call, of: call.values("metric"))
        let sources = try archive.database.read {
            try AggregateQuery.sources(query.expression.references, call.rights, status: 404, in: $0)
        }
        var budget = Limits.queryPoints
        return Reply(200, flatten(try query.run(sources, budget: &budget)))
    }

    private func acrossResources(_ call: Call) throws -> Reply {
        try grouped(call, reaggregation(call, of: [call["name"]]), search: call.search, type: call["type"]) {
            tables, _ in
            flatten(tables)
        }
    }
}
