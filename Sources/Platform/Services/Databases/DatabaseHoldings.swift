package import PlatformKit
import SQL
import ServiceAPI

extension DatabaseService {
    private typealias Kind = ProjectHoldings.Kind

    /// What a project has in this service. The other services list what its hidden project has.
    package var holdings: ProjectHoldings {
        let database = context.database
        let instances = Kind("database", .databases, in: database, table: Instance.table) { item, row, _ in
            let instance = try Instance(row)
            if [.delete, .promote, .eject, .restore].contains(instance.task) { return item.mark(.wait, nil) }
            if instance.task == nil, let fault = instance.fault { item.mark(.failed, fault) }
        } remove: { item, purge in
            try purge.send("DELETE", to: "database", "v1.0", "instances", item.id)
        }
        let groups = Kind(
            "database configuration", .databases, in: database, table: ConfigurationGroup.table,
            remove: { item, purge in try purge.send("DELETE", to: "database", "v1.0", "configurations", item.id) })
        let archives = Kind(
            "database log archive", .databases, in: database, table: Archive.table,
            remove: { [context] item, purge in
                guard let archive = try context.read({ try Archive.find(ResourceID(item.id), in: $0) }) else { return }
                try ArchiveRetention(context: context).delete(archive, while: purge.goesOn)
            })
        let kinds = [
            instances, archives, backups, groups,
            .settings(of: "databases", in: database, Schema.state.projectSettings),
        ]
        let uses = ["replica_of", "configuration_id", "backup_id"].map {
            "SELECT 'database' AS kind, id, project_id, \($0) AS used FROM instance WHERE project_id <> ?1"
        }
        let images = """
            SELECT 'datastore version' AS kind, id, 'admin' AS project_id, image_id AS used FROM datastore_version
            WHERE image_id <> ?1
            """
        return ProjectHoldings(kinds) { try database.uses(of: $0, uses + [images]) }
    }

    /// A backup is as deletable as its copies, which are backups of a volume.
    private var backups: Kind {
        let rows = Kind("database backup", .databases, in: context.database, table: Backup.table) { item, row, _ in
            switch try Backup(row).status {
            case .new, .saving, .deleting: item.action = .wait
            case .deleteFailed: item.mark(.failed, row.text("fault"))
            case .completed, .failed: break
            }
        } remove: { [context] item, purge in
            for (copy, isReadOnly) in try context.copies(of: item.id, in: purge.project) where isReadOnly {
                try purge.send("POST", to: "volume", "v3", "backups", copy.id.text, "action", action: "os-forget")
            }
            try purge.send("DELETE", to: "database", "v1.0", "backups", item.id)
        }
        @Sendable func list(_ project: String) throws -> [ProjectResource] {
            try rows.list(project).map { listed in
                var item = listed
                for (copy, isReadOnly) in try context.copies(of: item.id, in: project) {
                    if copy.isProtected {
                        item.mark(.keep, "Its volume backup \(copy.id) is protected. Remove the protection first.")
                    } else if isReadOnly {
                        if item.action == .delete { item.mark(.forget, "Its data stays at a read-only target.") }
                    } else if let end = copy.metadata[BackupProperty.lockedUntil] {
                        item.mark(.keep, "It is locked at its target until \(end).")
                    }
                }
                return item
            }
        }
        return Kind(rows.name, rows.stage, list: list, owners: rows.owners, remove: rows.remove)
    }
}

extension Context {
    /// Whether none of a backup's copies is locked, protected or read-only.
    func isDeletable(_ backup: Backup) throws -> Bool {
        try !copies(of: backup.id.text, in: backup.projectID).contains { $0.isLocked || $0.isProtected || $1 }
    }

    fileprivate func copies(of backup: String, in project: String) throws -> [(BackupView, isReadOnly: Bool)] {
        let volumes = try cloud(for: project, "").volumes
        let readOnly = try volumes.backupTargets().filter(\.isReadOnly).map(\.name)
        return try volumes.list(BackupView.self, named: backup).map { copy in
            (copy, readOnly.contains { $0 == copy.container })
        }
    }
}
