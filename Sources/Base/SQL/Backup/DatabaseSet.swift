/// The databases of all services together, which are either files in one directory or schemas on one server.
///
/// A copy of them is a directory with the SQLite file `NAME.db` for each, whatever they are themselves.
package struct DatabaseSet: Sendable {
    /// The tables of one service.
    package struct Member: Sendable {
        package let name: String
        /// As `Database` takes it.
        let path: String
        package let migrations: [String]

        package init(name: String, path: String, migrations: [String]) {
            self.name = name
            self.path = path
            self.migrations = migrations
        }

        /// Where a copy in this directory has it.
        package func file(in directory: String) -> String { "\(directory)/\(name).db" }
    }

    package let members: [Member]

    /// Rows in memory.
    private static let page = 1000

    package init(_ members: [Member]) { self.members = members }

    /// Copies all of them while others keep writing. On a server the copy is of one moment; of files, each one is.
    package func copy(to directory: String) throws {
        let server = try connect()
        try server?.runScript(PostgreSQLConnection.beginSnapshot)
        defer { server?.rollback() }
        try copy(to: directory, from: server)
    }

    /// Stops all other writes, copies the databases to `present`, and calls `prepare`. If that returns a directory with
    /// another copy, its rows replace theirs, except in the tables that it names as unchanged.
    ///
    /// On a server all of it happens or nothing. Files are committed one after the other, once all are written.
    package func replace(
        copyingTo present: String, _ prepare: () throws -> (directory: String, unchanged: [String: Set<String>])?
    ) throws {
        // The last one tells whether all are empty, so none may exist without it.
        for member in members.reversed() {
            if let address = try PostgreSQLAddress(member.path) {
                try PostgreSQLServer.open(address).migrate(member.migrations)
            } else {
                try SQLiteConnection(path: member.path).migrate(member.migrations)
            }
        }
        let server = try connect()
        let connections: [any SQLEngineConnection] =
            try server.map { [$0] } ?? members.map { try SQLiteConnection(path: $0.path) }
        defer { for connection in connections { connection.rollback() } }
        if let server {
            let locked = members.map { "\"\($0.name)\".\(PostgreSQLConnection.lockedTable)" }.joined(separator: ", ")
            try server.runScript("BEGIN; LOCK TABLE \(locked) IN EXCLUSIVE MODE")
        } else {
            for connection in connections { try connection.begin(.write) }
        }
        try copy(to: present, from: server)
        guard let (directory, unchanged) = try prepare() else { return }
        for (index, member) in members.enumerated() {
            try TableLoad(
                file: SQLiteConnection.scratch(member.file(in: directory)), target: server ?? connections[index],
                schema: server == nil ? nil : member.name, skipped: unchanged[member.name] ?? []
            ).run()
            try server?.runScript("NOTIFY \"\(member.name)\"")
        }
        for connection in connections { try connection.commit() }
    }

    private func connect() throws -> PostgreSQLConnection? {
        guard let path = members.first?.path, let address = try PostgreSQLAddress(path) else { return nil }
        let server = try PostgreSQLServer.open(address)
        try server.runScript("SET idle_in_transaction_session_timeout TO '10min'")
        return server
    }

    private func copy(to directory: String, from server: PostgreSQLConnection?) throws {
        for member in members {
            if let server {
                try export(member, from: server, to: SQLiteConnection.scratch(member.file(in: directory)))
            } else {
                try DatabaseBackup.snapshot(member.path, to: member.file(in: directory))
            }
        }
    }

    private func export(_ member: Member, from server: PostgreSQLConnection, to file: SQLiteConnection) throws {
        let version = try server.runScript("SELECT done FROM \"\(member.name)\".\(PostgreSQLConnection.lockedTable)")
        let done = Int(version.rows.first?.integer("done") ?? 0)
        let scripts = Migrations(member.migrations)
        guard done <= scripts.counted.count else { throw SQLFailure.laterVersion }
        let applied = Array(scripts.counted.prefix(done))
        try file.migrate(applied)
        let required = try file.tables()
        try file.migrate(applied + scripts.repeated)
        try file.begin(.write)
        for table in try file.tables() {
            let name = "\"\(member.name)\".\"\(table)\""
            // Only the previous release may have opened this database so far.
            let isMissing =
                try !required.contains(table)
                && server.run("SELECT 1 WHERE to_regclass(?) IS NOT NULL", [.text(name)]).rows.isEmpty
            if isMissing { continue }
            try file.run("DELETE FROM \"\(table)\"")
            try server.runScript("DECLARE copied CURSOR FOR SELECT * FROM \(name)")
            while case let rows = try server.runScript("FETCH \(Self.page) FROM copied").rows, !rows.isEmpty {
                for row in rows { try file.insert(row, into: "\"\(table)\"") }
            }
            try server.runScript("CLOSE copied")
        }
        try file.commit()
    }
}

extension Database {
    /// Whether a table of the service at a PostgreSQL address exists and has a row. Creates nothing.
    package static func hasRows(in table: String, at address: String) throws -> Bool {
        guard try hasTables(at: address), let address = try PostgreSQLAddress(address) else { return false }
        return try !PostgreSQLServer.open(address).runScript("SELECT 1 FROM \"\(table)\" LIMIT 1").rows.isEmpty
    }
}
