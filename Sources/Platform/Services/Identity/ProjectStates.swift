package import PlatformKit
import SQL

/// Remembers deleted projects for a while, so that their accounts are suspended and their leftovers have a name.
enum DeletedProjects {
    static let migration = """
        CREATE TABLE deleted_project (id TEXT PRIMARY KEY, name TEXT NOT NULL, deleted_at INTEGER NOT NULL);
        """
    private static let retentionSeconds: Int64 = 90 * 86_400

    /// Call it before the projects whose `column` has this value are deleted.
    static func record(where column: String, is value: String, now: Int64, _ rows: SQLConnection) throws {
        try rows.run("DELETE FROM deleted_project WHERE deleted_at < ?", [.integer(now - retentionSeconds)])
        for project in try rows.rows("SELECT id, name FROM project WHERE \(column) = ?", [.text(value)]) {
            try rows.run(
                "INSERT OR IGNORE INTO deleted_project VALUES (?, ?, ?)",
                [project["id"], project["name"], .integer(now)])
        }
    }
}

/// What other services and the removal of projects need to know about them.
extension IdentityService {
    /// Each project with `usable`, which is 0 if it or its domain is disabled.
    private static let projects = """
        SELECT own.id AS id, own.name AS name, own.is_domain AS is_domain, own.immutable AS immutable,
            own.enabled * coalesce(above.enabled, 1) AS usable
        FROM project AS own LEFT JOIN project AS above ON above.id = own.domain_id
        """

    /// `deleted` also for an id that no project ever had.
    package func state(ofProject id: String) throws -> ProjectState {
        Self.state(try database.lookUp { try $0.row("\(Self.projects) WHERE own.id = ?", [.text(id)]) })
    }

    /// The projects that exist, and those that have lately been deleted.
    package func projectStates() throws -> [String: ProjectState] {
        try database.read { rows in
            var states: [String: ProjectState] = [:]
            for row in try rows.rows("SELECT id FROM deleted_project") { states[try row.value("id")] = .deleted }
            for row in try rows.rows(Self.projects) { states[try row.value("id")] = Self.state(row) }
            return states
        }
    }

    /// Changes with every write.
    package var revision: UInt64 { database.revision }

    /// Whether a project may have had this id. The store's own accounts and the services' hidden projects have others.
    package static func isProjectID(_ id: String) -> Bool {
        id.utf8.count == 32 && id.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    /// A project, which may have been deleted, without its resources.
    package func inventory(ofProject id: String) throws -> ProjectInventory {
        try database.read { rows in
            guard let row = try rows.row("\(Self.projects) WHERE own.id = ?", [.text(id)]) else {
                guard Self.isProjectID(id) else { throw Fault.missing("project", id) }
                let deleted = try rows.row("SELECT name FROM deleted_project WHERE id = ?", [.text(id)])
                return ProjectInventory(id: id, name: deleted?.text("name"), state: .deleted)
            }
            guard !row.bool("is_domain") else { throw Fault.invalid("\(id) is a domain, not a project.") }
            var project = ProjectInventory(id: id, name: row.text("name"), state: Self.state(row))
            if id == Self.firstProject {
                project.obstacle = "It is the cloud's first project, which owns the store's first account."
            } else if row.bool("immutable") {
                project.obstacle = "It is immutable. Unset that option first."
            } else if let child = try rows.row("SELECT name FROM project WHERE parent_id = ?", [.text(id)]) {
                project.obstacle = "Project \(try child.value("name") as String) is below it. Delete that first."
            }
            return project
        }
    }

    /// What does not go with the project's row. Roles, application credentials and trusts do.
    package var holdings: ProjectHoldings {
        let keys = ProjectHoldings.Kind("access key", .last, in: database, table: "credential", where: "type = 'ec2'") {
            [database] key, _ in
            _ = try database.write { try $0.run("DELETE FROM credential WHERE id = ?", [.text(key.id)]) }
        }
        // Other credentials, such as those for one-time passwords, are their users'.
        let settings = ProjectHoldings.Kind.settings(
            of: "identity", in: database,
            [
                .init("credential", where: "project_id = ?1 AND type <> 'ec2'", set: "project_id = NULL"),
                .init("user", where: "default_project_id = ?1", set: "default_project_id = NULL"),
            ])
        return ProjectHoldings([keys, settings])
    }

    private static func state(_ row: SQLRow?) -> ProjectState {
        row.map { $0.bool("usable") ? .enabled : .disabled } ?? .deleted
    }
}
