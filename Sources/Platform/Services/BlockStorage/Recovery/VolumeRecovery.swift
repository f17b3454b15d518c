import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Adds a lost cloud's volume types and backups, and without their disks the volumes that have a backup at the target.
struct VolumeRecovery {
    static var steps: RecoverySteps {
        var steps = RecoverySteps(tables: Schema.state.recovered)
        steps.revoke = { merge, recovery in
            try VolumeRecovery(merge: merge, recovery: recovery).findRevokedVolumes(in: "present")
            try recovery.revoke(by: BlockStorageService.revocations, in: merge)
        }
        steps.prepare = { merge, recovery in
            try VolumeRecovery(merge: merge, recovery: recovery).findRevokedVolumes(in: "main")
            try VolumeRecovery(merge: merge, recovery: recovery).dropOtherProjects()
            try VolumeRecovery(merge: merge, recovery: recovery).matchTypes()
            try RecoveredBackups(merge, recovery).reconcile()
            recovery.presentVolumes = Set(try merge.texts("SELECT id FROM present.volume WHERE disk IS NOT NULL"))
        }
        steps.select = { try VolumeRecovery(merge: $0, recovery: $1).selectVolumes() }
        return steps
    }

    /// A backup's copy of a volume.
    private struct Copy {
        let backupID: String
        let size: Int
        let time: Int64
    }

    let merge: TableMerge
    let recovery: Recovery

    /// The key manager has just listed the revoked keys of the same copy.
    private func findRevokedVolumes(in copy: String) throws {
        let query = "SELECT id, json_extract(disk, '$.key_id') AS key_id FROM \(copy).volume WHERE disk IS NOT NULL"
        for row in try merge.rows.rows(query) {
            guard let key = row.text("key_id"), let state = recovery.revokedKeys[key] else { continue }
            let id: String = try row.value("id")
            recovery.revokedVolumes[id] = "its key \(key) is \(state)"
        }
    }

    /// A chosen server can have another project's volume, so `selectVolumes` decides about those.
    private func dropOtherProjects() throws {
        guard recovery.request.projects != nil else { return }
        try recovery.dropOtherProjects(from: "quota", "type_access", "default_type", in: merge)
        let isChosen = recovery.isChosen("replace(project_id, '\(DatabaseProject.prefix)', '')")
        try merge.rows.run(
            "DELETE FROM backup WHERE NOT \(isChosen) AND volume_id NOT IN (SELECT id FROM volume WHERE \(isChosen))")
    }

    /// An operator substitutes a type by creating one with its name first.
    private func matchTypes() throws {
        try recovery.identify("qos_spec", where: "old.name = new.name", in: merge)
        try recovery.identify(VolumeType.table, where: "old.name = new.name", in: merge)
        for var type in try VolumeType.all(where: Recovery.isNew(in: VolumeType.table), in: merge.rows) {
            func note(_ detail: String) {
                recovery.note(.substituted, "volume type", id: type.id.text, name: type.name, detail)
            }
            if recovery.renamed[type.id.text] != nil {
                note("is this cloud's type of that name")
            } else if let policy = type.specs[Backends.policySpec],
                !recovery.request.storagePolicies.contains(policy.lowercased())
            {
                note("uses the default storage policy, as this store has no policy \(policy)")
                type.specs[Backends.policySpec] = nil
                try type.update(in: merge.rows)
            }
        }
    }

    private func selectVolumes() throws {
        try addReplacedDisks()
        try merge.rows.run("DELETE FROM attachment")
        let newest = try newestCopies()
        recovery.plan.volumes = (recovery.request.previous?.volumes ?? []).filter {
            $0.serverID.map(recovery.continued.contains) == true
        }
        try merge.define("continued", as: recovery.plan.volumes.map(\.id))
        try merge.rows.run("DELETE FROM volume WHERE id IN continued")
        for var volume in try Volume.all(where: "1 ORDER BY created_at, id", in: merge.rows) {
            let server = recovery.disks[volume.id.text]?.server
            let isUsers = !volume.isHidden && volume.status != .deleting && recovery.includes(project: volume.projectID)
            guard let copy = server.flatMap({ copy(of: volume.id, with: $0) }) ?? (isUsers ? newest[volume.id] : nil)
            else {
                if isUsers {
                    recovery.note(
                        .skipped, "volume", id: volume.id.text, name: volume.name ?? "",
                        "it has no backup at the target")
                }
                try volume.delete(in: merge.rows)
                continue
            }
            guard mayRestore(volume) else {
                try volume.delete(in: merge.rows)
                continue
            }
            volume.size = max(volume.size, copy.size)
            volume.disk = nil
            volume.snapshotID = nil
            volume.sourceVolid = nil
            volume.migrationStatus = nil
            try volume.settle(as: .error, in: merge.rows)
            try volume.update(in: merge.rows)
            guard server != nil || !recovery.presentVolumes.contains(volume.id.text) else {
                recovery.note(
                    .skipped, "volume", id: volume.id.text, name: volume.name ?? "", "it stays as this cloud has it")
                continue
            }
            try attach(volume)
            if let newer = newest[volume.id], newer.time > copy.time {
                let time = Moment.text(newer.time / Moment.perSecond)
                note(
                    .substituted, volume,
                    "is as in its server's backup; the backup \(newer.backupID) of \(time) is newer")
            }
            recovery.plan.volumes.append(
                .init(
                    id: volume.id.text, name: volume.name ?? "", backupID: copy.backupID, serverID: server,
                    size: volume.size))
        }
        recovery.owners.formUnion(try merge.texts("SELECT project_id FROM volume UNION SELECT project_id FROM backup"))
        try merge.define("kept", as: recovery.plan.servers.map(\.id).filter { !recovery.continued.contains($0) })
        try merge.rows.run("DELETE FROM server_window WHERE id NOT IN kept")
        try recovery.count(RestorePoint.table, as: "server backups", in: merge)
        try recovery.count(Backup.table, as: "volume backups", in: merge)
    }

    /// A restored volume gets a new key, which would lift the revocation of its old one.
    private func mayRestore(_ volume: Volume) -> Bool {
        guard let revocation = recovery.revokedVolumes[volume.id.text] else { return true }
        if recovery.request.liftsRevocations {
            note(.substituted, volume, "is readable under a new key, although \(revocation)")
        } else {
            note(.skipped, volume, "\(revocation); --lift-revocations restores it")
        }
        return recovery.request.liftsRevocations
    }

    private func note(_ outcome: RecoveryPlan.Note.Outcome, _ volume: Volume, _ detail: String) {
        recovery.note(outcome, "volume", id: volume.id.text, name: volume.name ?? "", detail)
    }

    /// As a shelved server has it.
    private func attach(_ volume: Volume) throws {
        guard let use = recovery.disks[volume.id.text],
            try merge.rows.row("SELECT 1 FROM present.attachment WHERE volume_id = ?", [volume.id.sql]) == nil
        else { return }
        try VolumeAttachment(
            id: AttachmentID(use.attachment), projectID: volume.projectID, volumeID: volume.id,
            instanceID: ServerID(use.server), device: use.device, mode: volume.isReadonly == true ? .ro : .rw,
            status: .attached, isManaged: true, attachedAt: recovery.world.now, createdAt: recovery.world.now
        ).insert(in: merge.rows)
    }

    private func copy(of volume: VolumeID, with server: String) -> Copy? {
        guard let backup = recovery.serverBackups[server], let size = backup.sizes[volume.text] else { return nil }
        return Copy(backupID: backup.id, size: size, time: backup.time)
    }

    /// Among the backups of volumes and of servers that are not known to be damaged.
    private func newestCopies() throws -> [VolumeID: Copy] {
        let ofVolumes = try Backup.all(where: "damage IS NULL", in: merge.rows).map {
            ($0.volumeID, Copy(backupID: $0.id.text, size: $0.size, time: $0.dataTimestamp))
        }
        let ofServers = try RestorePoint.all(where: "status <> 'damaged'", in: merge.rows).flatMap { point in
            point.parts.map { ($0.volumeID, Copy(backupID: point.id.text, size: $0.size, time: point.createdAt)) }
        }
        return Dictionary((ofVolumes + ofServers).filter { $0.1.time <= recovery.request.latest }) {
            $0.time > $1.time ? $0 : $1
        }
    }

    /// A rebuild or a resize after the backup has deleted their rows.
    private func addReplacedDisks() throws {
        for (id, disk) in recovery.disks where try Volume.find(VolumeID(id), in: merge.rows) == nil {
            guard let backup = recovery.serverBackups[disk.server],
                let point = try RestorePoint.find(RestorePointID(backup.id), in: merge.rows)
            else { continue }
            let part = try point.part(of: VolumeID(id))
            let hasType = try VolumeType.find(part.typeID, in: merge.rows) != nil
            try Volume(
                id: part.volumeID, projectID: disk.isLocal ? VolumeClient.serverDiskProject : point.projectID,
                userID: point.userID, name: disk.isLocal ? "\(disk.server) recovered" : part.label?.name,
                size: part.size,
                status: .error, typeID: hasType ? part.typeID : VolumeType.defaultID,
                metadata: disk.isLocal ? [VolumeClient.ownerKey: point.projectID] : [:], createdAt: point.createdAt
            ).insert(in: merge.rows)
        }
    }
}
