import PlatformKit
import ServiceAPI

/// Gives a volume the contents of its latest snapshot.
struct RevertVolume: VolumeOperation {
    static let kind = "revert"
    static let subject = OperationSubject.volume("revert volume")

    let header: OperationHeader
    let disk: Disk
    let snapshotID: SnapshotID
    let snapshot: Disk
    /// Used only if the disk cannot be reverted in place.
    let target: Disk
    /// In GiB.
    let size: Int

    var disks: [Disk] { [disk, snapshot, target] }

    func perform(_ work: DiskWork) throws -> Commit {
        // A clone would keep the old disk's data in the store.
        let isInPlace = try work.driver(disk).revert(disk.id, to: snapshot.id)
        if !isInPlace { try work.copy(snapshot, to: target, gibibytes: size) }
        return { change in
            var volume =
                try isInPlace ? header.subject(Volume.self, in: change.rows) : header.replaceDisk(with: target, change)
            if let source = try header.held(Snapshot.self, snapshotID, in: change.rows) {
                volume.bootable = source.bootable
                volume.imageMetadata = source.imageMetadata
            }
            try volume.settle(in: change.rows)
            try change.save(volume, event: "revert.end")
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try change.discard(target)
        try header.failVolume(as: .error, change)
    }

    func release(_ change: Change) throws { try header.settleSnapshots(as: .available, change) }
}
