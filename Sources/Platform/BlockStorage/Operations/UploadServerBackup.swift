import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// Copies the snapshots of a server's disks to a backup target. It reads only what has changed since the last backup.
struct UploadServerBackup: VolumeOperation {
    static let kind = "uploadServerBackup"
    static let subject = OperationSubject.restorePoint("back up server")

    let header: OperationHeader
    let archive: ArchiveLocation

    var copiesData: Bool { true }

    func perform(_ work: DiskWork) throws -> Commit {
        var archive = try work.lockArchive(at: archive, exclusively: false)
        let point = try work.point()
        let others = try work.context.read { try self.archive.serverBackups(in: $0) }
        let parent = others.filter { $0.serverID == point.serverID && $0.status == .available }
            .max { $0.createdAt < $1.createdAt }
        // Backups share chunks, so this one would inherit damage that has been found since its parent was made.
        archive.repairs = others.contains { $0.status == .damaged && $0.verifiedAt ?? 0 >= parent?.createdAt ?? 0 }
        try work.forEachPart(of: point) { part in
            let snapshot = try part.existingSnapshot()
            let details = BackupDetails(
                name: point.name, description: point.description, metadata: [:], volumeID: part.volumeID,
                dataTimestamp: point.createdAt, volumeName: nil, volumeDescription: nil, volumeMetadata: [:],
                imageMetadata: part.imageMetadata, bootable: part.bootable)
            _ = try archive.create(
                part.id, of: work.driver(snapshot).open(snapshot.id, progress: work.progress),
                since: parent?.parts.first { $0.volumeID == part.volumeID }?.id, details: details.stored,
                progress: work.progress)
        }
        try archive.repository.put(ServerBackupRecord.folder + point.id, ServerBackupRecord(point).stored.encoded)
        return { change in
            try header.settlePoint(as: .available, event: "create", change) { try $0.discardSnapshots(change) }
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try header.settlePoint(as: .error, problem: problem, event: "create", change) {
            try $0.discardSnapshots(change)
        }
    }

    func release(_ change: Change) throws { try header.unlockArchive(change) }
}
