import PlatformKit
import ServiceAPI

/// Copies a volume to the backend of its new type.
struct RetypeVolume: VolumeOperation {
    static let kind = "retype"
    static let subject = OperationSubject.volume("retype volume")

    let header: OperationHeader
    let disk: Disk
    /// Temporary.
    let snapshot: Disk
    let target: Disk
    /// In GiB.
    let size: Int

    var disks: [Disk] { [disk, target] }
    /// Its end moves usage between two counts of `Usage`.
    var otherLocks: [String] { [Lock.project(header.projectID)] }

    func perform(_ work: DiskWork) throws -> Commit {
        try work.take(snapshot, of: disk)
        try work.copy(snapshot, to: target, gibibytes: size)
        return { change in
            var volume = try header.replaceDisk(with: target, change)
            volume.typeID = volume.reservedTypeID ?? volume.typeID
            volume.migrationStatus = "success"
            try volume.settle(in: change.rows)
            try change.save(volume, event: "retype")
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try change.discard(target)
        try header.failVolume(as: nil, change) { $0.migrationStatus = "error" }
    }

    func release(_ change: Change) throws { try change.discard(snapshot, isSnapshot: true) }
}
