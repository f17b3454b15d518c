import PlatformKit
import SQL
import ServiceAPI

/// `os-simple-tenant-usage`: for how long servers existed in a period. They count with their latest flavor.
struct UsageReports: Sendable {
    private static let listing = Page.Listing(Server.table, isNewestFirst: false, limits: (1000, 1000))

    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/os-simple-tenant-usage", .admin("os-simple-tenant-usage:list"), run: list),
            Route(.get, "/os-simple-tenant-usage/{id}", .reader("os-simple-tenant-usage:show"), run: show),
        ]
    }

    private func list(_ call: Call, _ query: UsageQuery) throws -> Paged<ProjectUsageView> {
        try reports(call, query, project: nil, inDetail: query.detailed == "1")
    }

    private func show(_ call: Call, _ query: Deferred<UsageQuery>) throws -> ProjectUsagePage {
        guard call.isAdmin || call["id"] == call.caller?.project?.id else {
            throw Fault.forbidden("os_compute_api:os-simple-tenant-usage:show")
        }
        let found = try reports(call, query.decode(), project: call["id"], inDetail: true)
        var page = ProjectUsagePage()
        if let report = found.items.first { page.tenantUsage = .first(report) }
        if !found.links.isEmpty { page.tenantUsageLinks = found.links }
        return page
    }

    private func reports(_ call: Call, _ query: UsageQuery, project: String?, inDetail: Bool) throws -> Paged<
        ProjectUsageView
    > {
        let now = context.world.now
        let start = query.start?.microseconds ?? now
        let end = query.end?.microseconds ?? now
        guard start < end || query.start == nil && start == end else {
            throw Fault.invalid("Invalid start time. The start time cannot occur after the end time.")
        }
        let stop = min(end, now)
        var filter = Page.Filter()
        filter.add("launched_at < ? AND (deleted_at IS NULL OR deleted_at > ?)", [.integer(stop), .integer(start)])
        if let project { filter.add("project_id = ?", [.text(project)]) }
        let page = try Page(call, Self.listing, query.page, query.order)
        let columns = "id, name, project_id, flavor, vm_state, launched_at, deleted_at"
        let rows = try context.read { try page.rows(columns, where: filter, in: $0) }
        let usages = try rows.map { try ServerUsageView($0, from: start, to: stop, now: now) }
        let reports = Dictionary(grouping: usages, by: \.tenantID).sorted { $0.key < $1.key }.map { project, servers in
            var report = ProjectUsageView()
            report.tenantID = project
            report.start = Moment(start)
            report.stop = Moment(stop)
            for server in servers { report.add(server) }
            if inDetail { report.serverUsages = servers }
            return report
        }
        return Paged(reports, next: call.minor >= 40 ? page.marker(after: rows) : nil, call)
    }
}

/// The period of a report, and the page of its servers.
struct UsageQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)

    var start, end: Moment?
    /// Only `1` has an effect.
    var detailed: String?
    @Field([.inline, .since(40)]) var page: PageQuery
    @Field([.inline, .since(40), .until(74)]) var order: SortQuery
}

/// The report of one project, which is empty if the page has no servers.
struct ProjectUsagePage: Document {
    var tenantUsage = Either<ProjectUsageView, EmptyDocument>.second(EmptyDocument())
    @Field(.omitsNil) var tenantUsageLinks: [LinkView]?
}

/// What a project's servers have used, as amounts times hours.
struct ProjectUsageView: Document {
    static let envelope: Envelope = "tenant_usage"

    var tenantID = ""
    @Field var start: Moment
    @Field var stop: Moment
    var totalHours = 0.0
    @Field("total_vcpus_usage") var vcpuHours = 0.0
    @Field("total_memory_mb_usage") var memoryHours = 0.0
    @Field("total_local_gb_usage") var diskHours = 0.0
    @Field(.omitsNil) var serverUsages: [ServerUsageView]?

    mutating func add(_ server: ServerUsageView) {
        totalHours += server.hours
        vcpuHours += server.hours * Double(server.vcpus)
        memoryHours += server.hours * Double(server.memoryMB)
        diskHours += server.hours * Double(server.localGB)
    }
}

/// One server in a report.
struct ServerUsageView: Document {
    @Field var instanceID: ServerID
    var name = ""
    var tenantID = ""
    var flavor = ""
    var vcpus = 0
    var memoryMB = 0
    var localGB = 0
    var hours = 0.0
    @Field var startedAt: Moment
    var endedAt: Moment?
    var state = ""
    /// In seconds.
    var uptime: Int64 = 0
}

extension ServerUsageView {
    init(_ row: SQLRow, from start: Int64, to stop: Int64, now: Int64) throws {
        let size: Flavor = try row.value("flavor")
        let launched = row.integer("launched_at") ?? start
        let ended = row.integer("deleted_at")
        let duration = max(0, min(stop, ended ?? stop) - max(start, launched))
        self.init()
        instanceID = try row.value("id")
        name = try row.value("name")
        tenantID = try row.value("project_id")
        flavor = size.name
        vcpus = size.vcpus
        memoryMB = size.ram
        localGB = size.disk + size.ephemeral
        hours = Double(duration) / 3.6e9
        startedAt = Moment(launched)
        endedAt = ended.map { Moment($0) }
        state = try ended == nil ? row.value("vm_state") : "terminated"
        uptime = ((ended ?? now) - launched) / Moment.second
    }
}
