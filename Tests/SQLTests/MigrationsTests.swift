import Glibc
import SQL
import TestDatabases
import Testing

final class MigrationsTests {
    private let place = TestDatabase()
    private let released = ["CREATE TABLE thing (id TEXT PRIMARY KEY)"]
    private var newer: [String] { released + ["CREATE TABLE IF NOT EXISTS extra (id TEXT PRIMARY KEY, n INTEGER)"] }

    /// The rows of the new table in a backup.
    private func copiedRows() throws -> Int {
        let member = DatabaseSet.Member(name: place.name, path: place.path, migrations: newer)
        let directory = "/tmp/\(place.name).copy"
        mkdir(directory, 0o700)
        defer {
            for suffix in ["", "-wal", "-shm"] { unlink(member.file(in: directory) + suffix) }
            rmdir(directory)
        }
        try DatabaseSet([member]).copy(to: directory)
        let copy = try Database(path: member.file(in: directory), migrations: newer)
        return try copy.read { try $0.rows("SELECT * FROM extra").count }
    }

    @Test func thePreviousReleaseOpensADatabaseWithAnUncountedTable() throws {
        _ = try Database(path: place.path, migrations: released)
        #expect(try copiedRows() == 0)
        try Database(path: place.path, migrations: newer).write { try $0.run("INSERT INTO extra VALUES ('a', 1)") }
        _ = try Database(path: place.path, migrations: released)
        #expect(try copiedRows() == 1)

        _ = try Database(path: place.path, migrations: newer + ["ALTER TABLE thing ADD COLUMN n INTEGER"])
        #expect(throws: SQLFailure.self) { try Database(path: self.place.path, migrations: self.newer) }
    }
}
