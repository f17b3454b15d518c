import SQL
import TestDatabases
import Testing

/// What holds of SQLite and PostgreSQL.
final class DatabaseTests {
    private let place = TestDatabase()
    private var path: String { place.path }
    private static let tables = "CREATE TABLE a (id TEXT PRIMARY KEY, n INTEGER, b BLOB)"

    @Test func valuesComeBackAsTheyWere() throws {
        let database = try Database(path: path, migrations: [Self.tables])
        try database.write { rows in
            try rows.run("INSERT INTO a VALUES (?, ?, ?)", ["Grüße \u{1F30D}'", .integer(.min), .blob([0, 255])])
            try rows.run("INSERT INTO a VALUES (?, ?, ?)", ["", nil, .blob([])])
        }
        let rows = try database.read { try $0.rows("SELECT * FROM a ORDER BY id") }
        #expect(rows.map { $0["id"] } == ["", "Grüße \u{1F30D}'"])
        #expect(rows.map { $0["n"] } == [nil, .integer(.min)])
        #expect(rows.map { $0["b"] } == [.blob([]), .blob([0, 255])])
        #expect(rows[0]["other"] == .null)
    }

    @Test func theDigestFollowsEveryTableAndColumnThatIsNotIgnored() throws {
        let more = "CREATE TABLE user (name TEXT, seen INTEGER); CREATE TABLE log (line TEXT)"
        let database = try Database(path: path, migrations: [Self.tables, more])
        func digest(after statement: String) throws -> String {
            try database.write { try $0.run(statement) }
            return try database.digest(ignoring: ["log", "user.seen"])
        }
        let changes = [
            "INSERT INTO a VALUES ('x', 1, NULL), ('y', 2, NULL)", "UPDATE a SET n = 3 - n", "UPDATE a SET n = NULL",
            "UPDATE a SET b = CAST('' AS BLOB)", "INSERT INTO user VALUES ('ann', 0)", "UPDATE user SET name = 'bob'",
            "DELETE FROM a WHERE id = 'x'",
        ]
        let digests = try changes.map(digest)
        #expect(Set(digests).count == changes.count)
        #expect(try digest(after: "UPDATE user SET seen = 1") == digests.last)
        #expect(try digest(after: "INSERT INTO log VALUES ('up')") == digests.last)
        let again = try digest(after: "INSERT INTO a VALUES ('x', NULL, CAST('' AS BLOB))")
        #expect(again == digests[5], "the order of the rows does not count")
    }

    @Test func theDigestOfAFileFollowsOtherProcesses() throws {
        let database = try Database(path: path, migrations: [Self.tables])
        // A server announces changes a moment later.
        guard !database.isOnServer else { return }
        let before = try database.digest(ignoring: [])
        try Database(path: path, migrations: [Self.tables]).write { try $0.run("INSERT INTO a VALUES ('x', 1, NULL)") }
        #expect(try database.digest(ignoring: []) != before)
    }

    @Test func whatThrowsChangesNothing() throws {
        struct Stop: Error {}
        let database = try Database(path: path, migrations: [Self.tables])
        let before = database.revision
        #expect(throws: Stop.self) {
            try database.write { rows in
                try rows.run("INSERT INTO a (id) VALUES ('x')")
                throw Stop()
            }
        }
        #expect(try database.read { try $0.row("SELECT * FROM a") } == nil)
        #expect(database.revision == before)
        try database.write { try $0.run("INSERT INTO a (id) VALUES ('x')") }
        #expect(database.revision > before)
    }

    @Test func failuresTellTheirKind() throws {
        let database = try Database(
            path: path, migrations: [Self.tables, "CREATE TABLE c (a TEXT REFERENCES a(id))"])
        func kind(_ sql: String) -> SQLFailure.Kind? {
            do { try database.write { _ = try $0.run(sql) } } catch { return (error as? SQLFailure)?.kind }
            return nil
        }
        #expect(kind("INSERT INTO a (id) VALUES ('x')") == nil)
        #expect(kind("INSERT INTO a (id) VALUES ('x')") == .unique)
        #expect(kind("INSERT INTO c VALUES ('nobody')") == .reference)
        #expect(kind("INSERT INTO nothing VALUES (1)") == .other)
    }

    @Test func eachMigrationRunsOnce() throws {
        _ = try Database(path: path, migrations: [Self.tables])
        let database = try Database(path: path, migrations: [Self.tables, "INSERT INTO a (id) VALUES ('second')"])
        #expect(try database.read { try $0.rows("SELECT * FROM a") }.count == 1)
        _ = try Database(path: path, migrations: [Self.tables, "INSERT INTO a (id) VALUES ('second')"])
        // One of a later version of the program is left alone.
        #expect(throws: SQLFailure.self) { try Database(path: self.path, migrations: [Self.tables]) }
    }

    /// Nobody's change is lost, and readers see each one whole.
    @Test func manyThreadsWorkAtOnce() async throws {
        let database = try Database(path: path, migrations: [Self.tables])
        try database.write { try $0.run("INSERT INTO a (id, n) VALUES ('x', 0), ('y', 0)") }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<8 {
                group.addTask {
                    for _ in 0..<25 {
                        if number % 2 == 0 {
                            try database.write { rows in
                                try rows.run("UPDATE a SET n = n + 1 WHERE id = 'x'")
                                try rows.run("UPDATE a SET n = n + 1 WHERE id = 'y'")
                            }
                        } else {
                            let numbers = try database.read { rows in
                                (
                                    try rows.row("SELECT n FROM a WHERE id = 'x'"),
                                    try rows.row("SELECT n FROM a WHERE id = 'y'")
                                )
                            }
                            #expect(numbers.0?["n"] == numbers.1?["n"])
                        }
                    }
                }
            }
            try await group.waitForAll()
        }
        #expect(try database.read { try $0.row("SELECT n FROM a") }?.integer("n") == 100)
    }

    // MARK: What is written for one and holds on the other

    @Test func namesAreComparedWithoutCase() throws {
        let database = try Database(
            path: path,
            migrations: [
                """
                -- It's reserved by one of them; and this; is no statement.
                CREATE TABLE user (id TEXT PRIMARY KEY, name TEXT NOT NULL COLLATE NOCASE, domain_id TEXT, UNIQUE (domain_id, name));
                CREATE UNIQUE INDEX user_name ON user(ifnull(domain_id, ''), name);
                INSERT INTO user VALUES ('a', 'Jane', 'x'), ('B', 'it''s', 'x');
                """,
                "ALTER TABLE user ADD COLUMN options TEXT NOT NULL DEFAULT '{}'",
            ])
        #expect(throws: SQLFailure.self) {
            try database.write { try $0.run("INSERT INTO user (id, name, domain_id) VALUES ('c', 'JANE', 'x')") }
        }
        let rows = try database.read { rows in
            try rows.rows("SELECT user.id, options FROM user WHERE name = ? OR name = ? ORDER BY id", ["jaNE", "IT'S"])
        }
        // Bytes, and not words as people sort them.
        #expect(rows.map { $0["id"] } == ["B", "a"])
        #expect(rows[0]["options"] == "{}")
        for (pattern, isFound) in [("J%E", true), ("%AN%", true), ("j_ne", true), ("J\\%E", false), ("an", false)] {
            let found = try database.read {
                try $0.rows("SELECT id FROM user WHERE (name LIKE ? ESCAPE '\\') AND id = 'a'", [.text(pattern)])
            }
            #expect(found.isEmpty != isFound, "\(pattern)")
        }
    }

    @Test func conflictsAreSettled() throws {
        let database = try Database(path: path, migrations: [Self.tables])
        try database.write { rows in
            #expect(try rows.run("INSERT OR IGNORE INTO a (id, n) VALUES ('x', 1)") == 1)
            #expect(try rows.run("INSERT OR IGNORE INTO a (id, n) VALUES ('x', 2)") == 0)
            #expect(try rows.row("SELECT n FROM a")?["n"] == 1)
            try rows.run("INSERT OR REPLACE INTO a VALUES (?, ?, ?)", ["x", 3, .blob([1])])
            try rows.run("INSERT OR REPLACE INTO a (id, n) VALUES (?, ?)", ["x", 4])
        }
        let rows = try database.read { try $0.rows("SELECT * FROM a") }
        #expect(rows.count == 1 && rows[0]["n"] == 4 && rows[0]["b"] == nil)
    }

    @Test func expressionsMeanTheSame() throws {
        let database = try Database(
            path: path, migrations: [Self.tables, "INSERT INTO a (id, n) VALUES ('x', 1), ('y', 2), ('z', NULL)"])
        let cases: [(String, [SQLValue], SQLValue)] = [
            ("count(*)", [], 3), ("sum(iif(n = 1, 10, n))", [], 12), ("count(iif(n = 1, 1, NULL))", [], 1),
            ("length(group_concat(id, char(10)))", [], 5), ("sum(length(CAST(id || ? AS BLOB)))", ["\\x\u{E9}"], 15),
            ("ifnull(max(n), 0)", [], 2),
        ]
        for (sql, values, expected) in cases {
            let row = try database.read { try $0.row("SELECT \(sql) AS x FROM a", values) }
            #expect(row?["x"] == expected, "\(sql)")
        }
        let conditions: [(String, [SQLValue], Int)] = [
            ("1", [], 3), ("n IS ?", [nil], 1), ("n IS ?", [1], 1), ("n IS NOT ?", [1], 2), ("n IS NOT NULL", [], 2),
            ("id IN ()", [], 0), ("id NOT IN ()", [], 3), ("?1 IS NULL OR id = ?1", [nil], 3),
            ("?1 IS NULL OR id = ?1", ["x"], 1), ("n = ?", ["1"], 1), ("n = ?", ["yes"], 0), ("id = ?", [1], 0),
            ("? OR n = 1", [0], 1), ("? OR n = 1", [1], 3), ("(?1 AND n = 1) OR ?2", [1, 0], 1),
            ("n = 1 OR NOT ?", [0], 3),
            ("(n, id) < (?, ?)", [2, "a"], 1), ("id = ?2 AND n = ?1", [2, "y"], 1), ("id LIKE '_'", [], 3),
        ]
        for (sql, values, count) in conditions {
            #expect(try database.read { try $0.rows("SELECT id FROM a WHERE \(sql)", values) }.count == count, "\(sql)")
        }
    }

    @Test func recursionsAndOrdersAreTheSame() throws {
        let database = try Database(
            path: path,
            migrations: [
                "CREATE TABLE a (id TEXT PRIMARY KEY, above TEXT); INSERT INTO a VALUES ('a', 'b'), ('b', 'c'), ('c', NULL)"
            ])
        let ids = try database.read { rows in
            try rows.rows(
                """
                WITH RECURSIVE way(id, kind, distance) AS (
                    SELECT ?, 'x', 0 UNION SELECT above, kind, distance + 1 FROM a JOIN way ON a.id = way.id WHERE distance < 9)
                SELECT id FROM way ORDER BY distance DESC
                """, ["a"])
        }
        #expect(ids.map { $0["id"] } == [nil, "c", "b", "a"])
        for (order, expected) in [("above", "c"), ("a.above ASC", "c"), ("above DESC", "b")] {
            #expect(
                try database.read { try $0.row("SELECT id FROM a ORDER BY \(order) LIMIT 1") }?["id"] == .text(expected)
            )
        }
    }

    @Test func aSwallowedFailureIsNoSuccess() throws {
        let database = try Database(path: path, migrations: [Self.tables])
        let isWritten: Bool
        do {
            try database.write { rows in
                try rows.run("INSERT INTO a (id) VALUES ('x')")
                _ = try? rows.run("INSERT INTO a (id) VALUES ('x')")
            }
            isWritten = true
        } catch { isWritten = false }
        #expect(try (database.read { try $0.row("SELECT id FROM a") } != nil) == isWritten)
        // And it goes on.
        try database.write { try $0.run("INSERT INTO a (id) VALUES ('y')") }
    }
}
