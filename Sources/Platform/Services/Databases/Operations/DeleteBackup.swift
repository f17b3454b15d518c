import PlatformKit
import SQL
import ServiceAPI

/// Deletes a backup. Those that were made since it stay whole.
struct DeleteBackup: BackupOperation {
    static let kind = "deleteBackup"

    let header: OperationHeader
    let backupID: DatabaseBackupID

    /// Marks the backup as being deleted.
    init(beginning known: Backup, _ requestID: String, _ context: Context, in rows: SQLConnection) throws {
        var backup = known
        backup.status = .deleting
        backup.updatedAt = context.now
        try backup.update(in: rows)
        header = OperationHeader(instance: backup.instanceID, project: backup.projectID, requestID, context.world)
        backupID = backup.id
    }

    var steps: [InstanceStep] {
        [
            InstanceStep("delete", seconds: nil, { try deleteCopies($0) }),
            InstanceStep("address", { try releaseReservation($0) }).optional.afterUpgrade,
            .finish { work, rows in
                let backup = try Backup.require(backupID, in: rows)
                try backup.delete(in: rows)
                try rows.run(
                    "UPDATE backup SET parent_id = NULL WHERE project_id = ? AND parent_id = ?",
                    [.text(backup.projectID), backup.id.sql])
                guard !backup.isBase else { return }
                try work.context.notify("backup.delete", backup.notification(state: "deleted"), in: rows)
            },
        ]
    }

    /// The recovery of a site reserves an instance's addresses for its backups. They go with the last of those.
    private func releaseReservation(_ work: InstanceWork) throws {
        let project: [SQLValue] = [.text(header.projectID)]
        let unused = try work.context.read { rows -> String? in
            guard let id = try Backup.require(backupID, in: rows).access?.address?.endpointID else { return nil }
            let backups = try Backup.all(where: "project_id = ? AND status = 'completed'", project, in: rows)
            let users =
                try Instance.all(where: "project_id = ?", project, in: rows).map(\.endpoint?.id)
                + backups.map(\.access?.address?.endpointID)
            return users.contains(id) ? nil : id
        }
        if let unused { try work.cloud.release(endpoint: unused, of: header.projectID) }
    }

    func fail(_ problem: String, at now: Int, _ rows: SQLConnection) throws {
        try failBackup(as: .deleteFailed, problem, at: now, rows)
    }
}
