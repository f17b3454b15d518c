import JSON
package import SQL

/// What projects can have in one service, and how a purge deletes it.
package struct ProjectHoldings: Sendable {
    /// A purge finishes one stage before it begins the next.
    package enum Stage: Comparable, CaseIterable, Sendable {
        /// What could create resources, or hand them to another project.
        case automation
        case databases, servers, images, backups, snapshots, volumes
        /// What the earlier stages have put there.
        case trash
        case networks, buckets
        /// Begins only if nothing has to stay, because what stays may need the project's secrets, keys and quotas.
        case last
    }

    /// One kind of resource. Within a stage, kinds are deleted in the order in which their service lists them.
    package struct Kind: Sendable {
        /// Deletes a resource, or starts to. It is called again as long as that is listed with the same action.
        package typealias Removal = @Sendable (ProjectResource, Purge) throws -> Void

        package let name: String
        package let stage: Stage
        package let list: @Sendable (_ project: String) throws -> [ProjectResource]
        /// The projects that have any which is not a setting, whether they exist or not.
        package var owners: @Sendable () throws -> [String]
        package let remove: Removal

        package init(
            _ name: String, _ stage: Stage, list: @escaping @Sendable (_ project: String) throws -> [ProjectResource],
            owners: @escaping @Sendable () throws -> [String], remove: @escaping Removal
        ) {
            self.name = name
            self.stage = stage
            self.list = list
            self.owners = owners
            self.remove = remove
        }
    }

    /// One resource needs another, which has to stay if the first belongs to another project or stays itself.
    package struct Use: Sendable {
        package let kind, id, project: String
        /// The id of the resource that it needs.
        package let used: String

        package init(kind: String, id: String, project: String, used: String) {
            self.kind = kind
            self.id = id
            self.project = project
            self.used = used
        }
    }

    package let kinds: [Kind]
    /// At least all uses of a project's resources by those of this service.
    package let uses: @Sendable (_ project: String) throws -> [Use]

    package init(_ kinds: [Kind], uses: @escaping @Sendable (_ project: String) throws -> [Use] = { _ in [] }) {
        self.kinds = kinds
        self.uses = uses
    }
}

extension ProjectHoldings.Kind {
    /// The rows of a table that meet a condition. `judge` changes the action of those that are not simply deleted.
    package init(
        _ name: String, _ stage: ProjectHoldings.Stage, in database: Database, table: String,
        where condition: String = "1 = 1", id: String = "id", owner: String = "project_id",
        judge: @escaping @Sendable (inout ProjectResource, SQLRow, SQLConnection) throws -> Void = { _, _, _ in },
        remove: @escaping Removal
    ) {
        @Sendable func list(_ project: String) throws -> [ProjectResource] {
            try database.read { rows in
                let query = "SELECT * FROM \(table) WHERE \(owner) = ? AND (\(condition)) ORDER BY \(id)"
                return try rows.rows(query, [.text(project)]).map { row in
                    var resource = ProjectResource(kind: name, id: row.text(id) ?? "", name: row.text("name"))
                    try judge(&resource, row, rows)
                    return resource
                }
            }
        }
        @Sendable func owners() throws -> [String] {
            try database.read { try $0.rows("SELECT DISTINCT \(owner) FROM \(table) WHERE \(condition)") }
                .compactMap { $0.text(owner) }
        }
        self.init(name, stage, list: list, owners: owners, remove: remove)
    }

    /// Rows that name a project without being one of its resources.
    package struct Rows: Sendable {
        let table, condition: String
        let assignment: String?

        /// `?1` is the project. With an assignment, the rows are updated instead of deleted.
        package init(_ table: String, where condition: String = "project_id = ?1", set assignment: String? = nil) {
            self.table = table
            self.condition = condition
            self.assignment = assignment
        }
    }

    /// All such rows of a service, as one resource. `before` runs first in their transaction.
    package static func settings(
        of service: String, in database: Database, _ all: [Rows],
        before: @escaping @Sendable (_ project: String, SQLConnection) throws -> Void = { _, _ in }
    ) -> Self {
        @Sendable func list(_ project: String) throws -> [ProjectResource] {
            let hasAny = try database.read { rows in
                try all.contains {
                    try rows.row("SELECT 1 FROM \($0.table) WHERE \($0.condition) LIMIT 1", [.text(project)]) != nil
                }
            }
            var resource = ProjectResource(kind: "settings", id: service)
            resource.isSetting = true
            return hasAny ? [resource] : []
        }
        return Self("settings", .last, list: list, owners: { [] }) { _, purge in
            try database.write { rows in
                try before(purge.project, rows)
                for each in all {
                    let change = each.assignment.map { "UPDATE \(each.table) SET \($0)" } ?? "DELETE FROM \(each.table)"
                    try rows.run("\(change) WHERE \(each.condition)", [.text(purge.project)])
                }
            }
        }
    }
}

extension Database {
    /// Runs queries for the columns `kind`, `id`, `project_id` and `used`. `?1` is the project.
    package func uses(of project: String, _ queries: [String]) throws -> [ProjectHoldings.Use] {
        try read { rows in try queries.flatMap { try rows.rows($0, [.text(project)]) } }.compactMap { row in
            guard let kind = row.text("kind"), let id = row.text("id"), let owner = row.text("project_id"),
                let used = row.text("used")
            else { return nil }
            return ProjectHoldings.Use(kind: kind, id: id, project: owner, used: used)
        }
    }
}

/// One request of an administrator to delete what a project has.
package struct Purge {
    package let project: String
    /// False once the request has had its time. Long work then returns, and goes on in the next one.
    package let goesOn: () -> Bool
    private let caller: Caller
    private let requestID: String
    private let service: (_ name: String) throws -> LocalService

    package init(
        of project: String, by administrator: Caller, requestID: String, goesOn: @escaping () -> Bool,
        service: @escaping (_ name: String) throws -> LocalService
    ) {
        self.project = project
        self.requestID = requestID
        self.goesOn = goesOn
        self.service = service
        let rights = Caller.service("", in: project)
        caller = Caller(
            user: administrator.user, domain: administrator.domain, scope: rights.scope, roles: rights.roles)
    }

    /// Calls a service in the administrator's name, so that its own checks, operations and events apply. `action` is
    /// the body's only member.
    package func send(_ method: String, to name: String, _ path: String..., action: String? = nil) throws {
        let body: JSONValue = action.map { .object([JSONMember($0, .object([]))]) } ?? .null
        _ = try service(name).send(method, path, body: body, as: caller, requestID: requestID)
    }
}
