import PlatformKit
import ServiceAPI

/// Fills a temporary snapshot from a backup. The server runs on until all of it has been read and checked.
struct FetchServerBackup: VolumeOperation {
    static let kind = "fetchServerBackup"
    static let subject = OperationSubject.restorePoint("restore server backup")

    let header: OperationHeader
    let archive: ArchiveLocation
    /// By the volume that each is for.
    let manifests: [VolumeID: BackupID]
    /// The disks that are written and then snapshotted.
    let scratch: [Disk]

    var copiesData: Bool { true }
    var backupTarget: String? { archive.target }

    func perform(_ work: DiskWork) throws -> Commit {
        try work.forEachPart(of: work.point()) { part in
            guard let disk = part.origin, let manifest = manifests[part.volumeID] else {
                throw Fault.notFound("Disk", part.volumeID)
            }
            _ = try work.restore(manifest, from: archive, to: disk, gibibytes: part.size)
            try work.take(part.existingSnapshot(), of: disk)
        }
        return { try header.settlePoint(as: .available, event: "create", $0) }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try header.settlePoint(as: .error, problem: problem, event: "create", change)
    }

    func release(_ change: Change) throws { for disk in scratch { try change.discard(disk) } }
}
