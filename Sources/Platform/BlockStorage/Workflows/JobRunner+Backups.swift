import DiskImages
import JSON
import PlatformKit
import SQL
import VolumeBackups

extension JobRunner {
    func createBackup(_ progress: Progress) throws -> Commit {
        let (archive, snapshot) = (try lockArchive(exclusively: false), try required(job.snapshot))
        let (backup, details) = try context.read { rows in
            let backup = try subject(Backup.self, in: rows)
            let volume = try Volume.find(backup.volumeID, in: rows)
            let snapshot = try backup.snapshotID.flatMap { try Snapshot.find($0, in: rows) }
            let details = BackupDetails(
                name: backup.name, description: backup.description, metadata: backup.metadata,
                volumeID: backup.volumeID,
                dataTimestamp: backup.dataTimestamp, volumeName: volume?.name, volumeDescription: volume?.description,
                volumeMetadata: volume?.metadata ?? [:],
                imageMetadata: snapshot?.imageMetadata ?? volume?.imageMetadata ?? [:],
                bootable: snapshot?.bootable ?? volume?.bootable ?? false)
            return (backup, details)
        }
        let manifest = try archive.create(
            backup.id, of: driver(snapshot).open(snapshot.id, progress: progress), since: backup.parentID,
            details: details.stored, progress: progress)
        return { try finishBackup(manifest, $0) }
    }

    func importBackup() throws -> Commit {
        let (archive, original) = (try lockArchive(exclusively: false), try required(job.backupID))
        let manifest = try self.manifest(of: original, in: archive)
        if original != job.resourceID { try archive.copy(manifest, as: job.resourceID) }
        return { try finishBackup(manifest, $0) }
    }

    func restore(to target: Disk, _ progress: Progress) throws -> BackupDetails {
        let archive = try context.archive(at: required(job.archive))
        let manifest = try self.manifest(of: required(job.backupID), in: archive)
        guard manifest.size <= job.size.gibibytes else { throw Fault.invalid("The backup is larger than the volume.") }
        try driver(target).create(
            target.id, size: job.size.gibibytes, fill: { try archive.restore(manifest, to: $0, progress: progress) },
            progress: progress)
        return try BackupDetails.read(manifest.details)
    }

    func deleteBackup(_ progress: Progress) throws -> Commit {
        let archive = try lockArchive(exclusively: true)
        let (backup, all) = try context.read { rows in
            let backup = try subject(Backup.self, in: rows)
            return (backup, try Backup.all(where: "archive = ?", [.text(backup.archive.stored.text)], in: rows))
        }
        try archive.delete(backup.id, keeping: all.map(\.id), progress: progress)
        return { change in
            try backup.delete(in: change.rows)
            try change.notify("delete.end", of: backup)
        }
    }

    private func finishBackup(_ manifest: BackupManifest, _ change: Change) throws {
        var backup = try subject(Backup.self, in: change.rows)
        (backup.objectCount, backup.percent) = (manifest.chunkCount, 100)
        backup.settle(as: .available)
        try change.save(backup, event: "create.end")
    }

    private func manifest(of backup: String, in archive: BackupArchive) throws -> BackupManifest {
        guard let manifest = try archive.manifest(of: backup) else {
            throw BackupError.damaged("The manifest of backup \(backup) is missing.")
        }
        return manifest
    }

    /// Keeps the deletion of unused chunks apart from backups that rely on them. The lock is held until the job ends.
    ///
    /// It is taken by project, not by target, since two targets may name the same bucket.
    private func lockArchive(exclusively: Bool) throws -> BackupArchive {
        let location = try required(job.archive)
        try context.write { change in
            let others = try change.rows.rows(
                "SELECT is_exclusive FROM archive_lock WHERE archive = ? AND job_id <> ?",
                [.text(location.project), .text(job.id)])
            guard !others.contains(where: { exclusively || $0.bool("is_exclusive") }) else {
                throw Workflow.Wait(for: "another backup of the project")
            }
            try change.rows.run(
                "INSERT INTO archive_lock VALUES (?, ?, ?) ON CONFLICT DO NOTHING",
                [.text(job.id), .text(location.project), SQLValue(exclusively)])
        }
        return try context.archive(at: location)
    }
}
