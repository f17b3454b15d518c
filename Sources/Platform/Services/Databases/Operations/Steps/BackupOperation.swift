import PlatformKit
import SQL
import ServiceAPI

/// An operation on a backup. It goes on when its instance is deleted.
protocol BackupOperation: InstanceOperation {
    var backupID: DatabaseBackupID { get }
}

extension BackupOperation {
    func isSuperseded(in context: Context) throws -> Bool { false }

    /// The volume backups with the backup's id as their name. There is one, unless a node has lost its lease.
    func copies(_ work: InstanceWork) throws -> [BackupView] {
        try work.cloud.volumes.list(BackupView.self, named: backupID.text)
    }

    func deleteCopies(_ work: InstanceWork) throws {
        for copy in try copies(work) {
            // A copy that could not be deleted earlier is tried once more.
            guard copy.status != .errorDeleting || !work.attempt.isRunning(timer: copy.id.text) else {
                throw Fault.conflict("The backup could not be deleted: \(copy.failReason ?? "")")
            }
            work.attempt.elapsed(since: copy.id.text)
            try work.cloud.remove(copy)
        }
    }

    @discardableResult
    func changeBackup(at now: Int, in rows: SQLConnection, _ change: (inout Backup) -> Void) throws -> Backup {
        var backup = try Backup.require(backupID, in: rows)
        change(&backup)
        backup.updatedAt = now
        try backup.update(in: rows)
        return backup
    }

    func failBackup(as status: Backup.Status, _ problem: String, at now: Int, _ rows: SQLConnection) throws {
        guard try Backup.find(backupID, in: rows) != nil else { return }
        try changeBackup(at: now, in: rows) { backup in
            backup.status = status
            backup.fault = problem
        }
    }
}
