import Synchronization

/// One background worker, between the worker itself and the operator: what it does, how fast it may, whether it is held.
///
/// On a thread of its own a worker reads:
///
///     while control.rest(seconds: 600) {
///         control.beginPass(total: bytes)
///         for piece in pieces {
///             work(piece)
///             guard control.advance(piece.count) else { return }
///         }
///         control.endPass()
///     }
///
/// On an event loop it calls `step` instead of `advance`, and asks again when that says so.
package final class WorkerControl: Sendable {
    package let name: String
    package let unit: WorkerUnit
    private let clock: MonotonicClock
    private let wallClock: WallClock
    private let progress: Mutex<WorkerProgress>
    private let wakeup = Wakeup()
    private let observer = SharedFunction<@Sendable () -> Void>()
    private let starter = SharedFunction<@Sendable () -> Void>()

    /// Longest text of an error or an activity that is kept, in characters.
    private static let maximumText = 240

    /// - Parameter pace: units per second until somebody says otherwise; 0: no limit.
    package init(
        name: String, unit: WorkerUnit, pace: Int64 = 0, clock: MonotonicClock = .system,
        wallClock: WallClock = .system
    ) {
        self.name = name
        self.unit = unit
        self.clock = clock
        self.wallClock = wallClock
        progress = Mutex(WorkerProgress(settings: WorkerSettings(isPaused: false, pace: pace)))
    }

    // MARK: For the operator

    package var status: WorkerStatus {
        let now = clock.nanoseconds
        return progress.withLock { progress in
            WorkerStatus(
                name: name, state: progress.state, activity: progress.activity, unit: unit, done: progress.done,
                total: progress.total, rate: progress.rate(now: now), errors: progress.errors,
                lastError: progress.lastError, pace: progress.settings.pace, lastPass: progress.lastPass)
        }
    }

    /// The latest cause, if its passes have failed one after another for so long.
    package func failure(lasting time: Duration) -> String? {
        progress.withLock { $0.faults.cause(lasting: UInt64(time / .nanoseconds(1))) }
    }

    /// For how long its pass has made no step.
    package var standstill: Duration {
        let now = clock.nanoseconds
        return .nanoseconds(progress.withLock { $0.standstill(now: now) })
    }

    /// The reasons by name; see `note(outageOf:reason:)`.
    package var outages: [String: String] { progress.withLock { $0.faults.outages } }

    package var settings: WorkerSettings { progress.withLock { $0.settings } }

    /// Takes effect at the worker's next step. A worker that rests between two passes begins the next one.
    package func change(to settings: WorkerSettings) {
        apply(settings)
        observer.value?()
    }

    private func apply(_ settings: WorkerSettings) {
        let now = clock.nanoseconds
        progress.withLock { $0.change(to: settings, now: now) }
        wakeup.change()
    }

    /// Settings of an earlier process: no change that begins a pass.
    func restore(_ settings: WorkerSettings) {
        apply(settings)
        noteChanges()
    }

    package func pause() {
        var settings = settings
        settings.isPaused = true
        change(to: settings)
    }

    package func resume() {
        var settings = settings
        settings.isPaused = false
        change(to: settings)
    }

    /// - Parameter pace: units per second; 0: no limit.
    package func setPace(_ pace: Int64) {
        var settings = settings
        settings.pace = pace
        change(to: settings)
    }

    /// Starts a pass now, or after the current one. Returns its number, for `outcome(ofPass:)`.
    package func requestPass() throws(PassRefusal) -> Int {
        guard starter.value != nil else { throw .notOnRequest }
        let pass = try progress.withLock { progress throws(PassRefusal) in
            if progress.isStopped { throw .stopped }
            if progress.settings.isPaused { throw .paused }
            return progress.passes.request()
        }
        startPass()
        return pass
    }

    /// Never blocks.
    package func outcome(ofPass pass: Int) throws(PassRefusal) -> PassOutcome {
        try progress.withLock { progress throws(PassRefusal) in
            // A stop cuts the pass short.
            if progress.isStopped { throw .stopped }
            let outcome = progress.passes.outcome(of: pass)
            if outcome == .pending, progress.settings.isPaused { throw .paused }
            return outcome
        }
    }

    private func startPass() {
        wakeup.change()
        starter.value?()
    }

    /// For good: the process ends. Whoever waits in `advance` or `rest` returns at once.
    package func stop() {
        progress.withLock { $0.stop() }
        wakeup.change()
    }

    /// Units done since the start of the process.
    var doneTotal: Int64 { progress.withLock { $0.doneTotal } }

    // MARK: For the worker

    /// - Parameter total: units of this pass; nil when not known.
    package func beginPass(total: Int64?) {
        let now = clock.nanoseconds
        progress.withLock { $0.beginPass(total: total, now: now) }
    }

    /// A better estimate of the units of this pass.
    package func note(total: Int64?) {
        progress.withLock { $0.note(total: total) }
    }

    /// The pass is complete; one that was broken off does not call it.
    package func endPass() {
        let time = wallClock.seconds
        progress.withLock { $0.endPass(at: time) }
        noteChanges()
        if progress.withLock({ $0.passes.isDue }) { startPass() }
    }

    private func noteChanges() {
        let changes = wakeup.changes
        progress.withLock { $0.changesSeen = changes }
    }

    /// What it is doing, in a few words.
    package func note(activity: String) {
        progress.withLock { $0.activity = String(activity.prefix(Self.maximumText)) }
    }

    /// Errors in one pass after another become the finding `worker-failing`.
    package func note(error: String) { note(error: error, cause: error) }

    /// - Parameter cause: for that finding; `nil` if another check reports this error.
    package func note(error: String, cause: String?) {
        let now = clock.nanoseconds
        progress.withLock { progress in
            progress.note(error: String(error.prefix(Self.maximumText)))
            if let cause { progress.faults.note(cause, now: now) }
        }
    }

    /// Something outside the cluster fails. That holds until the end of a pass that does not note it.
    package func note(outageOf name: String, reason: String) {
        progress.withLock { $0.faults.note(outageOf: name, reason: reason) }
    }

    /// The pass leaves work for a later one. That is no error, but it fails the pass for those who wait for it.
    package func note(unfinished reason: String) { progress.withLock { $0.passes.note(problem: reason) } }

    /// The last error is over.
    package func noteRecovery() {
        progress.withLock { progress in
            progress.lastError = ""
            progress.faults.recover()
        }
    }

    /// For a worker that does not wait in `rest`: `observer` is called after each change by an operator.
    package func onChange(_ observer: @escaping @Sendable () -> Void) { self.observer.value = observer }

    /// Lets operators request passes. `starter` is called on any thread, and again at the end of a pass that was in the way.
    package func onRequest(_ starter: @escaping @Sendable () -> Void) { self.starter.value = starter }

    /// Whether an operator waits for a pass, which should then put nothing off.
    package var isAwaited: Bool { progress.withLock { $0.passes.isAwaited } }

    /// Notes that `amount` more is done, and tells what comes next. Never blocks.
    ///
    /// - Parameter slowness: how many times slower than its pace it is to be now.
    package func step(_ amount: Int64, slowness: Double = 1) -> WorkerStep {
        let now = clock.nanoseconds
        return progress.withLock { $0.step(amount, slowness: slowness, now: now) }
    }

    /// As `step`, for a thread: blocks as long as pace and pause demand. False: return, the process ends.
    ///
    /// - Parameter isHurried: the pace does not count now, a pause still does.
    package func advance(_ amount: Int64, isHurried: Bool = false) -> Bool {
        var amount = amount
        while true {
            let seen = wakeup.changes
            // What is done in a hurry leaves no debt to wait off later.
            let step = step(amount, slowness: isHurried ? 0 : 1)
            amount = 0
            switch step {
            case .proceed: return true
            case .stop: return false
            case .paused: wakeup.wait(after: seen, nanoseconds: nil)
            case .wait where isHurried: return true
            case .wait(let nanoseconds): wakeup.wait(after: seen, nanoseconds: nanoseconds)
            }
        }
    }

    /// Blocks between two passes: until the time has passed or the operator has changed something since the last one, and while the
    /// worker is paused. False: return.
    package func rest(seconds: UInt64) -> Bool {
        let seen = progress.withLock { $0.changesSeen }
        guard step(0) != .stop else { return false }
        wakeup.wait(after: seen, nanoseconds: seconds * 1_000_000_000)
        noteChanges()
        return advance(0)
    }
}
