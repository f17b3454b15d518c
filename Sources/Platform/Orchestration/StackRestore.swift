package import PlatformKit
import SQL

extension OrchestrationService {
    /// Stacks stay as they are now, and so does what they have created in other services.
    package static let tables = ServiceTables(migrations: Schema.migrations) { merge, restoration in
        let parts = ["definition", "resource", "event", "hook"].map { (table: $0, column: "stack_id") }
        let stacks = try merge.unite("stack", with: parts)
        for table in ["signal", "accepted_resource"] {
            try merge.rows.run("DELETE FROM \(table) WHERE resource_id IN (SELECT id FROM present.resource)")
            try merge.take(table)
        }
        try restoration.keepWork(["loose_trust"], in: merge)
        let isListed = "deleted_at IS NULL AND parent_id IS NULL"
        try restoration.list(stacks.new, of: "stack", as: "stack", .kept, where: isListed, in: merge)
        try restoration.list(stacks.missing, of: "stack", as: "stack", .returned, where: isListed, in: merge)

        try restoration.defineStale(of: "stack", missing: stacks.missing, in: merge)
        let running = try merge.texts("SELECT id FROM stack WHERE id IN stale AND status = 'IN_PROGRESS'")
        try restoration.list(running, of: "stack", as: "stack", .interrupted, where: isListed, in: merge)
        for (table, column) in [("stack", "id"), ("resource", "stack_id")] {
            try merge.rows.run(
                "UPDATE \(table) SET status = 'FAILED', reason = ? WHERE \(column) IN stale AND status = 'IN_PROGRESS'",
                [.text(Restoration.interruption)])
        }
        restoration.needed.formUnion(
            try merge.texts(
                """
                SELECT project_id FROM stack WHERE deleted_at IS NULL
                UNION SELECT trust_id FROM stack WHERE deleted_at IS NULL
                UNION SELECT physical_id FROM resource WHERE stack_id IN (SELECT id FROM stack WHERE deleted_at IS NULL)
                """))
    }
}
