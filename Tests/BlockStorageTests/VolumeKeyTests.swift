import Glibc
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestDatabases
import Testing

@testable import BlockStorage

final class VolumeKeyTests {
    private let place = TestDatabase()
    private let database: Database
    private let all = Set(VolumeKey.holders.map { "\($0.table)_\($0.column)" })

    init() throws { database = try Database(path: place.path, migrations: Schema.migrations) }

    private static func disk(_ key: String?) -> Disk { Disk(id: "disk", backend: Backend(driver: .store), keyID: key) }

    /// Gives each column a row, with a key that has the column's name.
    private func addRows() throws {
        func archive(_ key: String) -> ArchiveLocation {
            ArchiveLocation(target: nil, policy: 0, project: "p", keyID: key)
        }
        try database.write { rows in
            var volume = Volume(
                id: VolumeID("v"), projectID: "p", userID: "u", size: 1, status: .available,
                typeID: VolumeType.defaultID, createdAt: 0)
            volume.disk = Self.disk("volume_disk")
            try volume.insert(in: rows)
            try Snapshot(
                id: SnapshotID("s"), projectID: "p", userID: "u", volumeID: volume.id, typeID: volume.typeID, size: 1,
                metadata: [:], bootable: false, imageMetadata: [:], disk: Self.disk("snapshot_disk"), createdAt: 0
            ).insert(in: rows)
            try rows.run(
                """
                INSERT INTO backup (
                    id, project_id, user_id, volume_id, size, status, archive, object_count, percent, metadata,
                    data_timestamp, created_at)
                VALUES ('b', 'p', 'u', 'v', 1, 'available', ?, 0, 0, '{}', 0, 0)
                """, [.text(archive("backup_archive").stored.text)])
            let part = RestorePoint.Part(
                id: BackupID("part"), volumeID: volume.id, size: 1, typeID: volume.typeID, bootable: false,
                imageMetadata: ["key_id": (0..<3000).map { String($0) }.joined(), "odd": "\0 \\u0000 '"],
                snapshot: Self.disk("restore_point_parts"), origin: Self.disk("restore_point_parts"))
            try RestorePoint(
                id: RestorePointID("r"), projectID: "p", userID: "u", kind: .backup, serverID: ServerID("server"),
                serverName: "server", server: [:], parts: [part], size: 1, archive: archive("restore_point_archive"),
                createdAt: 0
            ).insert(in: rows)
            try rows.run(
                "INSERT INTO workflow (id, input, attempts) VALUES ('w', ?, 0)",
                [.text(VolumeSource.snapshot(Self.disk("workflow_input")).stored.text)])
            var item = TrashItem(
                id: TrashItemID("t"), kind: .volume, projectID: "p", resourceID: "v", name: nil, userID: "u", .system())
            var contents = TrashedDisks()
            contents.volumes = [volume]
            contents.volumes[0].disk = Self.disk("trash_contents")
            contents.save(in: &item)
            try item.insert(in: rows)
            for key in all { try VolumeKey(id: key, for: volume).insert(in: rows) }
        }
    }

    private func run(_ statement: String, _ values: SQLValue...) throws {
        try database.write { try $0.run(statement, values) }
    }

    private func unused() throws -> Set<String> { try database.read(VolumeKey.unused) }

    @Test func aKeyIsUnusedOnceItsLastRowIsGone() throws {
        try addRows()
        #expect(try unused() == [])
        var gone: Set<String> = []
        for table in ["trash", "workflow", "restore_point", "backup", "snapshot", "volume"] {
            try run("DELETE FROM \(table)")
            gone.formUnion(all.filter { $0.hasPrefix(table) })
            #expect(try unused() == gone)
        }
    }

    @Test func aKeyIsUnusedOnceItsRowNamesAnother() throws {
        try addRows()
        try run("UPDATE volume SET disk = ?", .text(Self.disk("snapshot_disk").stored.text))
        try run("UPDATE snapshot SET disk = ?", .text(Self.disk(nil).stored.text))
        try run("UPDATE restore_point SET archive = NULL")
        try run("INSERT OR REPLACE INTO workflow (id, input, attempts) VALUES ('w', '{}', 0)")
        #expect(try unused() == ["volume_disk", "restore_point_archive", "workflow_input"])
    }

    @Test func aRenamedFieldOrAMalformedRowReleasesNoKey() throws {
        try addRows()
        try run("UPDATE volume SET disk = ?", #"{"secret": "volume_disk"}"#)
        #expect(try unused() == [])
        try run("UPDATE volume SET disk = ?", #"{"key_id": "volume_d"#)
        let fault = #expect(throws: Fault.self) { try self.unused() }
        #expect(fault?.message.contains("volume v has a malformed disk") == true)
    }

    @Test func aPurgeSeesTheKeysOfOtherProjects() throws {
        try addRows()
        let used = try database.read { try VolumeKey.uses(besides: "other", in: $0).map(\.used) }
        #expect(used == ["volume_disk", "snapshot_disk", "backup_archive", "trash_contents"])
    }

    @Test(arguments: ["backup_archive", "restore_point_archive", "restore_point_parts", "trash_contents"])
    func aVolumeIsNotTransferredWhileABackupNeedsItsKey(key: String) throws {
        try addRows()
        func transferable() throws -> Set<String> {
            let volume = try #require(try database.read { try Volume.find(VolumeID("v"), in: $0) })
            return try database.read { try VolumeKey.transferable(with: volume, in: $0) }
        }
        #expect(try transferable() == ["volume_disk", "snapshot_disk"])
        try run("UPDATE snapshot SET disk = ?", .text(Self.disk(key).stored.text))
        let fault = #expect(throws: Fault.self) { try transferable() }
        #expect(fault?.status == 400)
    }

    /// `test_released_backups.py` has the real ones, on SQLite.
    @Test(.enabled(if: TestDatabase.server != nil)) func theTriggersOfRelease1AreDroppedFromPostgreSQL() throws {
        let name = "key_reference_volume_disk"
        try run("CREATE TABLE key_reference (key_id TEXT)")
        try run("CREATE FUNCTION key_ids(document text) RETURNS text LANGUAGE sql AS 'SELECT document'")
        try run("CREATE FUNCTION \(name)() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE EXCEPTION ''ran''; END'")
        try run("CREATE TRIGGER \(name) AFTER INSERT ON volume FOR EACH ROW EXECUTE FUNCTION \(name)()")
        #expect(throws: SQLFailure.self) { try self.addRows() }
        try Release1Triggers.drop(from: database)
        try addRows()
        #expect(throws: SQLFailure.self) { try self.run("SELECT * FROM key_reference") }
        #expect(throws: SQLFailure.self) { try self.run("SELECT key_ids('')") }
    }

    @Test func everyNewTextColumnIsSearchedOrKnownToHoldNoKey() throws {
        func columns(after migrations: [String]) throws -> Set<String> {
            let path = "/tmp/\(place.name).columns"
            defer { for suffix in ["", "-wal", "-shm"] { unlink(path + suffix) } }
            let query = """
                SELECT t.name || '_' || c.name AS name FROM sqlite_master t, pragma_table_info(t.name) c
                WHERE c.type = 'TEXT' AND t.name <> 'volume_key'
                """
            let rows = try Database(path: path, migrations: migrations).read { try $0.rows(query) }
            return Set(rows.compactMap { $0.text("name") })
        }
        let beforeKeys = try columns(after: Array(Schema.migrations.prefix { !$0.contains("volume_key") }))
        let others = try columns(after: Schema.migrations).subtracting(beforeKeys).subtracting(all)
        let ofTrash = ["id", "kind", "project_id", "resource_id", "name", "user_id", "restore_id", "eviction"]
        #expect(
            others == Set(["volume_type_encryption", "backup_encrypted_type_id"] + ofTrash.map { "trash_\($0)" }),
            "Add a column that can name a volume key to VolumeKey.holders, and any other to this list.")
    }
}
