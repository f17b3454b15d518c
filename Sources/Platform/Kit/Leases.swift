import Daemon
package import SQL
import Synchronization

/// Decides which of the API nodes that share a database does a piece of work.
///
/// A lease expires unless its holder renews it, which it does in the background. Clocks only decide when another node
/// may take over. Safety comes from the fencing number: `Lease.check(in:)` fails once the lease has changed hands.
package final class Leases: Sendable {
    /// One of the migrations of a service that uses leases. On SQLite, the row with the empty name counts the fencing
    /// numbers.
    package static let migration = """
        CREATE TABLE lease (
            name TEXT PRIMARY KEY, node TEXT NOT NULL, process TEXT NOT NULL, fence INTEGER NOT NULL,
            expires_at INTEGER NOT NULL);
        INSERT INTO lease VALUES ('', '', '', 0, 0);
        """

    /// Seconds after the last renewal at which another node may take a lease over.
    package static let lifetime: Int64 = 15
    /// A lease that ends later was written by a wrong clock, and does not count.
    private static let maxSecondsLeft: Int64 = 900
    private static let renewalInterval = Duration.seconds(3)

    private struct State {
        /// Fencing numbers by the name of the lease.
        var held: [String: Int64] = [:]
        var cancelRenewal: (@Sendable () -> Void)?
    }

    private let database: Database
    private let node: String
    private let process: String
    private let clock: WallClock
    private let state = Mutex(State())

    /// `node` identifies the data directory. Only one process runs on it at a time, so after a restart the leases of
    /// the previous process are free at once.
    package init(database: Database, node: String, world: World = .system()) throws {
        self.database = database
        self.node = node
        clock = world.clock
        process = world.newID()
        let cancel = try world.executor.runRepeatedly { [weak self] in
            // While the database is unreachable, no other node can take a lease over either.
            try? self?.renew()
            return Self.renewalInterval
        }
        state.withLock { $0.cancelRenewal = cancel }
    }

    deinit { close() }

    /// Takes a lease, or returns `nil` while a live process (this one included) holds it. No write that has passed
    /// the last holder's check is still open afterwards.
    package func acquire(_ name: String) throws -> Lease? {
        guard try !database.read({ try isTaken(name, in: $0) }) else { return nil }
        var lease: Lease?
        do {
            try database.write(locking: []) { rows in
                rows.keepRevision()
                lease = try acquire(name, in: rows)
                lease?.locksWhenChecked = true
            }
        } catch {
            lease?.release()
            throw error
        }
        return lease
    }

    /// The same as part of a write transaction. If that does not commit, release the lease after it has ended.
    ///
    /// A locked write must share a lock with all writes that check this lease.
    package func acquire(_ name: String, in rows: SQLConnection) throws -> Lease? {
        try rows.lock(Self.lock(of: name))
        let drawn = try rows.nextValue(of: .fence)
        guard try !isTaken(name, in: rows) else { return nil }
        if drawn == nil { try rows.run("UPDATE lease SET fence = fence + 1 WHERE name = ''") }
        let fence = try drawn ?? rows.row("SELECT fence FROM lease WHERE name = ''")?.integer("fence") ?? 0
        try rows.run("DELETE FROM lease WHERE name = ?", [.text(name)])
        try rows.run(
            "INSERT INTO lease VALUES (?, ?, ?, ?, ?)",
            [.text(name), .text(node), .text(process), .integer(fence), .integer(clock.seconds + Self.lifetime)])
        state.withLock { $0.held[name] = fence }
        return Lease(name: name, fence: fence, leases: self)
    }

    /// Whether a live process holds the lease.
    package func isTaken(_ name: String, in rows: SQLConnection) throws -> Bool {
        guard let row = try rows.row("SELECT * FROM lease WHERE name = ?", [.text(name)]) else { return false }
        if row.text("process") == process { return state.withLock { $0.held[name] != nil } }
        let left = (row.integer("expires_at") ?? 0) - clock.seconds
        return row.text("node") != node && (1...Self.maxSecondsLeft).contains(left)
    }

    /// Stops renewing. Leases that were not released expire.
    package func close() {
        let cancel = state.withLock { state in
            state.held = [:]
            return state.cancelRenewal.take()
        }
        cancel?()
    }

    /// Extends all leases of this process, and forgets those that another node has taken.
    func renew() throws {
        guard !state.withLock({ $0.held.isEmpty }) else { return }
        func extend(_ name: String, _ fence: Int64, in rows: SQLConnection) throws -> Bool {
            rows.keepRevision()
            return try rows.run(
                "UPDATE lease SET expires_at = ? WHERE name = ? AND fence = ?",
                [.integer(clock.seconds + Self.lifetime), .text(name), .integer(fence)]) > 0
        }
        let missed = try database.write(locking: []) { rows in
            try state.withLock { $0.held }.filter { try !extend($0.key, $0.value, in: rows) }
        }
        // The lock waits for a transaction that is just taking the lease.
        for (name, fence) in missed where state.withLock({ $0.held[name] == fence }) {
            let isHeld = try database.write(locking: [Self.lock(of: name)]) { try extend(name, fence, in: $0) }
            if !isHeld { forget(name, fence) }
        }
    }

    fileprivate static func lock(of name: String) -> String { "lease \(name)" }

    fileprivate func holds(_ lease: Lease) -> Bool { state.withLock { $0.held[lease.name] == lease.fence } }

    fileprivate func release(_ lease: Lease) {
        forget(lease.name, lease.fence)
        // If this fails, the lease expires.
        try? database.write(locking: []) { rows in
            rows.keepRevision()
            try delete(lease, in: rows)
        }
    }

    fileprivate func delete(_ lease: Lease, in rows: SQLConnection) throws {
        try rows.run(
            "DELETE FROM lease WHERE name = ? AND fence = ? AND process = ?",
            [.text(lease.name), .integer(lease.fence), .text(process)])
    }

    fileprivate func forget(_ name: String, _ fence: Int64) {
        state.withLock { if $0.held[name] == fence { $0.held[name] = nil } }
    }
}

/// The right to do one piece of work.
package struct Lease: Sendable {
    /// Another node has taken the work over.
    package struct Lost: Error {
        package init() {}
    }

    package let name: String
    /// Higher than that of every earlier lease in the database.
    package let fence: Int64
    fileprivate let leases: Leases
    /// Whether it was taken outside a transaction, so that its holders' writes may share no other lock.
    fileprivate var locksWhenChecked = false

    fileprivate init(name: String, fence: Int64, leases: Leases) {
        self.name = name
        self.fence = fence
        self.leases = leases
    }

    /// False once this process knows that the lease is gone. Cheap: ask often during long work.
    package var isHeld: Bool { leases.holds(self) }

    /// Throws `Lost` unless the lease is still held. Call it in each transaction that records the work.
    package func check(in rows: SQLConnection) throws {
        if locksWhenChecked { try rows.lock(Leases.lock(of: name)) }
        let row = try rows.row("SELECT 1 FROM lease WHERE name = ? AND fence = ?", [.text(name), .integer(fence)])
        guard row != nil else { throw Lost() }
    }

    /// Frees the lease. Must not be called inside a transaction.
    package func release() { leases.release(self) }

    /// Frees the lease as part of a transaction. Call `forget` after it.
    func giveUp(in rows: SQLConnection) throws { try leases.delete(self, in: rows) }

    /// Stops renewing the lease.
    func forget() { leases.forget(name, fence) }
}
