/// One connection to a database. Used by one thread at a time.
package final class SQLConnection {
    let engine: any SQLEngineConnection
    var isQuiet = false

    init(_ engine: any SQLEngineConnection) { self.engine = engine }

    /// Runs a statement that answers nothing.
    /// - Returns: how many rows it has changed.
    @discardableResult
    package func run(_ sql: String, _ values: [SQLValue] = []) throws(SQLFailure) -> Int {
        try engine.run(sql, values).changed
    }

    /// The first row of the answer.
    package func row(_ sql: String, _ values: [SQLValue] = []) throws(SQLFailure) -> SQLRow? {
        try rows(sql, values).first
    }

    /// - Parameter values: for the question marks in the statement.
    package func rows(_ sql: String, _ values: [SQLValue] = []) throws(SQLFailure) -> [SQLRow] {
        try engine.run(sql, values).rows
    }

    /// Runs a statement that ends in `IN` for a list of any length, in pieces of one size so that it is prepared once.
    @discardableResult
    package func rows(_ sql: String, _ values: [SQLValue] = [], among list: [SQLValue]) throws(SQLFailure) -> [SQLRow] {
        let size = 32
        let statement = "\(sql) (\(repeatElement("?", count: size).joined(separator: ", ")))"
        var found: [SQLRow] = []
        for start in stride(from: 0, to: list.count, by: size) {
            found += try rows(statement, values + (start..<start + size).map { list[min($0, list.count - 1)] })
        }
        return found
    }

    /// Takes a further lock until the transaction ends; see `Database.write(locking:)`. Read what it protects after this.
    package func lock(_ name: String) throws(SQLFailure) { try engine.lock(name) }

    /// A number that no other write gets. `nil` on SQLite, where one write runs at a time and a table can count.
    package func nextValue(of sequence: SQLSequence) throws(SQLFailure) -> Int64? {
        try engine.advance(sequence, by: 1)
    }

    /// A number for a new row, above the `highest` that the table has. Numbers can have gaps, and commit out of order.
    package func newNumber(above highest: () throws -> Int64) throws -> Int64 {
        let (drawn, last) = (try nextValue(of: .event), try highest())
        guard let drawn else { return last + 1 }
        // Rows that were imported, or that an earlier release wrote, can be ahead of the sequence.
        return drawn > last ? drawn : try engine.advance(.event, by: last - drawn + 1) ?? last + 1
    }

    /// Keeps this transaction from changing `Database.revision`. For heartbeats and leases, which no cache depends on.
    package func keepRevision() { isQuiet = true }
}

/// The counters that each schema on a server has.
package enum SQLSequence: String, CaseIterable, Sendable {
    case event = "ringfort_event"
    case fence = "ringfort_fence"

    /// Fences are above all that a table has counted.
    var start: Int64 { self == .fence ? 1 << 40 : 1 }
}

/// What a transaction is for.
enum SQLPurpose: Equatable {
    /// Rows as they are at one moment.
    case read
    /// Nobody else changes anything meanwhile.
    case write
    /// Other writes of this kind go on meanwhile, unless they have one of the locks.
    case lockedWrite([String])
}

/// A connection as SQLite or PostgreSQL have it.
protocol SQLEngineConnection: AnyObject {
    /// Rows that were changed since it was opened.
    var changes: Int { get }
    /// False when the database has gone away: another connection has to be made.
    var isOpen: Bool { get }

    func begin(_ purpose: SQLPurpose) throws(SQLFailure)
    /// Does nothing in a transaction that is the only writer.
    func lock(_ name: String) throws(SQLFailure)
    /// Returns the last of so many values; `nil` where there are no sequences.
    func advance(_ sequence: SQLSequence, by count: Int64) throws(SQLFailure) -> Int64?
    /// - Parameter announces: whether other processes are told of changes.
    func commit(announces: Bool) throws(SQLFailure)
    /// Does nothing where there is no transaction.
    func rollback()
    func run(_ sql: String, _ values: [SQLValue]) throws(SQLFailure) -> (rows: [SQLRow], changed: Int)
}

extension SQLEngineConnection {
    func commit() throws(SQLFailure) { try commit(announces: true) }
}

/// A database that connections are made to.
protocol SQLEngine: Sendable {
    /// Another number after each change.
    var revision: UInt64 { get }

    /// To be called after each change that was made here, and where nobody knows whether one was.
    func noteChange()

    /// - Parameter isUrgent: whether event loops wait for it.
    func connect(isUrgent: Bool) throws(SQLFailure) -> any SQLEngineConnection

    /// Throws where it is known already that a question would get no answer: nobody has to wait to hear that.
    func expectAnswers() throws(SQLFailure)

    /// Runs the scripts that have not run yet.
    func migrate(_ migrations: [String]) throws(SQLFailure)
}
