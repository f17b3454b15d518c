import DiskImages
import JSON
import PlatformKit
import SQL
import VolumeBackups

extension JobRunner {
    /// Makes a new disk from the job's source and then swaps it in. Until then the volume's old disk is untouched.
    func replaceDisk(_ progress: @escaping Progress) throws -> Commit {
        let (target, size) = (try required(job.target), job.size.gibibytes)
        var details: BackupDetails?
        var isInPlace = false
        if job.kind == .revert, let disk = job.disk, let snapshot = job.snapshot,
            try driver(disk).revert(disk.id, to: snapshot.id)
        {
            // A clone would keep the old disk's data in the store.
            isInPlace = true
        } else if let snapshot = job.snapshot {
            try copy(snapshot, to: target, progress)
        } else if job.backupID != nil {
            details = try restore(to: target, progress)
        } else if job.imageID != nil {
            try copyImage(to: target, progress)
        } else {
            try driver(target).create(target.id, size: size)
        }
        return { change in
            var volume = try subject(Volume.self, in: change.rows)
            if !isInPlace {
                try change.discard(volume.disk)
                volume.disk = target
            }
            if let details {
                (volume.bootable, volume.imageMetadata) = (details.bootable, details.imageMetadata)
                volume.metadata.merge(details.volumeMetadata) { $1 }
                if job.restoresName {
                    (volume.name, volume.description) = (details.volumeName ?? volume.name, details.volumeDescription)
                }
            }
            if let snapshot = try held(Snapshot.self, job.snapshotID, in: change.rows) {
                (volume.bootable, volume.imageMetadata) = (snapshot.bootable, snapshot.imageMetadata)
            }
            if let type = volume.reservedTypeID { (volume.typeID, volume.migrationStatus) = (type, "success") }
            try volume.settle(in: change.rows)
            let events: [Job.Kind: String] = [.createVolume: "create.end", .retype: "retype", .revert: "revert.end"]
            try change.save(volume, event: events[job.kind])
        }
    }

    /// Within one backend this is a clone. Between two, the data is copied.
    func copy(_ snapshot: Disk, to target: Disk, _ progress: Progress) throws {
        guard snapshot.backend != target.backend else {
            return try driver(target).clone(snapshot.id, as: target.id, size: job.size.gibibytes, progress: progress)
        }
        let source = try driver(snapshot).open(snapshot.id, progress: progress)
        try driver(target).create(
            target.id, size: job.size.gibibytes, fill: { try source.copy(to: $0, progress: progress) },
            progress: progress)
    }

    func extend() throws -> Commit {
        let disk = try required(job.disk)
        try driver(disk).extend(disk.id, to: job.size.gibibytes)
        return { change in
            var volume = try subject(Volume.self, in: change.rows)
            volume.size = job.size
            try volume.settle(in: change.rows)
            try change.save(volume, event: "resize.end")
        }
    }

    /// Sends Nova's `volume-extended` event, after the new size has been recorded.
    ///
    /// A server that has been deleted or shelved meanwhile gives a 207, and needs nothing more.
    func notifyServer() throws {
        let attachments = try context.read { try Volume.find(job.resourceID, in: $0)?.attachments(in: $0) ?? [] }
        // Any other attachment names a server that its user has chosen, which may be another project's.
        guard let server = attachments.first(where: \.isManaged)?.instanceID else { return }
        let event: JSONValue = [
            "name": "volume-extended", "server_uuid": .string(server), "tag": .string(job.resourceID),
        ]
        do {
            guard let compute = context.configuration.compute() else {
                throw Fault(503, "The compute service is not running.")
            }
            _ = try compute.send(
                "POST", ["v2.1", "os-server-external-events"], version: Microversion(2, 51), body: ["events": [event]],
                as: .service("cinder", in: job.projectID), requestID: job.requestID)
        } catch let fault as Fault where fault != .ending {
            throw Fault(
                fault.status, "The volume has its new size, but its server sees that only after a hard reboot.",
                detail: fault.message)
        }
    }

    func deleteVolume() throws -> Commit {
        let (volume, snapshots) = try context.read { rows in
            let volume = try subject(Volume.self, in: rows)
            return (volume, try volume.snapshots(in: rows))
        }
        for snapshot in snapshots { try driver(snapshot.disk).delete(snapshot.disk.id, isSnapshot: true) }
        if let disk = volume.disk { try driver(disk).delete(disk.id, isSnapshot: false) }
        return { change in
            // The data is gone, so the rows go even if their status has been reset meanwhile.
            for snapshot in try volume.snapshots(in: change.rows) {
                try change.discard(snapshots.contains { $0.id == snapshot.id } ? nil : snapshot.disk, isSnapshot: true)
                try snapshot.delete(in: change.rows)
                try change.notify("delete.end", of: snapshot)
            }
            try change.rows.run("DELETE FROM attachment WHERE volume_id = ?", [.text(volume.id)])
            try volume.delete(in: change.rows)
            try change.notify("delete.end", of: volume)
        }
    }

    func finishSnapshot(_ change: Change) throws {
        var snapshot = try subject(Snapshot.self, in: change.rows)
        snapshot.settle(as: .available)
        snapshot.progress = "100%"
        try change.save(snapshot, event: "create.end")
    }

    func deleteSnapshot() throws -> Commit {
        let snapshot = try context.read { try subject(Snapshot.self, in: $0) }
        try driver(snapshot.disk).delete(snapshot.disk.id, isSnapshot: true)
        return { change in
            try snapshot.delete(in: change.rows)
            try change.notify("delete.end", of: snapshot)
        }
    }
}
