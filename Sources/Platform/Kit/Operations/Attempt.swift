package import SQL

/// What a step or an undo has while it runs.
package final class Attempt {
    /// To be asked often during long work. When it says no, throw `Fault.ending`.
    package let goesOn: () -> Bool
    /// A write before the end of the step must check it.
    package let lease: Lease
    /// Why the operation has failed, while its steps are undone.
    package internal(set) var problem: String?
    /// When each of the step's timers was started, in microseconds since 1970. They are stored while it waits.
    private(set) var timers: [String: Int64]
    private(set) var isComplete = false
    private let world: World
    private let commit: ((SQLConnection) throws -> Void) throws -> Void

    /// A step that has met no outage for this long has made progress, so the next one is a new one.
    private static let progressTime = Duration.seconds(180)
    private static let progressTimer = "last outage"

    init(
        lease: Lease, timers: [String: Int64], world: World, goesOn: @escaping () -> Bool,
        commit: @escaping ((SQLConnection) throws -> Void) throws -> Void
    ) {
        self.lease = lease
        self.timers = timers
        self.world = world
        self.goesOn = goesOn
        self.commit = commit
    }

    /// Changes rows in the transaction that ends the step. That happens once, however often the step has begun.
    package func complete(_ change: (SQLConnection) throws -> Void) throws {
        try commit(change)
        isComplete = true
    }

    /// The time since this step first asked about a timer, on whichever node.
    @discardableResult
    package func elapsed(since timer: String) -> Duration {
        let now = world.now
        let start = timers[timer] ?? now
        timers[timer] = start
        return .microseconds(max(0, now - start))
    }

    /// Since the step first had to wait.
    package var waited: Duration { elapsed(since: Wait.timerName) }

    package func isRunning(timer: String) -> Bool { timers[timer] != nil }

    package func reset(timer: String) { timers[timer] = nil }

    /// Turns a 503 into a `Wait`, and a `Wait` whose time is over into its fault. The engine does this around every step;
    /// a step calls it only to catch that fault.
    package func enforcingDeadlines<Value>(outageLimit: Duration, _ body: () throws -> Value) throws -> Value {
        let wait: Wait
        do {
            return try body()
        } catch let thrown as Wait {
            wait = thrown
        } catch let fault as Fault where fault.status == 503 && fault != .ending && outageLimit > .zero {
            wait = .outage(fault, limit: outageLimit)
        }
        if wait.timer == Wait.outageTimerName {
            if elapsed(since: Self.progressTimer) > Self.progressTime { reset(timer: wait.timer) }
            timers[Self.progressTimer] = world.now
        }
        let waited = elapsed(since: wait.timer)
        if let deadline = wait.deadline, waited >= deadline.timeout { throw deadline.fault }
        throw wait
    }
}
