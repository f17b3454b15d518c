import PlatformKit
import SQL
import ServiceAPI

/// An unbroken series of files of an engine's log, and the backups from which they can be replayed.
///
/// An instance begins another one when it is promoted or restored, and when its log has a gap. Times are in milliseconds
/// since 1970. See Documentation/formats/database-agent.md.
struct Archive: Record {
    /// A backup, and the place in the archive at which it was begun.
    struct Base: StoredValue {
        let backupID: DatabaseBackupID
        let firstFile, bytes, begunAt: Int
        /// By the guest's clock: a time after the snapshot. `nil` before that.
        var time: Int?
    }

    static let table = "archive"
    static let day = 86_400_000
    /// Of one instance. A guest chooses how many it begins.
    private static let maxCount = 50

    let id: ResourceID<Archive>
    let projectID: String
    let instanceID: DatabaseInstanceID
    /// What the guest calls it.
    let label: String
    /// All that it has ever received. The files are numbered from 0.
    var files = 0
    var bytes = 0
    /// By the guest's clock: it has every commit until then.
    var completeUntil: Int?
    /// How far the guest's clock is ahead.
    var clockOffset = 0
    /// Oldest first. Backups that no archive lists are deleted.
    var bases: [Base] = []
    /// The files before this one have been deleted.
    var firstKept = 0
    /// Why the last transfer, and the last base, have failed.
    var problem, baseProblem: String?
    /// When the last base was begun.
    var attemptedAt = 0
    let createdAt: Int

    /// An instance's archives, oldest first.
    static func all(of instance: DatabaseInstanceID, in rows: SQLConnection) throws -> [Archive] {
        try all(where: "instance_id = ? ORDER BY created_at, id", [instance.sql], in: rows)
    }

    static func ensure(_ label: String, of instance: Instance, _ context: Context, in rows: SQLConnection) throws
        -> Archive
    {
        let known = try all(of: instance.id, in: rows)
        if let archive = known.first(where: { $0.label == label }) { return archive }
        guard known.count < maxCount else { throw Fault(413, "The instance has \(maxCount) archives.") }
        let archive = Archive(
            id: ResourceID(context.world.newID()), projectID: instance.projectID, instanceID: instance.id, label: label,
            createdAt: max(context.now, (known.last?.createdAt ?? 0) + 1))
        try archive.insert(in: rows)
        return archive
    }

    /// Of the files that a restore can need. Those before the oldest base are deleted.
    var keptBytes: Int { bytes - (bases.first?.bytes ?? bytes) }

    var prefix: String { "\(id)/" }

    func objectName(_ number: Int) -> String { prefix + String("00000000000\(number)".suffix(12)) }

    /// The bases that have been copied, and that the log has passed.
    func usableBases(in rows: SQLConnection) throws -> [(base: Base, time: Int, backup: Backup)] {
        try bases.compactMap { base in
            guard let time = base.time, time <= completeUntil ?? 0,
                let backup = try Backup.find(base.backupID, in: rows),
                backup.status == .completed
            else { return nil }
            return (base, time, backup)
        }
    }

    /// The times that it can restore.
    func window(in rows: SQLConnection) throws -> ClosedRange<Int>? {
        guard let start = try usableBases(in: rows).first?.time, let completeUntil else { return nil }
        return start...completeUntil
    }

    /// Notes that the snapshot of a backup has been taken, if that is a base.
    static func noteSnapshot(of backup: Backup, at now: Int, in rows: SQLConnection) throws {
        guard backup.isBase else { return }
        for var archive in try all(of: backup.instanceID, in: rows) {
            guard let index = archive.bases.firstIndex(where: { $0.backupID == backup.id }) else { continue }
            // The offset may be that of another node, whose clock differs from this one's.
            archive.bases[index].time = max(now + archive.clockOffset, archive.completeUntil ?? 0)
            try archive.update(in: rows)
        }
    }
}

/// The part of an archive that a restore replays.
struct RecoveryPoint: StoredValue {
    /// A later base is used only if the time is this much after it, because the guest's clock is not known exactly.
    private static let margin = 60_000

    let archiveID: ResourceID<Archive>
    let label: String
    let firstFile: Int
    /// By the guest's clock. `nil` for all that the archive has.
    let time: Int?

    /// For a time with its zone, or `latest`. Throws 400 with the times that are possible.
    static func choose(_ text: String, of instance: Instance, at now: Int, in rows: SQLConnection) throws
        -> (point: RecoveryPoint, backup: Backup)
    {
        let wanted = text == "latest" ? nil : Int(try Moment.instant(text) / 1000)
        let isStalled = try Archiver.problem(of: instance, at: now, in: rows) != nil
        var windows: [String] = []
        let archives = try Archive.all(of: instance.id, in: rows)
        for archive in archives.reversed() {
            let bases = try archive.usableBases(in: rows)
            guard let first = bases.first, let complete = archive.completeUntil else { continue }
            // What a running instance has committed is about to arrive.
            let isLive = archive.label == instance.health.archive && instance.health.state == .healthy && !isStalled
            let end = isLive ? max(complete, now + archive.clockOffset) : complete
            // The end of an earlier archive is not the latest state, so it has to be asked for by its time.
            guard wanted.map((first.time...end).contains) ?? (archive.id == archives.last?.id) else {
                let (from, to) = (Moment(milliseconds: first.time + 999), Moment(milliseconds: end))
                windows.append("from \(from.text(.secondsWithZone)) to \(to.text(.secondsWithZone))")
                continue
            }
            let chosen = bases.last { $0.time + margin <= wanted ?? end } ?? first
            let point = RecoveryPoint(
                archiveID: archive.id, label: archive.label, firstFile: chosen.base.firstFile,
                time: wanted ?? (isLive ? end : nil))
            return (point, chosen.backup)
        }
        guard !windows.isEmpty else { throw Fault.invalid("Instance \(instance.id) has no archive to restore from.") }
        throw Fault.invalid("The instance can be restored to a time \(windows.reversed().joined(separator: ", or ")).")
    }
}
