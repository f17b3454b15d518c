import Daemon
package import JSON
package import Logging
package import SQL
import Synchronization

/// Runs the workflows of a service. Each has a row until it is over, and that row alone says what comes next.
///
/// With `Leases`, any number of nodes share a database; without, one process at a time works on it. The service limits how many workflows there are.
package final class Workflows: Sendable {
    /// One of the migrations of a service that has workflows.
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

    /// An action is given up once its process has died under it this many times in a row. `attempts` is raised before
    /// an action and cleared when it returns or throws, so only a crash or a kill leaves it raised.
    static let mostAttempts: Int64 = 3

    /// Workflows that were interrupted here while the database was unavailable, so that `attempts` is still raised.
    private let uncleared = Mutex<Set<String>>([])
    /// The one workflow that may make its last attempt now. If it crashes the process, others keep theirs.
    private let onLastAttempt = Mutex<String?>(nil)

    let watch = WorkflowWatch()
    let database: Database
    private let work: LongWork
    private let logger: Logger
    /// Those that run here, or wait for their turn.
    private let claimed = Mutex<Set<String>>([])
    private let leases: Leases?
    /// Workflows whose step has thrown `Wait` on this node.
    private let waiting = Mutex<[String: Workflow.Backoff]>([:])

    package init(database: Database, work: @escaping LongWork, leases: Leases? = nil, logger: Logger) {
        self.leases = leases
        self.database = database
        self.work = work
        self.logger = logger
    }

    /// Writes a workflow down together with what `prepare` changes, and has it run.
    ///
    /// - Parameters:
    ///   - prepare: gives `nil` where there is nothing more to do.
    ///   - recorded: is called between the transaction and the first step.
    package func begin(_ prepare: (SQLConnection) throws -> Workflow?, recorded: () -> Void = {}) throws {
        try beginAll({ try prepare($0).map { [$0] } ?? [] }, recorded: recorded)
    }

    /// The same for several workflows in one transaction.
    package func beginAll(_ prepare: (SQLConnection) throws -> [Workflow], recorded: () -> Void = {}) throws {
        var workflows: [Workflow] = []
        var held: [String: Lease] = [:]
        do {
            try database.write { rows in
                for new in try prepare(rows) {
                    guard let first = new.steps.first else { continue }
                    try rows.run(
                        "INSERT INTO workflow (id, input, step, attempts) VALUES (?, ?, ?, 0)",
                        [.text(new.id), .text(new.input.text), .text(first.name)])
                    guard claim(new.id) else { continue }
                    workflows.append(new)
                    // Taken now, so that no other node starts it while it waits for a thread here: this one may have
                    // more than the stored input, such as the caller's token.
                    held[new.id] = try leases?.acquire(Self.leaseName(new.id), in: rows)
                }
            }
        } catch {
            for lease in held.values { lease.release() }
            for workflow in workflows { release(workflow.id) }
            throw error
        }
        recorded()
        for workflow in workflows { submit(workflow, holding: held[workflow.id]) }
    }

    /// Goes on with those that nobody works on: their process has ended, or the database was away. To be called again and again.
    ///
    /// - Parameter make: gives the workflow of an input. What it throws keeps none of the others waiting, and is thrown at the end.
    package func resume(_ make: (_ input: JSONValue) throws -> Workflow) throws {
        var failure: (any Error)?
        let stored = try database.read { try $0.rows("SELECT id, input FROM workflow") }
        let ids = Set(stored.compactMap { $0.text("id") })
        waiting.withLock { $0 = $0.filter { ids.contains($0.key) } }
        let now = MonotonicClock.system.nanoseconds
        for row in stored {
            guard let id = row.text("id"), waiting.withLock({ $0[id]?.due ?? 0 }) <= now, claim(id) else { continue }
            do { submit(try make(JSONValue(parsing: Array((row.text("input") ?? "").utf8)))) } catch {
                release(id)
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
    }

    private func claim(_ id: String) -> Bool { claimed.withLock { $0.insert(id).inserted } }

    private func release(_ id: String) {
        onLastAttempt.withLock { if $0 == id { $0 = nil } }
        claimed.withLock { _ = $0.remove(id) }
    }

    /// False if this would be the workflow's last attempt while another workflow is making its own.
    private func mayAttempt(_ id: String) throws -> Bool {
        if uncleared.withLock({ $0.contains(id) }) { try clearAttempts(id) }
        let row = try database.read { try $0.row("SELECT attempts FROM workflow WHERE id = ?", [.text(id)]) }
        guard row?.integer("attempts") == Self.mostAttempts - 1 else { return true }
        return onLastAttempt.withLock { current in
            current = current ?? id
            return current == id
        }
    }

    /// Records that the process has survived the last action.
    private func clearAttempts(_ id: String) throws {
        uncleared.withLock { _ = $0.insert(id) }
        try database.write { try $0.run("UPDATE workflow SET attempts = 0 WHERE id = ?", [.text(id)]) }
        uncleared.withLock { _ = $0.remove(id) }
    }

    private static func leaseName(_ id: String) -> String { "workflow \(id)" }

    private func submit(_ workflow: Workflow, holding held: Lease? = nil) {
        work(workflow.project) { [self] goesOn in
            defer { release(workflow.id) }
            do {
                let lease = try held ?? leases?.acquire(Self.leaseName(workflow.id))
                guard leases == nil || lease != nil else { return }
                defer { lease?.release() }
                let goesOn = { goesOn() && lease?.isHeld ?? true }
                guard try mayAttempt(workflow.id) else { return }
                while goesOn(), try advance(workflow, lease, goesOn) { watch.note(nil, of: workflow.id) }
            } catch let wait as Workflow.Wait {
                watch.note(.waiting(wait.reason), of: workflow.id)
                postpone(workflow.id, wait)
            } catch {
                if !Workflow.isInterruption(error) { watch.note(.failing(Finding.reason(error)), of: workflow.id) }
                try? clearAttempts(workflow.id)
                logger.warning("A workflow was interrupted and will be retried", metadata: ["id": "\(workflow.id)", "reason": "\(error)"])
            }
        }
    }

    private func postpone(_ id: String, _ wait: Workflow.Wait) {
        let previous = waiting.withLock { waiting in
            let now = MonotonicClock.system.nanoseconds
            return waiting.updateValue(Workflow.Backoff(after: waiting[id], now: now, limit: wait.maxPause), forKey: id)
        }
        if previous == nil { logger.info("A workflow is waiting", metadata: ["id": "\(id)", "for": "\(wait.reason)"]) }
        try? clearAttempts(id)
    }

    // MARK: One step

    /// Where a workflow stands after an action.
    private enum Place {
        case step(String)
        case undone
        case over
    }

    /// Does what is next; false when the workflow is over.
    private func advance(_ workflow: Workflow, _ lease: Lease?, _ goesOn: @escaping () -> Bool) throws -> Bool {
        let (id, steps) = (SQLValue.text(workflow.id), workflow.steps)
        // As a write, this also waits for an earlier one whose answer was lost.
        let row = try database.write { rows in
            try lease?.check(in: rows)
            try rows.run("UPDATE workflow SET attempts = attempts + 1 WHERE id = ?", [id])
            return try rows.row("SELECT step, attempts, problem FROM workflow WHERE id = ?", [id])
        }
        guard let row else { return false }
        let isGivenUp = row.integer("attempts") ?? 0 > Self.mostAttempts
        func unlessGivenUp(_ action: @escaping Workflow.Action) -> Workflow.Action {
            guard isGivenUp else { return action }
            logger.error(
                "Skipping a workflow's cleanup: the process died during every attempt",
                metadata: ["id": "\(workflow.id)", "step": "\(row.text("step") ?? "fail")"])
            return { _ in }
        }
        guard let name = row.text("step") else {
            let fail = unlessGivenUp { try workflow.fail(row.text("problem") ?? "", $0) }
            try perform(fail, id, then: .over, lease, goesOn)
            return false
        }
        guard let index = steps.firstIndex(where: { $0.name == name }) else {
            throw Fault(500, "The step \(name) belongs to a different version of Ringfort.")
        }
        guard row.text("problem") == nil else {
            let undo = unlessGivenUp(steps[index].undo)
            try perform(undo, id, then: index > 0 ? .step(steps[index - 1].name) : .undone, lease, goesOn)
            return true
        }
        do {
            guard !isGivenUp else {
                let reason =
                    "The server crashed or was killed \(Self.mostAttempts) times in a row during this operation."
                throw Fault(500, reason, detail: reason)
            }
            let next: Place = index + 1 < steps.count ? .step(steps[index + 1].name) : .over
            try perform(steps[index].act, id, then: next, lease, goesOn)
        } catch  where !Workflow.isInterruption(error) {
            try turnBack(workflow, at: name, lease, because: error)
        }
        return true
    }

    private func perform(
        _ action: Workflow.Action, _ id: SQLValue, then next: Place, _ lease: Lease?, _ goesOn: @escaping () -> Bool
    ) throws {
        var isComplete = false
        let attempt = Workflow.Attempt(goesOn: goesOn) { [database] change in
            try database.write { rows in
                try lease?.check(in: rows)
                try change(rows)
                let move = "UPDATE workflow SET step = ?, attempts = 0 WHERE id = ?"
                switch next {
                case .step(let name): return try rows.run(move, [.text(name), id])
                case .undone: return try rows.run(move, [.null, id])
                case .over: return try rows.run("DELETE FROM workflow WHERE id = ?", [id])
                }
            }
            isComplete = true
        }
        try action(attempt)
        if !isComplete { try attempt.complete { _ in } }
    }

    private func turnBack(_ workflow: Workflow, at step: String, _ lease: Lease?, because error: any Error) throws {
        let fault = error as? Fault ?? Fault(500, "An unexpected error has ended the work.", detail: "\(error)")
        if let detail = fault.detail {
            logger.error(
                "A workflow has failed", metadata: ["id": "\(workflow.id)", "step": "\(step)", "reason": "\(detail)"])
        }
        try database.write {
            try lease?.check(in: $0)
            return try $0.run(
                "UPDATE workflow SET problem = ?, attempts = 0 WHERE id = ?",
                [.text(fault.message), .text(workflow.id)])
        }
    }
}
