import PlatformKit
import SQL

/// Metrics, by id or by resource and name.
struct MetricHandlers: Sendable {
    static let paths = ["/v1/metric/{metric}", "/v1/resource/{type}/{id}/metric/{name}"]
    static let read = Rule.reader("metric:get_metric")
    static let write = Rule.member("metric:change_metric")
    private static let sortColumns: [String: SearchPage.Column] = [
        "id": .indexed("id"), "name": .optional("name", zero: "''"), "unit": .optional("unit", zero: "''"),
        "archive_policy_name": .required("policy_id"), "resource_id": .optional("resource_id", zero: "''"),
        "creator": .required(CreatorView.sql), "created_by_user_id": .required("creator_user"),
        "created_by_project_id": .required("creator_project"),
    ]

    let database: Database
    let world: World

    var routes: [Route] {
        let single = Self.paths.flatMap { path in
            [Route(.get, path, Self.read, run: show), Route(.delete, path, Self.write, run: delete)]
        }
        return single + [
            Route(.get, "/v1/metric", Self.read, run: list),
            Route(.post, "/v1/metric", Self.write, 201, run: create),
            Route(.get, "/v1/resource/{type}/{id}/metric", Self.read, run: listOfResource),
            Route(.post, "/v1/resource/{type}/{id}/metric", Self.write, run: attach),
        ]
    }

    private func page(of scan: Scan, _ query: ListQuery, order: String, in rows: SQLConnection) throws
        -> LinkedPage<MetricView>
    {
        let page = try SearchPage(query, key: "id", fields: Array(Self.sortColumns.keys), order: [order])
        let found = try page.rows(of: scan, columns: Self.sortColumns, in: rows) { try MetricView(Metric($0)).stored }
        return try found.map { try Metric($0) }.map(MetricView.withPolicies(in: rows))
    }

    private func list(_ call: Call, _ query: MetricQuery) throws -> LinkedPage<MetricView> {
        let scopes = call.rights.scopes("creator_project", "resource_project", "resource_creator")
        let scan = Scan(table: Metric.table, scopes: scopes, filter: query.filter)
        return try database.read { try page(of: scan, query.page, order: "id:asc", in: $0) }
    }

    private func listOfResource(_ call: Call, _ query: Deferred<ListQuery>) throws -> LinkedPage<MetricView> {
        try database.read { rows in
            let scope = Page.Filter("resource_id", is: try Resource.require(call, in: rows).id)
            return try page(of: Scan(table: Metric.table, scopes: [scope]), query.decode(), order: "name:asc", in: rows)
        }
    }

    private func show(_ call: Call) throws -> MetricView {
        try database.read { rows in
            let metric = try Metric.require(call, in: rows)
            return try MetricView(
                metric, policy: PolicyView(Policy.require(metric.policyID, in: rows)),
                resource: metric.resourceID.flatMap { try Resource.find($0, in: rows) })
        }
    }

    private func create(_ call: Call, _ request: CreateMetricRequest) throws -> FullResponse<MetricView> {
        let metric = try database.write(for: call) { rows, locks in
            let resource = try request.resourceID.map { try Resource.require($0, call.rights, status: 400, in: rows) }
            try resource?.requireWritable(by: call.rights)
            if let resource { try locks.require(resource, in: rows) }
            return try MetricFactory(call.rights, world, in: rows).create(request.name, request.settings, on: resource)
        }
        return FullResponse(MetricView(metric), headers: [call.location("v1", "metric", metric.id.text)])
    }

    /// The client takes the first metric of the response for the one that it has created.
    private func attach(_ call: Call, _ request: Deferred<NamedMetrics>) throws -> [MetricView] {
        try database.write(for: call) { rows, locks in
            let resource = try Resource.require(call, in: rows)
            try resource.requireWritable(by: call.rights)
            try locks.require(resource, in: rows)
            let added = try resource.attach(request.decode(), by: call.rights, world, locks, in: rows)
            let ids = Set(added.map(\.id))
            let first = try Metric.all(
                where: "resource_id = ? ORDER BY name LIMIT \(Limits.page)", [resource.id.sql], in: rows)
            return try (added + first.filter { !ids.contains($0.id) }).map(MetricView.withPolicies(in: rows))
        }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try database.write(for: call) { rows, locks in
            let metric = try Metric.require(call, in: rows)
            try metric.requireWritable(by: call.rights)
            try locks.require(metric.lock)
            try Metric.remove(where: "id", is: metric.id, now: world.time, in: rows)
        }
        return .done
    }
}
