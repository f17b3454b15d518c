import Daemon
package import PlatformKit
package import SQL

/// Backs the services' databases up into the store, and restores them while the cloud is running.
package struct CloudBackups: Sendable {
    /// One service's database.
    package struct Service: Sendable {
        package let member: DatabaseSet.Member
        package let name, path: String
        package let tables: ServiceTables
        /// Runs last when rows have gone back in time and nobody knows all that has happened since.
        package var afterLoss: ServiceTables.Step = { _, _ in }

        /// `path` is as `Database` takes it.
        package init(_ name: String, path: String, _ tables: ServiceTables) {
            member = DatabaseSet.Member(name: name, path: path, migrations: tables.migrations)
            self.name = name
            self.path = path
            self.tables = tables
        }
    }

    /// What a restore has done, or would do.
    package struct Report: Sendable {
        package var entries: [Restoration.Entry] = []
        package var changes: [RestoreChange] = []
        package var revocations: [Restoration.Revocation] = []
        /// Has the rows as they were just before; `nil` if there were none.
        package var previous: BackupName?
        /// The backup that stood in for an empty or outdated database.
        package var standIn: BackupName?
    }

    /// The databases have gone back in time.
    package struct Outdated: Error, CustomStringConvertible {
        package let description = "the database is older than its newest backup, and has yet to catch up"
    }

    package let archive: DatabaseArchive
    package let services: [Service]
    let sequence: DatabaseSequence?
    package let scratch: String
    package let world: World

    /// - Parameters:
    ///   - services: each before those that it uses, so that the identity service is the last.
    ///   - scratch: a directory with room for three copies of the databases.
    package init(
        services: [Service], sequence: DatabaseSequence? = nil, archive: DatabaseArchive, scratch: String, world: World
    ) {
        self.services = services
        self.sequence = sequence
        self.archive = archive
        self.scratch = scratch
        self.world = world
    }

    private var databases: DatabaseSet { DatabaseSet(services.map(\.member)) }

    /// Takes a backup. Nothing waits for it. Outdated databases get none that would become the newest.
    @discardableResult
    package func create(_ kind: BackupName.Kind, changeMark: String = "") throws -> BackupName {
        try ScratchFolder.use(scratch) { folder in
            let isRecorded = kind != .beforeRestore && sequence?.isOnly == true
            let required = try isRecorded ? archive.history().required : nil
            if let required, try recordedSequence() < required { throw Outdated() }
            let (copy, began) = (try folder.part("present"), world.monotonic.nanoseconds)
            try databases.copy(to: copy)
            let milliseconds = Int64((world.monotonic.nanoseconds - began) / 1_000_000)
            return try store(copy, as: kind, changeMark: changeMark, milliseconds: milliseconds, required: required)
        }
    }

    /// Replaces the rows with those of a backup, merged with the present ones. Writes wait meanwhile.
    ///
    /// - Parameter isEmpty: whether the databases have lost everything. The newest backup then stands in for them, as it
    ///   does if they are older. It is asked while writes wait, because a node may be catching up.
    package func restore(
        _ name: BackupName, isEmpty: @autoclosure @escaping () throws -> Bool, isDryRun: Bool,
        liftsRevocations: Bool = false
    ) throws -> Report {
        try ScratchFolder.use(scratch) { folder in
            let (restored, present) = (try folder.part("restored"), try folder.part("present"))
            try archive.read(name, to: restored)
            let history = try archive.history()
            var report = Report()
            func prepare() throws -> (directory: String, unchanged: [String: Set<String>])? {
                let isLost = try isEmpty()
                if !isLost, !isDryRun {
                    report.previous = try store(present, as: .beforeRestore, changeMark: "", milliseconds: 0)
                }
                let newer =
                    try isLost
                    ? Array(history.entries.map(\.name).prefix { $0 != name }) + [name]
                    : history.newer(than: recordedSequence())
                let standIn = try readNewest(of: newer, to: "newer", in: folder)
                guard standIn != nil || !isLost else { throw DatabaseArchive.damaged(name) }
                if isDryRun, standIn == nil { try databases.copy(to: present) }
                let restoration = Restoration(now: world.now)
                restoration.isPresentLive = standIn == nil
                restoration.liftsRevocations = liftsRevocations
                let unchanged = try merge(restored, with: standIn?.directory ?? present, restoration, &report.changes)
                report.standIn = standIn?.name
                report.entries = restoration.entries
                report.revocations = restoration.revocations
                return (restored, standIn == nil ? unchanged : [:])
            }
            if isDryRun {
                _ = try prepare()
            } else {
                let number = nextSequence(after: history.entries.first?.sequence ?? 0)
                try replace(copyingTo: present, recording: number, prepare)
            }
            return report
        }
    }

    /// As `DatabaseSet.replace`, and raises the sequence with it, so that the new rows count as up to date.
    func replace(
        copyingTo present: String, recording number: Int64,
        _ prepare: () throws -> (directory: String, unchanged: [String: Set<String>])?
    ) throws {
        guard let sequence, try sequence.isInUse() else { return try databases.replace(copyingTo: present, prepare) }
        // Of files, it is committed last.
        try DatabaseSet(services.map(\.member) + [sequence.member]).replace(copyingTo: present) {
            guard let prepared = try prepare() else { return nil }
            try sequence.copy(in: prepared.directory).raise(to: max(number, sequence.read()))
            return prepared
        }
    }

    /// 0 if the databases have none.
    func recordedSequence() throws -> Int64 { try sequence?.read() ?? 0 }

    func nextSequence(after last: Int64) -> Int64 { max(world.clock.earliestSeconds, last + 1) }

    /// Writes the first of these backups that is not damaged to a part of the folder.
    func readNewest(of names: [BackupName], to part: String, in folder: ScratchFolder) throws
        -> (name: BackupName, directory: String)?
    {
        for name in names {
            let directory = try folder.part(part)
            do { try archive.read(name, to: directory) } catch is DatabaseArchive.Failure { continue }
            return (name, directory)
        }
        return nil
    }

    /// One for each service.
    func open(_ restored: String, with present: String) throws -> [TableMerge] {
        try services.map(\.member).map {
            try TableMerge(backup: $0.file(in: restored), present: $0.file(in: present), migrations: $0.migrations)
        }
    }

    func merge(_ restored: String, with present: String, _ restoration: Restoration, _ changes: inout [RestoreChange])
        throws -> [String: Set<String>]
    {
        let merges = try open(restored, with: present)
        for (service, merge) in zip(services, merges) {
            try service.tables.revocations(merge, restoration)
            try service.tables.prepare(merge, restoration)
        }
        var unchanged: [String: Set<String>] = [:]
        for (service, merge) in zip(services, merges) {
            try service.tables.merge(merge, restoration)
            if !restoration.isPresentLive { try service.afterLoss(merge, restoration) }
            unchanged[service.member.name] = try merge.finish()
            changes += try RestoreChange.all(in: merge)
        }
        return unchanged
    }

    /// - Parameter required: if set, the databases record the backup, and must have at least this sequence.
    func store(
        _ copy: String, as kind: BackupName.Kind, changeMark: String, milliseconds: Int64, required: Int64? = nil
    ) throws -> BackupName {
        // A later name than every other, also where clocks differ by a little: the newest stands in for a lost database.
        let (now, entries) = (world.latest / 1_000_000, try archive.entries())
        var time = max(now, entries.map(\.name.time).filter { $0 < now + 60 }.max().map { $0 + 1 } ?? now)
        let leftOut = try kind == .beforeRestore ? nil : self.leftOut(in: copy)
        let number = nextSequence(after: max(entries.last?.sequence ?? 0, try recordedSequence()))
        if let required, try sequence?.raise(to: number, ifAtLeast: required) == false { throw Outdated() }
        while true {
            let name = BackupName(time: time, kind: kind)
            let manifest = DatabaseArchive.Manifest(
                attempt: world.newID(), changeMark: changeMark, milliseconds: milliseconds, sequence: number,
                isRecorded: required == nil ? nil : true, leftOut: leftOut)
            if try archive.write(name, files: services.map(\.member.name), in: copy, manifest) { return name }
            time += 1
        }
    }
}
