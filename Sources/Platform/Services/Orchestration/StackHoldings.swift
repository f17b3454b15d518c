package import PlatformKit
import SQL

extension OrchestrationService {
    /// What a project has in this service.
    ///
    /// A purge drops a stack's records, and each service deletes the resources. To delete the stack itself would follow its
    /// deletion policies, and also delete what it has created for other projects.
    package var holdings: ProjectHoldings {
        let database = engine.store.database
        let stacks = ProjectHoldings.Kind(
            "stack", .automation, in: database, table: Stack.table, where: "parent_id IS NULL AND deleted_at IS NULL"
        ) { stack, _, _ in
            stack.reason = "Its resources in this project are listed separately."
        } remove: { stack, _ in
            try database.write(locking: ["stack \(stack.id)"]) { rows in
                try Self.releaseTrusts(where: "root_id", is: stack.id, in: rows)
                try rows.run("DELETE FROM stack WHERE root_id = ?", [.text(stack.id)])
            }
        }
        let deleted = ProjectHoldings.Kind.settings(of: "orchestration", in: database, [.init(Stack.table)]) {
            try Self.releaseTrusts(where: "project_id", is: $0, in: $1)
        }
        return ProjectHoldings([stacks, deleted])
    }

    /// Hands them to the sweeper. A stack can have one for the project of an administrator.
    private static func releaseTrusts(where column: String, is value: String, in rows: SQLConnection) throws {
        let query = "SELECT trust_id FROM stack WHERE \(column) = ? AND trust_id IS NOT NULL"
        for row in try rows.rows(query, [.text(value)]) {
            try rows.run("INSERT OR IGNORE INTO loose_trust VALUES (?, 0)", [row["trust_id"]])
        }
    }
}
