import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// What the new address of a target has of this cloud's backups.
package struct TargetMove: Sendable {
    /// What is missing there.
    package private(set) var problems: [String] = []
    /// Backups that were locked, and are not at the new address.
    package private(set) var unlockedCount = 0
    /// Of each backup that has been looked for, by its id.
    private var lockEnds: [String: Int64?] = [:]

    /// Reads the backups' indexes and lists their chunks. It writes nothing.
    init(_ backups: [any StoredBackup], to endpoint: RemoteEndpoint, world: World) throws {
        let repository = endpoint.repository()
        for case (let location?, let members) in Dictionary(grouping: backups, by: { $0.location }) {
            let archive = BackupArchive(
                repository, project: location.project, key: location.isEncrypted == true ? endpoint.key : nil)
            for backup in members where backup.isComplete {
                let end = try backup.lockEnd(in: archive)
                lockEnds.updateValue(end, forKey: backup.id.description)
                if backup.isLocked(world), end ?? 0 < backup.lockedUntil ?? 0 { unlockedCount += 1 }
            }
            let whole = members.filter { $0.isComplete && !$0.isDamaged }
            do {
                for backup in whole { try backup.requireRecord(in: archive) }
                try archive.requireObjects(of: whole.flatMap { $0.manifestIDs }.map(\.text))
            } catch BackupError.damaged(let problem) { problems.append(problem) }
        }
    }

    /// Throws if the backup is being written or deleted at the old address, or has been since the check.
    func apply(to backup: some StoredBackup, in rows: SQLConnection) throws {
        guard backup.isComplete || backup.jobID != nil else { return }
        guard backup.isComplete, let end = lockEnds[backup.id.description] else {
            throw Fault.conflict("Backup \(backup.title) is in progress at the old address. Try again afterwards.")
        }
        var moved = backup
        moved.lockedUntil = end
        try moved.update(in: rows)
    }
}
