import Glibc
import SQL
import Synchronization

/// The sequence of the newest backup that was taken of the services' databases, kept in one more database beside them.
///
/// It is raised before a backup is stored, so only a database that has gone back in time is behind its backups.
package struct DatabaseSequence: Sendable {
    /// The name of its file or schema.
    package static let database = "backups"
    package static let migrations = [
        """
        CREATE TABLE newest_backup (number INTEGER NOT NULL);
        INSERT INTO newest_backup VALUES (0);
        """
    ]

    let member: DatabaseSet.Member
    /// Whether backups record their sequence here.
    let isOnly: Bool
    private let path: String

    /// - Parameters:
    ///   - path: as `Database` takes it.
    ///   - isOnly: false if nodes run on separate databases, whose backups must not make each other look outdated.
    package init(_ name: String = DatabaseSequence.database, path: String, isOnly: Bool = true) {
        member = DatabaseSet.Member(name: name, path: path, migrations: Self.migrations)
        self.path = path
        self.isOnly = isOnly
    }

    /// Whether it exists, or is created by its first use.
    package func isInUse() throws -> Bool { try isOnly || exists() }

    /// 0 if there is none. Creates nothing.
    func read() throws -> Int64 { try exists() ? Self.number(in: open()) : 0 }

    /// Returns false, and changes nothing, if the sequence is below `least`.
    @discardableResult
    func raise(to number: Int64, ifAtLeast least: Int64 = 0) throws -> Bool {
        try open().write { rows in
            guard try Self.number(in: rows) >= least else { return false }
            try rows.run("UPDATE newest_backup SET number = ?1 WHERE number < ?1", [.integer(number)])
            return true
        }
    }

    /// Its file in a copy of the databases.
    func copy(in directory: String) -> DatabaseSequence {
        DatabaseSequence(member.name, path: member.file(in: directory))
    }

    /// Returns a function that tells whether the sequence has fallen since, as after a point-in-time recovery of
    /// PostgreSQL under running services; `nil` while there is no sequence.
    package func watch() throws -> (@Sendable () throws -> Bool)? {
        guard try isInUse() else { return nil }
        let database = try open()
        let highest = Mutex(try Self.number(in: database))
        return {
            let number = try Self.number(in: database)
            return highest.withLock { highest in
                highest = max(highest, number)
                return number < highest
            }
        }
    }

    private func exists() throws -> Bool {
        try Self.isOnServer(path) ? Database.hasTables(at: path) : Self.isFile(path)
    }

    private func open() throws -> Database {
        try Database(path: path, migrations: Self.migrations, hasOneConnection: true)
    }

    private static func number(in database: Database) throws -> Int64 { try database.read { try number(in: $0) } }

    private static func number(in rows: SQLConnection) throws -> Int64 {
        try rows.row("SELECT number FROM newest_backup")?.integer("number") ?? 0
    }

    static func isOnServer(_ path: String) -> Bool { ["postgresql://", "postgres://"].contains { path.hasPrefix($0) } }

    /// An empty file counts as none.
    static func isFile(_ path: String) -> Bool {
        var facts = stat()
        return stat(path, &facts) == 0 ? facts.st_size > 0 : errno != ENOENT
    }
}
