import JSON
import PlatformClients
import PlatformKit
import SQL

extension JobRunner {
    /// The guest resumes by itself after this time. A snapshot that takes longer is still one point in time.
    private static let maxPauseMilliseconds = 700

    var backupSteps: [Step] {
        let snapshot = Step("snapshot", timeout: 300, { try takeSnapshot(of: instance()) }, undo: deleteSnapshot)
        let end = finish { rows in
            let backup = try changeBackup(in: rows) { $0.status = .completed }
            try context.notify("backup.create", backup.notification(state: "available"), in: rows)
        }
        return [
            snapshot.then { try changeBackup(in: $0) { $0.status = .saving } },
            Step("copy", timeout: Self.noTimeout, copySnapshot, undo: deleteCopies),
            Step("delete snapshot", deleteSnapshot).optional, end,
        ]
    }

    var deleteBackupSteps: [Step] {
        let end = finish { rows in
            let backup = try Backup.require(job.backupID, in: rows)
            try backup.delete(in: rows)
            try rows.run(
                "UPDATE backup SET parent_id = NULL WHERE project_id = ? AND parent_id = ?",
                [.text(backup.projectID), .text(backup.id)])
            try context.notify("backup.delete", backup.notification(state: "deleted"), in: rows)
        }
        return [Step("delete", timeout: Self.noTimeout, deleteCopies), end]
    }

    /// Takes the job's snapshot while the guest holds its writes.
    func takeSnapshot(of source: Instance) throws {
        func status() throws -> String { try cloud.find(.volume, "snapshots", job.snapshotID).field("status") }
        if try status().isEmpty {
            let guest = try guest(source)
            try guest.send("quiesce", ["timeout_ms": Self.maxPauseMilliseconds.stored])
            defer { _ = try? guest.send("resume", seconds: 20) }
            try cloud.volumes.ensure(
                .snapshot, job.snapshotID, ["volume_id": source.volumeID.stored, "force": true, "name": job.id.stored])
            _ = try Time.poll(milliseconds: Self.maxPauseMilliseconds) { try status() != "creating" }
        }
        try cloud.requireAvailable("snapshot", job.snapshotID, status: status())
    }

    func deleteSnapshot() throws { try cloud.remove("snapshots", job.snapshotID) }

    /// The volume backups with the backup's id as their name. There is one, unless a node has lost its lease.
    private func copies() throws -> [JSONValue] {
        try cloud.send(.volume, "GET", ["backups", "detail"], query: [("name", job.backupID ?? "")]).items("backups")
    }

    private func copySnapshot() throws {
        guard let copy = try copies().first else {
            let isIncremental = try context.read { try Backup.require(job.backupID, in: $0).parentID != nil }
            var fields: JSONValue = [
                "volume_id": try instance().volumeID.stored, "snapshot_id": job.snapshotID.stored,
                "name": job.backupID.stored, "incremental": isIncremental.stored,
            ]
            // The earlier backups may have been deleted, or be in another backup target.
            if case .none = try ignoring(
                400, body: { try cloud.send(.volume, "POST", ["backups"], ["backup": fields]) })
            {
                fields += ["incremental": false]
                try fence.write { try changeBackup(in: $0) { $0.parentID = nil } }
                try cloud.send(.volume, "POST", ["backups"], ["backup": fields])
            }
            throw Pending("the backup")
        }
        try cloud.requireAvailable("backup", copy.field("id"), status: copy.field("status"))
        try fence.write {
            try changeBackup(in: $0) {
                ($0.volumeBackupID, $0.volumeSize) = (copy.field("id"), copy["size"]?.integer ?? $0.volumeSize)
            }
        }
    }

    private func deleteCopies() throws {
        for copy in try copies() {
            // A copy that could not be deleted earlier is tried once more.
            let timer = "\(job.id) \(copy.field("id"))"
            guard copy.field("status") != "error_deleting" || !context.isRunning(timer: timer) else {
                throw Fault.conflict("The backup could not be deleted: \(copy.field("fail_reason"))")
            }
            _ = context.seconds(since: timer)
            try cloud.remove("backups", copy.field("id"))
        }
    }

    @discardableResult
    private func changeBackup(in rows: SQLConnection, _ change: (inout Backup) -> Void) throws -> Backup {
        var backup = try Backup.require(job.backupID, in: rows)
        change(&backup)
        backup.updatedAt = Time.now
        try backup.update(in: rows)
        return backup
    }
}
