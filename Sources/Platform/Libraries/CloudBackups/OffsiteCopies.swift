import Daemon
import Encoding
package import PlatformKit
import SQL
import Synchronization
package import VolumeBackups

/// Copies the newest backup of the cloud's database to each encrypted target that holds other backups of this cloud.
///
/// Every node with the services runs it. They do not coordinate: the newest copy says whether one is due.
package final class OffsiteCopies: Sendable {
    /// A backup target.
    package struct Target: Sendable {
        let name: String
        let endpoint: RemoteEndpoint
        let isDefault: Bool
        /// When one of its backups last changed, in microseconds since 1970; `nil` if it has none.
        let lastChange: @Sendable () throws -> Int64?

        package init(
            name: String, endpoint: RemoteEndpoint, isDefault: Bool, lastChange: @escaping @Sendable () throws -> Int64?
        ) {
            self.name = name
            self.endpoint = endpoint
            self.isDefault = isDefault
            self.lastChange = lastChange
        }

        fileprivate var address: String { "\(endpoint.url) \(endpoint.bucket)" }
    }

    /// Between the hourly copies, a target gets this many bytes a second on average, and a copy at most so often.
    private static let (bytesPerSecond, minPause): (Int64, Int64) = (10_000, 30)

    private let cloud: String
    private let backups: @Sendable () throws -> CloudBackups
    private let targets: @Sendable () throws -> [Target]
    private let keys: @Sendable () throws -> [String: [[UInt8]]]
    private let days: @Sendable () -> Int
    /// The time of the newest copy, by the address of the target.
    private let newest = Mutex<[String: Int64]>([:])
    private let unfinished = Mutex<String?>(nil)

    /// - Parameters:
    ///   - cloud: the id of the cluster.
    ///   - keys: those that a recovery needs, by their purpose.
    ///   - days: the retention; 0 deletes nothing.
    package init(
        cloud: String, days: @escaping @Sendable () -> Int, keys: @escaping @Sendable () throws -> [String: [[UInt8]]],
        targets: @escaping @Sendable () throws -> [Target], backups: @escaping @Sendable () throws -> CloudBackups
    ) {
        self.cloud = cloud
        self.days = days
        self.keys = keys
        self.targets = targets
        self.backups = backups
    }

    package var chore: Chore { Chore("cloud-backup-copy", everySeconds: 10) { [self] in try run(goesOn: $0) } }

    /// Reports a recovery whose command has failed or was interrupted, and one that is running.
    package var healthCheck: HealthCheck {
        HealthCheck("recovery") { [self] outcome in
            guard let command = unfinished.withLock({ $0 }) else { return }
            outcome.findings.append(
                .note(
                    "recovery-unfinished", "Some servers or volumes of the lost cloud have not been recovered yet.",
                    fix: "Unless it is still running, repeat `\(command)`. It names what is left."))
        }
    }

    /// Copies a backup now. Returns the names of the targets that have got it, and why the others have not.
    package func copy(_ name: BackupName) throws -> (targets: [String], failures: [String]) {
        var result: (targets: [String], failures: [String]) = ([], [])
        for target in try targets() where try lastChange(at: target) != nil {
            do {
                try copy(name, of: backups(), to: target) { true }
                result.targets.append(target.name)
            } catch let error as BackupError { result.failures.append(Self.describe(error, at: target)) }
        }
        return result
    }

    /// In seconds; `nil` if the target gets no copies.
    private func lastChange(at target: Target) throws -> Int64? {
        let endpoint = target.endpoint
        guard endpoint.key != nil, endpoint.takesCloudBackups, !endpoint.isReadOnly else { return nil }
        return try target.lastChange().map { $0 / Moment.second }
    }

    private static func describe(_ error: BackupError, at target: Target) -> String {
        "Failed to copy the backup of the cloud's database to the target \(target.name). \(error.message)"
    }

    private func run(goesOn: () -> Bool) throws {
        let all = try targets().filter { $0.endpoint.key != nil }
        guard !all.isEmpty else { return unfinished.withLock { $0 = nil } }
        let backups = try backups()
        let record = try RecoveryRecord.read(from: backups.archive)
        unfinished.withLock { $0 = record?.isComplete == false ? record?.command : nil }
        let now = backups.world.latest / Moment.second
        let addedAt = min(record?.addedAt ?? 0, now)
        let wanted = try all.compactMap { target in try lastChange(at: target).map { (target, max($0, addedAt)) } }
        guard !wanted.isEmpty, let name = try backups.archive.namesByTime().last(where: { $0.time < now + 60 }),
            name.kind != .beforeRestore, name.time > addedAt,
            let bytes = try backups.archive.manifest(of: name)?.bytes
        else { return }
        var failures: [String] = []
        for (target, changedAt) in wanted where goesOn() {
            func isDue(after copied: Int64?) -> Bool {
                guard let copied else { return true }
                let hasMissedChange = copied <= changedAt + 1 && changedAt <= name.time
                let pause = max(Self.minPause, bytes / Self.bytesPerSecond)
                return name.time > copied
                    && (name.time / 3600 != copied / 3600 || hasMissedChange && now - copied >= pause)
            }
            guard isDue(after: newest.withLock { $0[target.address] }) else { continue }
            do {
                let copied = try OffsiteArchive(target.endpoint).entries()
                    .filter { $0.cloud == cloud && $0.name.time < now + 60 }.map(\.name.time).max()
                if isDue(after: copied) {
                    try copy(name, of: backups, to: target, goesOn: goesOn)
                } else {
                    newest.withLock { $0[target.address] = copied }
                }
            } catch let error as BackupError {
                // A target that cannot even be read has its own finding.
                if (try? target.endpoint.probe()) != nil { failures.append(Self.describe(error, at: target)) }
            }
        }
        guard failures.isEmpty else { throw BackupArchive.Failure(description: failures.joined(separator: " ")) }
    }

    private func copy(_ name: BackupName, of backups: CloudBackups, to target: Target, goesOn: () -> Bool) throws {
        guard let local = try backups.archive.manifest(of: name) else { throw BackupArchive.damaged(name) }
        let recoverable = backups.recoverable.map(\.member.name)
        let record = try RecoveryRecord.read(from: backups.archive)
        let predecessors = record?.predecessors ?? []
        let endpoint = target.endpoint
        try endpoint.requireOwner(cloud, target: target.name)
        let manifest = OffsiteArchive.Manifest(
            files: local.files.filter { recoverable.contains($0.name) },
            keys: try keys().mapValues { $0.map { String(decoding: ByteText.hex($0), as: UTF8.self) } },
            target: .init(
                name: target.name, isDefault: target.isDefault, lockSeconds: endpoint.lockSeconds,
                verifySeconds: endpoint.verifySeconds),
            predecessors: predecessors, unstarted: record?.unstarted ?? [])
        let archive = try OffsiteArchive(endpoint)
        let entry = OffsiteArchive.Entry(cloud: cloud, sequence: local.sequence ?? name.time, name: name)
        try archive.write(entry, manifest, now: backups.world.now / Moment.second) { chunkName in
            guard goesOn() else { throw Fault.ending }
            guard let chunk = try backups.archive.chunk(chunkName, of: name, local) else {
                throw BackupArchive.damaged(name)
            }
            return chunk
        }
        newest.withLock { $0[target.address] = name.time }
        guard days() > 0 else { return }
        try endpoint.requireOwner(cloud, target: target.name)
        try archive.prune(of: Set([cloud] + predecessors), days: days(), clock: backups.world.clock)
    }
}
