import PlatformKit
import ServiceAPI

/// Replaces the disk of an existing volume with a backup.
struct RestoreVolume: VolumeOperation {
    static let kind = "restore"
    static let subject = OperationSubject.volume("restore backup")

    let header: OperationHeader
    let backupID: BackupID
    let archive: ArchiveLocation
    let target: Disk
    /// In GiB.
    let size: Int

    var disks: [Disk] { [target] }
    var otherLocks: [String] { [Backup.lock(backupID)] }
    var copiesData: Bool { true }
    var backupTarget: String? { archive.target }

    func perform(_ work: DiskWork) throws -> Commit {
        let details = try work.restore(backupID, from: archive, to: target, gibibytes: size)
        return { change in
            var volume = try header.replaceDisk(with: target, change)
            volume.adopt(details)
            try volume.settle(in: change.rows)
            try change.save(volume)
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try change.discard(target)
        try header.failVolume(as: .errorRestoring, change)
    }

    func release(_ change: Change) throws { try header.endRestore(of: backupID, change) }
}
