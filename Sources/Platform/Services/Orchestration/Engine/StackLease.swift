import PlatformKit
import SQL
import Synchronization

/// The lease of a stack, which its operation holds only while it changes something.
///
/// A held lease is renewed in the tables, so an operation that waits gives it up and goes on reading without it. Any node
/// may take it meanwhile. Taking it back therefore fails unless the stack's records are still those that the operation knows.
final class StackLease: Sendable {
    /// Microseconds for which an unused lease is kept.
    private static let idleTime = 2 * microsecondsPerSecond

    private struct State {
        var held: Lease?
        /// The records as they were when the operation last knew them to be current.
        var known: [String] = []
        /// Whether the lease was held when the round began, and so covers all that the round has read.
        var coversRound = false
        var lastUse = 0
    }

    private let stackID: String
    private let engine: Engine
    private let state = Mutex(State())

    private var name: String { "stack \(stackID)" }
    private var database: Database { engine.store.database }

    init(stackID: String, engine: Engine) {
        self.stackID = stackID
        self.engine = engine
    }

    var isHeld: Bool { state.withLock { $0.held != nil } }

    /// Whether the round has had to take the lease, so that its requests were not sent.
    var wasTakenInRound: Bool { state.withLock { $0.held != nil && !$0.coversRound } }

    func isHeldElsewhere() throws -> Bool {
        try !isHeld && database.read { try engine.leases.isTaken(name, in: $0) }
    }

    /// Notes the present records. Call it before the operation loads them.
    func noteRecords() throws {
        let records = try database.read(fingerprint)
        state.withLock { $0.known = records }
    }

    func beginRound() { state.withLock { $0.coversRound = $0.held != nil } }

    /// Call it before a request that changes something. If the lease had to be taken first, it throws `Wait`, because
    /// what has led to the request was read while another node could still act.
    func requireForRequest() throws {
        guard try take().isHeld else { throw Lease.Lost() }
        guard state.withLock({ $0.coversRound }) else { throw Wait(for: "the stack's lease") }
    }

    /// A transaction that commits only under the lease. It locks the root stack, because nested stacks change each other.
    func write<Value: Sendable>(_ body: (SQLConnection) throws -> Value) throws -> Value {
        let lease = try take()
        return try database.write(locking: []) { rows in
            let root = try rows.row("SELECT root_id FROM stack WHERE id = ?", [.text(stackID)])?.text("root_id")
            try rows.lock("stack \(root ?? stackID)")
            try lease.check(in: rows)
            return try body(rows)
        }
    }

    /// Gives the lease up if nothing has needed it lately.
    func releaseIfIdle() throws {
        let now = engine.store.now
        guard let lease = state.withLock({ abs(now - $0.lastUse) < Self.idleTime ? nil : $0.held }) else { return }
        try noteRecords()
        // Otherwise the records might include another node's changes.
        try database.read { try lease.check(in: $0) }
        release()
    }

    func release() { state.withLock { $0.held.take() }?.release() }

    private func take() throws -> Lease {
        try state.withLock { state in
            state.lastUse = engine.store.now
            if let held = state.held { return held }
            guard !engine.isClosed else { throw Fault.ending }
            guard let lease = try engine.leases.acquire(name) else { throw Lease.Lost() }
            do {
                guard try database.read(fingerprint) == state.known else { throw Lease.Lost() }
            } catch {
                lease.release()
                throw error
            }
            state.held = lease
            return lease
        }
    }

    /// Differs after every change by an operation: a resource is sealed anew at each save, and that begins with a nonce.
    private func fingerprint(in rows: SQLConnection) throws -> [String] {
        let id = [SQLValue.text(stackID)]
        let stack = try Stack.find(stackID, in: rows).map {
            "\($0.generation) \($0.state) \($0.cleanup?.rawValue ?? "")"
        }
        let hooks = try rows.rows("SELECT name FROM hook WHERE stack_id = ?", id).count
        let resources = try rows.rows(
            "SELECT substr(sealed, 1, 16) AS nonce FROM resource WHERE stack_id = ? ORDER BY id", id)
        return [stack ?? "", "\(hooks)"] + resources.compactMap { $0.text("nonce") }
    }
}
