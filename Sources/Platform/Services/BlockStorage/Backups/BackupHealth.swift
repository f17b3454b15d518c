import Daemon
import PlatformKit
import SQL
import Synchronization
import VolumeBackups

/// What `doctor` says about backups and their targets.
struct BackupHealth: Sendable {
    let context: Context
    /// By target: what the last test of its deletions has found, and when the next is due.
    private let versionTests = VersionTests()

    private final class VersionTests: Sendable {
        let results = Mutex<[String: (endpoint: RemoteEndpoint, keepsVersions: Bool, due: Duration)]>([:])
    }

    /// Without the permission, each test may leave a delete marker.
    private static let versionTestInterval = Duration.seconds(3600)
    /// Seconds that a verification may be late, besides one more interval.
    private static let verificationGrace = 60
    private static let targetFix =
        "Mount the folder, or check the network and the bucket. `ringfort volume backup-target add NAME` tests and "
        + "changes the settings."

    /// Buckets are asked less often than folders, because providers charge for requests.
    var checks: [HealthCheck] {
        let failure = Finding.problem(
            "backup-target-unavailable", "A backup target cannot be used", fix: Self.targetFix)
        return [
            HealthCheck("backups", every: .seconds(15)) {
                $0.findings = try damaged() + unverified() + undecryptable() + unencrypted()
            },
            HealthCheck("backup-folders", failure: failure) { $0.findings = try unavailable(areFolders: true) },
            HealthCheck("backup-buckets", every: .seconds(30), grace: .seconds(120), failure: failure) {
                $0.findings = try unavailable(areFolders: false)
            },
        ]
    }

    private func unavailable(areFolders: Bool) throws -> [Finding] {
        try context.backupTargets.all().filter { ($0.endpoint.api == .folder) == areFolders }.compactMap { target in
            do {
                try target.endpoint.probe()
                try target.endpoint.requireOwner(context.configuration.clusterID, target: target.name)
            } catch let error as BackupError {
                return .problem(
                    "backup-target-unavailable", "Backup target \(target.name) cannot be used. \(error.message)",
                    fix: Self.targetFix
                ).about([target.name])
            }
            guard keepsDeletedBackups(at: target.name, target.endpoint) else { return nil }
            return .note(
                "backup-versions-kept", "Deleted backups stay in the bucket of target \(target.name), as versions.",
                fix: RemoteEndpoint.versionsAdvice + " This is tested once an hour."
            ).about([target.name])
        }
    }

    private func undecryptable() throws -> [Finding] {
        try context.backupTargets.undecryptable().map { name in
            Finding.problem(
                "backup-target-unavailable",
                "Backup target \(name) cannot be used. Its settings cannot be decrypted without the recovery key.",
                fix: "Add it again with `ringfort volume backup-target add \(name)` and its key file."
            ).about([name])
        }
    }

    private func unencrypted() throws -> [Finding] {
        try context.backupTargets.all().compactMap { name, endpoint, _ in
            guard endpoint.key == nil, !endpoint.isPlainByChoice, !endpoint.isReadOnly else { return nil }
            return .problem(
                "backup-unencrypted", "The backups at target \(name) are not encrypted.",
                fix:
                    "Run `ringfort volume backup-target add \(name) --key-file FILE`, or accept that with --no-encrypt."
            ).about([name])
        }
    }

    private func keepsDeletedBackups(at name: String, _ endpoint: RemoteEndpoint) -> Bool {
        let now = Duration.nanoseconds(context.world.monotonic.nanoseconds)
        if let last = versionTests.results.withLock({ $0[name] }), last.endpoint == endpoint, now < last.due {
            return last.keepsVersions
        }
        guard let keepsVersions = try? endpoint.keepsDeletedBackups() else { return false }
        versionTests.results.withLock { results in
            results = results.filter { now < $0.value.due }
            results[name] = (endpoint, keepsVersions, now + Self.versionTestInterval)
        }
        return keepsVersions
    }

    private func damaged() throws -> [Finding] {
        let titles = try context.read { rows in
            try RestorePoint.all(where: "status = 'damaged' ORDER BY id", in: rows).map(\.title)
                + Backup.all(where: "damage IS NOT NULL ORDER BY id", in: rows).map(\.title)
        }
        guard !titles.isEmpty else { return [] }
        let fix =
            "Take a new backup, which replaces the chunks that the disks still have. Then verify these again, and "
            + "delete those that stay damaged."
        return [
            .problem("backup-damaged", "These backups are damaged: \(Finding.list(titles)).", fix: fix).about(titles)
        ]
    }

    private func unverified() throws -> [Finding] {
        try context.backupTargets.all().compactMap { target in
            guard let seconds = target.endpoint.verifySeconds else { return nil }
            let limit = context.world.now - Int64(2 * seconds + Self.verificationGrace) * Moment.perSecond
            let late = try context.read { try BackupTargets.backups(at: target.name, unverifiedSince: limit, in: $0) }
            guard late.contains(where: { $0.isComplete }) else { return nil }
            return .problem(
                "backup-unverified", "The verification of backups at target \(target.name) is overdue.",
                fix: "Look at volume-backup-verifier in `ringfort workers` and in the log. If it cannot keep up, "
                    + "give the target a longer --verify-every."
            ).about([target.name])
        }
    }
}
