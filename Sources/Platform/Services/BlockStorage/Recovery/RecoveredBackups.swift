import JSON
import PlatformKit
import SQL
import ServiceAPI
import VolumeBackups

/// Makes a lost cloud's rows of backups agree with its target, which knows what has been added and deleted since.
struct RecoveredBackups {
    private let merge: TableMerge
    private let recovery: Recovery
    private let endpoint: RemoteEndpoint

    init(_ merge: TableMerge, _ recovery: Recovery) throws {
        self.merge = merge
        self.recovery = recovery
        endpoint = try RemoteEndpoint(recovery.request.endpoint)
    }

    func reconcile() throws {
        try reconcileVolumeBackups(besides: reconcileServerBackups())
        // One that a verification has found damaged is the last resort.
        let order = "created_at <= ? ORDER BY status <> 'damaged', created_at"
        for point in try RestorePoint.all(where: order, [.integer(recovery.request.latest)], in: merge.rows) {
            let title = "\(point.name ?? point.id.text) of \(Moment.text(point.createdAt / Moment.perSecond))"
            recovery.serverBackups[point.serverID.text] = .init(
                id: point.id.text, title: title + (point.isDamaged ? ", which is damaged" : ""), time: point.createdAt,
                server: point.server,
                sizes: Dictionary(point.parts.map { ($0.volumeID.text, $0.size) }) { first, _ in first })
        }
        recovery.backups = Set(try merge.texts("SELECT id FROM backup UNION SELECT id FROM restore_point"))
    }

    private func location(of project: String, isEncrypted: Bool? = true) -> ArchiveLocation {
        ArchiveLocation(target: recovery.request.target, policy: nil, project: project, isEncrypted: isEncrypted)
    }

    private func archive(at location: ArchiveLocation) -> BackupArchive {
        BackupArchive(
            endpoint.repository(), project: location.project, key: location.isEncrypted == true ? endpoint.key : nil)
    }

    private func manifests(at place: ArchiveLocation) throws -> Set<String> {
        try recovery.fetch("manifests \(place.stored.text)") { try archive(at: place).backups() }
    }

    /// `parts` are the ids of the manifests that belong to the backups of servers.
    private func reconcileVolumeBackups(besides parts: Set<String>) throws {
        var known = parts
        for var backup in try Backup.all(in: merge.rows) {
            let place = location(of: backup.archive.project, isEncrypted: backup.archive.isEncrypted)
            guard backup.archive.target == recovery.request.formerTarget, backup.isComplete,
                try manifests(at: place).contains(backup.id.text)
            else {
                try backup.delete(in: merge.rows)
                continue
            }
            known.insert(backup.id.text)
            backup.settle(as: .available)
            backup.container = recovery.request.target
            try backup.update(in: merge.rows)
            try merge.rows.run("UPDATE backup SET archive = ? WHERE id = ?", [.text(place.stored.text), backup.id.sql])
        }
        let projects = try merge.texts("SELECT DISTINCT project_id FROM volume").filter(recovery.projects.contains)
        for place in projects.map({ location(of: $0) }) where recovery.includes(project: place.project) {
            for id in try manifests(at: place).subtracting(known).filter(UUIDText.isOne).sorted() {
                do { try addVolumeBackup(id, at: place) } catch BackupError.damaged(let problem) {
                    recovery.note(.skipped, "backup", id: id, name: "", problem)
                }
            }
        }
    }

    /// One that is newer than the copy of the database. That of an unknown volume may be another cloud's.
    private func addVolumeBackup(_ id: String, at place: ArchiveLocation) throws {
        let (manifest, lockEnd) = try recovery.fetch("manifest \(id)") {
            (try DiskWork.manifest(of: BackupID(id), in: archive(at: place)), try archive(at: place).lockEnd(of: id))
        }
        guard let details = try? BackupDetails.read(manifest.details),
            let volume = try Volume.find(details.volumeID, in: merge.rows), volume.projectID == place.project
        else { return }
        var backup = Backup(
            id: BackupID(id), projectID: volume.projectID,
            userID: details.isOperators == true ? OperatorBackup.user : volume.userID, name: details.name,
            description: details.description, volumeID: volume.id, size: Int((manifest.size + 1.gibibytes - 1) >> 30),
            status: .available, container: place.target, archive: place, objectCount: manifest.chunkCount,
            metadata: details.metadata, dataTimestamp: details.dataTimestamp, createdAt: details.dataTimestamp)
        backup.encryptedTypeID = details.encryptedTypeID
        backup.lockedUntil = lockEnd.map { $0 * Moment.perSecond }
        try backup.insert(in: merge.rows)
    }

    /// Returns the ids of their disks' manifests.
    private func reconcileServerBackups() throws -> Set<String> {
        let records = archive(at: location(of: "")).serverRecords
        var unknown: Set<String> = try recovery.fetch("records") {
            try ServerBackupRecord.ids(in: records) { archive(at: location(of: $0)) }
        }
        // Clouds that share a target all have a project `admin`, so only the server tells whose backup it is.
        let servers = Set(
            try merge.texts("SELECT instance_id FROM attachment UNION SELECT server_id FROM restore_point"))
        let points = try RestorePoint.all(in: merge.rows)
        let snapshots = points.count {
            $0.archive == nil && !$0.isTemporary && recovery.includes(project: $0.projectID)
        }
        if snapshots > 0 {
            recovery.note(
                .skipped, "snapshots of servers", id: "", name: "", "\(snapshots) were only on the lost disks")
        }
        var parts: Set<String> = []
        for var point in points {
            parts.formUnion(point.manifestIDs.map(\.text))
            guard let old = point.archive, old.target == recovery.request.formerTarget, point.isComplete,
                unknown.remove(point.id.text) != nil, recovery.includes(project: point.projectID)
            else {
                try point.delete(in: merge.rows)
                continue
            }
            point.archive = location(of: old.project)
            point.status = point.isDamaged ? .damaged : .available
            point.jobID = nil
            point.restoreID = nil
            try point.update(in: merge.rows)
        }
        for id in unknown.sorted() {
            do {
                let (record, lockEnd) = try recovery.fetch("record \(id)") {
                    let record = try ServerBackupRecord.read(RestorePointID(id), from: records)
                    return (record, try records.lockEnd(of: id))
                }
                parts.formUnion(record.parts.map(\.id.text))
                guard recovery.includes(project: record.projectID) else { continue }
                guard servers.contains(record.serverID.text), recovery.projects.contains(record.projectID) else {
                    let detail = "the cloud's backup does not have its server; `ringfort server backup import` takes it"
                    recovery.note(.skipped, "backup of server", id: id, name: record.serverName, detail)
                    continue
                }
                try record.point(
                    of: "ringfort", in: record.projectID, at: location(of: record.projectID), lockEnd: lockEnd,
                    now: recovery.world.now
                ).insert(in: merge.rows)
            } catch BackupError.damaged(let problem) { recovery.note(.skipped, "backup", id: id, name: "", problem) }
        }
        return parts
    }
}
