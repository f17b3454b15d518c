internal import CPostgreSQL
internal import CSQLite

/// What a backup needs from the database engines. It works on any service's database, without knowing its tables.
package enum DatabaseBackup {
    private static let busyTimeoutMilliseconds: Int32 = 10_000

    /// Copies a SQLite database as of one moment to a new file, while other processes keep writing to it.
    package static func snapshot(_ path: String, to copy: String) throws(SQLFailure) {
        var (source, destination): (OpaquePointer?, OpaquePointer?) = (nil, nil)
        defer {
            sqlite3_close_v2(source)
            sqlite3_close_v2(destination)
        }
        func check(_ code: Int32, is expected: Int32 = SQLITE_OK) throws(SQLFailure) {
            guard code != expected else { return }
            throw SQLFailure(kind: .other, message: "cannot copy \(path): \(String(cString: sqlite3_errstr(code)))")
        }
        try check(sqlite3_open_v2(path, &source, SQLITE_OPEN_READWRITE, nil))
        try check(sqlite3_open_v2(copy, &destination, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nil))
        sqlite3_busy_timeout(source, busyTimeoutMilliseconds)
        guard let backup = sqlite3_backup_init(destination, "main", source, "main") else {
            return try check(sqlite3_errcode(destination), is: SQLITE_DONE)
        }
        // All pages in one step: that is one read transaction, which does not block writers in WAL mode.
        let code = sqlite3_backup_step(backup, -1)
        sqlite3_backup_finish(backup)
        try check(code, is: SQLITE_DONE)
    }

    /// Returns the schemas of a PostgreSQL database that belong to services, sorted by name.
    package static func serviceSchemas(at url: String) throws(SQLFailure) -> [String] {
        try PostgreSQLServer.open(address(url)).run(
            """
            SELECT nspname AS name FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
            WHERE relkind = 'r' AND relname = ? ORDER BY nspname
            """, [.text(PostgreSQLConnection.lockedTable)]
        ).rows.compactMap { $0.text("name") }
    }

    /// Returns the `PG*` variables equivalent to a URL. They keep the password off the command line of `pg_dump`.
    package static func environment(for url: String) throws(SQLFailure) -> [String: String] {
        guard let options = PQconninfoParse(try address(url).uri, nil) else { throw invalidURL }
        defer { PQconninfoFree(options) }
        var variables: [String: String] = [:]
        var option = options
        while option.pointee.keyword != nil {
            if let name = option.pointee.envvar, let value = option.pointee.val {
                variables[String(cString: name)] = String(cString: value)
            }
            option += 1
        }
        return variables
    }

    private static let invalidURL = SQLFailure(kind: .other, message: "the database URL is not a PostgreSQL URL")

    private static func address(_ url: String) throws(SQLFailure) -> PostgreSQLAddress {
        guard let address = try PostgreSQLAddress(url) else { throw invalidURL }
        return address
    }
}
