import JSON
import PlatformKit
import SQL

/// Metrics and their measures, by id or by resource and name.
struct MetricHandlers: Sendable {
    let archive: Archive
    private var database: Database { archive.database }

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

    private func expanded(_ views: [JSONValue], in rows: SQLConnection) throws -> JSONValue {
        let policies = Dictionary(try Policy.all(in: rows).map { ($0.id, $0.view) }) { $1 }
        return .array(
            views.map { view in
                let policy = policies[view.field("archive_policy_name").plainText] ?? JSONValue.null
                return view.without(["archive_policy_name"]).merging(["archive_policy": policy])
            })
    }

    private func list(_ call: Call) throws -> Reply {
        var (conditions, values) = (["1 = 1"], [SQLValue]())
        if !call.rights.readsAll {
            conditions = [
                "(creator_project = ? OR resource_id IN (SELECT id FROM resource WHERE \(Resource.visibility)))"
            ]
            values = Array(repeating: .text(call.rights.project), count: 3)
        }
        let columns = [
            "id": "id", "name": "name", "unit": "unit", "archive_policy_name": "policy_id",
            "resource_id": "resource_id",
            "user_id": "creator_user", "project_id": "creator_project",
            "creator": "creator_user || ':' || creator_project",
            // A deleted metric is gone at once, so none has the status `delete`.
            "status": "'active'",
        ]
        for (name, value) in call.query where !["limit", "marker", "sort", "details"].contains(name) {
            guard let column = columns[name] else { throw Fault.input("metrics have no filter \(name.prefix(100))") }
            conditions.append("\(column) = ?")
            values.append(.text(value))
        }
        return try database.read { rows in
            let all = try Metric.all(where: conditions.joined(separator: " AND "), values, in: rows).map(\.view)
            var reply = try Listing(key: "id", order: []).page(all, call)
            reply.body = try expanded(reply.body?.array ?? [], in: rows)
            return reply
        }
    }

    private func listOfResource(_ call: Call) throws -> Reply {
        try database.read { rows in
            Reply(
                200, try expanded(Metric.all(of: Resource.require(call, in: rows).id, in: rows).map(\.view), in: rows))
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
        let metric = try database.write { rows in
            let resource = try call.body.optionalString("resource_id").map {
                try Resource.require($0, call.rights, status: 400, in: rows)
            }
            try resource?.requireWritable(by: call.rights)
            return try Metric.create(
                call.body.optionalString("name"), call.body, on: resource?.id, by: call.rights, in: rows)
        }
        return call.created(metric.view, at: "v1", "metric", metric.id)
    }

    /// The client takes the first metric of the response for the one that it has created.
    private func attach(_ call: Call) throws -> Reply {
        try database.write { rows in
            let resource = try Resource.require(call, in: rows)
            try resource.requireWritable(by: call.rights)
            let added = try resource.attach(call.body, by: call.rights, in: rows)
            let others = try Metric.all(of: resource.id, in: rows).filter { !call.body.has($0.name ?? "") }
            return Reply(200, try expanded((added + others).map(\.view), in: rows))
        }
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write { rows in
            let metric = try find(call, in: rows)
            try metric.requireWritable(by: call.rights)
            try metric.remove(in: rows)
        }
        return .done
    }

    private func status(_ call: Call) throws -> Reply {
        let due = try database.read { try Metric.all(where: "backlog >= ?", [.int(Archive.threshold)], in: $0) }
        let summary: JSONValue = [
            "metrics": .integer(due.count), "measures": .integer(due.reduce(0) { $0 + $1.buffered }),
        ]
        let waiting = JSONValue.object(due.prefix(Limits.page).map { JSONMember($0.id, .integer($0.buffered)) })
        return Reply(
            200, ["storage": ["summary": summary, "measures_to_process": waiting], "metricd": ["processors": .null]])
    }

    // MARK: Measures

    private func measures(_ call: Call) throws -> Reply {
        let id = try database.read { try find(call, in: $0).id }
        guard let snapshot = try archive.snapshot(id) else { throw Fault.absent("Metric", id) }
        let method = call.query("aggregation") ?? "mean"
        let (aggregation, resample) = (try Aggregation(method), try call.seconds("resample"))
        let granularity = try call.seconds("granularity")
        guard resample == nil || granularity != nil else { throw Fault.input("resample needs a granularity") }
        var points: [JSONValue] = []
        for seconds in granularity.map({ [$0] }) ?? snapshot.policy.levels.reversed().map({ $0.seconds }) {
            var frame = try archive.read(
                snapshot, method, granularity: seconds, start: call.time("start"), stop: call.time("stop"))
            if let resample { frame = frame.aggregated(by: [aggregation], seconds: resample) }
            guard points.count + frame.times.count <= Limits.responsePoints else { throw Fault.tooManyPoints }
            points += frame.view(column: 0, granularity: resample ?? seconds)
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
                return (time: try Time.parse(time), value: value)
            })
    }

    private func record(_ frame: Frame, in metric: Metric, _ call: Call, _ rows: SQLConnection) throws {
        try metric.requireWritable(by: call.rights)
        try metric.add(frame, under: Policy.require(metric.policyID, in: rows), in: rows)
    }

    private func add(_ call: Call) throws -> Reply {
        let frame = try parse(call.body)
        try database.write { try record(frame, in: find(call, in: $0), call, $0) }
        return Reply(202)
    }

    private func addToMetrics(_ call: Call) throws -> Reply {
        let batches = try call.body.entries().map { ($0.name, try parse($0.value)) }
        try database.write { rows in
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
        try database.write { rows in
            var unknown: [JSONValue] = []
            for (name, metrics) in batches {
                let id = try Resource.id(for: name, call.rights)
                guard let resource = try Resource.find(id, in: rows), resource.isVisible(to: call.rights) else {
                    unknown.append(["resource_id": .string(id), "original_resource_id": .string(name)])
                    continue
                }
                for (entry, frame) in metrics {
                    if entry.value.members != nil {
                        try entry.value.allow(["measures", "archive_policy_name", "unit"])
                    }
                    var metric = try Metric.named(entry.name, of: id, in: rows)
                    if metric == nil, call.isWanted("create_metrics") {
                        try resource.requireWritable(by: call.rights)
                        metric = try Metric.create(entry.name, entry.value, on: id, by: call.rights, in: rows)
                    }
                    guard let metric else { throw Fault.invalid("Unknown metrics: \(id)/\(entry.name.prefix(255))") }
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
    func view(column: Int, granularity: Int) -> [JSONValue] {
        zip(times, columns[column]).filter { $0.1.isFinite }.map {
            .array([Time.view($0.0), .number(Double(granularity)), .number($0.1)])
        }
    }
}
