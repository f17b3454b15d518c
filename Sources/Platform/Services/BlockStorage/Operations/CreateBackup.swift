import PlatformKit
import VolumeBackups
import ServiceAPI

/// Copies a volume, or one of its snapshots, to a backup target.
struct CreateBackup: VolumeOperation {
    static let kind = "createBackup"
    static let subject = OperationSubject.backup("create backup")

    let header: OperationHeader
    let volumeID: VolumeID
    let archive: ArchiveLocation
    /// With a disk, the snapshot is a temporary one of it. Without, it is the user's.
    let disk: Disk?
    let snapshot: Disk

    var disks: [Disk] { [snapshot] }
    var otherLocks: [String] { [Volume.lock(volumeID)] }
    var copiesData: Bool { true }
    var backupTarget: String? { archive.target }

    func perform(_ work: DiskWork) throws -> Commit {
        work.backupID = BackupID(header.resourceID)
        if let disk { try work.take(snapshot, of: disk) }
        let objects = try work.lockArchive(at: archive, exclusively: false)
        let (backup, details) = try work.context.read { rows in
            let backup = try header.subject(Backup.self, in: rows)
            let volume = try Volume.find(backup.volumeID, in: rows)
            let snapshot = try backup.snapshotID.flatMap { try Snapshot.find($0, in: rows) }
            let details = BackupDetails(
                name: backup.name, description: backup.description, metadata: backup.metadata,
                volumeID: backup.volumeID, dataTimestamp: backup.dataTimestamp, volumeName: volume?.name,
                volumeDescription: volume?.description, volumeMetadata: volume?.metadata ?? [:],
                imageMetadata: snapshot?.imageMetadata ?? volume?.imageMetadata ?? [:],
                bootable: snapshot?.bootable ?? volume?.bootable ?? false, encryptedTypeID: backup.encryptedTypeID,
                isOperators: backup.userID == OperatorBackup.user ? true : nil)
            return (backup, details)
        }
        let parent = try backup.parentID.flatMap { id in try work.context.read { try Backup.find(id, in: $0) } }
        let manifest = try work.backUp(
            snapshot, as: backup.id, to: archive, since: parent.map { ($0.id, $0.createdAt) }, details: details)
        let lockEnd = try work.context.lockDate(at: archive).map {
            try objects.lock(backup.id.text, until: $0, since: parent?.id.text) { _ in try work.progress(1) }
        }
        return { try header.finishBackup(manifest, lockEnd: lockEnd, $0) }
    }

    func fail(_ problem: String, _ change: Change) throws { try header.failBackup(as: .error, problem, change) }

    func release(_ change: Change) throws {
        if disk != nil { try change.discard(snapshot, isSnapshot: true) }
        try header.unlockArchive(change)
        try header.settleSnapshots(as: .available, change)
        guard var volume = try header.held(Volume.self, volumeID, in: change.rows) else { return }
        try volume.settle(in: change.rows)
        try change.save(volume)
    }
}
