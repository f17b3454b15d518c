import Logging
import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// Follows what guests report about their logs: has the files fetched, begins bases, and reports what lags.
struct Archiver: Sendable {
    /// In milliseconds: the least time between two bases of an instance, and the same after a failure.
    private static let (basePause, retryPause) = (10_000, 300_000)
    /// An archive is stalled if it lacks older commits than this, or has had no base for that long.
    private static let (maxLag, maxTimeWithoutBase) = (120_000, 3_600_000)

    let context: Context

    /// Records how complete the guest's present archive is.
    @discardableResult
    func observe(_ status: Agent.Status, of instance: Instance, in rows: SQLConnection) throws -> Archive? {
        guard instance.archiveDays > 0, let progress = status.archiveProgress,
            var archive = try ignoring(
                413, body: { try Archive.ensure(progress.label, of: instance, context, in: rows) })
        else { return nil }
        archive.clockOffset = progress.now - context.now
        if let until = progress.until { archive.completeUntil = max(until, archive.completeUntil ?? 0) }
        try archive.update(in: rows)
        return archive
    }

    /// A base is due every day, and when the log since the last one is as large as the volume.
    func beginBase(of known: Archive, _ instance: Instance, _ requestID: String, in rows: SQLConnection) throws
        -> CreateBackup?
    {
        var archive = known
        let (now, last) = (context.now, archive.bases.last)
        guard instance.task == nil, instance.health.state == .healthy,
            last.map({ abs(now - $0.begunAt) >= Archive.day || archive.bytes - $0.bytes >= instance.size << 30 })
                ?? true
        else { return nil }
        let attempted = try Archive.all(of: instance.id, in: rows).map(\.attemptedAt).max() ?? 0
        guard abs(now - attempted) >= (archive.baseProblem == nil ? Self.basePause : Self.retryPause),
            try !instance.isBeingBackedUp(in: rows)
        else { return nil }
        let backup = Backup(
            id: DatabaseBackupID(context.world.newID()), projectID: instance.projectID, userID: Backup.baseUser,
            name: "\(instance.name.prefix(200))-automatic", description: nil, instanceID: instance.id,
            versionID: instance.versionID, parentID: last?.backupID, volumeSize: instance.size,
            usedBytes: instance.health.usedBytes ?? 0, createdAt: now, updatedAt: now,
            access: instance.origin(context.world))
        try backup.insert(in: rows)
        archive.bases.append(
            Archive.Base(backupID: backup.id, firstFile: archive.files, bytes: archive.bytes, begunAt: now))
        archive.attemptedAt = now
        try archive.update(in: rows)
        // Beside the log, so that neither a restore nor a deletion depends on an outside target.
        return CreateBackup(
            header: OperationHeader(for: instance, requestID, context.world), backupID: backup.id,
            target: BackupTargetView.local)
    }

    /// Has the guest's waiting files stored. A long series goes on after the other projects' turns.
    func fetch(from instance: Instance) {
        guard context.fetching.withLock({ $0.insert(instance.id).inserted }) else { return }
        context.configuration.transfers(instance.projectID) { goesOn in
            var hasMore = false
            do {
                hasMore = try ArchiveTransfer(instance, context, "req-\(context.world.newID())").fetch()
            } catch {
                context.logger.debug(
                    "Failed to archive a log", metadata: ["id": "\(instance.id)", "reason": "\(error)"])
            }
            context.fetching.withLock { _ = $0.remove(instance.id) }
            if hasMore, goesOn() { fetch(from: instance) }
        }
    }

    /// A note, because an instance's owner can cause it. An outage of the store is a problem of its own.
    var healthCheck: HealthCheck {
        HealthCheck("database-archives", every: .seconds(10), grace: .seconds(60)) { outcome in
            let stalled = try context.read { rows in
                try Instance.all(in: rows).compactMap { instance in
                    try Self.problem(of: instance, at: context.now, in: rows).map {
                        (instance: instance, text: "\(instance.title): \($0)")
                    }
                }
            }
            guard !stalled.isEmpty else { return }
            let subjects = stalled.map {
                Finding.Subject($0.instance.id.text, project: $0.instance.projectID, message: "Database \($0.text).")
            }
            let finding = Finding.note(
                "database-archive-stalled",
                "These databases cannot be restored to their latest commits: \(Finding.list(stalled.map(\.text))).",
                fix: "Check the store's free space, and the instances' log `error`. "
                    + "Archiving goes on by itself.")
            outcome.findings.append(finding.about(subjects: subjects))
        }
    }

    /// Why a running primary's commits would be lost with its volume.
    static func problem(of instance: Instance, at now: Int, in rows: SQLConnection) throws -> String? {
        guard instance.archiveDays > 0, instance.replicaOf == nil, instance.isServing,
            [.healthy, .full].contains(instance.health.state)
        else { return nil }
        func explained(_ text: String, _ reason: String?) -> String { reason.map { "\(text) (\($0))" } ?? text }
        let archives = try Archive.all(of: instance.id, in: rows)
        guard let archive = archives.first(where: { $0.label == instance.health.archive }) else {
            return now - instance.updatedAt > maxLag ? "its log is not archived" : nil
        }
        let lag = now - (archive.completeUntil.map { $0 - archive.clockOffset } ?? archive.createdAt)
        if lag > maxLag { return explained("its archive is \(lag / 60_000) minutes behind", archive.problem) }
        let newest = try archive.usableBases(in: rows).last.map { $0.base.begunAt + Archive.day }
        guard archive.baseProblem != nil || now - (newest ?? archive.createdAt) > maxTimeWithoutBase,
            try archive.baseProblem != nil || !instance.isBeingBackedUp(in: rows) || newest == nil
        else { return nil }
        return explained("its archive has no \(newest == nil ? "" : "recent ")base backup", archive.baseProblem)
    }
}
