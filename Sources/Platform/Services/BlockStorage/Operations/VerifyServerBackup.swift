import PlatformKit
import ServiceAPI
import VolumeBackups

/// Reads a server's backup back, and checks every chunk.
struct VerifyServerBackup: VolumeOperation {
    static let kind = "verifyServerBackup"
    static let subject = OperationSubject.restorePoint("verify server backup")

    let header: OperationHeader
    let archive: ArchiveLocation
    /// A target that is unreachable says nothing about the backup.
    let statusBefore: RestorePointStatus

    var copiesData: Bool { true }
    var backupTarget: String? { archive.target }

    func perform(_ work: DiskWork) throws -> Commit {
        let archive = try work.context.writableArchive(at: archive)
        var damage: String?
        do {
            try ServerBackupRecord.verify(RestorePointID(header.resourceID), in: archive.serverRecords)
            try work.forEachPart(of: work.point()) { part in
                try work.notingDamage(at: self.archive) {
                    let manifest = try DiskWork.manifest(of: part.id, in: archive)
                    try archive.restore(manifest, to: { _, _ in }, progress: work.progress)
                    try archive.repairIndex(of: manifest, progress: work.progress)
                    try archive.repairManifest(of: part.id.text)
                }
            }
        } catch BackupError.damaged(let problem) { damage = problem }
        return { change in
            try header.settlePoint(as: damage == nil ? .available : .damaged, problem: damage, event: "verify", change)
            {
                $0.verifiedAt = change.now
            }
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try header.settlePoint(as: statusBefore, problem: problem, event: "verify", change)
    }
}
