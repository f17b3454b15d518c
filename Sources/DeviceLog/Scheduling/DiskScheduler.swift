internal import Daemon
package import NIOCore
internal import Synchronization

/// Gives each kind of work its share of one disk; `DiskShares` decides. Reads from memory do not pass it.
///
/// With the manual driver it has no clock, and nothing waits.
package final class DiskScheduler: Sendable {
    private struct State {
        var shares = DiskShares()
        /// Threads that wait for an operation to end.
        var crowdedOut = 0
        var isClosed = false
        /// Who has last walked the log, and when a walker last followed another.
        var walker: Int?
        var lastChangeOfWalker: UInt64?
    }

    private let rotates: Atomic<Bool>
    private let isTimed: Bool
    private let processor: ProcessorShare?
    private let state = Mutex(State())
    private let changed = Wakeup()
    private let run = Mutex(())

    /// Timers are no finer, and requests that were crowded out look again after this time.
    private static let minimumDelay: UInt64 = 1_000_000
    private static let crowdedDelay: UInt64 = 20_000_000

    init(_ configuration: Configuration) {
        rotates = Atomic(configuration.isRotational)
        isTimed = configuration.driver == .threads
        processor = configuration.processor
    }

    /// Whether work is ordered for a hard disk. An operator can correct that while the device is open.
    package var isRotational: Bool {
        get { rotates.load(ordering: .relaxed) }
        set { rotates.store(newValue, ordering: .relaxed) }
    }

    /// Runs an operation when its turn has come. Blocks.
    package func perform<Value, Failure>(_ work: DiskWork, _ body: () throws(Failure) -> Value) throws(Failure) -> Value
    {
        enter(work)
        defer { leave(work) }
        return try body()
    }

    /// Lets background work give way to clients between two steps; see `ProcessorShare`. Blocks.
    ///
    /// - Parameter isUrgent: clients depend on the work, so it is only counted.
    func pace(isUrgent: Bool = false) {
        guard isTimed, let processor else { return }
        if isUrgent || state.withLock({ $0.isClosed }) { processor.charge(maximumRest: 0) } else { processor.pace() }
    }

    /// Waits for a turn, which lasts until `leave`. Background work also waits for its share of the processor.
    package func enter(_ work: DiskWork) {
        guard isTimed else { return }
        if work != .request, work != .transfer { pace() }
        // Others of its kind may keep the account in debt.
        let deadline = Monotonic.nanoseconds() + max(UInt64(work.maximumWait), Self.crowdedDelay * 10)
        var wasCrowded = false
        while true {
            let (seen, now) = (changed.changes, Monotonic.nanoseconds())
            let delay: UInt64? = state.withLock { state in
                if wasCrowded { state.crowdedOut -= 1 }
                let mayWait = !state.isClosed && now < deadline
                wasCrowded = mayWait && work == .request && isRotational && state.shares.isCrowded(now: now)
                if wasCrowded {
                    state.crowdedOut += 1
                    return Self.crowdedDelay
                }
                if mayWait, let delay = state.shares.delay(work, now: now) { return max(delay, Self.minimumDelay) }
                state.shares.begin(work, now: now)
                return nil
            }
            guard let delay else { return }
            changed.wait(after: seen, nanoseconds: delay)
        }
    }

    /// As `enter`. Urgent background work is counted, but waits for nothing.
    func enter(_ work: DiskWork, isUrgent: Bool) {
        guard isUrgent else { return enter(work) }
        pace(isUrgent: true)
        begin(work)
    }

    /// As `enter`, for an operation that must not wait.
    func begin(_ work: DiskWork) {
        guard isTimed else { return }
        let now = Monotonic.nanoseconds()
        state.withLock { $0.shares.begin(work, now: now) }
    }

    package func leave(_ work: DiskWork) {
        guard isTimed else { return }
        let now = Monotonic.nanoseconds()
        let isAwaited = state.withLock { state in
            state.shares.end(work, now: now)
            return state.crowdedOut > 0
        }
        if isAwaited { changed.change() }
    }

    func charge(_ work: DiskWork, nanoseconds: UInt64) {
        if isTimed { state.withLock { $0.shares.charge(work, nanoseconds: nanoseconds) } }
    }

    /// For work on an event loop: the time after which to ask again, or `nil` if it may go on.
    package func delay(_ work: DiskWork) -> TimeAmount? {
        guard isTimed else { return nil }
        let now = Monotonic.nanoseconds()
        let delay = state.withLock { $0.isClosed ? nil : $0.shares.delay(work, now: now) }
        return delay.map { .nanoseconds(Int64(max($0, Self.minimumDelay))) }
    }

    /// Calls `body` on the event loop when the work may go on, at once if possible.
    package func whenDue(_ work: DiskWork, on eventLoop: any EventLoop, _ body: @escaping () -> Void) {
        let deadline = eventLoop.now + .nanoseconds(Int64(work.maximumWait))
        func look() {
            guard let delay = delay(work), eventLoop.now < deadline else { return body() }
            eventLoop.assumeIsolated().scheduleTask(in: delay, look)
        }
        look()
    }

    /// Whether work that goes first has used the disk recently.
    package func isShared(_ work: DiskWork) -> Bool {
        guard isTimed else { return false }
        let now = Monotonic.nanoseconds()
        return state.withLock { $0.shares.isShared(work, now: now) }
    }

    /// Notes a step of a walk through the log, and returns whether others have walked it in the last ten seconds.
    func hasOtherWalkers(besides walker: Int) -> Bool {
        guard isTimed else { return false }
        let now = Monotonic.nanoseconds()
        return state.withLock { state in
            if state.walker ?? walker != walker { state.lastChangeOfWalker = now }
            state.walker = walker
            return state.lastChangeOfWalker.map { now < $0 + 10_000_000_000 } ?? false
        }
    }

    /// Returns a function that tells whether so much time has passed since this call.
    package func timer(_ time: TimeAmount) -> () -> Bool {
        let end = Monotonic.nanoseconds() + UInt64(time.nanoseconds)
        return { [isTimed] in isTimed && Monotonic.nanoseconds() >= end }
    }

    /// Keeps other long writes from a hard disk meanwhile: each change between two files would cost a seek.
    package func inOneRun<Failure>(_ body: () throws(Failure) -> Void) throws(Failure) {
        guard isRotational else { return try body() }
        try run.withLock { (_) throws(Failure) in try body() }
    }

    /// Nothing waits from now on.
    func close() {
        state.withLock { $0.isClosed = true }
        changed.change()
    }
}
