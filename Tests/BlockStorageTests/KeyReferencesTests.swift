import Glibc
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestDatabases
import Testing

@testable import BlockStorage

/// Rows are written by plain statements, as an earlier release would: nothing here tells the table about them.
final class KeyReferencesTests {
    private let place = TestDatabase()
    private let database: Database
    private let all = Set(KeyReferences.sources.map(\.name))

    init() throws { database = try Database(path: place.path, migrations: Schema.migrations) }

    private static func disk(_ key: String?) -> Disk { Disk(id: "disk", backend: Backend(driver: .store), keyID: key) }

    /// Gives each source a row, with a key that has the source's name.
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
            for key in all { try VolumeKey(id: key, for: volume).insert(in: rows) }
        }
    }

    private func installWithRows() throws {
        try KeyReferences.install(in: database)
        try addRows()
    }

    private func run(_ statement: String, _ values: SQLValue...) throws {
        try database.write { try $0.run(statement, values) }
    }

    private func referenced() throws -> Set<String> {
        Set(try database.read { try $0.rows("SELECT key_id FROM key_reference") }.compactMap { $0.text("key_id") })
    }

    private func unused() throws -> Set<String> { try database.read(VolumeKey.unused) }

    @Test(arguments: [false, true]) func aKeyIsUnusedOnceItsLastRowIsGone(areRowsOlder: Bool) throws {
        try areRowsOlder ? addRows() : installWithRows()
        try KeyReferences.install(in: database)
        #expect(try referenced() == all)
        #expect(try unused() == [])
        var gone: Set<String> = []
        for table in ["workflow", "restore_point", "backup", "snapshot", "volume"] {
            try run("DELETE FROM \(table)")
            gone.formUnion(all.filter { $0.hasPrefix(table) })
            #expect(try unused() == gone)
            #expect(try referenced() == all.subtracting(gone))
        }
    }

    @Test func referencesFollowUpdatesAndRollbacks() throws {
        try installWithRows()
        #expect(throws: Fault.self) {
            try self.database.write { rows in
                try rows.run("DELETE FROM snapshot")
                throw Fault.cancelled
            }
        }
        #expect(try referenced() == all)
        try run("UPDATE volume SET disk = ?", .text(Self.disk("snapshot_disk").stored.text))
        try run("UPDATE snapshot SET disk = ?", .text(Self.disk(nil).stored.text))
        try run("UPDATE restore_point SET archive = NULL")
        try run("INSERT OR REPLACE INTO workflow (id, input, attempts) VALUES ('w', '{}', 0)")
        #expect(try referenced() == ["snapshot_disk", "backup_archive", "restore_point_parts"])
    }

    @Test func aRenamedFieldOrAMalformedRowReleasesNoKey() throws {
        try installWithRows()
        try run("UPDATE volume SET disk = ?", #"{"secret": "volume_disk"}"#)
        #expect(try unused() == [])
        try run("UPDATE volume SET disk = ?", #"{"key_id": "volume_d"#)
        let fault = #expect(throws: Fault.self) { try self.unused() }
        #expect(fault?.message.contains("volume v has a malformed disk") == true)
    }

    @Test func aPurgeSeesTheKeysOfOtherProjects() throws {
        try installWithRows()
        let used = try database.read { try VolumeKey.uses(besides: "other", in: $0).map(\.used) }
        #expect(used == ["volume_disk", "snapshot_disk", "backup_archive"])
    }

    /// A restore, a recovery and a move to PostgreSQL load rows in the same way.
    @Test(arguments: [false, true]) func loadedRowsBringTheirReferences(isBackupOlder: Bool) throws {
        let member = DatabaseSet.Member(name: place.name, path: place.path, migrations: Schema.migrations)
        let (backup, present) = ("/tmp/\(place.name).backup", "/tmp/\(place.name).present")
        for folder in [backup, present] { mkdir(folder, 0o700) }
        defer {
            for folder in [backup, present] {
                for suffix in ["", "-wal", "-shm"] { unlink(member.file(in: folder) + suffix) }
                rmdir(folder)
            }
        }
        try isBackupOlder ? addRows() : installWithRows()
        try DatabaseSet([member]).copy(to: backup)
        try KeyReferences.install(in: database)
        try run("DELETE FROM snapshot")
        try run("UPDATE volume SET disk = ?", .text(Self.disk("newer").stored.text))
        try DatabaseSet([member]).replace(copyingTo: present) {
            let merge = try TableMerge(
                backup: member.file(in: backup), present: member.file(in: present), migrations: member.migrations)
            let copied = try merge.tables().filter { $0.hasSuffix("key_reference") }
            #expect(copied.isEmpty)
            try merge.unite(Volume.table)
            return (backup, [member.name: try merge.finish()])
        }
        #expect(try referenced() == all.subtracting(["volume_disk"]).union(["newer"]))
    }

    @Test func everyNewTextColumnIsASourceOrKnownToHoldNoKey() throws {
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
        #expect(
            others == ["volume_type_encryption", "backup_encrypted_type_id"],
            "Add a column that can name a volume key to KeyReferences.sources, and any other to this list.")
    }
}
