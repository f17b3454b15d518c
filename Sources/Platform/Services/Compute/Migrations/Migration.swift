import JSON
import PlatformKit
import SQL
import ServiceAPI

/// A move of a server to another host or flavor. In placement it holds the claim on the source until the move is final.
struct Migration: Record {
    enum Kind: String, StoredValue {
        case migration, resize, evacuation
        case live = "live-migration"
    }

    enum Status: String, StoredValue {
        case accepted, migrating, preparing, running, cancelling
        case finished, confirmed, reverted, completed, done, cancelled, error
    }

    static let table = "server_migration"

    let id: String
    let number: Int
    let serverID, projectID, userID: String
    let kind: Kind
    var status = Status.accepted
    let source: String?
    var destination: String?
    let oldFlavor, newFlavor: Flavor
    let wasStopped: Bool
    /// Whether the server's row names the destination and the new flavor.
    var hasSwitched = false
    let createdAt: Int64
    var updatedAt: Int64
    /// Set from its failure until `MigrationRetry` has looked at it, if any host would have done.
    var mayRetry: Bool?

    var isLiveAndRunning: Bool { kind == .live && [.accepted, .preparing, .running, .cancelling].contains(status) }

    func view(_ call: Call) -> JSONValue {
        let view: JSONValue = [
            "id": number.stored, "uuid": id.stored, "status": status.stored, "source_compute": source.stored,
            "source_node": source.stored, "dest_compute": destination.stored, "dest_node": destination.stored,
            "dest_host": destination.stored, "user_id": userID.stored, "project_id": projectID.stored,
            "created_at": Timestamp.view(createdAt), "updated_at": Timestamp.view(updatedAt),
        ]
        return call.versioned(view, ["uuid": 59...latest, "user_id": 80...latest, "project_id": 80...latest])
    }
}

struct MigrationHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (path, rule) = ("/servers/{id}/migrations", Rule.admin("servers:migrations"))
        let force = Action("force_complete", rule) { call in
            let migration = try context.read { try find(call, status: 400, $0) }
            guard migration.status == .running else { throw Fault.invalid("The migration is not running.") }
            try context.ask(migration.source, AgentCommand(.forceMigration, server: migration.serverID))
            return .accepted
        }
        return [
            Route("GET", "/os-migrations", .admin("os-migrations:index"), list),
            Route("GET", path, rule, in: 23...latest) { call in
                let all = try context.read {
                    try Migration.all(where: "server_id = ?", [.text(call.server(in: $0).id)], in: $0)
                }
                return call.list("migrations", all.filter(\.isLiveAndRunning).map { progress($0, call) })
            },
            Route("GET", path + "/{number}", rule, in: 23...latest) { call in
                Reply(200, ["migration": progress(try context.read { try find(call, status: 404, $0) }, call)])
            },
            Route("POST", path + "/{number}/action", rule, since: Microversion(2, 22), actions: [force]),
            Route("DELETE", path + "/{number}", rule, in: 24...latest, abort),
        ]
    }

    /// `status` is the response to a migration that is not a live one in progress.
    private func find(_ call: Call, status: UInt16, _ rows: SQLConnection) throws -> Migration {
        let values: [SQLValue] = [.text(try call.server(in: rows).id), .integer(Int64(call["number"]) ?? -1)]
        guard let migration = try Migration.all(where: "server_id = ? AND number = ?", values, in: rows).first else {
            throw Fault.notFound("Migration", call["number"])
        }
        guard migration.isLiveAndRunning else { throw Fault(status, "It is not a live migration in progress.") }
        return migration
    }

    /// No disk is copied, and the memory that has been is not known.
    private func progress(_ migration: Migration, _ call: Call) -> JSONValue {
        let counters = ["total", "processed", "remaining"].flatMap {
            [JSONMember("disk_\($0)_bytes", 0), JSONMember("memory_\($0)_bytes", .null)]
        }
        return migration.view(call) + ["server_uuid": migration.serverID.stored] + .object(counters)
    }

    private func abort(_ call: Call) throws -> Reply {
        let migration = try context.write(locking: [.server(call["id"])]) { change in
            var migration = try find(call, status: 400, change.rows)
            guard !migration.hasSwitched else { throw Fault.invalid("The server has already moved.") }
            migration.status = .cancelling
            try migration.update(in: change.rows)
            return migration
        }
        try context.ask(migration.source, AgentCommand(.abortMigration, server: migration.serverID))
        return .accepted
    }

    private func list(_ call: Call) throws -> Reply {
        let conditions = [
            "instance_uuid": "server_id = ?", "status": "status = ?", "migration_type": "kind = ?",
            "source_compute": "source = ?", "host": "? IN (source, destination)", "user_id": "user_id = ?",
            "project_id": "project_id = ?",
        ]
        var filter = Page.Filter()
        for (name, value) in call.query {
            if let condition = conditions[name] { filter.add(condition, [.text(value)]) }
        }
        let paged = call.minor >= 59 ? call : call.with(query: [])
        try paged.filterChanges(&filter)
        let page = try Page(
            paged, Page.Listing(Migration.table, columns: ["created_at"], isNewestFirst: true, limits: (1000, 1000)))
        let rows = try context.read { try page.rows(where: filter, markers: Page.Filter(), in: $0) }
        let views = try rows.map { row in
            let migration = try Migration(row)
            let details: JSONValue = [
                "instance_uuid": migration.serverID.stored, "migration_type": migration.kind.stored,
                "old_instance_type_id": migration.oldFlavor.number.stored,
                "new_instance_type_id": migration.newFlavor.number.stored,
            ]
            return migration.view(call) + call.versioned(details, ["migration_type": 23...latest])
        }
        return call.list("migrations", views, next: call.minor >= 59 ? page.marker(after: rows) : nil)
    }
}
