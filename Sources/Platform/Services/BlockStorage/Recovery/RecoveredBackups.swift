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
        try reconcileVolumeBackups()
        try reconcileServerBackups()
        // One that a verification has found damaged is the last resort.
        let order = "created_at <= ? ORDER BY status <> 'damaged', created_at"
        for point in try RestorePoint.all(where: order, [.integer(recovery.request.latest)], in: merge.rows) {
            let title = "\(point.name ?? point.id.text) of \(Moment.text(point.createdAt / Moment.perSecond))"
            recovery.serverBackups[point.serverID.text] = .init(
                id: point.id.text, title: title + (point.isDamaged ? ", which is damaged" : ""), server: point.server,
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

    private func reconcileVolumeBackups() throws {
        var stored: [ArchiveLocation: Set<String>] = [:]
        for var backup in try Backup.all(in: merge.rows) {
            let place = location(of: backup.archive.project, isEncrypted: backup.archive.isEncrypted)
            let isCandidate = backup.archive.target == recovery.request.formerTarget && backup.isComplete
            if isCandidate, stored[place] == nil { stored[place] = try archive(at: place).backups() }
            guard isCandidate, stored[place]?.contains(backup.id.text) == true else {
                try backup.delete(in: merge.rows)
                continue
            }
            backup.settle(as: .available)
            backup.container = recovery.request.target
            try backup.update(in: merge.rows)
            try merge.rows.run("UPDATE backup SET archive = ? WHERE id = ?", [.text(place.stored.text), backup.id.sql])
        }
    }

    private func reconcileServerBackups() throws {
        let repository = archive(at: location(of: "")).repository
        var unknown: Set<String> = []
        try repository.forEachPage(prefix: ServerBackupRecord.folder) { unknown.formUnion($0.filter(UUIDText.isOne)) }
        for var point in try RestorePoint.all(in: merge.rows) {
            guard let old = point.archive, old.target == recovery.request.formerTarget, point.isComplete,
                unknown.remove(point.id.text) != nil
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
                let record = try ServerBackupRecord.read(RestorePointID(id), from: repository)
                guard recovery.projects.contains(record.projectID) else {
                    let detail = "its project \(record.projectID) is unknown; `server backup import` takes it"
                    recovery.note(.skipped, "backup", id: id, name: record.serverName, detail)
                    continue
                }
                try record.point(
                    of: "ringfort", in: record.projectID, at: location(of: record.projectID),
                    lockEnd: repository.locks?.end(of: ServerBackupRecord.folder + id), now: recovery.world.now
                ).insert(in: merge.rows)
            } catch BackupError.damaged(let problem) { recovery.note(.skipped, "backup", id: id, name: "", problem) }
        }
    }
}
