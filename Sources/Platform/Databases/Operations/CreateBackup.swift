import JSON
import PlatformKit
import SQL

/// Backs an instance's volume up from a snapshot.
struct CreateBackup: BackupOperation {
    static let kind = "backup"

    let header: OperationHeader
    let backupID: String

    var steps: [InstanceStep] {
        [
            InstanceStep.snapshot(seconds: 300) { try $0.instance() }.then { _, rows in
                try changeBackup(in: rows) { $0.status = .saving }
            },
            InstanceStep("copy", seconds: nil, { try copySnapshot($0) }, undo: { try deleteCopies($0) }),
            InstanceStep.deleteSnapshot.optional,
            .finish { work, rows in
                let backup = try changeBackup(in: rows) { $0.status = .completed }
                try work.context.notify("backup.create", backup.notification(state: "available"), in: rows)
            },
        ]
    }

    func fail(_ problem: String, _ rows: SQLConnection) throws { try failBackup(as: .failed, problem, rows) }

    private func copySnapshot(_ work: InstanceWork) throws {
        guard let copy = try copies(work).first else {
            let isIncremental = try work.context.read { try Backup.require(backupID, in: $0).parentID != nil }
            var fields: JSONValue = [
                "volume_id": try work.instance().volumeID.stored, "snapshot_id": header.snapshotID.stored,
                "name": backupID.stored, "incremental": isIncremental.stored,
            ]
            // The earlier backups may have been deleted, or be in another backup target.
            if case .none = try ignoring(
                400, body: { try work.cloud.send(.volume, "POST", ["backups"], ["backup": fields]) })
            {
                fields += ["incremental": false]
                try work.fence.write { try changeBackup(in: $0) { $0.parentID = nil } }
                try work.cloud.send(.volume, "POST", ["backups"], ["backup": fields])
            }
            throw Wait(for: "the backup")
        }
        try work.cloud.requireAvailable("backup", copy.field("id"), status: copy.field("status"))
        try work.fence.write {
            try changeBackup(in: $0) {
                ($0.volumeBackupID, $0.volumeSize) = (copy.field("id"), copy["size"]?.integer ?? $0.volumeSize)
            }
        }
    }
}
