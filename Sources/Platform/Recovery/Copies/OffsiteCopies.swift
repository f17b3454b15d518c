package import CloudBackups
import Daemon
import Encoding
package import PlatformKit
import SQL
import Synchronization
package import VolumeBackups

/// Copies the newest backup of the cloud's database to each target that has a key.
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
        fileprivate var takesCopies: Bool { endpoint.key != nil && endpoint.takesCloudBackups && !endpoint.isReadOnly }
    }

    /// The newest copy at a target.
    struct Newest {
        let time: Int64
        var partsMark: String?
        var partsBytes: Int64 = 0
        /// Why parts are missing from it.
        var failures: [String] = []

        /// A copy that lacks a part is made again after so many seconds.
        private static let retryPause: Int64 = 300

        /// Whether it lacks the state of the parts that this node has seen since a time.
        ///
        /// Nodes' marks can differ for good, so any copy after that time will do, but not an earlier release's.
        func lacksParts(_ mark: String, since: Int64, now: Int64) -> Bool {
            guard let partsMark else { return true }
            return partsMark != mark && time <= since + 1 || !failures.isEmpty && now - time >= Self.retryPause
        }
    }

    /// Between the hourly copies, a target gets this many bytes a second on average, and a copy at most so often.
    private static let (bytesPerSecond, minPause): (Int64, Int64) = (10_000, 30)
    /// In nanoseconds, between two listings of a target that has only other clouds' copies.
    private static let listingPause: UInt64 = 300_000_000_000

    private let cloud: String
    private let backups: @Sendable () throws -> CloudBackups
    private let targets: @Sendable () throws -> [Target]
    private let keys: @Sendable () throws -> [String: [[UInt8]]]
    private let days: @Sendable () -> Int
    private let parts: [any CopyPart]
    /// By the address of the target.
    private let newest = Mutex<[String: Newest]>([:])
    /// The mark of the parts, and when this node first saw it.
    private let seen = Mutex<(mark: String, since: Int64)?>(nil)
    private let unfinished = Mutex<String?>(nil)
    /// By the address of a target: the clouds that had copies there, and the uptime at which it was listed.
    private let listed = Mutex<[String: (clouds: Set<String>, time: UInt64)]>([:])
    /// The names of the targets that are left to other clouds.
    private let foreign = Mutex<[String]>([])
    private let hasReadRecord = Atomic(false)

    /// - Parameters:
    ///   - cloud: the id of the cluster.
    ///   - keys: those that a recovery needs, by their purpose.
    ///   - days: the retention; 0 deletes nothing.
    package init(
        cloud: String, days: @escaping @Sendable () -> Int, keys: @escaping @Sendable () throws -> [String: [[UInt8]]],
        parts: [any CopyPart] = [], targets: @escaping @Sendable () throws -> [Target],
        backups: @escaping @Sendable () throws -> CloudBackups
    ) {
        self.parts = parts
        self.cloud = cloud
        self.days = days
        self.keys = keys
        self.targets = targets
        self.backups = backups
    }

    package var chores: [Chore] {
        [
            Chore("cloud-backup-copy", everySeconds: 10) { [self] in try run(goesOn: $0) },
            Chore("cloud-backup-objects", everySeconds: 10) { [self] in try sendObjects(goesOn: $0) },
        ]
    }

    /// Reports a recovery whose command has failed, was interrupted or is running, and the targets that await one.
    package var healthCheck: HealthCheck {
        HealthCheck("recovery") { [self] outcome in
            for name in foreign.withLock({ $0 }) {
                let (problem, fix) = Self.describe(foreign: name)
                outcome.findings.append(Finding.note("backup-target-foreign", problem, fix: fix).about([name]))
            }
            guard let command = unfinished.withLock({ $0 }) else { return }
            outcome.findings.append(
                .note(
                    "recovery-unfinished",
                    "Some servers, volumes or buckets of the lost cloud have not been recovered yet.",
                    fix: "Unless it is still running, repeat `\(command)`. It names what is left."))
        }
    }

    /// Reports the parts whose objects do not reach a target, whether their worker fails, crawls or hangs.
    package var lagCheck: HealthCheck {
        HealthCheck("backup-objects", every: .seconds(60), grace: .seconds(3600)) { [self] outcome in
            guard days() > 0 else { return }
            let others = foreign.withLock { $0 }
            for target in try targets() where target.takesCopies && !others.contains(target.name) {
                outcome.findings += try parts.compactMap { try $0.lag(at: place(target, nil)) }
            }
        }
    }

    /// Copies a backup now. Returns the names of the targets that have got it, and why the others have not.
    package func copy(_ name: BackupName) throws -> (targets: [String], failures: [String]) {
        var result: (targets: [String], failures: [String]) = ([], [])
        let record = try RecoveryRecord.read(from: backups().archive)
        for target in try targets() where target.takesCopies {
            do {
                guard try !isForeign(target, record) else {
                    let (problem, fix) = Self.describe(foreign: target.name)
                    result.failures.append("\(problem) \(fix)")
                    continue
                }
                result.failures += try copy(name, of: backups(), to: target) { true }
                result.targets.append(target.name)
            } catch let error as BackupError { result.failures.append(Self.describe(error, at: target)) }
        }
        // Last, because they can take hours.
        for target in try targets() where result.targets.contains(target.name) {
            result.failures += sendObjects(to: target, record, isRequested: true) { true }
        }
        return result
    }

    /// Whether the target has other clouds' copies, and nothing shows that this one is to use it too.
    ///
    /// A new cloud may have added it to recover from it. Its own copies would then compete with the lost cloud's.
    private func isForeign(_ target: Target, _ record: RecoveryRecord?) throws -> Bool {
        guard !target.endpoint.joinsOtherClouds, try target.lastChange() == nil else { return false }
        let own = [cloud] + place(target, record).ancestors
        func areForeign(_ clouds: Set<String>) -> Bool { !clouds.isEmpty && clouds.isDisjoint(with: own) }
        let now = try backups().world.monotonic.nanoseconds
        if let known = listed.withLock({ $0[target.address] }) {
            guard areForeign(known.clouds) else { return false }
            guard now >= known.time + Self.listingPause else { return true }
        }
        let clouds = Set(try OffsiteArchive(target.endpoint).entries().map(\.cloud))
        listed.withLock { $0[target.address] = (clouds, now) }
        return areForeign(clouds)
    }

    private static func describe(foreign name: String) -> (problem: String, fix: String) {
        (
            "The backup target \(name) has another cloud's copies, and gets none of this cloud's database.",
            "Recover that cloud with `ringfort cloud recover \(name)`, or share the target with "
                + "`ringfort volume backup-target add \(name) --cloud-backups`."
        )
    }

    private static func describe(_ error: BackupError, at target: Target) -> String {
        "Failed to copy the backup of the cloud's database to the target \(target.name). \(error.message)"
    }

    private func partsMark() -> String {
        // The export of a part that fails here says why.
        let marks = parts.map { part in (try? part.changeMark()) ?? "unknown" }
        return ChunkHash(of: Array(marks.joined(separator: "\n").utf8)).hex
    }

    private func place(_ target: Target, _ record: RecoveryRecord?) -> PartPlace {
        var place = PartPlace(
            target: target.name, endpoint: target.endpoint, cloud: cloud, predecessors: record?.predecessors ?? [])
        if let record, !record.isDrill { place.ancestors = record.earlierClouds + [record.cloud] }
        return place
    }

    private func sendObjects(goesOn: () -> Bool) throws {
        let all = try targets().filter(\.takesCopies)
        guard days() > 0, !all.isEmpty else { return }
        let record = try RecoveryRecord.read(from: backups().archive)
        var failures: [String] = []
        // The other worker reports a listing that fails.
        for target in all where goesOn() && (try? isForeign(target, record)) == false {
            let found = sendObjects(to: target, record, goesOn: goesOn)
            // A target that cannot even be read has its own finding.
            if !found.isEmpty, goesOn(), (try? target.endpoint.probe()) != nil { failures += found }
        }
        guard failures.isEmpty else { throw DatabaseArchive.Failure(description: failures.joined(separator: " ")) }
    }

    /// Returns what has failed.
    private func sendObjects(
        to target: Target, _ record: RecoveryRecord?, isRequested: Bool = false, goesOn: () -> Bool
    ) -> [String] {
        var place = self.place(target, record)
        place.isRequested = isRequested
        var failures: [String] = []
        for part in parts {
            do { try part.sendObjects(to: place, goesOn: goesOn) } catch {
                failures.append("Failed to copy \(part.title) to the target \(target.name): \(PartFile.reason(error))")
            }
        }
        return failures
    }

    private func run(goesOn: () -> Bool) throws {
        var others: [String] = []
        defer { foreign.withLock { [others] in $0 = others } }
        let all = try targets().filter { $0.endpoint.key != nil }
        guard !all.isEmpty || !hasReadRecord.load(ordering: .relaxed) || unfinished.withLock({ $0 != nil }) else {
            return
        }
        let backups = try backups()
        let record = try RecoveryRecord.read(from: backups.archive)
        hasReadRecord.store(true, ordering: .relaxed)
        // Removing the target gives a recovery up, but opens no bucket that it was filling.
        let isUnfinished = all.isEmpty ? record?.hasPendingParts == true : record?.isComplete == false
        unfinished.withLock { $0 = isUnfinished ? record?.command : nil }
        let now = backups.world.latest / Moment.second
        let addedAt = min(record?.addedAt ?? 0, now)
        let wanted = try all.filter(\.takesCopies).map { target -> (Target, Int64) in
            (target, max((try target.lastChange() ?? 0) / Moment.second, addedAt))
        }
        guard !wanted.isEmpty, var name = try backups.archive.namesByTime().last(where: { $0.time < now + 60 }),
            name.kind != .beforeRestore, name.time > addedAt,
            let local = try backups.archive.manifest(of: name)
        else { return }
        let mark = partsMark()
        let since = seen.withLock { seen in
            if seen?.mark != mark { seen = (mark, now) }
            return min(seen?.since ?? now, now)
        }
        var failures: [String] = []
        for (target, changedAt) in wanted where goesOn() {
            func hasPaused(after copied: Newest) -> Bool {
                now - copied.time >= max(Self.minPause, (local.bytes + copied.partsBytes) / Self.bytesPerSecond)
            }
            func lacksParts(_ copied: Newest) -> Bool {
                days() > 0 && hasPaused(after: copied) && copied.lacksParts(mark, since: since, now: now)
            }
            func isDue(after copied: Newest?) -> Bool {
                guard let copied, !lacksParts(copied) else { return true }
                let hasMissedChange = copied.time <= changedAt + 1 && changedAt <= name.time
                return name.time > copied.time
                    && (name.time / 3600 != copied.time / 3600 || hasMissedChange && hasPaused(after: copied))
            }
            do {
                guard try !isForeign(target, record) else {
                    others.append(target.name)
                    continue
                }
                if isDue(after: newest.withLock { $0[target.address] }) {
                    let copied = try readNewest(at: target, before: now + 60)
                    newest.withLock { $0[target.address] = copied }
                    // A part can refer to rows, such as a new project, so those must not be older than it.
                    if copied.map(lacksParts) ?? (days() > 0), name.time <= max(since, copied?.time ?? 0) {
                        // The schedule prunes only when a backup is due, and these can keep it from being due.
                        try backups.archive.prune(days: days(), clock: backups.world.clock)
                        name = try backups.create(.automatic, changeMark: local.changeMark)
                    }
                    if isDue(after: copied) { _ = try copy(name, of: backups, to: target, goesOn: goesOn) }
                }
                failures += newest.withLock { $0[target.address]?.failures } ?? []
            } catch let error as BackupError {
                // A target that cannot even be read has its own finding.
                if (try? target.endpoint.probe()) != nil { failures.append(Self.describe(error, at: target)) }
            }
        }
        guard failures.isEmpty else { throw DatabaseArchive.Failure(description: failures.joined(separator: " ")) }
    }

    private func readNewest(at target: Target, before time: Int64) throws -> Newest? {
        let archive = try OffsiteArchive(target.endpoint)
        let own = try archive.entries().filter { $0.cloud == cloud && $0.name.time < time }
        guard let entry = own.max(by: { $0.name < $1.name }) else { return nil }
        do { return summary(of: try archive.manifest(of: entry), entry.name, at: target) } catch BackupError.damaged {
            return Newest(time: entry.name.time)
        }
    }

    private func summary(of manifest: OffsiteArchive.Manifest, _ name: BackupName, at target: Target) -> Newest {
        let files = manifest.parts ?? []
        return Newest(
            time: name.time, partsMark: manifest.partsMark, partsBytes: files.map(\.bytes).reduce(0, +),
            failures: files.compactMap { file in
                file.failure.map { "The copy at the target \(target.name) lacks its part \(file.name): \($0)" }
            })
    }

    /// Returns why parts are missing from the copy.
    private func copy(_ name: BackupName, of backups: CloudBackups, to target: Target, goesOn: () -> Bool) throws
        -> [String]
    {
        guard let local = try backups.archive.manifest(of: name) else { throw DatabaseArchive.damaged(name) }
        let recoverable = backups.recoverable.map(\.member.name)
        let record = try RecoveryRecord.read(from: backups.archive)
        let predecessors = record?.predecessors ?? []
        let endpoint = target.endpoint
        try endpoint.requireOwner(cloud, target: target.name)
        var manifest = OffsiteArchive.Manifest(
            files: local.files.filter { recoverable.contains($0.name) },
            keys: try keys().mapValues { $0.map { String(decoding: ByteText.hex($0), as: UTF8.self) } },
            target: .init(
                name: target.name, isDefault: target.isDefault, lockSeconds: endpoint.lockSeconds,
                verifySeconds: endpoint.verifySeconds),
            predecessors: predecessors, unstarted: record?.unstarted ?? [])
        let archive = try OffsiteArchive(endpoint)
        let entry = OffsiteArchive.Entry(cloud: cloud, sequence: local.sequence ?? name.time, name: name)
        let place = self.place(target, record)
        // Before the exports, so that a change during them prompts another copy.
        manifest.partsMark = partsMark()
        var files: [PartFile] = []
        for part in parts { files.append(try archive.export(part, into: entry, at: place, goesOn: goesOn)) }
        manifest.parts = files
        manifest.leftOut = local.leftOut
        try archive.write(entry, manifest, now: backups.world.now / Moment.second) { chunkName in
            guard goesOn() else { throw Fault.ending }
            guard let chunk = try backups.archive.chunk(chunkName, of: name, local) else {
                throw DatabaseArchive.damaged(name)
            }
            return chunk
        }
        let copied = summary(of: manifest, name, at: target)
        newest.withLock { $0[target.address] = copied }
        guard days() > 0 else { return copied.failures }
        try endpoint.requireOwner(cloud, target: target.name)
        try archive.prune(of: Set([cloud] + predecessors), days: days(), clock: backups.world.clock)
        for part in parts { try part.pruneObjects(at: place) }
        return copied.failures
    }
}
