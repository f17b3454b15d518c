import PlatformKit
import SQL
import ServiceAPI

/// Deletes a backup. Those that were made since it stay whole.
struct DeleteBackup: BackupOperation {
    static let kind = "deleteBackup"

    let header: OperationHeader
    let backupID: DatabaseBackupID

    var steps: [InstanceStep] {
        [
            InstanceStep("delete", seconds: nil, { try deleteCopies($0) }),
            .finish { work, rows in
                let backup = try Backup.require(backupID, in: rows)
                try backup.delete(in: rows)
                try rows.run(
                    "UPDATE backup SET parent_id = NULL WHERE project_id = ? AND parent_id = ?",
                    [.text(backup.projectID), backup.id.sql])
                try work.context.notify("backup.delete", backup.notification(state: "deleted"), in: rows)
            },
        ]
    }

    func fail(_ problem: String, at now: Int, _ rows: SQLConnection) throws {
        try failBackup(as: .deleteFailed, problem, at: now, rows)
    }
}
