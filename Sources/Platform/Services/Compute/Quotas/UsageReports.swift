import JSON
import PlatformKit
import SQL

/// `os-simple-tenant-usage`: for how long servers existed in a period. They count with their latest flavor.
struct UsageReports: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route("GET", "/os-simple-tenant-usage", .admin("os-simple-tenant-usage:list")) { call in
                let (reports, next) = try reports(call, project: nil, inDetail: call.query("detailed") == "1")
                return call.list("tenant_usages", reports, next: next)
            },
            Route("GET", "/os-simple-tenant-usage/{id}", .reader("os-simple-tenant-usage:show")) { call in
                guard call.isAdmin || call["id"] == call.caller?.project?.id else {
                    throw Fault.forbidden("os_compute_api:os-simple-tenant-usage:show")
                }
                let (reports, next) = try reports(call, project: call["id"], inDetail: true)
                let list = call.list("tenant_usage", [], next: next).body ?? [:]
                return Reply(200, list.with([JSONMember("tenant_usage", reports.first ?? [:])]))
            },
        ]
    }

    private func reports(_ call: Call, project: String?, inDetail: Bool) throws -> ([JSONValue], next: String?) {
        try call.allowQuery(["start", "end", "detailed", "limit", "marker"])
        let now = context.world.now
        let (start, end) = (try call.time("start") ?? now, try call.time("end") ?? now)
        guard start < end || call.query("start") == nil && start == end else {
            throw Fault.invalid("Invalid start time. The start time cannot occur after the end time.")
        }
        let stop = min(end, now)
        var filter = Page.Filter()
        filter.add("launched_at < ? AND (deleted_at IS NULL OR deleted_at > ?)", [.integer(stop), .integer(start)])
        if let project { filter.add("project_id = ?", [.text(project)]) }
        let listing = Page.Listing(Server.table, isNewestFirst: false, limits: (1000, 1000))
        let page = try Page(call.minor >= 40 ? call : call.with(query: []), listing)
        let columns = "id, name, project_id, flavor, vm_state, launched_at, deleted_at"
        let rows = try context.read { try page.rows(columns, where: filter, in: $0) }
        let usages = try rows.map { try usage(of: $0, from: start, to: stop, now: now) }
        let reports = Dictionary(grouping: usages) { $0.tenantID }.sorted { $0.key < $1.key }.map {
            project, servers -> JSONValue in
            func total(_ amount: (ServerUsage) -> Int) -> JSONValue {
                .number(servers.map { $0.hours * Double(amount($0)) }.reduce(0, +))
            }
            let report: JSONValue = [
                "tenant_id": project.stored, "start": Timestamp.view(start), "stop": Timestamp.view(stop),
                "total_hours": total { _ in 1 }, "total_vcpus_usage": total(\.vcpus),
                "total_memory_mb_usage": total(\.memoryMB), "total_local_gb_usage": total(\.localGB),
            ]
            return inDetail ? report + ["server_usages": servers.stored] : report
        }
        return (reports, call.minor >= 40 ? page.marker(after: rows) : nil)
    }

    private func usage(of row: SQLRow, from start: Int64, to stop: Int64, now: Int64) throws -> ServerUsage {
        let flavor: Flavor = try row.value("flavor")
        let (launched, ended) = (row.integer("launched_at") ?? start, row.integer("deleted_at"))
        let duration = max(0, min(stop, ended ?? stop) - max(start, launched))
        return try ServerUsage(
            instanceID: row.value("id"), name: row.value("name"), tenantID: row.value("project_id"),
            flavor: flavor.name,
            vcpus: flavor.vcpus, memoryMB: flavor.ram, localGB: flavor.disk + flavor.ephemeral,
            hours: Double(duration) / 3.6e9, startedAt: Timestamp.view(launched), endedAt: Timestamp.view(ended),
            state: ended == nil ? row.value("vm_state") : "terminated",
            uptime: ((ended ?? now) - launched) / Timestamp.second)
    }
}

/// One server in a report.
private struct ServerUsage: StoredValue {
    let instanceID, name, tenantID, flavor: String
    let vcpus, memoryMB, localGB: Int
    let hours: Double
    let startedAt, endedAt: JSONValue
    let state: String
    let uptime: Int64
}
