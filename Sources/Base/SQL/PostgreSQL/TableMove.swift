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
            try TableLoad(file: file, target: server, schema: address.schema).run()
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
