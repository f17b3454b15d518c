import Daemon
import Glibc
package import PlatformKit
import SQL

/// Brings databases that are missing, or older than their backups, up to date before the services open them.
///
/// Every step can be interrupted and repeated, and nodes that share a server can run it at the same time.
package struct CatchUp {
    /// What has been taken from the store.
    package struct Outcome: Sendable {
        package let backup: BackupName
        /// Newer backups that are damaged.
        package let skipped: [BackupName]
        /// Has the outdated rows; `nil` if there were none.
        package var previous: BackupName?
        /// The services that were lost, if the others were not.
        package var services: [String] = []
    }

    /// See `Restoration.hasLostGuests`.
    package var hasLostGuests = false
    private let backups: CloudBackups
    private let history: BackupHistory

    /// Throws if the store does not respond.
    package init(_ backups: CloudBackups) throws {
        self.backups = backups
        history = try backups.archive.history()
    }

    /// For a store that has no backups, or that the operator has given up.
    package init(withoutArchive backups: CloudBackups) {
        self.backups = backups
        history = BackupHistory(entries: [])
    }

    package var hasBackups: Bool { !history.entries.isEmpty }

    /// Whether the newest backup has databases of services that this program lacks.
    package var hasUnknownServices: Bool { !Set(newestServices).isSubset(of: backups.services.map(\.name)) }

    /// A damaged manifest names none.
    private var newestServices: [String] { history.entries.first { !$0.services.isEmpty }?.services ?? [] }

    /// Whether a release up to 0.11 has taken a backup well after this time, in seconds since 1970.
    package func hasEarlierReleaseRun(since time: Int64) -> Bool {
        history.entries.contains { !$0.isRecorded && !$0.services.isEmpty && $0.sequence > time + 60 }
    }

    /// Returns `nil` if the databases are up to date. Throws a `DatabaseArchive.Failure` if no newer backup is readable.
    ///
    /// - Parameters:
    ///   - copiedAt: when the file was made that the databases come from, in seconds since 1970.
    ///   - keptTables: by service, those that describe the database itself and stay.
    ///   - isEmpty: whether the databases have no cloud.
    package func run(
        copiedAt: Int64? = nil, keptTables: [String: Set<String>] = [:], isEmpty: @escaping () throws -> Bool
    ) throws -> Outcome? {
        guard let newest = history.entries.first else { return nil }
        func newer() throws -> [BackupName] { try history.newer(than: backups.recordedSequence(), copiedAt: copiedAt) }
        func candidates() throws -> [BackupName] { try isEmpty() ? history.entries.map(\.name) : newer() }

        let lost = try missingServices()
        let known = newestServices
        let expected = lost.filter { known.contains($0.member.name) }
        var outcome: Outcome?
        if !expected.isEmpty, expected.count < known.count, try newer().isEmpty {
            outcome = try recreate(expected)
        }
        guard case let wanted = try candidates(), !wanted.isEmpty else { return outcome }
        let hasRows = try lost.count < backups.services.count && !(isEmpty() && backups.recordedSequence() == 0)
        return try ScratchFolder.use(backups.scratch) { folder in
            // Before the lock, for which other nodes wait only ten seconds.
            let (restored, prepared) = try prepare(from: wanted, in: folder)
            var result = prepared
            let present = try folder.part("present")
            var isNeeded = false
            try backups.replace(copyingTo: present, recording: nextSequence) {
                isNeeded = try !candidates().isEmpty
                guard isNeeded else { return nil }
                if hasRows { result.previous = try keepOutdatedRows(present, behind: newest.name) }
                return (restored, keptTables)
            }
            return isNeeded ? result : outcome
        }
    }

    /// Makes the databases count as up to date, as an operator has asked, but keeps what has been revoked since.
    ///
    /// - Parameters:
    ///   - replaced: the directory with the SQLite files that they have replaced, if those have changed since `copiedAt`.
    ///   - copiedAt: when the file was made that they come from, in seconds since 1970.
    package func rollBack(replacing replaced: String?, copiedAt: Int64, liftsRevocations: Bool) throws
        -> [Restoration.Revocation]
    {
        try ScratchFolder.use(backups.scratch) { folder in
            let newer = try history.newer(than: backups.recordedSequence(), copiedAt: copiedAt)
            if let replaced {
                // They may be what is damaged.
                do {
                    if let copy = try copyIfCurrent(replaced, to: folder.part("newer")) {
                        return try accept(revokedIn: copy, lifts: liftsRevocations, folder)
                    }
                } catch let failure as SQLFailure where failure.kind == .other {}
            }
            guard !newer.isEmpty else { return try accept(revokedIn: nil, lifts: liftsRevocations, folder) }
            let copy = try readNewest(of: newer, to: "newer", in: folder).directory
            return try accept(revokedIn: copy, lifts: liftsRevocations, folder)
        }
    }

    /// Makes the databases count as up to date, although nobody knows what has happened since they were written.
    package func accept() throws {
        _ = try ScratchFolder.use(backups.scratch) { try accept(revokedIn: nil, lifts: false, $0) }
    }

    /// Makes a new cloud count as newer than the backups of the one that the operator has given up.
    package func startAnew() throws {
        guard let sequence = backups.sequence, try sequence.isInUse() else { return }
        try sequence.raise(to: nextSequence)
    }

    private var nextSequence: Int64 { backups.nextSequence(after: history.entries.first?.sequence ?? 0) }

    private func accept(revokedIn newer: String?, lifts: Bool, _ folder: ScratchFolder) throws
        -> [Restoration.Revocation]
    {
        let (own, other) = (try folder.part("restored"), try newer ?? folder.part("newer"))
        let restoration = Restoration(now: backups.world.latest)
        restoration.liftsRevocations = lifts
        try backups.replace(copyingTo: own, recording: nextSequence) {
            for (service, merge) in zip(backups.services, try backups.open(own, with: other)) {
                if newer != nil { try service.tables.revocations(merge, restoration) }
                try service.afterLoss(merge, restoration)
                _ = try merge.finish()
            }
            return (own, [:])
        }
        return restoration.revocations
    }

    private func copyIfCurrent(_ directory: String, to copy: String) throws -> String? {
        let sequence = try backups.sequence?.copy(in: directory).read() ?? 0
        guard history.newer(than: sequence).isEmpty else { return nil }
        for member in backups.services.map(\.member) {
            try DatabaseBackup.snapshot(member.file(in: directory), to: member.file(in: copy))
        }
        return copy
    }

    private func missingServices() throws -> [CloudBackups.Service] {
        guard let path = backups.services.first?.path, DatabaseSequence.isOnServer(path) else {
            return backups.services.filter { !DatabaseSequence.isFile($0.path) }
        }
        let schemas = try DatabaseBackup.serviceSchemas(at: path)
        return backups.services.filter { !schemas.contains($0.member.name) }
    }

    /// Each appears whole or not at all, since an empty one would pass for up to date.
    private func recreate(_ services: [CloudBackups.Service]) throws -> Outcome {
        try ScratchFolder.use(backups.scratch) { folder in
            let (restored, prepared) = try prepare(from: history.entries.map(\.name), in: folder)
            var outcome = prepared
            for service in services {
                let file = service.member.file(in: restored)
                outcome.services.append(service.member.name)
                guard !DatabaseSequence.isOnServer(service.path) else {
                    try Database.move(from: file, to: service.path, migrations: service.member.migrations)
                    continue
                }
                let draft = service.path + ".new"
                unlink(draft)
                try DatabaseBackup.snapshot(file, to: draft)
                for suffix in ["-wal", "-shm", "-journal"] { unlink(service.path + suffix) }
                guard rename(draft, service.path) == 0 else {
                    throw FileError(operation: "rename", path: service.path, code: errno)
                }
            }
            return outcome
        }
    }

    /// The rows of the newest readable backup, as the services need them after a loss.
    private func prepare(from names: [BackupName], in folder: ScratchFolder) throws -> (String, Outcome) {
        let (name, restored) = try readNewest(of: names, to: "restored", in: folder)
        let standIn = try folder.part("newer")
        try backups.archive.read(name, to: standIn)
        let restoration = Restoration(now: backups.world.latest)
        restoration.isPresentLive = false
        restoration.hasLostGuests = hasLostGuests
        var changes: [RestoreChange] = []
        _ = try backups.merge(restored, with: standIn, restoration, &changes)
        return (restored, Outcome(backup: name, skipped: Array(names.prefix { $0 != name })))
    }

    private func readNewest(of names: [BackupName], to part: String, in folder: ScratchFolder) throws
        -> (name: BackupName, directory: String)
    {
        guard let found = try backups.readNewest(of: names, to: part, in: folder) else {
            let list = Finding.list(names.map(\.description))
            throw DatabaseArchive.Failure(description: "its newer backups are damaged or of a later version: \(list)")
        }
        return found
    }

    /// Only once, however often the attempt is repeated. After an interruption the rows may be partly replaced.
    private func keepOutdatedRows(_ copy: String, behind newest: BackupName) throws -> BackupName {
        let mark = "\(try backups.recordedSequence()) behind \(newest)"
        if let last = try backups.archive.names().last, (try? backups.archive.manifest(of: last))?.changeMark == mark {
            return last
        }
        return try backups.store(copy, as: .beforeRestore, changeMark: mark, milliseconds: 0)
    }
}
