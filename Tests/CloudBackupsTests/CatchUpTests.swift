import Daemon
import Glibc
import NIOCore
import PlatformKit
import SQL
import Synchronization
import TestDatabases
import Testing
import VirtualDisk

@testable import CloudBackups

@Suite final class CatchUpTests {
    private static let migrations = ["CREATE TABLE person (id TEXT PRIMARY KEY, name TEXT, enabled INTEGER NOT NULL);"]

    private let place = TestDatabase()
    private let sequencePlace = TestDatabase()
    private let store = MemoryDiskStore()
    private let database: Database
    private var scratch: String { "/tmp/\(place.name)" }

    init() throws {
        database = try Database(path: place.path, migrations: Self.migrations)
        try run("INSERT INTO person VALUES ('ann', 'Ann', 1)")
    }

    deinit { rmdir(scratch) }

    private func backups(isOnly: Bool = true, beside other: TestDatabase? = nil) -> CloudBackups {
        let tables = ServiceTables(migrations: Self.migrations) { _, _ in }.keeping { merge, restoration in
            let rule = RevocationRule.changed("disabled", in: "person", ["enabled"], where: "new.enabled = 0")
            try restoration.apply([rule], in: merge)
        }
        let places = [place] + [other].compactMap { $0 }
        return CloudBackups(
            services: places.map { CloudBackups.Service($0.name, path: $0.path, tables) },
            sequence: DatabaseSequence(sequencePlace.name, path: sequencePlace.path, isOnly: isOnly),
            archive: DatabaseArchive(store: store), scratch: scratch, world: .system(clock: .system))
    }

    private func run(_ statement: String) throws { try database.write { try $0.run(statement) } }

    /// The ids of those who are enabled.
    private func enabled(in other: Database? = nil) throws -> [String] {
        try (other ?? database).read { rows in
            try rows.rows("SELECT id FROM person WHERE enabled = 1 ORDER BY id").compactMap { $0.text("id") }
        }
    }

    private func catchUp(_ given: CloudBackups? = nil, copiedAt: Int64? = nil) throws -> CatchUp.Outcome? {
        try CatchUp(given ?? backups()).run(copiedAt: copiedAt) { [database] in
            try database.read { try $0.row("SELECT 1 FROM person") == nil }
        }
    }

    private func damage(_ name: BackupName) throws {
        try store.delete(store.list(prefix: "chunks/\(name)/", after: "", limit: 1).map(\.name))
    }

    /// Takes a backup, replaces Ann with Bob, takes another, and returns the database to the first.
    private func goBackInTime() throws -> (old: BackupName, new: BackupName) {
        let old = try backups().create(.manual)
        let number = try backups().recordedSequence()
        try run("UPDATE person SET enabled = 0")
        try run("INSERT INTO person VALUES ('bob', 'Bob', 1)")
        let new = try backups().create(.manual)
        try run("DELETE FROM person WHERE id = 'bob'")
        try run("UPDATE person SET enabled = 1")
        try Database(path: sequencePlace.path, migrations: DatabaseSequence.migrations).write {
            try $0.run("UPDATE newest_backup SET number = ?", [.integer(number)])
        }
        return (old, new)
    }

    @Test func aDatabaseThatIsUpToDateStays() throws {
        try backups().create(.automatic)
        try run("INSERT INTO person VALUES ('bob', 'Bob', 1)")
        #expect(try catchUp() == nil)
        #expect(try enabled() == ["ann", "bob"])
    }

    @Test func anOutdatedDatabaseTakesNoBackupAndCatchesUpOnce() throws {
        let hasFallen = try #require(try backups().sequence?.watch())
        let names = try goBackInTime()
        #expect(throws: CloudBackups.Outdated.self) { try self.backups().create(.automatic) }
        let outcome = try #require(try catchUp())
        #expect(outcome.backup == names.new)
        #expect(try enabled() == ["bob"])
        #expect(try catchUp() == nil)
        try backups().create(.automatic)
        #expect(try !hasFallen())

        let previous = try #require(outcome.previous)
        _ = try backups().restore(previous, isEmpty: false, isDryRun: false, liftsRevocations: true)
        #expect(try enabled() == ["ann"])
        _ = try goBackInTime()
        try Database(path: sequencePlace.path, migrations: DatabaseSequence.migrations).write {
            try $0.run("UPDATE newest_backup SET number = 1")
        }
        #expect(try hasFallen())
    }

    @Test func theScheduleAsksForTheCatchUp() throws {
        _ = try goBackInTime()
        let backups = self.backups()
        let ticks = Atomic<UInt64>(0)
        let requests = Atomic(0)
        let monotonic = MonotonicClock { ticks.add(60_000_000_000, ordering: .relaxed).newValue }
        let world = World(clock: .system, monotonic: monotonic, executor: World.system().executor) { 1 }
        let schedule = BackupSchedule(
            world: world, days: { 7 }, changeMark: { "" }, backups: { backups },
            onOutdated: { requests.add(1, ordering: .relaxed) })
        try schedule.run()
        _ = try catchUp()
        try schedule.run()
        let count = requests.load(ordering: .relaxed)
        #expect(count == 1)
        #expect(try backups.archive.names().count { $0.kind == .automatic } == 1)
    }

    @Test func aChangeIsBackedUpRightAfterAStartAndAtAStop() throws {
        let backups = self.backups()
        let mark = Mutex("first")
        let readMark: @Sendable () -> String = { mark.withLock { $0 } }
        let world = World(clock: .system, monotonic: MonotonicClock { 0 }, executor: World.system().executor) { 1 }
        func start() -> BackupSchedule {
            BackupSchedule(
                world: world, days: { 7 }, changeMark: readMark, backups: { backups }, onOutdated: {})
        }
        func marks() throws -> [String?] {
            try backups.archive.names().map { try backups.archive.manifest(of: $0)?.changeMark }
        }
        let idle = start()
        try idle.run()
        idle.noteStop()
        try idle.finish()
        #expect(try marks().isEmpty)

        let schedule = start()
        mark.withLock { $0 = "second" }
        try schedule.run()
        // Also a change that only undoes the one before.
        mark.withLock { $0 = "first" }
        try schedule.finish()
        #expect(try marks() == ["second"], "the node does not stop yet")
        schedule.noteStop()
        try schedule.finish()
        #expect(try marks() == ["second", "first"])
    }

    @Test func theBackupsOfASeparateDatabaseOutdateNoOther() throws {
        try backups().create(.manual)
        let number = try backups().recordedSequence()
        try backups(isOnly: false).create(.manual)
        #expect(try backups().archive.history().required == number)
    }

    @Test func anEmptyDatabasePassesOverADamagedBackup() throws {
        let names = try goBackInTime()
        try damage(names.new)
        try run("DELETE FROM person")
        let outcome = try #require(try catchUp())
        #expect(outcome.backup == names.old && outcome.skipped == [names.new])
        #expect(try enabled() == ["ann"])
        #expect(try catchUp() == nil)
    }

    @Test func withoutAReadableBackupTheOperatorDecides() throws {
        try damage(goBackInTime().new)
        #expect(throws: DatabaseArchive.Failure.self) { try self.catchUp() }
        try CatchUp(backups()).accept()
        #expect(try catchUp() == nil)
        #expect(try enabled() == ["ann"])
    }

    @Test(arguments: [false, true]) func aRestoreIntoAnOutdatedDatabaseKnowsTheRevocations(lifts: Bool) throws {
        let names = try goBackInTime()
        let report = try backups().restore(names.old, isEmpty: false, isDryRun: false, liftsRevocations: lifts)
        #expect(report.standIn == names.new)
        #expect(report.revocations.map(\.outcome) == [lifts ? .lifted : .kept])
        #expect(try enabled() == (lifts ? ["ann"] : []))
        #expect(try catchUp() == nil)
    }

    @Test func aRollbackCountsAsNewAndKeepsRevocations() throws {
        _ = try goBackInTime()
        let revocations = try CatchUp(backups()).rollBack(replacing: nil, copiedAt: 0, liftsRevocations: false)
        #expect(revocations.map(\.id) == ["ann"])
        #expect(try enabled().isEmpty)
        #expect(try catchUp() == nil)
    }

    @Test func withoutASequenceOnlyTheTimeOfAFileTells() throws {
        let backups = backups(isOnly: false)
        let name = try backups.create(.manual)
        try run("UPDATE person SET enabled = 0")
        #expect(try backups.sequence?.isInUse() == false)
        #expect(try catchUp(backups) == nil)
        #expect(try catchUp(backups, copiedAt: name.time + 3600) == nil)
        #expect(try catchUp(backups, copiedAt: name.time - 3600)?.backup == name)
        #expect(try enabled() == ["ann"])
    }

    @Test(.enabled(if: TestDatabase.server == nil)) func oneLostFileLeavesTheOthersAlone() throws {
        let other = TestDatabase()
        try Database(path: other.path, migrations: Self.migrations).write {
            try $0.run("INSERT INTO person VALUES ('cat', 'Cat', 1)")
        }
        try backups(beside: other).create(.manual)
        let damaged = try backups(beside: other).create(.manual)
        try store.delete(["backups/\(damaged)"])
        _ = try store.put("backups/\(damaged)", ByteBuffer(string: "damaged"), if: .absent)
        try run("INSERT INTO person VALUES ('bob', 'Bob', 1)")
        unlink(other.path)
        #expect(try catchUp(backups(beside: other))?.services == [other.name])
        #expect(try enabled(in: Database(path: other.path, migrations: Self.migrations)) == ["cat"])
        #expect(try enabled() == ["ann", "bob"])
    }

    @Test func theChangeMarkFollowsTheRowsAndNotTheirOrder() throws {
        func mark() throws -> String {
            try database.changeMark()
        }
        try run("INSERT INTO person VALUES ('bob', 'Bob', 1)")
        let before = try mark()
        try run("DELETE FROM person WHERE id = 'ann'")
        #expect(try mark() != before)
        try run("INSERT INTO person VALUES ('ann', 'Ann', 1)")
        #expect(try mark() == before)
    }
}
