import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

extension VolumeBackupQuery: RecordQuery {
    typealias Item = Backup
    static let listing = sorted(
        by: ["size", "status", "volume_id", "data_timestamp"], texts: ["name"], numbers: ["updated_at"])

}

/// The routes and actions of the backups of volumes.
struct BackupHandlers: Sendable {
    let context: Context

    var actions: [RouteAction] {
        [
            RouteAction(
                "os-reset_status", .admin("volume_extension:backup_admin_actions:reset_status"), 202, run: resetStatus),
            RouteAction("os-force_delete", .admin("volume_extension:backup_admin_actions:force_delete"), 202) {
                try delete($0, isForced: true)
            },
            RouteAction("os-forget", .admin("volume_extension:backup_admin_actions:forget"), 204) { try forget($0) },
        ]
    }

    func list(_ call: Call, _ query: VolumeBackupQuery) throws -> Paged<BackupSummary> {
        try context.page(call, query) { backup, _ in BackupSummary(backup, call) }
    }

    func listInDetail(_ call: Call, _ query: VolumeBackupQuery) throws -> Paged<BackupView> {
        try context.page(call, query) { backup, _ in BackupView(backup, call, context.world) }
    }

    func show(_ call: Call) throws -> BackupView {
        try context.read { BackupView(try call.find(Backup.self, in: $0), call, context.world) }
    }

    func targets(_ call: Call) throws -> [BackupTargetView] {
        let others = try context.backupTargets.all().map { target in
            BackupTargetView {
                $0.name = target.name
                $0.isDefault = target.isDefault
                $0.isEncrypted = target.endpoint.key != nil
                $0.isReadOnly = target.endpoint.isReadOnly
                $0.maxLockSeconds = target.endpoint.maxLockSeconds
            }
        }
        let local = BackupTargetView { $0.isDefault = !others.contains(where: \.isDefault) }
        return [local] + others
    }

    func create(_ call: Call, _ request: NewVolumeBackup) throws -> BackupSummary {
        try context.requireZone(request.availabilityZone, call)
        return try context.start { change in
            var volume = try call.find(Volume.self, request.volumeID, in: change)
            let snapshot = try request.snapshotID.map { try call.find(Snapshot.self, $0, in: change) }
            var backup = try makeBackup(request, of: volume, snapshot, call, change)
            let header = OperationHeader(for: backup, call, change)
            let source: (disk: Disk?, snapshot: Disk)
            if var snapshot {
                guard snapshot.volumeID == volume.id else {
                    throw Fault.invalid(
                        "Invalid volume: Snapshot \(snapshot.id) is not a snapshot of volume \(volume.id).")
                }
                try snapshot.require(.available, to: "back it up")
                source = (nil, snapshot.disk)
                snapshot.begin(header, as: .backingUp)
                try change.save(snapshot)
            } else {
                if !request.force { try volume.require(.available, to: "back it up") }
                try volume.require(.available, .inUse, to: "back it up")
                let disk = try volume.diskToCopy(in: change.rows)
                source = (disk, change.newDisk(like: disk))
                volume.begin(header, as: .backingUp)
                try change.save(volume)
            }
            backup.jobID = header.id
            try backup.insert(in: change.rows)
            try change.notify("create.start", of: backup)
            let operation = CreateBackup(
                header: header, volumeID: volume.id, archive: backup.archive, disk: source.disk,
                snapshot: source.snapshot)
            return (operation, BackupSummary(backup, call))
        }
    }

    private func makeBackup(
        _ request: NewVolumeBackup, of volume: Volume, _ snapshot: Snapshot?, _ call: Call, _ change: Change
    ) throws -> Backup {
        let size = snapshot?.size ?? volume.size
        let user = OperatorBackup.user(for: call, in: volume.projectID)
        if user != OperatorBackup.user {
            try Usage.require(["backups": 1, "backup_gigabytes": size], in: volume.projectID, change)
        }
        let keyID = (snapshot?.disk ?? volume.disk)?.keyID
        let archive = try context.newArchive(at: request.container, of: volume.projectID, keyID: keyID, in: change.rows)
        var backup = Backup(
            id: change.newID(), projectID: volume.projectID, userID: user,
            name: request.name,
            description: request.description, volumeID: volume.id,
            snapshotID: snapshot?.id,
            size: size, container: request.container ?? archive.target ?? "local",
            archive: archive,
            metadata: request.metadata, dataTimestamp: snapshot?.createdAt ?? change.now,
            createdAt: change.now)
        if keyID != nil { backup.encryptedTypeID = volume.typeID }
        backup.zone = request.availabilityZone ?? volume.zone
        guard request.incremental else { return backup }
        let earlier = try Backup.all(
            where:
                """
                project_id = ? AND volume_id = ? AND archive IN (?, ?) AND status IN ('available', 'restoring')
                ORDER BY data_timestamp DESC LIMIT 1
                """,
            [.text(volume.projectID), volume.id.sql, .text(archive.stored.text), .text(archive.plain.stored.text)],
            in: change.rows)
        guard let parent = earlier.first else {
            throw Fault.invalid("Invalid backup: No backups available to do an incremental backup.").with(
                VolumeClient.noParentBackup)
        }
        backup.parentID = parent.id
        return backup
    }

    func update(_ call: Call, _ request: Deferred<UpdateRequest<Backup>>) throws -> BackupSummary {
        try context.write { change in
            try OperatorBackup.requireAccess(call, toBackupOf: call.find(Backup.self, in: change).userID)
            return BackupSummary(try change.update(call, request), call)
        }
    }

    func delete(_ call: Call, isForced: Bool) throws -> NoContent {
        try context.start { change in
            var backup = try call.find(Backup.self, in: change)
            try OperatorBackup.requireAccess(call, toBackupOf: backup.userID)
            if !isForced { try backup.require(.available, .error, .errorDeleting, to: "delete it") }
            try backup.requireDeletable(isForced: isForced, context, in: change.rows)
            let header = OperationHeader(for: backup, call, change)
            let operation = DeleteBackup(
                header: header, archive: backup.archive, isForced: isForced, statusBefore: backup.status)
            backup.begin(header, as: .deleting)
            try change.save(backup, event: "delete.start")
            return (operation, .done)
        }
    }

    /// Leaves the backup at its target, from where its record can be imported again.
    private func forget(_ call: Call) throws -> NoContent {
        try context.write { change in
            let backup = try call.find(Backup.self, in: change)
            try backup.requireForgettable(in: change.rows)
            try backup.require(.available, .error, .errorDeleting, to: "forget it")
            try backup.delete(in: change.rows)
            try change.notify("delete.end", of: backup)
        }
        return .done
    }

    func restore(_ call: Call, _ request: RestoreBackupRequest) throws -> BackupRestoreView {
        try context.start { change in
            let backup = try call.find(Backup.self, in: change)
            try backup.require(.available, to: "restore it")
            let (volume, operation) =
                try request.volumeID.map { try overwrite($0, with: backup, call, change) }
                ?? createVolume(named: request.name, from: backup, call, change)
            return (
                operation, BackupRestoreView(backupID: backup.id, volumeID: volume.id, volumeName: volume.name ?? "")
            )
        }
    }

    private func createVolume(named name: String?, from backup: Backup, _ call: Call, _ change: Change) throws -> (
        Volume, any VolumeOperation
    ) {
        var request = NewVolume()
        request.backupID = backup.id
        request.name = try FieldOption.volumeText.check(name, named: "name") ?? "restore_backup_\(backup.id)"
        let prepared = try VolumeCreation(context: context, call: call, change: change).prepare(request, image: nil)
        guard var operation = prepared.operation else {
            throw Fault(503, "No backend is available for the default volume type.")
        }
        operation.restoresName = name == nil
        var volume = prepared.volume
        volume.status = .restoringBackup
        try change.save(volume)
        return (volume, operation)
    }

    private func overwrite(_ id: VolumeID, with backup: Backup, _ call: Call, _ change: Change) throws -> (
        Volume, any VolumeOperation
    ) {
        var volume = try call.find(Volume.self, id, in: change)
        var backup = backup
        try volume.require(.available, .errorRestoring, to: "restore a backup to it")
        try volume.requireDetached(to: "restore a backup to it", in: change.rows)
        try volume.requireNoPendingCopy(to: "restore a backup to it", in: change.rows)
        guard volume.size >= backup.size else {
            throw Fault.invalid(
                "Invalid volume: volume size \(volume.size) is too small to restore backup of size \(backup.size).")
        }
        let header = OperationHeader(for: volume, call, change)
        let operation = RestoreVolume(
            header: header, backupID: backup.id, archive: backup.archive,
            target: try change.newDisk(
                for: volume, in: volume.existingDisk().backend, isSourceEncrypted: backup.encryptedTypeID != nil),
            size: volume.size)
        volume.begin(header, as: .restoringBackup)
        backup.begin(header, as: .restoring)
        try change.save(volume)
        try change.save(backup, event: "restore.start")
        return (volume, operation)
    }

    private func resetStatus(_ call: Call, _ request: ResetBackupRequest) throws -> NoContent {
        try context.write { change in
            var backup = try call.find(Backup.self, in: change)
            backup.settle(as: request.status)
            try change.save(backup, event: "reset_status.end")
        }
        return .done
    }
}

/// Names the volume to overwrite, or else a new one.
struct RestoreBackupRequest: Document {
    static let envelope: Envelope = "restore"

    @Field(.emptyIsNil) var volumeID: VolumeID?
    @Field(.emptyIsNil) var name: String?
}

/// A restore that has begun.
struct BackupRestoreView: Document {
    static let envelope: Envelope = "restore"

    var backupID = BackupID.blank
    var volumeID = VolumeID.blank
    var volumeName = ""
}

/// An administrator's correction of a backup's status.
private struct ResetBackupRequest: Document {
    @Field(.oneOf(["available", "error"])) var status: BackupStatus
}
