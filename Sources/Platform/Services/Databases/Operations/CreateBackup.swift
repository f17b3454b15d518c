import PlatformKit
import SQL
import ServiceAPI

/// Backs an instance's volume up from a snapshot.
struct CreateBackup: BackupOperation {
    static let kind = "backup"

    let header: OperationHeader
    let backupID: DatabaseBackupID
    /// `nil` for the default backup target.
    var target: String?

    var steps: [InstanceStep] {
        [
            InstanceStep.snapshot(seconds: 300) { try $0.instance() }.then { work, rows in
                let backup = try changeBackup(at: work.context.now, in: rows) { $0.status = .saving }
                try Archive.noteSnapshot(of: backup, at: work.context.now, in: rows)
            },
            InstanceStep("copy", seconds: nil, { try copySnapshot($0) }, undo: { try deleteCopies($0) }),
            InstanceStep.deleteSnapshot.optional,
            .finish { work, rows in
                let backup = try changeBackup(at: work.context.now, in: rows) { $0.status = .completed }
                guard !backup.isBase else { return }
                try work.context.notify("backup.create", backup.notification(state: "available"), in: rows)
            },
        ]
    }

    func fail(_ problem: String, at now: Int, _ rows: SQLConnection) throws {
        try failBackup(as: .failed, problem, at: now, rows)
    }

    private func copySnapshot(_ work: InstanceWork) throws {
        if try copies(work).isEmpty { try startCopy(work) }
        let copy = try work.cloud.requireAvailable(copies(work).first)
        try work.fence.write {
            try changeBackup(at: work.context.now, in: $0) {
                $0.volumeBackupID = copy.id
                $0.volumeSize = copy.size
            }
        }
    }

    private func startCopy(_ work: InstanceWork) throws {
        let volumes = try work.cloud.volumes
        let volume = try work.instance().volumeID
        func start(isIncremental: Bool) throws {
            try volumes.backUp(
                snapshot: header.snapshotID, of: volume, named: backupID.text, to: target, isIncremental: isIncremental)
        }
        if try work.context.read({ try Backup.require(backupID, in: $0).parentID != nil }) {
            // The earlier backups may have been deleted, or be in another backup target.
            guard try ignoring(400, body: { try start(isIncremental: true) }) == nil else { return }
            try work.fence.write { try changeBackup(at: work.context.now, in: $0) { $0.parentID = nil } }
        }
        try start(isIncremental: false)
    }
}
