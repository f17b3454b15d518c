import Glibc
import SQL
import TestDatabases
import Testing

/// What only a server does: it goes away and comes back, and others change the same tables.
@Suite(.enabled(if: TestDatabase.server != nil, "RINGFORT_TEST_DATABASE names no server"))
final class PostgreSQLTests {
    private let place = TestDatabase()
    private static let tables = "CREATE TABLE a (id TEXT PRIMARY KEY, n INTEGER)"

    private func open() throws -> Database { try Database(path: place.path, migrations: [Self.tables]) }

    private func eventually(_ condition: () throws -> Bool) async throws -> Bool {
        for _ in 0..<500 {
            if try condition() { return true }
            try await Task.sleep(for: .milliseconds(10))
        }
        return false
    }

    @Test func othersChangesAreHeard() async throws {
        let (one, other) = (try open(), try open())
        let before = one.revision
        #expect(one.revision == before)
        try other.write { try $0.run("INSERT INTO a VALUES ('x', 1)") }
        #expect(try await eventually { one.revision != before })
        // What changes nothing is no news.
        try await Task.sleep(for: .milliseconds(50))
        let after = one.revision
        try other.write { try $0.run("DELETE FROM a WHERE id = 'y'") }
        try await Task.sleep(for: .milliseconds(50))
        #expect(one.revision == after)
    }

    @Test func aColumnThatAnotherNodeAddsFailsNoStatement() throws {
        let database = try open()
        try database.write { try $0.run("INSERT INTO a VALUES ('x', 1)") }
        func columns(_ rows: SQLConnection) throws -> Int? { try rows.row("SELECT * FROM a")?.names.count }
        #expect(try [database.read(columns), database.write(columns)] == [2, 2])
        _ = try Database(path: place.path, migrations: [Self.tables, "ALTER TABLE a ADD COLUMN more TEXT"])
        #expect(try [database.read(columns), database.write(columns)] == [3, 3])
    }

    @Test func aLockedWriteHoldsUpOnlyThoseWithItsLock() throws {
        let (one, other) = (try open(), try open())
        try one.write(locking: ["x"]) { rows in
            try rows.run("INSERT INTO a VALUES ('x', 1)")
            try other.write(locking: ["y"]) { try $0.run("INSERT INTO a VALUES ('y', 1)") }
            try one.write(locking: ["z"]) { try $0.run("INSERT INTO a VALUES ('z', 1)") }
        }
        #expect(try other.read { try $0.rows("SELECT id FROM a").count } == 3)
    }

    @Test func writesWithOneLockAndPlainWritesTakeTurns() async throws {
        let database = try open()
        try database.write { try $0.run("INSERT INTO a VALUES ('x', 0)") }
        @Sendable func increase(_ rows: SQLConnection) throws {
            let n = try rows.row("SELECT n FROM a")?.integer("n") ?? 0
            usleep(1000)
            try rows.run("UPDATE a SET n = ?", [.integer(n + 1)])
        }
        let early: @Sendable (Database) throws -> Void = { try $0.write(locking: ["x"], increase) }
        let late: @Sendable (Database) throws -> Void = {
            try $0.write(locking: ["y"]) { rows in
                try rows.lock("x")
                try increase(rows)
            }
        }
        let other = try open()
        for second in [late, { try $0.write(increase) }] {
            async let first: Void = { for _ in 0..<25 { try early(database) } }()
            for _ in 0..<25 { try second(other) }
            try await first
        }
        #expect(try database.read { try $0.row("SELECT n FROM a")?.integer("n") } == 100)
    }

    @Test func writersOfSeveralProcessesTakeTurns() async throws {
        let databases = [try open(), try open()]
        try databases[0].write { try $0.run("INSERT INTO a VALUES ('x', 0)") }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for database in databases {
                group.addTask {
                    for _ in 0..<50 {
                        try database.write { rows in
                            let n = try rows.row("SELECT n FROM a")?.integer("n") ?? 0
                            try rows.run("UPDATE a SET n = ?", [.integer(n + 1)])
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(try databases[0].read { try $0.row("SELECT n FROM a") }?["n"] == 100)
    }

    @Test func connectionsAreMadeAnew() async throws {
        let database = try open()
        let read = { try database.lookUp { try $0.rows("SELECT id FROM a WHERE n = ?", [1]).count } }
        try database.write { try $0.run("INSERT INTO a VALUES (?, 1)", ["x"]) }
        #expect(try read() == 1)
        let known = database.revision
        // In the middle of a change: it is not made.
        let failure = #expect(throws: SQLFailure.self) {
            try database.write { rows in
                try rows.run("INSERT INTO a VALUES (?, 1)", ["y"])
                // This connection ends last, because its statement stops there.
                _ = try rows.rows(
                    """
                    SELECT pg_terminate_backend(pid) FROM pg_stat_activity
                    WHERE datname = current_database() AND usename = CURRENT_USER AND pid <> pg_backend_pid()
                    """)
                _ = try rows.rows("SELECT pg_terminate_backend(pg_backend_pid())")
            }
        }
        #expect(failure?.kind == .unreachable)
        #expect(try await eventually { (try? read()) == 1 })
        // Nobody knows what has happened meanwhile.
        #expect(try await eventually { database.revision != known })
        #expect(
            try await eventually { (try? database.write { try $0.run("INSERT INTO a VALUES (?, 1)", ["y"]) }) == 1 })
        #expect(try await eventually { (try? read()) == 2 })
    }

    @Test func whatIsInAFileIsTakenOverOnce() throws {
        let migrations = [
            """
            CREATE TABLE user (id TEXT PRIMARY KEY, boss TEXT REFERENCES user(id) ON DELETE CASCADE, photo BLOB);
            CREATE TABLE event (n INTEGER PRIMARY KEY, id TEXT NOT NULL REFERENCES user(id));
            CREATE TABLE policy (n INTEGER PRIMARY KEY);
            INSERT INTO user (id) VALUES ('first');
            """
        ]
        let path = "/tmp/ringfort_test_\(getpid())_moved.db"
        defer { for suffix in ["", "-wal", "-shm"] { unlink(path + suffix) } }
        try Database(path: path, migrations: migrations).write { rows in
            try rows.run("INSERT INTO user VALUES ('a', NULL, NULL), ('z', NULL, ?)", [.blob([0, 1])])
            // No sequence can be set to this.
            try rows.run("INSERT INTO policy VALUES (0)")
            // Rows refer to others that come later.
            try rows.run("UPDATE user SET boss = 'z' WHERE id = 'a'")
            for number in 1...2500 { try rows.run("INSERT INTO event VALUES (?, 'a')", [.integer(Int64(number))]) }
        }
        for _ in 0..<2 {
            try Database.move(from: path, to: place.path, migrations: migrations)
            let database = try Database(path: place.path, migrations: migrations)
            let users = try database.read { try $0.rows("SELECT * FROM user ORDER BY id") }
            #expect(users.map { $0["boss"] } == ["z", nil, nil])
            #expect(users.last?["photo"] == .blob([0, 1]))
            try database.write { try $0.run("INSERT INTO event (id) VALUES ('z')") }
        }
        let database = try Database(path: place.path, migrations: migrations)
        #expect(try database.read { try $0.row("SELECT max(n) AS n FROM event") }?["n"] == 2502)
        #expect(throws: SQLFailure.self) {
            try database.write { try $0.run("INSERT INTO event (id) VALUES ('nobody')") }
        }
    }

    @Test func addressesThatCannotBeReadShowNoPassword() throws {
        for address in [
            "u:geheim/1@host/a", "u:ge%heim@host/a", "u:geh@eim@host/a", "u:geheim@host/a#B", "u:geheim@host/a?x=y",
        ] {
            let failure = #expect(throws: SQLFailure.self) {
                try Database(path: "postgresql://\(address)", migrations: [])
            }
            #expect(failure?.message.contains("geh") == false, "\(failure?.message ?? "")")
        }
    }
}
