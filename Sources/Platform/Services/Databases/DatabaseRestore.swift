package import PlatformKit
import SQL

extension DatabaseService {
    /// Instances and their backups stay as they are now.
    package static let tables = ServiceTables(migrations: Schema.migrations) { merge, restoration in
        for table in ["datastore", "datastore_version", "configuration_group"] { try merge.unite(table) }
        try restoration.keepWork(in: merge)
        for (table, kind) in [("instance", "database instance"), ("backup", "database backup")] {
            let rows = try merge.unite(table)
            try restoration.list(rows.new, of: table, as: kind, .kept, in: merge)
            try merge.define("missing", as: rows.missing)
            try merge.define("lost", as: restoration.lostServers)
            let isLost = table == "instance" ? "ifnull(server_id, '') IN lost" : restoration.hasLostRows ? "1" : "0"
            let lost = try restoration.list(rows.missing, of: table, as: kind, .returned, where: isLost, in: merge)
            try restoration.list(rows.missing, of: table, as: kind, .deleted, where: "NOT \(isLost)", in: merge)
            try merge.rows.run("DELETE FROM \(table) WHERE id IN missing AND NOT \(isLost)")

            try restoration.defineStale(of: table, missing: lost, in: merge)
            let (isRunning, ending) =
                table == "instance"
                ? ("job_id IS NOT NULL", "job_id = NULL, task = NULL, reserved_ram = 0, reserved_size = 0")
                : ("status IN ('new', 'saving', 'deleting')", "status = 'failed'")
            let running = try merge.texts("SELECT id FROM \(table) WHERE id IN stale AND \(isRunning)")
            try restoration.list(running, of: table, as: kind, .interrupted, in: merge)
            try merge.rows.run(
                "UPDATE \(table) SET \(ending), fault = ? WHERE id IN stale AND \(isRunning)",
                [.text(Restoration.interruption)])
            restoration.needed.formUnion(try merge.texts("SELECT DISTINCT project_id FROM \(table)"))
        }
    }
}
