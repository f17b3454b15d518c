import PlatformKit
import ServiceAPI

/// Gives a server disks of snapshots and backups to read. See Documentation/guides/server-snapshots.md.
///
/// Each is a local disk: users see no volume, it takes no quota, and detaching deletes it.
struct AttachedBackupHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let all = "/servers/{id}/os-attached-backups"
        return [
            Route(.get, all, .reader("os-attached-backups:index"), run: list),
            Route(.post, all, .writer("os-attached-backups:create"), 202, run: attach),
            Route(.delete, all + "/{disk}", .writer("os-attached-backups:delete"), 202, run: detach),
        ]
    }

    private func list(_ call: Call) throws -> [AttachedBackupView] {
        let server = try context.server(call)
        return server.attachedBackups.compactMap { AttachedBackupView($0, of: server) }
    }

    private func attach(_ call: Call, _ request: AttachBackupRequest) throws -> AttachedBackupView {
        let known = try context.server(call)
        var (disk, project) = try source(request, call)
        guard project == known.projectID else {
            throw Fault.invalid("Only a server of the same project can read a snapshot or a backup.")
        }
        disk.isReadOnly = true
        var staged: AttachedBackupView?
        try context.start(call) { server, header, change in
            try server.require([.active, .paused, .stopped], to: "attach_volume", call)
            if let same = server.attachedBackups.first(where: { $0.sourceID == disk.sourceID }) {
                throw Fault.conflict("The server already has that disk, at \(server.shownDevice(of: same)).")
            }
            disk.device = try DiskPlan.freeDevice(among: server.disks)
            // QEMU has no read-only disks on SATA or IDE.
            disk.bus = server.image.properties["hw_disk_bus"] == "scsi" ? "scsi" : "virtio"
            let ids = server.stage([disk], change)
            if let added = server.disks(among: ids).first { staged = AttachedBackupView(added, of: server) }
            return AttachVolume(header: header, staged: ids)
        }
        guard let staged else { throw Fault(500, "The disk was not recorded.") }
        return staged
    }

    private func source(_ request: AttachBackupRequest, _ call: Call) throws -> (disk: ServerDisk, project: String) {
        guard request.kind != .volumeBackup else { return try volumeBackup(request, call) }
        let point = try RestorePointHandlers(context: context, kind: request.kind == .backup ? .backup : .snapshot)
            .find(call, RestorePointID(request.sourceID.lowercased()))
        try point.requireReadable()
        let past = try ServerDescription(of: point)
        let root = past.disks.first { $0.role == .root }
        let chosen = try past.disk(at: request.sourceDevice ?? root?.device ?? DiskPlan.rootDevice)
        let copy = try point.copy(of: chosen)
        var disk = ServerDisk(role: .backup, source: copy.source, sourceID: copy.sourceID, size: copy.size)
        disk.backup = AttachedBackup(kind: request.kind, id: point.id.text, name: point.name, device: chosen.device)
        return (disk, point.projectID)
    }

    private func volumeBackup(_ request: AttachBackupRequest, _ call: Call) throws -> (ServerDisk, String) {
        guard request.sourceDevice == nil else { throw Fault.invalid("source_device", "A volume has only one disk.") }
        let id = BackupID(request.sourceID.lowercased())
        guard let backup = try context.volumes(as: call.user, call.id).find(BackupView.self, id) else {
            throw Fault.notFound("Volume backup", id)
        }
        guard backup.status == .available else {
            throw Fault.conflict("Cannot attach it: the status of backup \(id) is \(backup.status.rawValue).")
        }
        var disk = ServerDisk(role: .backup, source: .volumeBackup, sourceID: id.text, size: backup.size)
        disk.backup = AttachedBackup(kind: .volumeBackup, id: id.text, name: backup.name.nonEmpty ?? id.text)
        return (disk, backup.projectID)
    }

    private func detach(_ call: Call) throws -> NoContent {
        try context.start(call) { server, header, _ in
            guard let disk = server.attachedBackups.first(where: { $0.volumeID == VolumeID(call["disk"]) }) else {
                throw Fault.notFound("Attached backup", call["disk"])
            }
            try server.require([.active, .stopped, .resized, .shelved, .error], to: "detach_volume", call)
            guard disk.state == .attached else {
                throw Fault.conflict("The disk is being attached or detached.").with(ServerFault.busy)
            }
            server.setDisks([disk.volumeID], to: .detaching)
            return DetachVolume(header: header, replaced: [disk.volumeID])
        }
        return .done
    }
}

/// The snapshot or the backup that a server's disk shows.
struct AttachedBackup: StoredValue {
    let kind: AttachedBackupKind
    let id, name: String
    /// What the disk was in its own server.
    var device: String?
}

extension Server {
    fileprivate var attachedBackups: [ServerDisk] { disks.filter { $0.role == .backup && $0.state != .discarded } }
}

extension AttachedBackupView {
    fileprivate init?(_ disk: ServerDisk, of server: Server) {
        guard let backup = disk.backup else { return nil }
        self.init()
        id = disk.volumeID
        device = server.shownDevice(of: disk)
        status = disk.state == .staged ? .attaching : disk.state == .detaching ? .detaching : .attached
        kind = backup.kind
        sourceID = backup.id
        sourceName = backup.name
        sourceDevice = backup.device
        size = disk.size
    }
}
