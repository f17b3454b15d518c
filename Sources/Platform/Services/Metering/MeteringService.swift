package import HTTPClient
package import Hypervisor
package import JSON
package import Logging
package import PlatformKit
import SQL
import ServiceAPI

/// What the metering service needs from its node.
package struct MeteringConfiguration: Sendable {
    /// Posts JSON to a user's URL and returns the status. Throws for addresses that users may not reach.
    package typealias Post = @Sendable (HTTPURL, _ body: [UInt8], _ requestID: String) throws -> Int

    let database, nodeID, version: String
    /// Seconds between two samples of a guest, and between two evaluations of an alarm.
    let interval: Int
    let stores: any BulkStores
    let caller: @Sendable (_ token: String) throws -> Caller?
    let service: @Sendable (_ name: String) -> LocalService?
    let post: Post
    /// `nil` while the store cannot say.
    let storeUsage: @Sendable (_ project: String) -> StoreUsage?
    /// The bytes of each project's archived database logs.
    package var archiveBytes: @Sendable () throws -> [String: Int] = { [:] }
    let world: World

    /// `database` is the path of a file or the URL of a PostgreSQL schema.
    package init(
        database: String, nodeID: String, version: String, interval: Int, stores: any BulkStores,
        caller: @escaping @Sendable (String) throws -> Caller?, service: @escaping @Sendable (String) -> LocalService?,
        post: @escaping Post, storeUsage: @escaping @Sendable (String) -> StoreUsage?, world: World
    ) {
        self.storeUsage = storeUsage
        self.world = world
        self.database = database
        self.nodeID = nodeID
        self.version = version
        self.interval = interval
        self.stores = stores
        self.caller = caller
        self.service = service
        self.post = post
    }
}

/// Gnocchi's and Aodh's APIs, the collection that feeds them, and usage reports.
package struct MeteringService: Sendable {
    private let configuration: MeteringConfiguration
    private let archive: Archive
    private let collector: Collector
    private let actions: Actions
    private let leases: Leases
    private let logger: Logger
    private var world: World { configuration.world }

    /// Opens the database. Call `close` when done.
    package init(_ configuration: MeteringConfiguration, logger: Logger) throws {
        let database = try Database(path: configuration.database, migrations: Schema.migrations)
        self.configuration = configuration
        self.logger = logger
        archive = Archive(database: database, stores: configuration.stores, world: configuration.world)
        collector = Collector(database: database, world: configuration.world)
        actions = Actions(database: database, configuration: configuration, logger: logger)
        leases = try Leases(database: database, node: configuration.nodeID, world: configuration.world)
    }

    /// `/metric` and `/alarming`.
    package var services: [Service] { [metric, alarming] }

    /// What a project has in this service.
    package var holdings: ProjectHoldings { archive.holdings }

    /// Changes whenever a backup is due.
    package func changeMark() throws -> String {
        try archive.database.changeMark(ignoring: [
            "batch", "chunk", "usage_span", "tally", "garbage", "seen_event", "counter", "job_round", "delivery",
            "alarm.signals", "metric.newest", "metric.archived_until", "metric.batches", "metric.buffered",
            "metric.backlog",
        ])
    }

    /// The projects whose accounts had buckets at the last sample.
    package func projectsWithBuckets() throws -> [String] {
        try archive.database.read { try UsageSpan.all(where: "item = 'objects' AND ended_at IS NULL", in: $0) }
            .map(\.projectID)
    }

    /// Whether a notification is about a project, so that `record` may have a use for it.
    package func concerns(_ notification: JSONValue) -> Bool { Notification(notification, now: world.time) != nil }

    /// Records a notification durably. A repeated one has no effect. Throws only if another attempt may succeed.
    package func record(_ notification: JSONValue, isExternal: Bool = false) throws {
        guard var event = Notification(notification, now: world.time) else { return }
        event.isExternal = isExternal
        do {
            guard event.isStorable else { throw Fault.input("an id is too long, or a string contains NUL") }
            guard !isExternal || event.time < world.time + Int.hour else { throw Fault.input("it is from the future") }
            try collector.record(event)
        } catch let fault as Fault where fault.status < 500 {
            logger.warning(
                "Dropping a notification that cannot be metered",
                metadata: ["type": "\(event.type.prefix(100))", "reason": "\(fault.message)"])
        }
    }

    /// Adds requests of the object store to the usage of their projects. A repeated batch has no effect.
    package func record(requests: RequestBatch) throws { try collector.record(requests) }

    /// The background work, for the caller to start and stop.
    package var chores: [Chore] {
        let interval = UInt64(configuration.interval)
        let evaluator = Evaluator(archive: archive, interval: configuration.interval)
        let store = StoreSampler(collector: collector, configuration: configuration, startedAt: world.time)
        return [
            Chore("metric-archiver", everySeconds: min(5, interval)) { try archive.run(leases: leases, goesOn: $0) },
            Chore("store-sampler", everySeconds: UInt64(store.interval / 3)) { try store.run(goesOn: $0) },
            Chore("metric-sweeper", everySeconds: 10 * interval) { try sweep(goesOn: $0) },
            Chore("alarm-evaluator", everySeconds: max(1, interval / 4)) {
                try evaluator.run(leases: leases, goesOn: $0)
            },
            Chore("alarm-actions", everySeconds: min(2, interval)) { try actions.deliver(leases: leases, goesOn: $0) },
        ]
    }

    /// Takes a host's sample of a guest.
    package func record(_ guest: GuestStatistics, of id: String, node: String) throws {
        try collector.record(guest, of: id, node: node)
    }

    /// Stops renewing leases.
    package func close() { leases.close() }

    private func sweep(goesOn: () -> Bool) throws {
        try collector.sweep(goesOn: goesOn)
        try archive.collectGarbage(goesOn: goesOn)
        try dropAlarmsOfDeletedProjects(goesOn: goesOn)
    }

    private func dropAlarmsOfDeletedProjects(goesOn: () -> Bool) throws {
        guard let identity = configuration.service("identity") else { return }
        let owners = try archive.database.read {
            try $0.rows("SELECT project_id FROM alarm UNION SELECT project_id FROM alarm_change")
        }
        for project in owners.compactMap({ $0.text("project_id") }) where goesOn() {
            guard try identity.readIfPresent(ProjectPage.Entry.self, ["v3", "projects", project], world) == nil else {
                continue
            }
            try archive.database.write(locking: [Lock.project(project)]) { rows in
                for table in [Alarm.table, AlarmChange.table, Delivery.table] {
                    try rows.run("DELETE FROM \(table) WHERE project_id = ?", [.text(project)])
                }
            }
        }
    }

    /// The same route, refusing other media types than JSON. The usage report has a parameter for its format.
    private static func speakingJSON(_ route: Route) -> Route {
        route.prefixed("") { call in
            if ["POST", "PUT", "PATCH"].contains(route.method), let type = call.header("content-type"),
                !type.lowercased().hasPrefix("application/json")
            {
                throw Fault(415, "The body must be application/json.")
            }
            let accepted = call.header("accept")?.lowercased() ?? "*/*"
            guard ["application/json", "application/*", "*/*"].contains(where: { accepted.contains($0) }) else {
                throw Fault(406, "Responses are application/json.")
            }
            return try route.handler(call)
        }
    }

    private var metric: Service {
        let database = archive.database
        let routes: [[Route]] = [
            MetricDiscovery.routes(build: configuration.version), PolicyHandlers(database: database).routes,
            MetricHandlers(database: database, world: world).routes, MeasureHandlers(archive: archive).routes,
            ResourceTypeHandlers(database: database, world: world).routes,
            ResourceHandlers(database: database, world: world).routes, AggregateHandlers(archive: archive).routes,
        ]
        let report = UsageReport(database: database, service: configuration.service, world: world)
        var service = Service(
            name: "metric", routes: routes.joined().map(Self.speakingJSON) + report.routes, dialect: .metering,
            caller: configuration.caller, challenge: { _ in "Keystone" }, fault: { MetricFaultView($0, title: $1) })
        service.errors = [406, 415]
        service.owners = [
            "resource": .row(database, table: Resource.table, column: "coalesce(project_id, creator_project)"),
            "metric": .row(database, table: Metric.table, column: "coalesce(resource_project, creator_project)"),
        ]
        service.isAudited = { [changes = service.isAudited] route in
            changes(route) && !route.path.hasPrefix("/v1/search/") && !route.path.hasPrefix("/v1/aggregat")
        }
        return service
    }

    private var alarming: Service {
        let routes = AlarmDiscovery.routes + AlarmHandlers(database: archive.database, actions: actions).routes
        var service = Service(
            name: "alarming", routes: routes, dialect: .metering, caller: configuration.caller,
            challenge: { _ in "Keystone" }, fault: { fault, _ in AlarmFaultView(fault) })
        service.owners = ["alarms": .row(archive.database, table: Alarm.table)]
        service.isAudited = { [changes = service.isAudited] in changes($0) && !$0.path.hasPrefix("/v2/query/") }
        return service
    }
}
