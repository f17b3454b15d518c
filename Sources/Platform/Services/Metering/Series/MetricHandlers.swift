import JSON
import PlatformKit
import SQL

/// Metrics and their measures, by id or by resource and name.
struct MetricHandlers: Sendable {
    private static let sortColumns: [String: Listing.Column] = [
        "id": .indexed("id"), "name": .optional("name", zero: "''"), "unit": .optional("unit", zero: "''"),
        "archive_policy_name": .required("policy_id"), "resource_id": .optional("resource_id", zero: "''"),
        "creator": .required("(creator_user || ':' || creator_project)"),
        "created_by_user_id": .required("creator_user"), "created_by_project_id": .required("creator_project"),
    ]
    private static let filterColumns = [
        "id": "id", "name": "name", "unit": "unit", "archive_policy_name": "policy_id", "resource_id": "resource_id",
        "user_id": "creator_user", "project_id": "creator_project", "creator": "creator_user || ':' || creator_project",
        // A deleted metric is gone at once, so none has the status `delete`.
        "status": "'active'",
    ]

    let archive: Archive
    private var database: Database { archive.database }
    private var world: World { archive.world }

    var routes: [Route] {
        let (read, write) = (Rule.reader("metric:get_metric"), Rule.member("metric:change_metric"))
        let single = ["/v1/metric/{metric}", "/v1/resource/{type}/{id}/metric/{name}"].flatMap { path in
            [
                Route("GET", path, read, show), Route("DELETE", path, write, delete),
                Route("GET", path + "/measures", read, measures), Route("POST", path + "/measures", write, add),
            ]
        }
        return single + [
            Route("GET", "/v1/metric", read, list), Route("POST", "/v1/metric", write, create),
            Route("GET", "/v1/resource/{type}/{id}/metric", read, listOfResource),
            Route("POST", "/v1/resource/{type}/{id}/metric", write, attach),
            Route("POST", "/v1/batch/metrics/measures", write, addToMetrics),
            Route("POST", "/v1/batch/resources/metrics/measures", write, addToResources),
            Route("GET", "/v1/status", Rule("metric:get_status"), status),
        ]
    }

    private func find(_ call: Call, in rows: SQLConnection) throws -> Metric {
        if call["name"].isEmpty { return try Metric.require(call["metric"], call.rights, in: rows) }
        guard let metric = try Metric.named(call["name"], of: Resource.require(call, in: rows).id, in: rows) else {
            throw Fault.absent("Metric", call["name"])
        }
        return metric
    }

    /// Shows metrics as lists have them.
    private func presenter(in rows: SQLConnection) -> (JSONValue) throws -> JSONValue {
        let expand = Metric.policyExpander(in: rows)
        return { try expand($0).without(["archive_policy_name"]) }
    }

    private func page(of scan: Scan, order: String, _ call: Call, in rows: SQLConnection) throws -> Reply {
        let listing = try Listing(call, key: "id", fields: Array(Self.sortColumns.keys), order: [order])
        let page = try listing.page(of: scan, columns: Self.sortColumns, in: rows) { try Metric($0).view }
        return try listing.reply(page, to: call, show: presenter(in: rows))
    }

    private func list(_ call: Call) throws -> Reply {
        let own = ["creator_project", "resource_project", "resource_creator"].map {
            Condition($0, is: call.rights.project)
        }
        var scan = Scan(table: Metric.table, scopes: call.rights.readsAll ? [.always] : own)
        for (name, value) in call.query where !["limit", "marker", "sort", "details"].contains(name) {
            guard let column = Self.filterColumns[name] else {
                throw Fault.input("metrics have no filter \(name.prefix(100))")
            }
            scan.conditions.append(Condition(column, is: value))
        }
        return try database.read { try page(of: scan, order: "id:asc", call, in: $0) }
    }

    private func listOfResource(_ call: Call) throws -> Reply {
        try database.read { rows in
            let scope = Condition("resource_id", is: try Resource.require(call, in: rows).id)
            return try page(of: Scan(table: Metric.table, scopes: [scope]), order: "name:asc", call, in: rows)
        }
    }

    private func show(_ call: Call) throws -> Reply {
        try database.read { rows in
            let metric = try find(call, in: rows)
            let resource = try metric.resourceID.flatMap { try Resource.find($0, in: rows) }
            let details: JSONValue = [
                "archive_policy": try Policy.require(metric.policyID, in: rows).view,
                "resource": resource?.view ?? JSONValue.null,
            ]
            return Reply(200, metric.view.without(["archive_policy_name", "resource_id"]).merging(details))
        }
    }

    private func create(_ call: Call) throws -> Reply {
        try call.body.allow(["name", "unit", "archive_policy_name", "resource_id"])
        let metric = try database.write(for: call) { rows, locks in
            let resource = try call.body.optionalString("resource_id").map {
                try Resource.require($0, call.rights, status: 400, in: rows)
            }
            try resource?.requireWritable(by: call.rights)
            if let resource { try locks.require(resource, in: rows) }
            return try MetricFactory(call.rights, world, in: rows).create(
                call.body.optionalString("name"), call.body, on: resource)
        }
        return call.created(metric.view, at: "v1", "metric", metric.id)
    }

    /// The client takes the first metric of the response for the one that it has created.
    private func attach(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows, locks in
            let resource = try Resource.require(call, in: rows)
            try resource.requireWritable(by: call.rights)
            try locks.require(resource, in: rows)
            let added = try resource.attach(call.body, by: call.rights, world, locks, in: rows)
            let ids = Set(added.map(\.id))
            let first = try Metric.all(
                where: "resource_id = ? ORDER BY name LIMIT \(Limits.page)", [.text(resource.id)], in: rows)
            let shown = added + first.filter { !ids.contains($0.id) }
            return Reply(200, .array(try shown.map(\.view).map(presenter(in: rows))))
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows, locks in
            let metric = try find(call, in: rows)
            try metric.requireWritable(by: call.rights)
            try locks.require(metric.lock)
            try Metric.remove(where: "id", is: metric.id, now: world.time, in: rows)
        }
        return .done
    }

    private func status(_ call: Call) throws -> Reply {
        let due = "backlog >= \(Archive.threshold)"
        let (totals, first) = try database.read { rows in
            (
                try rows.row("SELECT count(*) AS metrics, sum(buffered) AS measures FROM metric WHERE \(due)"),
                try Metric.all(where: "\(due) LIMIT \(Limits.page)", in: rows)
            )
        }
        let summary = ["metrics", "measures"].map { JSONMember($0, .integer(totals?.int($0) ?? 0)) }
        var storage: JSONValue = ["summary": .object(summary)]
        if call.query("details") == nil || call.isWanted("details") {
            let waiting = first.map { JSONMember($0.id, .integer($0.buffered)) }
            storage = storage.merging(["measures_to_process": .object(waiting)])
        }
        return Reply(200, ["storage": storage, "metricd": ["processors": .null, "statistics": [:]]])
    }

    // MARK: Measures

    private func measures(_ call: Call) throws -> Reply {
        let (id, policy) = try database.read { rows in
            let metric = try find(call, in: rows)
            return (metric.id, try Policy.require(metric.policyID, in: rows))
        }
        let method = call.query("aggregation") ?? "mean"
        let (aggregation, resample) = (try Aggregation(method), try call.period("resample"))
        let granularity = try call.seconds("granularity")
        guard resample == nil || granularity != nil else { throw Fault.input("resample needs a granularity") }
        let granularities = granularity.map { [$0] } ?? policy.levels.reversed().map { $0.seconds }
        let budget = Budget()
        let now = world.time
        let frames = try archive.read(
            id, method, granularities: granularities, start: call.time("start", now: now),
            stop: call.time("stop", now: now), budget)
        let points = try zip(granularities, frames).flatMap { seconds, frame in
            let shown = resample.map { frame.aggregated(by: [aggregation], per: $0) } ?? frame
            return try shown.view(column: 0, granularity: resample ?? .seconds(seconds), budget)
        }
        return Reply(200, .array(points))
    }

    private func parse(_ measures: JSONValue) throws -> Frame {
        guard let items = measures.array else { throw Fault.input("measures must be a list") }
        return Frame.sorting(
            try items.map { item in
                guard item.members?.count == 2, let time = item["timestamp"], let value = item["value"]?.number else {
                    throw Fault.input("a measure has a timestamp, a finite value and nothing else")
                }
                return (time: try Time.parse(time, now: world.time), value: value)
            })
    }

    private func record(_ frame: Frame, in metric: Metric, _ call: Call, _ rows: SQLConnection) throws {
        try metric.requireWritable(by: call.rights)
        try metric.add(frame, under: Policy.require(metric.policyID, in: rows), in: rows)
    }

    private func add(_ call: Call) throws -> Reply {
        let frame = try parse(call.body)
        try database.write(for: call) { rows, locks in
            let metric = try find(call, in: rows)
            try locks.require(metric.lock)
            try record(frame, in: metric, call, rows)
        }
        return Reply(202)
    }

    private func addToMetrics(_ call: Call) throws -> Reply {
        let batches = try call.body.entries().map { ($0.name, try parse($0.value)) }
        try database.write(for: call) { rows, locks in
            try locks.require(batches.compactMap { try Metric.find($0.0.lowercased(), in: rows)?.lock })
            for (id, frame) in batches {
                try record(frame, in: Metric.require(id, call.rights, status: 400, in: rows), call, rows)
            }
        }
        return Reply(202)
    }

    private func addToResources(_ call: Call) throws -> Reply {
        let batches = try call.body.entries().map { resource in
            (resource.name, try resource.value.entries().map { ($0, try parse($0.value["measures"] ?? $0.value)) })
        }
        try database.write(for: call) { rows, locks in
            var unknown: [JSONValue] = []
            let factory = MetricFactory(call.rights, world, in: rows)
            for (name, metrics) in batches {
                guard let resource = try Resource.find(named: name, call.rights, in: rows) else {
                    let id = try Resource.id(for: name, call.rights)
                    unknown.append(["resource_id": .string(id), "original_resource_id": .string(name)])
                    continue
                }
                try locks.require(resource, in: rows)
                for (entry, frame) in metrics {
                    if entry.value.members != nil {
                        try entry.value.allow(["measures", "archive_policy_name", "unit"])
                    }
                    var metric = try Metric.named(entry.name, of: resource.id, in: rows)
                    if metric == nil, call.isWanted("create_metrics") {
                        try resource.requireWritable(by: call.rights)
                        metric = try factory.create(entry.name, entry.value, on: resource)
                    }
                    guard let metric else {
                        throw Fault.invalid("Unknown metrics: \(resource.id)/\(entry.name.prefix(255))")
                    }
                    try record(frame, in: metric, call, rows)
                }
            }
            guard !unknown.isEmpty else { return }
            // Ceilometer's publisher creates the resources that this lists, and tries again.
            var fault = Fault.invalid("Unknown resources")
            fault.name = JSONValue.array(unknown).text
            throw fault
        }
        return Reply(202)
    }
}

extension Frame {
    /// Triples of time, granularity and value.
    func view(column: Int, granularity: Period, _ budget: Budget) throws -> [JSONValue] {
        try budget.spend(columns[column].count(where: \.isFinite), on: .pointsReturned)
        return zip(times, columns[column]).filter { $0.1.isFinite }.map {
            .array([Time.view($0.0), granularity.view, .number($0.1)])
        }
    }
}
