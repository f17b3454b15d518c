package import JSON
package import Logging
package import SQL
import Synchronization

/// The engine that runs the operations of a service: records them, hands them to threads, and wakes those that wait.
///
/// Any number of nodes share the table, and a lease says which one runs an operation. The service limits how many there are.
package final class Operations: Sendable {
    /// Makes the plan of a stored input.
    package typealias Planner = @Sendable (_ input: JSONValue) throws -> OperationPlan

    /// One of the migrations of a service that has operations. `OperationRow` describes the columns.
    package static let migration = """
        CREATE TABLE workflow (
            id TEXT PRIMARY KEY, input TEXT NOT NULL,
            -- What is done or undone next; NULL when all steps are undone.
            step TEXT,
            -- How often that step has begun.
            attempts INTEGER NOT NULL,
            -- Why it is undone; NULL as long as it goes forward.
            problem TEXT);
        """

    /// A later one.
    package static let waitsMigration = """
        ALTER TABLE workflow ADD COLUMN signal TEXT;
        ALTER TABLE workflow ADD COLUMN wake_at INTEGER;
        ALTER TABLE workflow ADD COLUMN timers TEXT;
        CREATE INDEX workflow_by_signal ON workflow (signal);
        """

    /// What must be true for an operation to run when its turn comes.
    private enum Condition {
        case always
        case due
        /// If the check itself fails, only a sweep runs the step, which then meets the same error.
        case happened(Signal, isSweep: Bool)
    }

    private struct State {
        /// The operations that run here or wait for their turn, and whether a signal has come for one meanwhile.
        var claimed: [String: Bool] = [:]
        /// Those that were interrupted here while the database was unavailable, so that `attempts` is still raised.
        var uncleared: Set<String> = []
        /// The one that may make its last attempt now. If it crashes the process, the others keep theirs.
        var onLastAttempt: String?
        var lastSweep: Int64?
        var subscription: Signals.Subscription?
        var planner: Planner?
        var isClosed = false
    }

    /// Between two checks whether a signal was lost.
    private static let sweepInterval = Duration.seconds(2)
    /// Before the check of a step that has just been woken for nothing.
    private static let recheckDelay = Duration.milliseconds(100)
    /// An operation that is this late had no node to run it. That time counts against none of its deadlines.
    private static let downtime = Duration.seconds(30)

    let database: Database
    let world: World
    let logger: Logger
    let watch = OperationWatch()
    private let leases: Leases
    private let work: LongWork
    private let state = Mutex(State())

    package init(database: Database, leases: Leases, world: World, work: @escaping LongWork, logger: Logger) {
        self.database = database
        self.leases = leases
        self.world = world
        self.work = work
        self.logger = logger
    }

    /// Wakes operations as soon as this node raises one of these signals, until `close`.
    package func listen(to kinds: Set<Signal.Kind>, _ planner: @escaping Planner) {
        let subscription = world.signals.subscribe(to: kinds) { [self] in wake(where: "signal", is: $0.text) }
        state.withLock { state in
            state.subscription = subscription
            state.planner = planner
        }
    }

    /// Starts nothing more.
    package func close() {
        let subscription = state.withLock { state in
            state.isClosed = true
            state.planner = nil
            return state.subscription.take()
        }
        if let subscription { world.signals.cancel(subscription) }
    }

    // MARK: Beginning

    /// Records an operation together with what `prepare` changes, and has it run.
    ///
    /// - Parameters:
    ///   - locks: of that transaction, taken in alphabetical order. Without any, it locks the whole service.
    ///   - prepare: returns `nil` if there is nothing more to do.
    package func begin(
        locking locks: [String] = [], _ prepare: (SQLConnection) throws -> OperationPlan?
    ) throws {
        try beginAll(locking: locks, { try prepare($0).map { [$0] } ?? [] })
    }

    /// The same for several operations in one transaction.
    package func beginAll(
        locking locks: [String] = [], _ prepare: (SQLConnection) throws -> [OperationPlan]
    ) throws {
        try record(expecting: locks.isEmpty ? nil : locks, { rows, _ in try prepare(rows) })
    }

    /// The same in a transaction that asks for its locks, as with `Database.write(expecting:)`.
    package func beginAll(expecting locks: [String], _ prepare: (SQLConnection, WriteLocks) throws -> [OperationPlan])
        throws
    {
        try record(expecting: locks, prepare)
    }

    private func record(
        expecting locks: [String]?, _ prepare: (SQLConnection, WriteLocks) throws -> [OperationPlan]
    ) throws {
        var plans: [OperationPlan] = []
        var held: [String: Lease] = [:]
        func insert(_ rows: SQLConnection, _ locks: WriteLocks) throws {
            for plan in try prepare(rows, locks) {
                guard let first = plan.steps.first else { continue }
                try OperationRow.insert(plan, at: first, in: rows)
                guard claim(plan.id) else { continue }
                plans.append(plan)
                // Taken now, so that no other node starts it while it waits for a thread here: this one may have
                // more than the stored input, such as the caller's token.
                held[plan.id] = try leases.acquire(Self.leaseName(plan.id), in: rows)
            }
        }
        do {
            if let locks {
                try database.write(expecting: locks, insert)
            } else {
                try database.write { try insert($0, .complete) }
            }
        } catch {
            for lease in held.values { lease.release() }
            for plan in plans { release(plan.id) }
            throw error
        }
        for plan in plans { submit(plan, if: .always, holding: held[plan.id]) }
    }

    package static func isRunning(_ id: String, in rows: SQLConnection) throws -> Bool {
        try OperationRow.find(id, in: rows) != nil
    }

    func write<Result: Sendable>(locking locks: [String], _ body: (SQLConnection) throws -> Result) throws -> Result {
        try locks.isEmpty ? database.write(body) : database.write(locking: locks, body)
    }

    // MARK: Waking

    /// Goes on with the operations whose node has died, whose time has come or whose signal was lost. To be called every
    /// second. What `planner` throws holds up no other operation, and is thrown at the end.
    package func resume(_ planner: (_ input: JSONValue) throws -> OperationPlan) throws {
        let now = world.now
        let isSweep = state.withLock { state in
            if let last = state.lastSweep, abs(now - last) < Self.sweepInterval.microseconds { return false }
            state.lastSweep = now
            return true
        }
        let chosen = try database.read { rows in
            try rows.rows("SELECT \(OperationRow.columns) FROM workflow ORDER BY id").map { OperationRow($0) }
                .filter { row in
                    try (row.isDue(at: now) || isSweep && row.signal != nil)
                        && !leases.isTaken(Self.leaseName(row.id), in: rows)
                }
        }
        var failure: (any Error)?
        for row in chosen {
            do {
                guard let plan = try plans(where: "id", is: row.id, planner).first, claim(row.id) else { continue }
                let signal = row.isDue(at: now) ? nil : row.signal
                submit(plan, if: signal.map { .happened($0, isSweep: true) } ?? .due)
            } catch {
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }

    /// Has a waiting operation look again now, for example because it has been cancelled.
    package func wake(_ id: String) { wake(where: "id", is: id) }

    /// What goes wrong here is left to the sweep.
    private func wake(where column: String, is value: String) {
        guard let planner = state.withLock({ $0.planner }) else { return }
        for plan in (try? plans(where: column, is: value, planner)) ?? [] where claim(plan.id, orWake: true) {
            submit(plan, if: .always)
        }
    }

    private func plans(where column: String, is value: String, _ planner: (JSONValue) throws -> OperationPlan) throws
        -> [OperationPlan]
    {
        try database.read { try $0.rows("SELECT input FROM workflow WHERE \(column) = ? ORDER BY id", [.text(value)]) }
            .map { try planner(JSONValue(parsing: Array(($0.text("input") ?? "").utf8))) }
    }

    private func claim(_ id: String, orWake wakes: Bool = false) -> Bool {
        state.withLock { state in
            guard !state.isClosed else { return false }
            let isFree = state.claimed[id] == nil
            if isFree || wakes { state.claimed[id] = !isFree }
            return isFree
        }
    }

    /// Returns whether the operation was woken while it was claimed.
    @discardableResult
    private func release(_ id: String) -> Bool {
        state.withLock { state in
            if state.onLastAttempt == id { state.onLastAttempt = nil }
            return state.claimed.removeValue(forKey: id) ?? false
        }
    }

    private func look(at plan: OperationPlan, if condition: Condition, after delay: Duration = .zero) {
        guard delay == .zero else {
            return world.executor.run(after: delay) { [self] in look(at: plan, if: condition) }
        }
        if claim(plan.id) { submit(plan, if: condition) }
    }

    // MARK: Running

    /// Every release must use the same name.
    private static func leaseName(_ id: String) -> String { "workflow \(id)" }

    private func submit(_ plan: OperationPlan, if condition: Condition, holding lease: Lease? = nil) {
        let submitted = world.now
        work(plan.queue) { [self] goesOn in
            let outcome = isMet(condition, plan) ? run(plan, submittedAt: submitted, holding: lease, goesOn) : nil
            let wasWoken = release(plan.id)
            switch outcome?.end {
            case .over?:
                for signal in plan.endSignals + [Signal(.operation, plan.id)] { world.signals.raise(signal) }
            case _ where wasWoken:
                look(at: plan, if: .always)
            case .waiting(let wait, let pause)?:
                if let signal = wait.signal {
                    // The signal may have been raised before the wait was stored.
                    let delay = outcome?.hasAdvanced == true || lease != nil ? .zero : Self.recheckDelay
                    look(at: plan, if: .happened(signal, isSweep: false), after: delay)
                } else if let pause {
                    look(at: plan, if: .due, after: pause + .milliseconds(1))
                }
            case nil: break
            }
        }
    }

    private func isMet(_ condition: Condition, _ plan: OperationPlan) -> Bool {
        switch condition {
        case .always: true
        case .due: (try? database.read { try OperationRow.find(plan.id, in: $0) })?.isDue(at: world.now) ?? false
        case .happened(let signal, let isSweep): (try? plan.hasHappened(signal)) ?? isSweep
        }
    }

    /// `nil` if the operation is not this node's to run, or was interrupted.
    private func run(
        _ plan: OperationPlan, submittedAt submitted: Int64, holding held: Lease?, _ goesOn: @escaping () -> Bool
    )
        -> (end: OperationRun.End, hasAdvanced: Bool)?
    {
        var lease = held
        do {
            let row = try write(locking: plan.locks) { try take(plan.id, submittedAt: submitted, &lease, in: $0) }
            guard let row, let lease else {
                lease?.release()
                return nil
            }
            state.withLock { _ = $0.uncleared.remove(plan.id) }
            let run = OperationRun(plan, at: row, lease: lease, engine: self) { goesOn() && lease.isHeld }
            let end = try run.run()
            lease.forget()
            return (end, run.hasAdvanced)
        } catch {
            if !error.isInterruption { watch.note(.failing(Finding.reason(error)), of: plan.id) }
            if let lease { leave(plan, lease, hasFailed: !error.isInterruption) }
            if error as? Fault != .ending {
                logger.warning(
                    "An operation was interrupted and will be retried",
                    metadata: ["id": "\(plan.id)", "reason": "\(error)"])
            }
            return nil
        }
    }

    /// Takes the lease and counts an attempt. As a write, this also waits for an earlier one whose response was lost.
    private func take(_ id: String, submittedAt submitted: Int64, _ lease: inout Lease?, in rows: SQLConnection) throws
        -> OperationRow?
    {
        guard var row = try OperationRow.find(id, in: rows) else { return nil }
        let mayAttempt = state.withLock { state in
            if state.uncleared.contains(id) { row.attempts = 0 }
            guard row.attempts == OperationRun.maxAttempts - 1 else { return true }
            state.onLastAttempt = state.onLastAttempt ?? id
            return state.onLastAttempt == id
        }
        guard mayAttempt else { return nil }
        lease = try lease ?? leases.acquire(Self.leaseName(id), in: rows)
        guard let lease else { return nil }
        try lease.check(in: rows)
        // The wait for a thread is no downtime: operations that hang would keep each other from timing out.
        if submitted - (row.wakeAt ?? submitted) > Self.downtime.microseconds { row.timers = [:] }
        row.attempts += 1
        row.signal = nil
        row.wakeAt = world.now
        try row.update(in: rows)
        return row
    }

    /// Records that the process has survived the attempt.
    private func leave(_ plan: OperationPlan, _ lease: Lease, hasFailed: Bool) {
        let id = plan.id
        do {
            try write(locking: plan.locks) { rows in
                try lease.check(in: rows)
                if var row = try OperationRow.find(id, in: rows) {
                    row.attempts = 0
                    if hasFailed { row.backOff(at: world.now) }
                    try row.update(in: rows)
                }
                try lease.giveUp(in: rows)
            }
        } catch is Lease.Lost {
            // The attempts are the new holder's.
        } catch {
            state.withLock { _ = $0.uncleared.insert(id) }
        }
        lease.forget()
    }
}
