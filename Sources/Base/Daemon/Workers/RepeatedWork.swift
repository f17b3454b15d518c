internal import Synchronization

/// Work that runs again and again, and holds no thread between its runs. It may block for any length of time.
package struct RepeatedWork: Sendable {
    private let id: Int

    /// Starts the first run soon. `work` returns the pause before its next run; two runs never overlap.
    package init(_ work: @escaping @Sendable () -> Duration) throws(FileError) { id = try Scheduler.shared.add(work) }

    /// Cuts the current pause short, or the next one if it is running.
    package func hurry() { Scheduler.shared.hurry(id) }

    /// Starts no further run, and does not wait for the current one.
    package func cancel() { Scheduler.shared.cancel(id) }

    /// Starts no further run, and waits for the current one. Never call it from the work itself.
    package func stop() {
        cancel()
        Scheduler.shared.waitForEnd(of: id)
    }
}

/// Runs the repeated work of the whole process, so that dozens of short tasks need two threads.
///
/// One runner takes the due jobs in turn. When a job holds it up, the watchdog starts another runner; a runner with
/// nothing to do ends if another one is already idle.
private final class Scheduler: Sendable {
    static let shared = Scheduler()

    private typealias Work = @Sendable () -> Duration

    private struct Job {
        let work: Work
        /// On the monotonic clock; `nil` while it runs.
        var due: UInt64?
        var isHurried = false
        var isCancelled = false
    }

    private struct State {
        var jobs: [Int: Job] = [:]
        var lastID = 0
        var hasWatchdog = false
        var hasIdleRunner = false
        /// When a job or a runner was last started.
        var lastStart: UInt64 = 0

        var next: (id: Int, due: UInt64)? {
            var next: (id: Int, due: UInt64)?
            for (id, job) in jobs {
                if let due = job.due, due < next?.due ?? .max { next = (id, due) }
            }
            return next
        }
    }

    private enum Turn {
        case run(Int, Work)
        case wait(nanoseconds: UInt64?)
        case end
    }

    /// How long a due job waits for a busy runner.
    private static let maxDelayNanoseconds: UInt64 = 20_000_000

    private let state = Mutex(State())
    /// Rings when the next due time has moved closer.
    private let schedule = Wakeup()
    /// Rings when a cancelled job has ended.
    private let ended = Wakeup()

    private var now: UInt64 { MonotonicClock.system.nanoseconds }

    func add(_ work: @escaping @Sendable () -> Duration) throws(FileError) -> Int {
        let id = try state.withLock { state throws(FileError) -> Int in
            if !state.hasWatchdog { try ServiceThread(named: "task watchdog") { [self] in watch() }.detach() }
            state.hasWatchdog = true
            state.lastID += 1
            state.jobs[state.lastID] = Job(work: work, due: now)
            return state.lastID
        }
        schedule.change()
        return id
    }

    func hurry(_ id: Int) {
        state.withLock { state in
            if state.jobs[id]?.due == nil { state.jobs[id]?.isHurried = true } else { state.jobs[id]?.due = now }
        }
        schedule.change()
    }

    func cancel(_ id: Int) {
        // Returned, so that what the job holds is released outside the lock.
        _ = state.withLock { state -> Job? in
            state.jobs[id]?.isCancelled = true
            return state.jobs[id]?.due == nil ? nil : state.jobs.removeValue(forKey: id)
        }
    }

    func waitForEnd(of id: Int) {
        while true {
            let seen = ended.changes
            guard state.withLock({ $0.jobs[id] != nil }) else { return }
            ended.wait(after: seen, nanoseconds: nil)
        }
    }

    private func watch() {
        while true {
            let seen = schedule.changes
            let (needsRunner, pause) = state.withLock { state -> (Bool, UInt64?) in
                guard let next = state.next else { return (false, nil) }
                let limit = max(next.due, state.lastStart) + Self.maxDelayNanoseconds
                let time = now
                guard time >= limit else { return (false, limit - time) }
                state.lastStart = time
                return (!state.hasIdleRunner, Self.maxDelayNanoseconds)
            }
            // If the process may have no more threads, it is tried again after the pause.
            if needsRunner { try? ServiceThread(named: "tasks") { [self] in run() }.detach() }
            schedule.wait(after: seen, nanoseconds: pause)
        }
    }

    private func run() {
        while true {
            let seen = schedule.changes
            switch nextTurn() {
            case .run(let id, let work): finish(id, pause: work())
            case .wait(let nanoseconds):
                schedule.wait(after: seen, nanoseconds: nanoseconds)
                state.withLock { $0.hasIdleRunner = false }
            case .end: return
            }
        }
    }

    private func nextTurn() -> Turn {
        state.withLock { state in
            let time = now
            let next = state.next
            if let next, next.due <= time, let job = state.jobs[next.id] {
                state.jobs[next.id]?.due = nil
                state.lastStart = time
                return .run(next.id, job.work)
            }
            guard !state.hasIdleRunner else { return .end }
            state.hasIdleRunner = true
            return .wait(nanoseconds: next.map { $0.due - time })
        }
    }

    private func finish(_ id: Int, pause: Duration) {
        let bell = state.withLock { state -> Wakeup? in
            guard var job = state.jobs.removeValue(forKey: id), !job.isCancelled else { return ended }
            let due = now + (job.isHurried ? 0 : UInt64(max(0, pause / .nanoseconds(1))))
            let isNext = due < state.next?.due ?? .max
            job.due = due
            job.isHurried = false
            state.jobs[id] = job
            return isNext ? schedule : nil
        }
        bell?.change()
    }
}
