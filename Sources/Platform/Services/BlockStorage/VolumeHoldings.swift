package import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

extension BlockStorageService {
    /// What a project has in this service.
    package var holdings: ProjectHoldings {
        let own = VolumeHoldings(context: context)
        let snapshots = """
            SELECT 'volume snapshot' AS kind, id, project_id, volume_id AS used FROM snapshot
            WHERE volume_id IN (SELECT id FROM volume WHERE project_id = ?1)
            """
        return ProjectHoldings(own.backups + own.volumes + own.remains) { [context] project in
            try context.database.uses(of: project, [snapshots])
                + context.read { try VolumeKey.uses(besides: project, in: $0) }
        }
    }
}

private struct VolumeHoldings {
    typealias Kind = ProjectHoldings.Kind

    let context: Context
    private var database: Database { context.database }

    var backups: [Kind] {
        let ofVolumes = Kind("volume backup", .backups, in: database, table: Backup.table) { item, row, rows in
            try judge(&item, Backup(row), row, in: rows)
        } remove: { item, purge in
            guard item.action == .forget else {
                return try purge.send("DELETE", to: "volume", "v3", "backups", item.id)
            }
            try purge.send("POST", to: "volume", "v3", "backups", item.id, "action", action: "os-forget")
        }
        let ofServers = [RestorePointKind.snapshot, .backup].map { kind in
            Kind(
                "server \(kind.rawValue)", .backups, in: database, table: RestorePoint.table,
                where: "kind = '\(kind.rawValue)'"
            ) { item, row, rows in
                try judge(&item, RestorePoint(row), row, in: rows)
            } remove: { item, purge in
                guard item.action == .forget else {
                    return try purge.send("DELETE", to: "volume", "v3", "restore_points", item.id)
                }
                try purge.send("POST", to: "volume", "v3", "restore_points", item.id, "forget")
            }
        }
        return [ofVolumes] + ofServers
    }

    var volumes: [Kind] {
        // Offers end in an earlier stage, so no volume changes its owner between being listed and being deleted.
        let transfers = Kind(
            "volume transfer", .automation, in: database, table: VolumeTransfer.table,
            remove: { item, purge in try purge.send("DELETE", to: "volume", "v3", "os-volume-transfer", item.id) })
        let snapshots = Kind("volume snapshot", .snapshots, in: database, table: Snapshot.table) { item, row, _ in
            Self.judgeWork(on: &item, row)
        } remove: { item, purge in
            try purge.send("DELETE", to: "volume", "v3", "snapshots", item.id)
        }
        let volumes = Kind("volume", .volumes, in: database, table: Volume.table) { item, row, _ in
            Self.judgeWork(on: &item, row)
        } remove: { item, purge in
            let attachments = try context.read { rows in
                let volume = try Volume.find(VolumeID(item.id), in: rows)
                try volume?.requireNoPendingCopy(to: "delete it", in: rows)
                return try volume?.attachments(in: rows) ?? []
            }
            for each in attachments { try purge.send("DELETE", to: "volume", "v3", "attachments", each.id.text) }
            // Forced, because no operation holds it, whatever its status says.
            try purge.send("POST", to: "volume", "v3", "volumes", item.id, "action", action: "os-force_delete")
        }
        return [transfers, snapshots, volumes, VolumeTrash(context: context).bin.holding]
    }

    var remains: [Kind] {
        var histories = Kind("rewind history", .last, in: database, table: RewindHistory.table) { item, _, _ in
            // It goes by itself once its volume or its window is gone.
            item.action = .wait
            item.isSetting = true
        } remove: { _, _ in
        }
        histories.owners = { [] }
        let ofVolume = "(SELECT project_id FROM volume WHERE volume.id = attachment.volume_id)"
        let rows: [Kind.Rows] = [.init("attachment", set: "project_id = \(ofVolume)"), TrashBin.evictions]
        return [histories, .settings(of: "block storage", in: database, Schema.state.projectSettings + rows)]
    }

    private static func judgeWork(on item: inout ProjectResource, _ row: SQLRow) {
        if row.text("job_id") != nil { return item.mark(.wait, nil) }
        guard row.text("status") == "error_deleting" else { return }
        item.mark(.failed, row.text("fail_reason") ?? "Its status is error_deleting.")
    }

    private func judge(
        _ item: inout ProjectResource, _ backup: some StoredBackup, _ row: SQLRow, in rows: SQLConnection
    ) throws {
        if backup.isProtected, backup.location != nil {
            item.mark(.keep, "It is protected. Remove the protection first.")
        } else if let reason = try reasonToForget(backup, in: rows) {
            item.mark(backup.jobID == nil ? .forget : .wait, reason)
        } else if let end = backup.lockedUntil, backup.isLocked(context.world) {
            item.mark(.keep, "It is locked at its target until \(Moment(end).text(.secondsWithZone)).")
        } else {
            Self.judgeWork(on: &item, row)
        }
    }

    private func reasonToForget(_ backup: some StoredBackup, in rows: SQLConnection) throws -> String? {
        guard let location = backup.location, let target = location.target else { return nil }
        if try context.backupTargets.endpoint(of: target, in: rows)?.isReadOnly == true {
            return "Its data stays at the read-only target \(target)."
        }
        return location.project == backup.projectID ? nil : "Another project made it, so its data stays at \(target)."
    }
}
