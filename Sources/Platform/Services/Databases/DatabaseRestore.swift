package import PlatformKit
import SQL
import ServiceAPI

extension DatabaseService {
    /// A new cloud gets the backups, from which users create the instances again, and keeps their addresses for that.
    private static var recovery: RecoverySteps {
        var steps = RecoverySteps(tables: Schema.state.recovered)
        steps.keyPurposes = [Authority.keyPurpose]
        steps.prepare = { merge, recovery in
            try recovery.dropOtherProjects(
                from: "quota", "configuration_group", "instance", "backup", Authority.table, in: merge)
            try Authority.recover(in: merge, recovery)
            try recovery.identify("datastore", where: "old.name = new.name", in: merge)
            try recovery.identify(
                "datastore_version", where: "old.name = new.name AND old.datastore_name = new.datastore_name", in: merge
            )
        }
        steps.select = { merge, recovery in
            try merge.define("kept", as: recovery.backups)
            try merge.rows.run(
                "DELETE FROM backup WHERE status <> 'completed' OR ifnull(volume_backup_id, '') NOT IN kept")
            try keepAddresses(in: merge, recovery)
            try recovery.count("backup", as: "database backups", in: merge)
            recovery.useImages(try merge.texts("SELECT image_id FROM instance ORDER BY id"))
            for (test, detail) in [
                ("IN", "create it again from its backup"),
                ("NOT IN", "it has no backup at the target"),
            ] {
                let query =
                    "SELECT id, name FROM instance WHERE id \(test) (SELECT instance_id FROM backup) ORDER BY name"
                try recovery.note(.skipped, "database instance", each: query, in: merge, detail)
            }
        }
        return steps
    }

    /// A backup gets the addresses that its instance had last, also if it is from before backups recorded them.
    private static func keepAddresses(in merge: TableMerge, _ recovery: Recovery) throws {
        for var backup in try Backup.all(in: merge.rows) {
            guard let instance = try Instance.find(backup.instanceID, in: merge.rows) else { continue }
            backup.access?.address = instance.formerAddress
            try backup.update(in: merge.rows)
            if let port = instance.endpoint?.portID { recovery.ports.insert(port.text) }
        }
    }

    /// Instances and their backups stay as they are now.
    package static var tables: ServiceTables {
        var tables = ServiceTables(migrations: Schema.migrations, state: Schema.state, recovery: recovery) {
            try merge($0, $1)
        }
        // So do their endpoints, like what stacks have changed.
        tables.prepare = { merge, restoration in
            for row in try merge.rows.rows("SELECT nic FROM main.instance UNION SELECT nic FROM present.instance") {
                let port = try row.value("nic", as: Instance.NIC.self).extras?.endpoint?.portID
                if let port { restoration.changedByStacks.insert(port.text) }
            }
        }
        return tables
    }

    private static func merge(_ merge: TableMerge, _ restoration: Restoration) throws {
        for table in ["datastore", "datastore_version", "configuration_group"] { try merge.unite(table) }
        try merge.unite(Archive.table)
        try merge.take(Authority.table)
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
        // The instances' ports may have gone back to before a promotion. The monitor routes each endpoint again.
        for var instance in try Instance.all(in: merge.rows) where instance.endpoint != nil {
            instance.endpoint?.isRouted = false
            try instance.update(in: merge.rows)
        }
    }
}
