import Glibc

extension Database {
    /// Brings the rows of a file to a PostgreSQL server, all or none. Does nothing where the schema is there already, or no file is.
    ///
    /// - Parameters:
    ///   - path: of the file, which stays as it is.
    ///   - address: as `init` has it.
    package static func move(from path: String, to address: String, migrations: [String]) throws {
        guard let address = try PostgreSQLAddress(address), access(path, F_OK) == 0 else { return }
        let file = try SQLiteConnection(path: path)
        try file.migrate(migrations)
        try PostgreSQLServer.open(address).migrate(migrations) { server throws(SQLFailure) in
            try TableMove(file: file, server: server).run()
        }
    }

    /// Whether the schema at a PostgreSQL address has been set up. Creates nothing.
    package static func hasTables(at address: String) throws -> Bool {
        guard let address = try PostgreSQLAddress(address) else { return false }
        let table = SQLValue.text(PostgreSQLConnection.lockedTable)
        let found = try PostgreSQLServer.open(address).run("SELECT 1 WHERE to_regclass(?) IS NOT NULL", [table])
        return !found.rows.isEmpty
    }
}

/// Copies all rows of all tables.
struct TableMove {
    let file: SQLiteConnection
    let server: PostgreSQLConnection

    /// Rows in memory.
    private static let page = 1000

    func run() throws(SQLFailure) {
        // Rows may refer to others that come later.
        let references = try server.run(
            """
            SELECT conrelid::regclass::text AS place, conname AS name FROM pg_constraint
            WHERE contype = 'f' AND connamespace = to_regnamespace(current_schema()::text)
            """, []
        ).rows.map { "ALTER TABLE \($0.text("place") ?? "") ALTER CONSTRAINT \"\($0.text("name") ?? "")\"" }
        for reference in references { try server.runScript("\(reference) DEFERRABLE INITIALLY DEFERRED") }
        let tables = try file.run("SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT LIKE 'sqlite%'")
            .rows
            .compactMap { row in row.text("name").map { "\"\($0)\"" } }
        // What migrations have made the file has too, unless somebody has deleted it.
        for table in tables { _ = try server.run("DELETE FROM \(table)", []) }
        for table in tables {
            try copy(table)
            try goOnCounting(table)
        }
        try server.runScript("SET CONSTRAINTS ALL IMMEDIATE")
        for reference in references { try server.runScript("\(reference) NOT DEFERRABLE") }
    }

    private func copy(_ table: String) throws(SQLFailure) {
        var last: SQLValue = .integer(.min)
        while true {
            let rows = try file.run(
                "SELECT *, rowid AS number_of_row FROM \(table) WHERE rowid > ? ORDER BY rowid LIMIT \(Self.page)",
                [last]
            ).rows
            for row in rows {
                let names = row.names.filter { $0 != "number_of_row" }
                let places = names.map { _ in "?" }.joined(separator: ", ")
                _ = try server.run(
                    "INSERT INTO \(table) (\(names.map { "\"\($0)\"" }.joined(separator: ", "))) VALUES (\(places))",
                    names.map { row[$0] })
            }
            guard rows.count == Self.page, let number = rows.last?["number_of_row"] else { break }
            last = number
        }
    }

    /// Has columns that number rows begin behind those that are there.
    private func goOnCounting(_ table: String) throws(SQLFailure) {
        let columns = try server.run(
            "SELECT attname AS name FROM pg_attribute WHERE attrelid = to_regclass(?) AND attidentity <> ''",
            [.text(table)])
        for column in columns.rows.compactMap({ $0.text("name") }) {
            try server.runScript(
                """
                SELECT setval(pg_get_serial_sequence('\(table)', '\(column)'), max("\(column)")) FROM \(table)
                HAVING max("\(column)") > 0
                """)
        }
    }
}
