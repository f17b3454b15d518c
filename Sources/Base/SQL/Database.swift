import Daemon
import Synchronization

/// The rows of a service, in a file (SQLite) or on a server (PostgreSQL). Calls block: they are for worker threads.
///
///     let database = try Database(path: path, migrations: ["CREATE TABLE region (id TEXT PRIMARY KEY)"])
///     try database.write { try $0.run("INSERT INTO region VALUES (?)", ["RegionOne"]) }
///
/// Statements and migrations are written once, for SQLite. `PostgreSQLStatement` translates what is different there: question marks (also numbered
/// ones), types, `COLLATE NOCASE`, `LIKE`, `IS ?`, `INSERT OR IGNORE`, `INSERT OR REPLACE`, `ifnull`, `iif`, `group_concat`, `char`, `CAST(... AS BLOB)`, and names that are
/// reserved, such as `user`. What it can't know has to be written so that both understand it:
/// - Keywords and types are in capitals. Each column has one of the types `TEXT`, `INTEGER` and `BLOB`, and gets values of that type.
/// - A column with a number is no condition: `is_domain = 1 AND ...`. A value can be one.
/// - There is no `rowid`, `GLOB`, `PRAGMA`, `min` or `max` of several values, and no function of dates.
/// - JSON text has two conditions: `json_contains(column, ?)`, which is PostgreSQL's `@>`, and `json_has(column, ?)` for a key or a string in a list.
/// - Where something else than a column is sorted by, it is not NULL, or `NULLS FIRST` stands behind it.
/// - What an index has of a row is shorter than 2,000 bytes: of longer texts it has the beginning, `substr(value, 1, 200)`.
/// - After a statement has failed, its transaction changes nothing any more: throw, and look for duplicates before or use `INSERT OR IGNORE`.
///
/// The tests of the services run on both.
package final class Database: Sendable {
    /// Unchecked: the connection is used under the lock only.
    private final class Place: @unchecked Sendable {
        private let lock = Mutex(())
        private let engine: any SQLEngine
        private let isUrgent: Bool
        private var connection: SQLConnection?
        /// Those that hold the lock or wait for it.
        private let users = Atomic(0)
        /// In nanoseconds; the maximum while there is nothing to close.
        private let lastUse = Atomic(UInt64.max)

        init(_ engine: any SQLEngine, isUrgent: Bool = false) {
            self.engine = engine
            self.isUrgent = isUrgent
        }

        func open() throws { try use(.read) { _ in } }

        /// Whether nobody is using it just now.
        var isFree: Bool { users.load(ordering: .relaxed) == 0 }

        func close() { lock.withLock { _ in connection = nil } }

        func close(ifIdleFor nanoseconds: UInt64) {
            let (last, now) = (lastUse.load(ordering: .relaxed), MonotonicClock.system.nanoseconds)
            guard last < now, now - last > nanoseconds, isFree else { return }
            lock.withLock { _ in
                connection = nil
                lastUse.store(.max, ordering: .relaxed)
            }
        }

        func use<Result: Sendable>(
            _ purpose: SQLPurpose, changed: () -> Void = {}, _ body: (SQLConnection) throws -> Result
        ) throws -> Result {
            users.add(1, ordering: .relaxed)
            defer { users.subtract(1, ordering: .relaxed) }
            return try lock.withLock { _ in
                lastUse.store(MonotonicClock.system.nanoseconds, ordering: .relaxed)
                let connection = try begin(purpose)
                let before = connection.engine.changes
                connection.isQuiet = false
                do {
                    let result = try body(connection)
                    // Also where no answer comes: it may have happened.
                    defer { if connection.engine.changes != before, !connection.isQuiet { changed() } }
                    try connection.engine.commit(announces: !connection.isQuiet)
                    return result
                } catch {
                    connection.engine.rollback()
                    throw error
                }
            }
        }

        /// Begins a transaction, with a new connection if the last one has ended since.
        private func begin(_ purpose: SQLPurpose) throws(SQLFailure) -> SQLConnection {
            try engine.expectAnswers()
            if let connection, connection.engine.isOpen {
                do {
                    try connection.engine.begin(purpose)
                    return connection
                } catch {
                    guard !connection.engine.isOpen else { throw error }
                }
            }
            connection = nil
            try engine.expectAnswers()
            let new = SQLConnection(try engine.connect(isUrgent: isUrgent))
            try new.engine.begin(purpose)
            connection = new
            return new
        }
    }

    private let engine: any SQLEngine
    private let writer: Place
    /// For locked writes. The first is `writer`.
    private let writers: [Place]
    private let readers: [Place]
    private let urgent: Place
    private let turn = Atomic<UInt64>(0)
    private let failedWrites = Atomic(0)
    private let lastDigest = Mutex<(revision: UInt64, fileVersion: Int64?, ignored: Set<String>, text: String)?>(nil)

    private static let readerCount = 4
    private static let furtherWriters = 2
    /// A server's connections are scarce: they are opened when needed, and further readers are closed again.
    package let isOnServer: Bool
    private static let readerIdleNanoseconds: UInt64 = 10_000_000_000

    /// Another number after each change: until then everything stays true that was read.
    package var revision: UInt64 { engine.revision }

    /// - Parameters:
    ///   - path: of a file, or `postgresql://user:password@host/name#schema`: the tables are in a schema of their own there, which is made.
    ///   - migrations: scripts that make the tables, in order. Each runs once in the life of a database; changes are added behind the others.
    ///     One that begins with `CREATE TABLE IF NOT EXISTS` is not counted, so the previous release still opens the database.
    ///   - hasOneConnection: for a process that makes one call at a time, and of which there can be many.
    package init(path: String, migrations: [String], hasOneConnection: Bool = false) throws {
        let address = try PostgreSQLAddress(path)
        let server = address.map { PostgreSQLServer($0, listens: !hasOneConnection) }
        let engine: any SQLEngine = server ?? SQLiteFile(path: path)
        isOnServer = server != nil
        try engine.migrate(migrations)
        self.engine = engine
        writer = Place(engine)
        writers =
            [writer] + (0..<(isOnServer && !hasOneConnection ? Self.furtherWriters : 0)).map { _ in Place(engine) }
        readers = hasOneConnection ? [writer] : (0..<Self.readerCount).map { _ in Place(engine) }
        urgent = hasOneConnection ? writer : Place(engine, isUrgent: true)
        for place in isOnServer ? [writer] : readers + [writer, urgent] { try place.open() }
        address?.hosts.add(self)
    }

    /// Ends the connections to a server, after their transactions. Every later call fails.
    func close() {
        (engine as? PostgreSQLServer)?.close()
        for place in writers + readers + [urgent] { place.close() }
    }

    /// Looks at the rows as they are at one moment.
    package func read<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result {
        let next = readers[Int(turn.wrappingAdd(1, ordering: .relaxed).oldValue % UInt64(readers.count))]
        guard isOnServer else { return try next.use(.read, body) }
        defer { for place in readers.dropFirst() { place.close(ifIdleFor: Self.readerIdleNanoseconds) } }
        return try (readers.first(where: \.isFree) ?? next).use(.read, body)
    }

    /// The same for short questions that others wait for, on event loops: long ones are never before them.
    package func lookUp<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result {
        try urgent.use(.read, body)
    }

    /// Changes rows: all of it happens, or nothing where `body` throws. One at a time.
    ///
    /// `SQLFailure.Kind.unreachable` can also mean that it has happened, and nobody could say so.
    @discardableResult
    package func write<Result: Sendable>(_ body: (SQLConnection) throws -> Result) throws -> Result {
        try write(.write, on: writer, body)
    }

    /// The same, but on PostgreSQL it runs beside other writes of this kind. Only a plain `write` excludes them all.
    ///
    /// A lock is a name for the rows that belong together, such as `server ID`. Every locked write that changes those rows,
    /// or relies on them staying as they are, must take it. Locks are taken in the order given, which must be the same
    /// throughout a service.
    @discardableResult
    package func write<Result: Sendable>(locking names: [String], _ body: (SQLConnection) throws -> Result) throws
        -> Result
    {
        defer { for place in writers.dropFirst() { place.close(ifIdleFor: Self.readerIdleNanoseconds) } }
        let next = writers[Int(turn.wrappingAdd(1, ordering: .relaxed).oldValue % UInt64(writers.count))]
        return try write(.lockedWrite(names), on: writers.first(where: \.isFree) ?? next, body)
    }

    private func write<Result: Sendable>(
        _ purpose: SQLPurpose, on place: Place, _ body: (SQLConnection) throws -> Result
    ) throws -> Result {
        do { return try place.use(purpose, changed: engine.noteChange, body) } catch let failure as SQLFailure {
            if failure.kind == .unreachable || failure.kind == .busy { failedWrites.add(1, ordering: .relaxed) }
            throw failure
        }
    }

    /// A hash of the rows of every table, except for the `ignored` names of tables and `TABLE.COLUMN`.
    ///
    /// The rows are read again only after a write that did not keep the revision, or one of another process.
    package func digest(ignoring ignored: Set<String>) throws -> String {
        let revision = revision
        // To the connection that writes, only other processes change the file's version.
        let fileVersion = try isOnServer ? nil : writer.use(.read) { try ($0.engine as? SQLiteConnection)?.version() }
        if let last = lastDigest.withLock({ $0 }), last.revision == revision, last.fileVersion == fileVersion,
            last.ignored == ignored
        {
            return last.text
        }
        let text = try read { try $0.digest(ignoring: ignored) }
        lastDigest.withLock { $0 = (revision, fileVersion, ignored, text) }
        return text
    }

    /// How many writes have failed because the database was unreachable, full or locked.
    package var failedWriteCount: Int { failedWrites.load(ordering: .relaxed) }
}
