import Daemon
import Glibc
import NIOCore
import PlatformKit
import SQL
import TestDatabases
import Testing
import VirtualDisk

@testable import CloudBackups

@Suite final class RestoreTests {
    private static let migrations = [
        """
        CREATE TABLE node (id TEXT PRIMARY KEY, parent_id TEXT REFERENCES node (id), picture BLOB);
        CREATE TABLE leaf (id TEXT PRIMARY KEY, node_id TEXT NOT NULL REFERENCES node (id));
        """
    ]

    private struct Refusal: Error {}

    private let place = TestDatabase()
    private let store = MemoryDiskStore()
    private let database: Database
    private var scratch: String { "/tmp/\(place.name)" }

    init() throws {
        database = try Database(path: place.path, migrations: Self.migrations)
        try database.write { rows in
            try rows.run("INSERT INTO node VALUES ('child', NULL, ?), ('root', NULL, NULL)", [.blob([0, 255])])
            try rows.run("UPDATE node SET parent_id = 'root' WHERE id = 'child'")
        }
    }

    deinit { rmdir(scratch) }

    private func backups(
        _ migrations: [String] = migrations, clock: WallClock = .system,
        merge: @escaping ServiceTables.Step = { _, _ in }
    ) -> CloudBackups {
        let service = CloudBackups.Service(
            place.name, path: place.path, ServiceTables(migrations: migrations, merge: merge))
        return CloudBackups(
            services: [service], archive: DatabaseArchive(store: store), scratch: scratch, world: .system(clock: clock))
    }

    private func ids(_ table: String) throws -> [String] {
        try database.read { try $0.rows("SELECT id FROM \(table) ORDER BY id").compactMap { $0.text("id") } }
    }

    private func change() throws {
        try database.write { rows in
            try rows.run("DELETE FROM node WHERE id = 'child'")
            try rows.run("INSERT INTO node VALUES ('needed', 'root', NULL), ('unused', NULL, NULL)")
            try rows.run("INSERT INTO leaf VALUES ('leaf', 'needed')")
        }
    }

    @Test func whatStaysKeepsWhatItRefersTo() throws {
        let backups = backups { merge, _ in try merge.unite("leaf") }
        let name = try backups.create(.manual)
        try change()
        let previous = try #require(try backups.restore(name, isEmpty: false, isDryRun: false).previous)
        #expect(try ids("node") == ["child", "needed", "root"])
        #expect(
            try database.read { try $0.row("SELECT picture FROM node WHERE id = 'child'")?["picture"] }
                == .blob([0, 255]))
        _ = try backups.restore(previous, isEmpty: false, isDryRun: false)
        #expect(try ids("node") == ["needed", "root", "unused"])
    }

    @Test func aBackupOfAnEarlierReleaseIsMigrated() throws {
        let name = try backups().create(.manual)
        try change()
        let later = Self.migrations + ["ALTER TABLE node ADD COLUMN size INTEGER NOT NULL DEFAULT 7;"]
        _ = try backups(later).restore(name, isEmpty: false, isDryRun: false)
        #expect(try database.read { try $0.row("SELECT size FROM node WHERE id = 'child'")?.integer("size") } == 7)
    }

    @Test func aFailureChangesNothing() throws {
        let name = try backups().create(.manual)
        try change()
        #expect(throws: Refusal.self) {
            try self.backups { _, _ in throw Refusal() }.restore(name, isEmpty: false, isDryRun: false)
        }
        let chunk = try #require(try store.list(prefix: "chunks/\(name)/", after: "", limit: 1).first).name
        try store.delete([chunk])
        _ = try store.put(chunk, ByteBuffer(bytes: [1, 0, 42]), if: .absent)
        let failure = #expect(throws: DatabaseArchive.Failure.self) {
            try self.backups().restore(name, isEmpty: false, isDryRun: false)
        }
        #expect(failure?.description.contains("is damaged") == true)
        #expect(try ids("node") == ["needed", "root", "unused"])
        try database.write { try $0.run("DELETE FROM leaf") }
    }

    @Test func aDamagedNewestBackupDoesNotKeepALostDatabaseFromBeingRestored() throws {
        let backups = backups()
        let names = try (0..<3).map { _ in try backups.create(.manual) }
        try store.delete(store.list(prefix: "chunks/\(names[2])/", after: "", limit: 1).map(\.name))
        try database.write { try $0.run("DELETE FROM node") }
        #expect(try backups.restore(names[0], isEmpty: true, isDryRun: false).standIn == names[1])
        #expect(try ids("node") == ["child", "root"])
    }

    @Test func aClockThatIsAYearAheadDeletesNothingAndLeavesTheOrder() throws {
        let system = WallClock.system
        let ahead: @Sendable () -> UInt64 = { system.ticks + 365 * UInt64(ClockTrust.day) }
        let wrong = WallClock(ahead, earliest: { system.ticks }, latest: ahead)
        var names = try (0..<5).map { _ in try backups().create(.manual) }
        try backups().archive.prune(days: 1, clock: wrong)
        names.append(try backups(clock: wrong).create(.manual))
        names.append(try backups().create(.manual))
        #expect(try backups().archive.names() == names)
    }

    @Test func pruningLeavesOnlyTheChunksOfBackups() throws {
        let backups = backups()
        let names = try (0..<5).map { _ in try backups.create(.manual) }
        _ = try store.put("chunks/\(BackupName(time: 0, kind: .automatic))/interrupted/a-0", ByteBuffer(), if: .absent)
        try backups.archive.prune(
            days: 1, clock: WallClock { UInt64(names[0].time + 2 * 86_400) * WallClock.ticksPerSecond })
        #expect(try backups.archive.names() == Array(names.suffix(3)))
        #expect(try store.list(prefix: "chunks/", after: "", limit: 100).count == 3)
    }
}
