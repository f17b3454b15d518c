import Daemon
import PlatformKit
import SQL
import ServiceAPI
import Synchronization
import VolumeBackups

/// Reads backups back as often as their target asks for, or else a daily sample. It holds none of them, so they can be
/// used meanwhile.
final class ScheduledVerification: Sendable {
    private let context: Context
    /// By target, in the unit of `uptime`.
    private let pausedUntil = Mutex<[String: Int]>([:])

    /// In seconds, between two looks at a target's backups, and after a failure.
    private static let maxPause = (usual: 60, afterFailure: 3600)

    /// How old a backup is at least, and the time between two samples, in seconds; and the chunks of each disk in one.
    private static let sampling = (age: Int64(3600), interval: 86_400, chunks: 32)

    init(context: Context) { self.context = context }

    var chore: Chore { Chore("volume-backup-verifier", everySeconds: 5) { try self.run(goesOn: $0) } }

    /// Which of an archive's complete backups to read now. Both lists begin with the newest.
    ///
    /// They share most chunks, so when one is due, all that are not fresh are read with it. A damaged one is also
    /// read once after the next backup of its source, which may have repaired it.
    static func due(among backups: [any StoredBackup], every interval: Int64, at now: Int64) -> [any StoredBackup] {
        let isAnyDue = backups.contains { abs(now - ($0.verifiedAt ?? $0.createdAt)) >= interval }
        return backups.filter { backup in
            guard let verifiedAt = backup.verifiedAt else { return isAnyDue }
            if isAnyDue, abs(now - verifiedAt) >= interval / 2 { return true }
            guard backup.isDamaged else { return false }
            let next = backups.last {
                $0.sourceID == backup.sourceID && $0.createdAt > backup.createdAt && !$0.isDamaged
            }
            return next.map { $0.createdAt > verifiedAt && $0.createdAt < now } ?? false
        }
    }

    /// In seconds.
    private var uptime: Int { Int(context.world.monotonic.nanoseconds / 1_000_000_000) }

    private func run(goesOn: () -> Bool) throws {
        for (name, endpoint, _) in try context.backupTargets.all() {
            let seconds = endpoint.verifySeconds
            let key = seconds == nil ? "sample " + name : name
            guard pausedUntil.withLock({ $0[key] ?? 0 }) <= uptime, seconds != nil || !endpoint.isReadOnly else {
                continue
            }
            var pause = Self.maxPause.afterFailure
            defer { pausedUntil.withLock { $0[key] = uptime + min(pause, (seconds ?? .max) / 4) } }
            do {
                let hasRead = try verify(
                    target: name, every: seconds.map { Int64($0) * Moment.perSecond }, goesOn: goesOn)
                pause = seconds == nil && hasRead ? Self.sampling.interval : Self.maxPause.usual
            } catch {
                guard error as? Fault == .ending else { throw DiskWork.fault(error) }
                pause = Self.maxPause.usual
            }
        }
    }

    /// Returns whether it has read a backup.
    ///
    /// - Parameter interval: `nil` for a sample of one backup of each source.
    private func verify(target: String, every interval: Int64?, goesOn: () -> Bool) throws -> Bool {
        guard let lease = try context.leases.acquire("verify \(target)") else { return false }
        defer { lease.release() }
        let all = try context.read { try BackupTargets.backups(at: target, in: $0) }.filter { $0.isComplete }
        let latest = interval == nil ? context.world.now - Self.sampling.age * Moment.perSecond : .max
        var (refusal, hasRead): (BackupError?, Bool) = (nil, false)
        for case (let location?, let backups) in Dictionary(
            grouping: all.filter { $0.createdAt <= latest }, by: { $0.location })
        {
            let archive = try context.writableArchive(at: location)
            var intact: Set<UInt64> = []
            var sources: Set<String> = []
            let chosen =
                interval.map { Self.due(among: backups, every: $0, at: context.world.now) }
                ?? backups.filter { !$0.isDamaged && sources.insert("\($0.sourceID)").inserted }
            for backup in chosen where backup.jobID == nil {
                hasRead = true
                do {
                    try verify(backup, in: archive, isSample: interval == nil, intact: &intact) {
                        lease.isHeld && goesOn()
                    }
                } catch BackupError.refused(let reason) {
                    refusal = .refused(reason)
                }
            }
        }
        if let refusal { throw refusal }
        return hasRead
    }

    private func verify<Item: StoredBackup>(
        _ backup: Item, in archive: BackupArchive, isSample: Bool, intact: inout Set<UInt64>, goesOn: () -> Bool
    ) throws {
        let began = context.world.now
        var damage: String?
        func requireGoingOn() throws { guard goesOn() else { throw Fault.ending } }
        do {
            try backup.requireRecord(in: archive)
            for id in backup.manifestIDs {
                let manifest = try DiskWork.manifest(of: id, in: archive)
                if isSample {
                    let day = UInt64(clamping: began / Moment.perSecond / 86_400)
                    try archive.sample(manifest, count: Self.sampling.chunks, seed: day) { _ in try requireGoingOn() }
                } else {
                    try archive.verify(manifest, intact: &intact) { _ in try requireGoingOn() }
                    try archive.repairManifest(of: id.text)
                }
            }
        } catch BackupError.damaged(let problem) { damage = problem }
        // A sample cannot show that a backup is intact.
        guard !isSample || damage != nil else { return }
        try context.write(expecting: [backup.lock]) { change in
            // What a deletion has removed meanwhile is no damage.
            guard var current = try Item.find(backup.id, in: change), current.isComplete, current.jobID == nil else {
                return
            }
            if damage != nil, !current.isDamaged { try current.location?.noteDamage(change) }
            current.record(damage: damage)
            current.verifiedAt = began
            try change.save(current, event: damage == nil ? "verify.end" : "verify.error")
        }
    }
}
