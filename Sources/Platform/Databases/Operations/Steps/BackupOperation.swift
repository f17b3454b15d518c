import JSON
import PlatformKit
import SQL

/// An operation on a backup. It goes on when its instance is deleted.
protocol BackupOperation: InstanceOperation {
    var backupID: String { get }
}

extension BackupOperation {
    func isSuperseded(_ work: InstanceWork) throws -> Bool { false }

    /// The volume backups with the backup's id as their name. There is one, unless a node has lost its lease.
    func copies(_ work: InstanceWork) throws -> [JSONValue] {
        try work.cloud.send(.volume, "GET", ["backups", "detail"], query: [("name", backupID)]).items("backups")
    }

    func deleteCopies(_ work: InstanceWork) throws {
        for copy in try copies(work) {
            // A copy that could not be deleted earlier is tried once more.
            let id = copy.field("id")
            guard copy.field("status") != "error_deleting" || !work.attempt.isRunning(timer: id) else {
                throw Fault.conflict("The backup could not be deleted: \(copy.field("fail_reason"))")
            }
            work.attempt.elapsed(since: id)
            try work.cloud.remove("backups", id)
        }
    }

    @discardableResult
    func changeBackup(in rows: SQLConnection, _ change: (inout Backup) -> Void) throws -> Backup {
        var backup = try Backup.require(backupID, in: rows)
        change(&backup)
        backup.updatedAt = Time.now
        try backup.update(in: rows)
        return backup
    }

    func failBackup(as status: Backup.Status, _ problem: String, _ rows: SQLConnection) throws {
        guard try Backup.find(backupID, in: rows) != nil else { return }
        try changeBackup(in: rows) { backup in
            backup.status = status
            backup.fault = problem
        }
    }
}
