import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Turns the compute service's request into a restore point, and a temporary one's into the operation that fills it.
struct RestorePointCreation {
    let context: Context
    let call: Call
    let request: NewRestorePoint
    let change: Change

    func prepare() throws -> (point: RestorePoint, operation: (any VolumeOperation)?) {
        try change.locks.require([Lock.project(call.projectID)] + request.disks.map { Volume.lock($0.volumeID) })
        let backup = try request.backupID.map { try call.find(RestorePoint.self, $0, in: change) }
        let parts = try request.disks.map { try part(for: $0, from: backup) }
        var point = RestorePoint(
            id: request.id, projectID: try call.projectID, userID: call.userID,
            name: request.name,
            description: request.description, kind: request.kind,
            serverID: request.serverID, serverName: request.serverName, server: request.server, parts: parts,
            size: parts.map(\.size).reduce(0, +), createdAt: change.now)
        let operation = try filling(point, from: backup)
        point.jobID = operation?.header.id
        point.isTemporary = operation != nil
        if operation == nil { try admit(point) }
        if request.kind == .backup { point.archive = try archive(of: point) }
        try change.correctFutureDates(in: RestorePoint.table)
        try point.insert(in: change.rows)
        try change.notify("create.start", of: point)
        return (point, operation)
    }

    private func part(for pair: DiskPair, from backup: RestorePoint?) throws -> RestorePoint.Part {
        guard let volume = try Volume.find(pair.volumeID, in: change) else {
            throw Fault.notFound(Volume.kind, pair.volumeID)
        }
        let disk = try volume.diskToCopy(in: change.rows)
        // Until then its size is not known.
        guard volume.status != .extending else {
            throw Fault.conflict("Volume \(volume.id) is being extended. Try again afterwards.").with(ServerFault.busy)
        }
        var part = RestorePoint.Part(
            id: change.newID(), volumeID: volume.id, size: volume.size, typeID: volume.typeID,
            bootable: volume.bootable, imageMetadata: volume.imageMetadata, origin: disk,
            isEncrypted: disk.isEncrypted ? true : nil)
        if volume.projectID != VolumeClient.serverDiskProject {
            part.label = .init(
                name: volume.name, description: volume.description,
                metadata: volume.metadata.filter { !$0.key.hasPrefix("ringfort:") },
                typeName: try VolumeType.of(volume, in: change.rows).name)
        }
        if backup != nil || request.time != nil { part.snapshot = change.newDisk(like: disk) }
        guard let source = try backup?.part(of: pair.sourceID) else { return part }
        part.size = source.size
        part.bootable = source.bootable
        part.imageMetadata = source.imageMetadata
        let scratch = try change.newDisk(for: volume, in: disk.backend, isSourceEncrypted: source.isEncrypted == true)
        part.origin = scratch
        part.snapshot?.keyID = scratch.keyID
        part.isEncrypted = scratch.isEncrypted ? true : nil
        return part
    }

    private func filling(_ point: RestorePoint, from backup: RestorePoint?) throws -> (any VolumeOperation)? {
        let header = OperationHeader(for: point, call, change)
        if let time = request.time { return RewindDisks(header: header, time: time) }
        guard let backup else { return nil }
        guard let archive = backup.archive else { throw Fault.notFound("Server backup", backup.id) }
        try backup.requireReadable()
        let manifests = try request.disks.map { ($0.volumeID, try backup.part(of: $0.sourceID).id) }
        return FetchServerBackup(
            header: header, archive: archive, manifests: Dictionary(manifests) { $1 },
            scratch: point.parts.compactMap(\.origin))
    }

    private func admit(_ point: RestorePoint) throws {
        let same = "server_id = ? AND kind = ? AND name = ? AND is_temporary = 0 AND status <> 'deleting'"
        let values = [point.serverID.text, point.kind.rawValue, point.name].map { SQLValue($0) }
        guard try RestorePoint.count(where: same, values, in: change.rows) == 0 else {
            throw Fault.conflict("The server already has a \(point.kind) with that name.")
        }
        guard point.userID != OperatorBackup.user else { return }
        let (count, size) = Usage.resources(of: point.kind)
        guard request.mayExceedQuota else {
            return try Usage.require([count: 1, size: point.size], in: point.projectID, change)
        }
        if let name = try Usage.firstExceeded(of: [count, size], in: point.projectID, change) {
            throw Fault(413, "Quota exceeded for \(name). A rollback first takes a snapshot; delete another one.")
        }
    }

    private func archive(of point: RestorePoint) throws -> ArchiveLocation {
        let keyID = point.parts.compactMap { $0.origin?.keyID }.first
        let location = try context.newArchive(at: request.target, of: point.projectID, keyID: keyID, in: change.rows)
        if let named = request.target, named != location.target ?? "local" {
            throw Fault.invalid("There is no backup target \(named.prefix(64)).")
        }
        guard let target = location.target, location.isEncrypted != true else { return location }
        throw BackupTargetView.missingKey(target)
    }
}
