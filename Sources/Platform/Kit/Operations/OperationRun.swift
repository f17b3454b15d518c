import JSON
import Logging
import SQL

/// Takes one operation forward or back under its lease, until it is over or has to wait. Each step costs one write.
final class OperationRun {
    /// How a run has ended. Either way its last write has given up the lease.
    enum End {
        case over
        case waiting(Wait, pause: Duration?)
    }

    /// A step is given up once its process has died under it this many times in a row.
    static let maxAttempts: Int64 = 3
    private static let undoOutageLimit = Duration.seconds(3600)

    private let plan: OperationPlan
    private let lease: Lease
    private let engine: Operations
    private let goesOn: () -> Bool
    private var row: OperationRow
    private var end: End?
    /// Whether a step has ended.
    private(set) var hasAdvanced = false

    init(_ plan: OperationPlan, at row: OperationRow, lease: Lease, engine: Operations, goesOn: @escaping () -> Bool) {
        self.plan = plan
        self.row = row
        self.lease = lease
        self.engine = engine
        self.goesOn = goesOn
    }

    /// Throws if the operation has to be resumed later.
    func run() throws -> End {
        while true {
            if let end { return end }
            guard goesOn() else { throw Fault.ending }
            try advance()
        }
    }

    private var isGivenUp: Bool { row.attempts > Self.maxAttempts }

    private func advance() throws {
        guard let name = row.step else {
            let problem = row.problem ?? ""
            guard !isGivenUp else { return try skip(then: nil, because: Self.crashes) }
            return try perform(then: nil, outageLimit: .zero) { try plan.fail(problem, $0) }
        }
        guard let index = plan.steps.firstIndex(where: { $0.name == name }) else {
            throw Fault(500, "The step \(name) belongs to a different version of Ringfort.")
        }
        try row.problem == nil ? act(index) : undo(index)
    }

    private func act(_ index: Int) throws {
        let step = plan.steps[index]
        let next = plan.steps.dropFirst(index + 1).first.map { row.moved(to: $0.name, at: engine.world.now) }
        do {
            guard !isGivenUp else { throw Self.crashes }
            try perform(then: next, outageLimit: step.outageLimit, step.act)
        } catch  where !error.isInterruption {
            switch error as? Fault == .cancelled ? .undo : step.onFailure {
            case .skip: try skip(then: next, because: error)
            case .retry where !isGivenUp: throw error
            case .undoIfNotDone where (error as? Fault)?.code != Step.notDone && !isGivenUp: throw error
            case .undo, .undoIfNotDone, .retry: try turnBack(because: error)
            }
        }
    }

    private func undo(_ index: Int) throws {
        let step = plan.steps[index]
        let next = row.moved(to: index > 0 ? plan.steps[index - 1].name : nil, at: engine.world.now)
        guard !isGivenUp else { return try skip(then: next, because: Self.crashes) }
        do {
            try perform(then: next, outageLimit: step.outageLimit > .zero ? Self.undoOutageLimit : .zero, step.undo)
        } catch  where !error.isInterruption && step.skipsFailedUndo {
            try skip(then: next, because: error)
        }
    }

    /// Runs an action. With `next` being `nil`, its end is that of the operation.
    private func perform(then next: OperationRow?, outageLimit: Duration, _ action: (Attempt) throws -> Void) throws {
        try checkpoint(hasActed: false)
        let attempt = Attempt(lease: lease, timers: row.timers, world: engine.world, goesOn: goesOn) { [self] change in
            try checkpoint(hasActed: true)
            try move(to: next, change)
        }
        attempt.problem = row.problem
        do {
            try attempt.enforcingDeadlines(outageLimit: outageLimit) { try action(attempt) }
            if !attempt.isComplete { try attempt.complete { _ in } }
        } catch  where attempt.isComplete {
            log(.warning, "A step failed after it had been recorded", error)
        } catch let wait as Wait {
            try park(wait, attempt)
        }
    }

    private func checkpoint(hasActed: Bool) throws {
        try engine.world.checkpoint(
            Checkpoint(
                operation: plan.id, kind: plan.input["kind"]?.string ?? "", step: row.step,
                isUndoing: row.problem != nil, hasActed: hasActed))
    }

    // MARK: Writes

    private func move(to next: OperationRow?, _ change: (SQLConnection) throws -> Void = { _ in }) throws {
        try engine.write(locking: plan.locks) { rows in
            try lease.check(in: rows)
            try change(rows)
            if let next {
                try next.update(in: rows)
            } else {
                try row.delete(in: rows)
                try lease.giveUp(in: rows)
            }
        }
        hasAdvanced = true
        engine.watch.note(nil, of: plan.id)
        if let next { row = next } else { end = .over }
    }

    private func park(_ wait: Wait, _ attempt: Attempt) throws {
        let isNewOutage = wait.timer == Wait.outageTimerName && row.timers[wait.timer] == nil
        let pause = wait.pause(after: attempt.elapsed(since: wait.timer))
        var parked = row
        parked.attempts = 0
        parked.signal = wait.signal
        parked.wakeAt = pause.map { engine.world.now + $0.microseconds }
        parked.timers = attempt.timers
        try engine.write(locking: plan.locks) { rows in
            try lease.check(in: rows)
            try parked.update(in: rows)
            try lease.giveUp(in: rows)
        }
        if isNewOutage {
            engine.logger.info("An operation is waiting", metadata: ["id": "\(plan.id)", "for": "\(wait.reason)"])
        }
        engine.watch.note(.waiting(wait.reason), of: plan.id)
        end = .waiting(wait, pause: pause)
    }

    private func skip(then next: OperationRow?, because error: any Error) throws {
        log(isGivenUp ? .error : .warning, "Skipping a cleanup step that has failed", error)
        try move(to: next)
    }

    private func turnBack(because error: any Error) throws {
        let fault = error as? Fault ?? Fault(500, "An unexpected error has ended the work.", detail: "\(error)")
        if fault.detail != nil { log(.error, "An operation has failed", fault) }
        var next = row.moved(to: row.step, at: engine.world.now)
        next.problem = fault.message
        try move(to: next)
    }

    private func log(_ level: Logger.Level, _ message: Logger.Message, _ error: any Error) {
        let reason = (error as? Fault).map { $0.detail ?? $0.message } ?? "\(error)"
        engine.logger.log(
            level: level, message,
            metadata: ["id": "\(plan.id)", "step": "\(row.step ?? "fail")", "reason": "\(reason)"])
    }

    private static var crashes: Fault {
        let reason = "The server crashed or was killed \(maxAttempts) times in a row during this operation."
        return Fault(500, reason, detail: reason)
    }
}
