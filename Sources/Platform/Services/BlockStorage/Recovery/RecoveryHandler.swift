import PlatformKit
import SQL
import ServiceAPI

/// Restores the disk of a volume that a recovery has added. If that fails, the volume is as before.
struct RecoveryHandler: Sendable {
    let context: Context

    var route: Route { Route(.post, "/volumes/{id}/os-recover", .admin("volume:recover"), 202, run: recover) }

    private func recover(_ call: Call, _ request: RecoverVolumeRequest) throws -> NoContent {
        try context.start { change in
            var volume = try call.find(Volume.self, in: change)
            guard volume.status == .error, volume.disk == nil else {
                throw Fault.conflict("Only a volume that is in the status error and has no disk can be recovered.")
            }
            let header = OperationHeader(for: volume, call, change)
            let (source, isEncrypted) = try take(request.backupID, of: volume, header, change)
            let type = try VolumeType.of(volume, in: change.rows)
            let backend = try context.backends.schedule(type, preferring: nil, in: change.rows).get()
            volume.metadata[BackupProperty.skipDamaged] = request.skipDamaged ? "true" : nil
            volume.begin(header, as: .creating)
            try change.save(volume, event: "create.start")
            let operation = CreateVolume(
                header: header, source: source,
                target: try change.newDisk(for: volume, in: backend, isSourceEncrypted: isEncrypted), size: volume.size)
            return (operation, NoContent.done)
        }
    }

    private func take(_ id: String, of volume: Volume, _ header: OperationHeader, _ change: Change) throws
        -> (source: VolumeSource, isEncrypted: Bool)
    {
        if let point = try RestorePoint.find(RestorePointID(id), in: change), let archive = point.archive {
            try point.requireReadable()
            let part = try point.part(of: volume.id)
            return (.backup(part.id, archive), part.isEncrypted == true)
        }
        guard var backup = try Backup.find(BackupID(id), in: change), backup.volumeID == volume.id else {
            throw Fault.invalid("The volume has no backup \(id).")
        }
        try backup.require(.available, to: "restore it")
        backup.begin(header, as: .restoring)
        try change.save(backup, event: "restore.start")
        return (.backup(backup.id, backup.archive), backup.encryptedTypeID != nil)
    }
}
