import Daemon
import PlatformKit
import SQL
import ServiceAPI
import Synchronization
import VolumeBackups

/// Reads backups back as often as their target asks for. It holds none of them, so they can be used meanwhile.
final class ScheduledVerification: Sendable {
    private let context: Context
    /// By target, in the unit of `uptime`.
    private let pausedUntil = Mutex<[String: Int]>([:])

    /// In seconds, between two looks at a target's backups, and after a failure.
    private static let maxPause = (usual: 60, afterFailure: 3600)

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
            guard let seconds = endpoint.verifySeconds, pausedUntil.withLock({ $0[name] ?? 0 }) <= uptime else {
                continue
            }
            var pause = Self.maxPause.afterFailure
            defer { pausedUntil.withLock { $0[name] = uptime + min(pause, seconds / 4) } }
            do { try verify(target: name, every: Int64(seconds) * Moment.perSecond, goesOn: goesOn) } catch {
                guard error as? Fault == .ending else { throw DiskWork.fault(error) }
            }
            pause = Self.maxPause.usual
        }
    }

    private func verify(target: String, every interval: Int64, goesOn: () -> Bool) throws {
        guard let lease = try context.leases.acquire("verify \(target)") else { return }
        defer { lease.release() }
        let all = try context.read { try BackupTargets.backups(at: target, in: $0) }.filter { $0.isComplete }
        var refusal: BackupError?
        for case (let location?, let backups) in Dictionary(grouping: all, by: { $0.location }) {
            let archive = try context.writableArchive(at: location)
            var intact: Set<UInt64> = []
            for backup in Self.due(among: backups, every: interval, at: context.world.now) where backup.jobID == nil {
                do {
                    try verify(backup, in: archive, intact: &intact) { lease.isHeld && goesOn() }
                } catch BackupError.refused(let reason) {
                    refusal = .refused(reason)
                }
            }
        }
        if let refusal { throw refusal }
    }

    private func verify<Item: StoredBackup>(
        _ backup: Item, in archive: BackupArchive, intact: inout Set<UInt64>, goesOn: () -> Bool
    ) throws {
        let began = context.world.now
        var damage: String?
        do {
            try backup.requireRecord(in: archive)
            for id in backup.manifestIDs {
                try archive.verify(DiskWork.manifest(of: id, in: archive), intact: &intact) { _ in
                    guard goesOn() else { throw Fault.ending }
                }
                try archive.repairManifest(of: id.text)
            }
        } catch BackupError.damaged(let problem) { damage = problem }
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
