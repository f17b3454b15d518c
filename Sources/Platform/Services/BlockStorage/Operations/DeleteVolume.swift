import ServiceAPI
import PlatformKit
import SQL

/// Deletes a volume with its snapshots.
struct DeleteVolume: VolumeOperation {
    static let kind = "deleteVolume"
    static let subject = OperationSubject.volume("delete volume")

    let header: OperationHeader

    func perform(_ work: DiskWork) throws -> Commit {
        let (volume, snapshots) = try work.context.read { rows in
            let volume = try header.subject(Volume.self, in: rows)
            return (volume, try volume.snapshots(in: rows))
        }
        for snapshot in snapshots { try work.driver(snapshot.disk).delete(snapshot.disk.id, isSnapshot: true) }
        if let disk = volume.disk { try work.driver(disk).delete(disk.id, isSnapshot: false) }
        return { change in
            // The data is gone, so the rows go even if their status has been reset meanwhile.
            for snapshot in try volume.snapshots(in: change.rows) {
                try change.discard(snapshots.contains { $0.id == snapshot.id } ? nil : snapshot.disk, isSnapshot: true)
                try snapshot.delete(in: change.rows)
                try change.notify("delete.end", of: snapshot)
            }
            for attachment in try volume.attachments(in: change.rows) { try attachment.remove(change) }
            try volume.delete(in: change.rows)
            try change.notify("delete.end", of: volume)
        }
    }

    func fail(_ problem: String, _ change: Change) throws {
        try header.settleSnapshots(as: .errorDeleting, change)
        try header.failVolume(as: .errorDeleting, change)
    }
}
