import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

struct BackupHandlers: Sendable {
    let context: Context

    static var listing: Listing<Backup> {
        Listing(
            "backups", sortKeys: ["size", "status", "volume_id", "data_timestamp"],
            optionalSortKeys: ["name", "updated_at"],
            filters: [
                "name": .text(column: "name"), "status": .text(column: "status"),
                "volume_id": .text(column: "volume_id"),
                "project_id": .text(column: "project_id"),
            ])
    }

    var actions: [Action] {
        [
            Action("os-reset_status", .admin("volume_extension:backup_admin_actions:reset_status"), resetStatus),
            Action("os-force_delete", .admin("volume_extension:backup_admin_actions:force_delete")) {
                try delete($0, isForced: true)
            },
        ]
    }

    func list(_ call: Call, inDetail: Bool) throws -> Reply {
        try context.read { rows in
            try Self.listing.reply(call, among: call.visibleProjects, in: rows) {
                inDetail ? $0.detail(call) : $0.summary(call)
            }
        }
    }

    func show(_ call: Call) throws -> Reply {
        try context.read { Reply(200, ["backup": try call.find(Backup.self, in: $0).detail(call)]) }
    }

    func targets(_ call: Call) throws -> Reply {
        let others = try context.backupTargets.all().map {
            BackupTargetView(name: $0.name, isDefault: $0.isDefault, isEncrypted: $0.endpoint.key != nil)
        }
        let own = BackupTargetView(
            name: BackupTargetView.local, isDefault: !others.contains(where: \.isDefault), isEncrypted: false)
        return Reply(200, ["backup_targets": ([own] + others).stored])
    }

    private struct CreateRequest: Decodable {
        let volumeID: String
        let name, description, container, snapshotID, availabilityZone: String?
        let incremental, force: Bool?
        let metadata: [String: String]?
    }

    func create(_ call: Call) throws -> Reply {
        let request: CreateRequest = try call.decode("backup")
        try context.requireZone(request.availabilityZone, call)
        return try context.start { change in
            var volume = try call.find(Volume.self, request.volumeID, in: change)
            let snapshot = try request.snapshotID.nonEmpty.map { try call.find(Snapshot.self, $0, in: change) }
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
                try volume.require(.available, request.force == true ? .inUse : .available, to: "back it up")
                let disk = try volume.diskToCopy(in: change.rows)
                source = (disk, change.newDisk(in: disk.backend))
                volume.begin(header, as: .backingUp)
                try change.save(volume)
            }
            backup.jobID = header.id
            try backup.insert(in: change.rows)
            try change.notify("create.start", of: backup)
            let operation = CreateBackup(
                header: header, volumeID: volume.id, archive: backup.archive, disk: source.disk,
                snapshot: source.snapshot)
            return (operation, Reply(202, ["backup": backup.summary(call)]))
        }
    }

    private func makeBackup(
        _ request: CreateRequest, of volume: Volume, _ snapshot: Snapshot?, _ call: Call, _ change: Change
    ) throws -> Backup {
        let size = snapshot?.size ?? volume.size
        try Usage.require(["backups": 1, "backup_gigabytes": size], in: volume.projectID, change)
        let container = try Validation.text(request.container, "container").nonEmpty
        let archive = try context.newArchive(at: container, of: volume.projectID, in: change.rows)
        var backup = Backup(
            id: change.newID(), projectID: volume.projectID, userID: call.userID,
            name: try Validation.text(request.name, "name"),
            description: try Validation.text(request.description, "description"), volumeID: volume.id,
            snapshotID: snapshot?.id,
            size: size, container: container ?? archive.target ?? "local",
            archive: archive,
            metadata: try Validation.metadata(request.metadata), dataTimestamp: snapshot?.createdAt ?? change.now,
            createdAt: change.now)
        backup.zone = request.availabilityZone.nonEmpty ?? volume.zone
        guard request.incremental == true else { return backup }
        let earlier = try Backup.all(
            where:
                """
                project_id = ? AND volume_id = ? AND archive IN (?, ?) AND status IN ('available', 'restoring')
                ORDER BY data_timestamp DESC LIMIT 1
                """,
            [.text(volume.projectID), .text(volume.id), .text(archive.stored.text), .text(archive.plain.stored.text)],
            in: change.rows)
        guard let parent = earlier.first else {
            throw Fault.invalid("Invalid backup: No backups available to do an incremental backup.").with(
                VolumeClient.noParentBackup)
        }
        backup.parentID = parent.id
        return backup
    }

    func update(_ call: Call) throws -> Reply {
        try context.write { change in
            var backup = try call.find(Backup.self, in: change)
            try UpdateRequest.apply(call, to: &backup)
            try change.save(backup, event: "update.end")
            return Reply(200, ["backup": backup.summary(call)])
        }
    }

    func delete(_ call: Call, isForced: Bool) throws -> Reply {
        try context.start { change in
            var backup = try call.find(Backup.self, in: change)
            if !isForced { try backup.require(.available, .error, .errorDeleting, to: "delete it") }
            let header = OperationHeader(for: backup, call, change)
            backup.begin(header, as: .deleting)
            try change.save(backup, event: "delete.start")
            return (DeleteBackup(header: header, archive: backup.archive, isForced: isForced), .accepted)
        }
    }

    func restore(_ call: Call) throws -> Reply {
        struct Request: Decodable { let volumeID, name: String? }
        let request = try call.decode("restore", as: Request?.self)
        return try context.start { change in
            let backup = try call.find(Backup.self, in: change)
            try backup.require(.available, to: "restore it")
            let (volume, operation) =
                try request?.volumeID.nonEmpty.map { try overwrite($0, with: backup, call, change) }
                ?? createVolume(named: request?.name.nonEmpty, from: backup, call, change)
            let view: JSONValue = [
                "backup_id": .string(backup.id), "volume_id": .string(volume.id),
                "volume_name": .string(volume.name ?? ""),
            ]
            return (operation, Reply(202, ["restore": view]))
        }
    }

    private func createVolume(named name: String?, from backup: Backup, _ call: Call, _ change: Change) throws -> (
        Volume, any VolumeOperation
    ) {
        var request = CreateVolumeRequest()
        (request.backupID, request.name) = (backup.id, name ?? "restore_backup_\(backup.id)")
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

    private func overwrite(_ id: String, with backup: Backup, _ call: Call, _ change: Change) throws -> (
        Volume, any VolumeOperation
    ) {
        var (volume, backup) = (try call.find(Volume.self, id, in: change), backup)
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
            target: change.newDisk(in: try volume.existingDisk().backend), size: volume.size)
        volume.begin(header, as: .restoringBackup)
        backup.begin(header, as: .restoring)
        try change.save(volume)
        try change.save(backup, event: "restore.start")
        return (volume, operation)
    }

    private func resetStatus(_ call: Call) throws -> Reply {
        struct Request: Decodable { let status: Backup.Status }
        let request: Request = try call.decode("os-reset_status")
        guard [.available, .error].contains(request.status) else {
            throw Fault.invalid("The status must be available or error.")
        }
        try context.write { change in
            var backup = try call.find(Backup.self, in: change)
            backup.settle(as: request.status)
            try change.save(backup, event: "reset_status.end")
        }
        return .accepted
    }
}
