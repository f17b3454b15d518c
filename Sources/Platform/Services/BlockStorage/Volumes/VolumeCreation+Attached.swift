import PlatformKit
import SQL
import ServiceAPI

extension VolumeCreation {
    /// Makes the hidden, read-only volume through which a server reads a snapshot or a backup. Nothing is copied: a
    /// snapshot is cloned where it is, and a backup is read by `AttachedBackups`.
    func prepare(attached new: Volume, _ request: NewVolume, _ source: Source, _ header: OperationHeader) throws -> (
        volume: Volume, operation: CreateVolume?
    ) {
        var volume = new
        volume.size = source.minSize
        volume.typeID = try VolumeType.default(of: volume.projectID, in: change.rows).id
        volume.isReadonly = true
        volume.imageMetadata = [:]
        volume.originID = request.restorePoint?.pointID.text ?? request.backupID?.text
        var operation: CreateVolume?
        switch source.contents {
        case .backup(let manifest, _):
            volume.manifestID = manifest
            volume.status = .available
        case .snapshot(let snapshot):
            operation = CreateVolume(
                header: header, source: source.contents, target: change.newDisk(like: snapshot), size: volume.size
            )
            volume.jobID = header.id
        case .blank, .volume, .image: throw Fault.invalid("Only a snapshot or a backup can be attached.")
        }
        try volume.insert(in: change.rows)
        try change.notify("create.start", of: volume)
        if operation == nil { try change.notify("create.end", of: volume) }
        return (volume, operation)
    }
}

extension Volume {
    /// Whether the compute service has asked for it as an attached snapshot or backup.
    var showsBackup: Bool {
        projectID == VolumeClient.serverDiskProject && metadata[VolumeClient.attachedBackupKey] != nil
    }
}

extension StoredBackup {
    /// Throws while a server reads it. The caller holds its lock, as the creation of such a volume does.
    func requireDetached(in rows: SQLConnection) throws {
        let condition = "origin_id = ? AND status NOT IN ('deleting', 'error_deleting') LIMIT 1"
        guard let volume = try Volume.all(where: condition, [id.sql], in: rows).first else { return }
        let server = try volume.attachments(in: rows).first?.instanceID
        let reader = server.map { "server \($0)" } ?? "a server, as volume \(volume.id)"
        throw Fault.conflict(
            "\(location == nil ? "Snapshot" : "Backup") \(title) is attached to \(reader). Detach it first.")
    }
}
