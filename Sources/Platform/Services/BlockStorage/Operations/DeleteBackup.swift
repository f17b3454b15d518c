import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// Deletes a backup, and the chunks that no other one needs.
struct DeleteBackup: VolumeOperation {
    static let kind = "deleteBackup"
    static let subject = OperationSubject.backup("delete backup")

    let header: OperationHeader
    let archive: ArchiveLocation
    /// An administrator can get rid of a backup whose target is gone for good.
    let isForced: Bool
    var statusBefore: BackupStatus?

    var copiesData: Bool { true }
    var backupTarget: String? { archive.target }

    func perform(_ work: DiskWork) throws -> Commit {
        work.backupID = BackupID(header.resourceID)
        let archive = try work.lockArchive(at: archive, exclusively: true)
        let backup = try work.context.read { try header.subject(Backup.self, in: $0) }
        do {
            try work.delete([backup.id.text], from: archive, at: backup.archive)
        } catch BackupError.locked(let end) where !isForced {
            return { try keep(until: end, $0) }
        } catch BackupError.damaged where backup.isDamaged {
            // It shares an unreadable index with another backup. The deletion of the last of them frees the chunks.
        }
        return { try forget(backup, $0) }
    }

    func fail(_ problem: String, _ change: Change) throws {
        guard isForced else { return try header.failBackup(as: .errorDeleting, problem, change) }
        if let backup = try header.held(Backup.self, in: change.rows) { try forget(backup, change) }
    }

    func release(_ change: Change) throws { try header.unlockArchive(change) }

    /// The target has refused the first deletion, so the backup is as it was.
    private func keep(until end: Int64, _ change: Change) throws {
        var backup = try header.subject(Backup.self, in: change.rows)
        backup.settle(as: statusBefore ?? .errorDeleting)
        backup.lockedUntil = end * Moment.perSecond
        try change.save(backup)
        try Message.add(BackupError.locked(until: end).message, about: Self.self, header, change)
    }

    private func forget(_ backup: Backup, _ change: Change) throws {
        try backup.delete(in: change.rows)
        try change.notify("delete.end", of: backup)
    }
}
