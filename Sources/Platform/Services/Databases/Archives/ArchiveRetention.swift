import PlatformKit
import SQL
import ServiceAPI
import VirtualDisk

/// Deletes the bases and the files that no restore needs any more. Any node may do so.
struct ArchiveRetention {
    /// An instance has at most this many bases more than it keeps days, however much it writes.
    private static let spareBases = 8
    /// In milliseconds: a base that could not be deleted is tried again after this time.
    private static let retryPause = 60_000

    let context: Context

    /// One instance's failure holds up no other.
    func run(while goesOn: () -> Bool) throws {
        var failure: (any Error)?
        let archives = try context.read { try Archive.all(where: "1 = 1 ORDER BY created_at, id", in: $0) }
        var seen: Set<DatabaseInstanceID> = []
        for archive in archives where goesOn() && seen.insert(archive.instanceID).inserted {
            do { try prune(archive.instanceID, of: archive.projectID, while: goesOn) } catch {
                failure = failure ?? error
            }
        }
        try deleteUnlistedBases()
        if let failure { throw failure }
    }

    private func prune(_ id: DatabaseInstanceID, of project: String, while goesOn: () -> Bool) throws {
        // An archive stays as it is while its instance is in the trash.
        let isDeleted = try context.read { try Instance.find(id, in: $0)?.launchedAt == nil }
        if isDeleted {
            let items = try context.cloud(for: project, "").volumes.trashItems(of: project, kind: .database)
            guard !items.contains(where: { $0.resourceID == id.text && $0.status != .evicted }) else { return }
        }
        let pruned = try context.write(in: project) { rows -> [(Archive, isObsolete: Bool)] in
            let instance = try Instance.find(id, in: rows)
            guard isDeleted == (instance?.launchedAt == nil) else { return [] }
            return try dropBases(of: Archive.all(of: id, in: rows), isDeleted ? nil : instance, in: rows)
        }
        for (archive, isObsolete) in pruned {
            try isObsolete ? delete(archive, while: goesOn) : deleteOldFiles(of: archive, while: goesOn)
        }
    }

    private func dropBases(of archives: [Archive], _ instance: Instance?, in rows: SQLConnection) throws
        -> [(Archive, isObsolete: Bool)]
    {
        let days = instance?.archiveDays ?? 0
        var room = days == 0 ? 0 : days + Self.spareBases
        var unusable = Self.spareBases
        // A primary's last window stays, however long it has been down.
        var keepsLast = instance?.replicaOf == nil
        return try archives.reversed().map { known in
            var archive = known
            // A guest that seems ahead may have been observed by a node that is behind, so that expires nothing early.
            let cutoff = Int(context.world.trusted / 1000) + min(archive.clockOffset, 0) - days * Archive.day
            // Until when a base is needed: up to the next one.
            var end: Int?
            archive.bases = try archive.bases.reversed().filter { base in
                guard let backup = try Backup.find(base.backupID, in: rows) else { return false }
                if backup.status == .new || backup.status == .saving { return true }
                if base.begunAt == archive.attemptedAt { archive.baseProblem = backup.fault }
                guard backup.status == .completed else { return false }
                // One that the log has not passed is of use only while it still may.
                var isNeeded =
                    days > 0 && instance?.replicaOf == nil
                    && (instance?.health.archive ?? archive.label) == archive.label
                if let time = base.time, time <= archive.completeUntil ?? 0 {
                    isNeeded = room > 0 && (keepsLast || end ?? archive.completeUntil ?? cutoff >= cutoff)
                    room -= isNeeded ? 1 : 0
                    end = time
                    keepsLast = false
                } else if isNeeded {
                    isNeeded = unusable > 0
                    unusable -= 1
                }
                return try isNeeded || Instance.count(where: "backup_id = ?", [backup.id.sql], in: rows) > 0
            }.reversed()
            try archive.update(in: rows)
            return (archive, archive.bases.isEmpty && (days == 0 || archive.label != instance?.health.archive))
        }
    }

    /// Those before the oldest base.
    private func deleteOldFiles(of archive: Archive, while goesOn: () -> Bool) throws {
        guard let first = archive.bases.first?.firstFile else { return }
        for start in stride(from: archive.firstKept, to: first, by: 1000) where goesOn() {
            let end = min(first, start + 1000)
            try context.configuration.archiveStore().delete((start..<end).map(archive.objectName))
            try context.write(in: archive.projectID) { rows in
                try rows.run("UPDATE archive SET first_kept = ? WHERE id = ?", [.integer(Int64(end)), archive.id.sql])
            }
        }
    }

    /// The row goes after the files, and only if nothing has been added to it meanwhile.
    func delete(_ archive: Archive, while goesOn: () -> Bool) throws {
        // Under another label it takes no further files or bases: a guest that still writes begins a new row.
        let isClosed = try context.write(in: archive.projectID) { rows in
            try rows.run(
                "UPDATE archive SET label = '', bases = '[]' WHERE id = ? AND attempted_at = ?",
                [archive.id.sql, .integer(Int64(archive.attemptedAt))]) > 0
        }
        guard isClosed else { return }
        let objects = try context.configuration.archiveStore()
        try objects.forEachPage(prefix: archive.prefix) { page in
            try objects.delete(page.map(\.name))
            return goesOn()
        }
        guard goesOn() else { return }
        try context.write(in: archive.projectID) { rows in
            try rows.run(
                "DELETE FROM archive WHERE id = ? AND files = ?", [archive.id.sql, .integer(Int64(archive.files))])
        }
    }

    private func deleteUnlistedBases() throws {
        func unlisted(in rows: SQLConnection) throws -> [Backup] {
            let listed = Set(try Archive.all(in: rows).flatMap(\.bases).map(\.backupID))
            return try Backup.all(
                where: """
                    user_id = ? AND (status IN ('completed', 'failed') OR status = 'delete_failed' AND updated_at < ?)
                    AND NOT EXISTS (SELECT 1 FROM instance WHERE backup_id = backup.id) ORDER BY created_at, id
                    """, [.text(Backup.baseUser), .integer(Int64(context.now - Self.retryPause))], in: rows
            ).filter { !listed.contains($0.id) }
        }
        // The deletion of one that an administrator has protected would wait forever.
        let due = Set(try context.read(unlisted).filter(context.isDeletable).map(\.id))
        guard !due.isEmpty else { return }
        try context.start(in: nil) { rows in
            try unlisted(in: rows).filter { due.contains($0.id) }.map {
                try DeleteBackup(beginning: $0, "req-\(context.world.newID())", context, in: rows)
            }
        }
    }
}
