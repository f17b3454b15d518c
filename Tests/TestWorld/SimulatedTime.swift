package import Daemon
package import PlatformKit
import Synchronization

/// Virtual time with one queue of events, and random numbers from a seed. All work runs on the thread that calls it.
package final class SimulatedTime: Sendable {
    private struct Event {
        let due: Int64
        let process: SimulatedProcess?
        let work: @Sendable () -> Void
    }

    private struct State {
        /// Microseconds since 1970.
        var now: Int64 = 1_800_000_000_000_000
        var random: UInt64
        /// The latest first, and of those that are due together the one that was added last.
        var events: [Event] = []
    }

    private let state: Mutex<State>

    package init(seed: UInt64 = 1) { state = Mutex(State(random: seed)) }

    package var now: Int64 { state.withLock { $0.now } }

    /// SplitMix64 (Steele, Lea and Flood, 2014).
    package func random() -> UInt64 {
        var value = state.withLock { state in
            state.random &+= 0x9E37_79B9_7F4A_7C15
            return state.random
        }
        value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }

    package func random(below limit: Int) -> Int { Int(random() % UInt64(limit)) }

    /// The work of a process that has ended by then is dropped.
    package func schedule(
        after delay: Duration, in process: SimulatedProcess? = nil, _ work: @escaping @Sendable () -> Void
    ) {
        guard process?.isAlive ?? true else { return }
        state.withLock { state in
            let due = state.now + delay.microseconds
            let index = state.events.firstIndex { $0.due <= due } ?? state.events.count
            state.events.insert(Event(due: due, process: process, work: work), at: index)
        }
    }

    package func run(upTo limit: Duration) { run(upTo: limit) { false } }

    /// Runs events until the condition is met, and returns false if the time runs out first.
    @discardableResult
    package func run(upTo limit: Duration, until condition: () throws -> Bool) rethrows -> Bool {
        let end = now + limit.microseconds
        while try !condition() {
            let next = state.withLock { state -> Event? in
                let event = state.events.last.map { $0.due <= end } == true ? state.events.popLast() : nil
                state.now = max(state.now, event?.due ?? end)
                return event
            }
            guard let next else { return try condition() }
            if next.process?.isAlive ?? true { next.work() }
        }
        return true
    }

    /// Forgets the events of a process. One that is due in an hour would keep its database files open until then.
    fileprivate func clear(_ process: SimulatedProcess) {
        _ = state.withLock { state in exchange(&state.events, with: state.events.filter { $0.process !== process }) }
    }

    /// Forgets all events, and with them what they hold.
    package func clear() { _ = state.withLock { state in exchange(&state.events, with: []) } }
}

/// One run of a node: its threads are events in the queue, until it ends.
package final class SimulatedProcess: WorldExecutor, TaskPool {
    private final class Flag: Sendable {
        let isSet = Atomic(false)
    }

    private let time: SimulatedTime
    private let ended = Flag()

    package init(_ time: SimulatedTime) { self.time = time }

    package var isAlive: Bool { !ended.isSet.load(ordering: .relaxed) }

    package func end() {
        ended.isSet.store(true, ordering: .relaxed)
        time.clear(self)
    }

    /// A world with signals of its own.
    ///
    /// - Parameter clockError: how far its clock is ahead, in microseconds. As on a node, it knows that to be in doubt.
    package func makeWorld(clockError: @escaping @Sendable () -> Int64 = { 0 }) -> World {
        let ticks: @Sendable (Int64) -> UInt64 = { [time] in
            UInt64(time.now + $0) / (1_000_000 / WallClock.ticksPerSecond)
        }
        let clock = WallClock(
            { ticks(clockError()) }, earliest: { ticks(min(clockError(), 0)) }, latest: { ticks(max(clockError(), 0)) })
        return World(
            clock: clock,
            monotonic: MonotonicClock { [time] in UInt64(time.now) * 1000 }, executor: self
        ) { [time] in time.random() }
    }

    /// For the engine.
    package var work: LongWork {
        { [self] _, work in submit { work { self.isAlive } } }
    }

    package func run(after delay: Duration, _ work: @escaping @Sendable () -> Void) {
        time.schedule(after: delay, in: self, work)
    }

    package func runRepeatedly(_ work: @escaping @Sendable () -> Duration) -> @Sendable () -> Void {
        let cancelled = Flag()
        repeatWork(work, after: .zero, until: cancelled)
        return { cancelled.isSet.store(true, ordering: .relaxed) }
    }

    private func repeatWork(_ work: @escaping @Sendable () -> Duration, after delay: Duration, until cancelled: Flag) {
        run(after: delay) { [self] in
            if !cancelled.isSet.load(ordering: .relaxed) { repeatWork(work, after: work(), until: cancelled) }
        }
    }

    /// Other work goes on meanwhile, on top of the sleeper's stack.
    package func sleep(on wakeup: Wakeup, after seen: UInt64, upTo limit: Duration) {
        time.run(upTo: limit) { wakeup.changes != seen }
    }

    package func makePool(named name: String, threads: Int) -> any TaskPool { self }
    package func start() {}
    package func close() {}

    /// A random delay of up to a millisecond varies the order of work.
    package func submit(_ work: @escaping @Sendable () -> Void) {
        run(after: .microseconds(time.random(below: 1000)), work)
    }
}
