import ServiceAPI
import PlatformKit

/// Deletes a snapshot. Volumes that were made of it keep their data.
struct DeleteSnapshot: VolumeOperation {
    static let kind = "deleteSnapshot"
    static let subject = OperationSubject.snapshot("delete snapshot")

    let header: OperationHeader

    func perform(_ work: DiskWork) throws -> Commit {
        let snapshot = try work.context.read { try header.subject(Snapshot.self, in: $0) }
        try work.driver(snapshot.disk).delete(snapshot.disk.id, isSnapshot: true)
        return { change in
            try snapshot.delete(in: change.rows)
            try change.notify("delete.end", of: snapshot)
        }
    }

    func fail(_ problem: String, _ change: Change) throws { try header.settleSnapshots(as: .errorDeleting, change) }
}
