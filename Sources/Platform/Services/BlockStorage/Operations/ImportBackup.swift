import PlatformKit
import ServiceAPI
import VolumeBackups

/// Makes a backup that is in a backup target known to this cloud.
struct ImportBackup: VolumeOperation {
    static let kind = "importBackup"
    static let subject = OperationSubject.backup("import backup")

    let header: OperationHeader
    /// Its id in the backup target.
    let backupID: BackupID
    let archive: ArchiveLocation

    var copiesData: Bool { true }
    var backupTarget: String? { archive.target }

    func perform(_ work: DiskWork) throws -> Commit {
        let archive = try work.lockArchive(at: archive, exclusively: false)
        let manifest = try DiskWork.manifest(of: backupID, in: archive)
        if backupID.text != header.resourceID {
            try archive.copy(manifest, as: header.resourceID, progress: work.progress)
            // Another cloud that has deleted the original meanwhile may have missed the copy.
            if archive.notices != nil { _ = try DiskWork.manifest(of: backupID, in: archive) }
        }
        let lockEnd = try archive.lockEnd(of: header.resourceID)
        return { try header.finishBackup(manifest, lockEnd: lockEnd, $0) }
    }

    func fail(_ problem: String, _ change: Change) throws { try header.failBackup(as: .error, problem, change) }
    func release(_ change: Change) throws { try header.unlockArchive(change) }
}
