/// One connection to a database. Used by one thread at a time.
package final class SQLConnection {
    let engine: any SQLEngineConnection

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

    /// Takes a further lock until the transaction ends; see `Database.write(locking:)`. Read what it protects after this.
    package func lock(_ name: String) throws(SQLFailure) { try engine.lock(name) }

    /// Takes the lock of all counters that writes share, such as the numbers of events. No other lock may follow it.
    package func lockCounters() throws(SQLFailure) { try lock("counters") }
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
    func commit() throws(SQLFailure)
    /// Does nothing where there is no transaction.
    func rollback()
    func run(_ sql: String, _ values: [SQLValue]) throws(SQLFailure) -> (rows: [SQLRow], changed: Int)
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
