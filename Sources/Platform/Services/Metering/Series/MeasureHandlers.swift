import PlatformKit
import SQL

/// Posts and reads measures.
struct MeasureHandlers: Sendable {
    let archive: Archive
    private var database: Database { archive.database }
    private var world: World { archive.world }

    var routes: [Route] {
        let write = MetricHandlers.write
        let single = MetricHandlers.paths.flatMap { path in
            [
                Route(.get, path + "/measures", MetricHandlers.read, run: list),
                Route(.post, path + "/measures", write, 202, run: add),
            ]
        }
        return single + [
            Route(.post, "/v1/batch/metrics/measures", write, 202, run: addToMetrics),
            Route(.post, "/v1/batch/resources/metrics/measures", write, 202, run: addToResources),
            Route(.get, "/v1/status", Rule("metric:get_status"), run: status),
        ]
    }

    private func list(_ call: Call, _ input: Deferred<MeasuresQuery>) throws -> [Point] {
        let (id, policy) = try database.read { rows in
            let metric = try Metric.require(call, in: rows)
            return (metric.id, try Policy.require(metric.policyID, in: rows))
        }
        let query = try input.decode()
        let aggregation = try Aggregation(query.aggregation)
        let granularities = query.window.granularity.map { [$0.seconds] } ?? policy.levels.reversed().map(\.seconds)
        let budget = Budget()
        let now = world.time
        let frames = try archive.read(
            id, query.aggregation, granularities: granularities, start: query.window.start?.resolved(now: now),
            stop: query.window.stop?.resolved(now: now), budget)
        return try zip(granularities, frames).flatMap { seconds, frame in
            let shown = query.resample.map { frame.aggregated(by: [aggregation], per: $0) } ?? frame
            return try shown.points(column: 0, granularity: query.resample ?? .seconds(seconds), budget)
        }
    }

    /// Returns a function that adds measures to metrics, and reads each policy once.
    private func recorder(_ rights: Rights, in rows: SQLConnection) -> (Frame, Metric) throws -> Void {
        var policies: [String: Policy] = [:]
        return { frame, metric in
            try metric.requireWritable(by: rights)
            let policy = try policies[metric.policyID] ?? Policy.require(metric.policyID, in: rows)
            policies[metric.policyID] = policy
            try metric.add(frame, under: policy, in: rows)
        }
    }

    private func add(_ call: Call, _ measures: [Measure]) throws -> NoContent {
        let frame = try Frame(measures, world)
        try database.write(for: call) { rows, locks in
            let metric = try Metric.require(call, in: rows)
            try locks.require(metric.lock)
            try recorder(call.rights, in: rows)(frame, metric)
        }
        return .done
    }

    private func addToMetrics(_ call: Call, _ request: OrderedMap<[Measure]>) throws -> NoContent {
        let batches = try request.entries.map { (id: MetricID($0.name), frame: try Frame($0.value, world)) }
        try database.write(for: call) { rows, locks in
            try locks.require(batches.compactMap { try Metric.find(anyCase: $0.id, in: rows)?.lock })
            let record = recorder(call.rights, in: rows)
            for (id, frame) in batches { try record(frame, Metric.require(id, call.rights, status: 400, in: rows)) }
        }
        return .done
    }

    private func addToResources(_ call: Call, _ query: BatchQuery, _ request: OrderedMap<OrderedMap<MetricBatch>>)
        throws -> NoContent
    {
        let frames = try request.entries.map { resource in
            try resource.value.entries.map { try Frame($0.value.contents.measures, world) }
        }
        try database.write(for: call) { rows, locks in
            var unknown: [UnknownResource] = []
            let factory = MetricFactory(call.rights, world, in: rows)
            let record = recorder(call.rights, in: rows)
            for ((name, metrics), frames) in zip(request.entries, frames) {
                guard let resource = try Resource.find(named: name, call.rights, in: rows) else {
                    let id = try Resource.id(for: name, call.rights)
                    unknown.append(UnknownResource(resourceID: id, originalResourceID: name))
                    continue
                }
                try locks.require(resource, in: rows)
                for (entry, frame) in zip(metrics.entries, frames) {
                    var metric = try Metric.named(entry.name, of: resource.id, in: rows)
                    if metric == nil, query.createMetrics {
                        try resource.requireWritable(by: call.rights)
                        metric = try factory.create(entry.name, entry.value.contents.settings, on: resource)
                    }
                    guard let metric else {
                        throw Fault.invalid("Unknown metrics: \(resource.id)/\(entry.name.prefix(255))")
                    }
                    try record(frame, metric)
                }
            }
            guard unknown.isEmpty else { throw Fault.unknown(unknown) }
        }
        return .done
    }

    private func status(_ call: Call, _ query: StatusQuery) throws -> StatusView {
        let due = "backlog >= \(Archive.threshold)"
        return try database.read { rows in
            var view = StatusView()
            let totals = try rows.row("SELECT count(*) AS metrics, sum(buffered) AS measures FROM metric WHERE \(due)")
            if let totals {
                view.storage.summary = .init(metrics: totals.int("metrics"), measures: totals.int("measures"))
            }
            guard query.details else { return view }
            let first = try Metric.all(where: "\(due) LIMIT \(Limits.page)", in: rows)
            view.storage.measuresToProcess = first.reduce(into: [:]) { $0[$1.id] = $1.buffered }
            return view
        }
    }
}
