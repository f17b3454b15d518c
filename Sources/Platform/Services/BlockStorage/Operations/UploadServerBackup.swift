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
    var backupTarget: String? { archive.target }

    func perform(_ work: DiskWork) throws -> Commit {
        let objects = try work.lockArchive(at: archive, exclusively: false)
        let point = try work.point()
        let others = try work.context.read { try archive.serverBackups(in: $0) }
        let parent = others.filter { $0.serverID == point.serverID && $0.status == .available }
            .max { $0.createdAt < $1.createdAt }
        try work.forEachPart(of: point) { part in
            let details = BackupDetails(
                name: point.name, description: point.description, metadata: [:], volumeID: part.volumeID,
                dataTimestamp: point.createdAt, volumeName: nil, volumeDescription: nil, volumeMetadata: [:],
                imageMetadata: part.imageMetadata, bootable: part.bootable,
                encryptedTypeID: part.isEncrypted == true ? part.typeID : nil)
            let earlier = parent.flatMap { parent in
                (try? parent.part(of: part.volumeID)).map { ($0.id, parent.createdAt) }
            }
            _ = try work.backUp(part.existingSnapshot(), as: part.id, to: archive, since: earlier, details: details)
        }
        try objects.serverRecords.put(point.id.text, ServerBackupRecord(point).stored.encoded)
        let lockEnd = try work.context.lockDate(at: archive).map { date in
            for part in point.parts {
                let earlier = try? parent?.part(of: part.volumeID)
                try objects.lock(part.id.text, until: date, since: earlier?.id.text) { _ in try work.progress(1) }
            }
            return try objects.serverRecords.lock(point.id.text, until: date)
        }
        return { change in
            try header.settlePoint(as: .available, event: "create", change) { point in
                point.lockedUntil = lockEnd.map { $0 * Moment.perSecond }
                try point.releaseDisks(change)
            }
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try header.settlePoint(as: .error, problem: problem, event: "create", change) {
            try $0.releaseDisks(change)
        }
    }

    func release(_ change: Change) throws { try header.unlockArchive(change) }
}
