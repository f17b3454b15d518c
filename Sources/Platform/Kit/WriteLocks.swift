package import SQL

/// The locks of a write that learns from its rows which ones it needs.
///
/// A write that lacks one is rolled back, and starts again with it. So the attempt that commits has held all its locks
/// from its start, and has taken them in alphabetical order, which rules out deadlocks between such writes.
package final class WriteLocks {
    private struct Missing: Error {
        /// `nil`: the whole service.
        let names: [String]?
    }

    /// Beyond these the write locks its service: PostgreSQL's table of locks is small, and each attempt repeats work.
    private static let (maxLocks, maxAttempts) = (64, 10)

    /// `nil` if none can be missing.
    private var held: Set<String>?

    private init(_ held: Set<String>?) { self.held = held }

    /// For a read, and for a write that has all its locks already.
    package static var complete: WriteLocks { WriteLocks(nil) }

    /// Starts the write again unless it has these locks. What this throws must not be caught.
    package func require(_ names: [String]) throws {
        if held?.isSuperset(of: names) == false { throw Missing(names: names) }
    }

    /// The same for one lock.
    package func require(_ name: String) throws { try require([name]) }

    /// The same for the lock that excludes all other writes.
    package func requireWholeService() throws {
        if held != nil { throw Missing(names: nil) }
    }

    /// Saves an attempt, for a write that has so far read only what never changes.
    package func requireFirst(_ name: String, in rows: SQLConnection) throws {
        guard held?.isEmpty == true else { return try require(name) }
        try rows.lock(name)
        held = [name]
    }

    /// For the lock of a row that this write creates with a random id. No other write can ask for it yet.
    package func assume(_ name: String) { held?.insert(name) }

    fileprivate static func write<Result: Sendable>(
        to database: Database, expecting expected: [String], _ body: (SQLConnection, WriteLocks) throws -> Result
    ) throws -> Result {
        var names = Set(expected)
        for _ in 0..<maxAttempts where database.isOnServer && names.count <= maxLocks {
            do {
                return try database.write(locking: names.sorted()) { try body($0, WriteLocks(names)) }
            } catch let missing as Missing {
                guard let more = missing.names else { break }
                names.formUnion(more)
            }
        }
        return try database.write { try body($0, complete) }
    }
}

extension Database {
    /// A write that starts with some locks and asks for the others. `body` may run several times, so it must change
    /// nothing but rows until it has asked for the last.
    @discardableResult
    package func write<Result: Sendable>(
        expecting names: [String], _ body: (SQLConnection, WriteLocks) throws -> Result
    ) throws -> Result {
        try WriteLocks.write(to: self, expecting: names, body)
    }
}
