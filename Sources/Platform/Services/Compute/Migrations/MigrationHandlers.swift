import PlatformKit
import SQL
import ServiceAPI

/// Lists migrations, and ends live ones early.
struct MigrationHandlers: Sendable {
    private static let listing = Page.Listing(
        Migration.table, columns: ["created_at"], isNewestFirst: true, limits: (1000, 1000))

    let context: Context

    var routes: [Route] {
        let path = "/servers/{id}/migrations"
        let rule = Rule.admin("servers:migrations")
        let force = RouteAction("force_complete", rule, 202, run: forceToComplete)
        return [
            Route(.get, "/os-migrations", .admin("os-migrations:index"), run: list),
            Route(.get, path, rule, .since(23), run: listRunning),
            Route(.get, path + "/{number}", rule, .since(23), run: show),
            Route(path + "/{number}/action", rule, .since(22), actions: [force]),
            Route(.delete, path + "/{number}", rule, [202, .since(24)], run: abort),
        ]
    }

    private func list(_ call: Call, _ query: MigrationQuery) throws -> Paged<MigrationView> {
        var filter = Page.Filter()
        filter.add(matching: query, call)
        for host in query.host { filter.add("? IN (source, destination)", [.text(host)]) }
        filter.add(query.history.changes)
        let page = try Page(call, Self.listing, query.history.page, query.history.order)
        let rows = try context.read { try page.rows(where: filter, markers: Page.Filter(), in: $0) }
        let views = try rows.map { MigrationView(try Migration($0)) }
        return Paged(views, next: call.minor >= 59 ? page.marker(after: rows) : nil, call)
    }

    private func listRunning(_ call: Call) throws -> [MigrationProgressView] {
        let all = try context.read { try Migration.all(where: "server_id = ?", [call.server(in: $0).id.sql], in: $0) }
        return all.filter(\.isLiveAndRunning).map { MigrationProgressView($0) }
    }

    private func show(_ call: Call) throws -> MigrationProgressView {
        MigrationProgressView(try context.read { try find(call, status: 404, $0) })
    }

    private func forceToComplete(_ call: Call) throws -> NoContent {
        let migration = try context.read { try find(call, status: 400, $0) }
        guard migration.status == .running else { throw Fault.invalid("The migration is not running.") }
        try context.ask(migration.source, .call(.forceMigration, on: migration.serverID))
        return .done
    }

    private func abort(_ call: Call) throws -> NoContent {
        let migration = try context.write(locking: [.server(call.serverID)]) { change in
            var migration = try find(call, status: 400, change.rows)
            guard !migration.hasSwitched else { throw Fault.invalid("The server has already moved.") }
            migration.status = .cancelling
            try migration.update(in: change.rows)
            return migration
        }
        try context.ask(migration.source, .call(.abortMigration, on: migration.serverID))
        return .done
    }

    /// `status` is the response to a migration that is not a live one in progress.
    private func find(_ call: Call, status: UInt16, _ rows: SQLConnection) throws -> Migration {
        let values: [SQLValue] = [try call.server(in: rows).id.sql, .integer(Int64(call["number"]) ?? -1)]
        guard let migration = try Migration.all(where: "server_id = ? AND number = ?", values, in: rows).first else {
            throw Fault.notFound("Migration", call["number"])
        }
        guard migration.isLiveAndRunning else { throw Fault(status, "It is not a live migration in progress.") }
        return migration
    }
}

/// `GET /os-migrations`.
private struct MigrationQuery: Query {
    @Field(.column("server_id")) var instanceUUID: ServerID?
    @Field(.column("status")) var status: String?
    @Field(.column("kind")) var migrationType: String?
    @Field(.column("source")) var sourceCompute: String?
    @Field(.column("user_id")) var userID: String?
    @Field(.column("project_id")) var projectID: String?
    /// The source or the destination.
    var host: [String] = []
    @Field([.inline, .since(59)]) var history = HistoryQuery()
}

/// What both views of a migration have.
private struct MigrationFields: Document {
    var id = 0
    @Field(.since(59)) var uuid: MigrationID
    var status = Migration.Status.accepted
    var sourceCompute, sourceNode, destCompute, destNode, destHost: String?
    @Field(.since(80)) var userID: String
    @Field(.since(80)) var projectID: String
    var createdAt = Moment(0)
    var updatedAt = Moment(0)
}

extension MigrationFields {
    init(_ migration: Migration) {
        self.init()
        id = migration.number
        uuid = migration.id
        status = migration.status
        sourceCompute = migration.source
        sourceNode = migration.source
        destCompute = migration.destination
        destNode = migration.destination
        destHost = migration.destination
        userID = migration.userID
        projectID = migration.projectID
        createdAt = Moment(migration.createdAt)
        updatedAt = Moment(migration.updatedAt)
    }
}

/// A migration in the list of all.
private struct MigrationView: Document {
    static let envelope: Envelope = "migration"

    @Field(.inline) var common: MigrationFields
    var instanceUUID = ServerID.blank
    @Field(.since(23)) var migrationType: Migration.Kind
    var oldInstanceTypeID = 0
    var newInstanceTypeID = 0
}

extension MigrationView {
    init(_ migration: Migration) {
        self.init()
        common = MigrationFields(migration)
        instanceUUID = migration.serverID
        migrationType = migration.kind
        oldInstanceTypeID = migration.oldFlavor.number
        newInstanceTypeID = migration.newFlavor.number
    }
}

/// A live migration in progress. No disk is copied, and the memory that has been is not known.
private struct MigrationProgressView: Document {
    static let envelope: Envelope = "migration"

    @Field(.inline) var common: MigrationFields
    var serverUUID = ServerID.blank
    var diskTotalBytes = 0
    var diskProcessedBytes = 0
    var diskRemainingBytes = 0
    var memoryTotalBytes, memoryProcessedBytes, memoryRemainingBytes: Int?
}

extension MigrationProgressView {
    init(_ migration: Migration) {
        self.init()
        common = MigrationFields(migration)
        serverUUID = migration.serverID
    }
}
