import PlatformKit
import ServiceAPI

/// Takes a snapshot of a volume.
struct CreateSnapshot: VolumeOperation {
    static let kind = "createSnapshot"
    static let subject = OperationSubject.snapshot("create snapshot")

    let header: OperationHeader
    let disk: Disk
    let snapshot: Disk

    var disks: [Disk] { [disk] }

    func perform(_ work: DiskWork) throws -> Commit {
        try work.take(snapshot, of: disk)
        return { change in
            var taken = try header.subject(Snapshot.self, in: change.rows)
            taken.settle(as: .available)
            taken.progress = "100%"
            try change.save(taken, event: "create.end")
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try change.discard(snapshot, isSnapshot: true)
        try header.settleSnapshots(as: .error, change)
    }
}
