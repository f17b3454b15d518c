package import Daemon
internal import CKernel
internal import Glibc
package import NIOCore
internal import Synchronization

/// The one budget of processor time for all background work of a node. `ShareSteering` decides its size.
///
/// A disk's scheduler cannot do that: work on cached data leaves the disk idle, and each device has threads of its own.
/// Whole threads are charged, so background work runs only on threads that serve no clients. See decision 17.
package final class ProcessorShare: Sendable {
    /// Times are nanoseconds.
    package struct Limits: Sendable {
        /// The share changes once in this time.
        var period: UInt64 = 100_000_000
        /// Less processor time in a period, such as that of the workers' timers, counts as no background work.
        var quietTime: UInt64 = 1_000_000
        /// With fewer small requests of clients, there is no limit.
        var busyRequestsPerSecond = 200.0
        /// The part of all cores that background work always gets, and the same while a device is out of sync.
        var floor = 1.0 / 64
        var floorOutOfSync = 1.0 / 8
        /// It also gets this part of what the clients' event loops use, because their writes make work for it.
        var floorOfClientTime = 1.0 / 3
        /// The time between two samples of an event loop's delay, and the delay that counts as late.
        var probeInterval: UInt64 = 4_000_000
        var lateDelay: UInt64 = 1_000_000
        /// The processor time that a thread uses between two rests, at least.
        var quantum: UInt64 = 400_000
        /// The longest rest of a thread, and of an event loop, which has timers and several workers.
        var maximumRest: UInt64 = 1_000_000_000
        var maximumLoopRest: UInt64 = 25_000_000
        /// For so long after a client has begun to wait for a repair, the replicator's loops do not rest.
        var awaitedRepairTime: UInt64 = 50_000_000

        package init() {}
    }

    private struct State {
        var steering: ShareSteering
        var awaitedUntil: UInt64 = 0
        var usedTime: UInt64 = 0
        var restTime: UInt64 = 0
    }

    /// What one thread has seen of clients since its last report.
    private struct Probe {
        var servesClients = false
        var isPending = false
        var requests = 0
        var lastSample: (time: UInt64, threadTime: UInt64) = (0, 0)
    }

    /// Holds the processor time up to which a thread has been charged.
    private static let chargedKey = {
        var key = pthread_key_t()
        pthread_key_create(&key, nil)
        return key
    }()

    let limits: Limits
    private let clock: MonotonicClock
    private let state: Mutex<State>
    private let probes = PerLoop { Probe() }
    /// Copies of the steering's flags, for every request and every commit to read.
    private let watches = Atomic(false)
    private let works = Atomic(false)
    private let awaited = Wakeup()

    package init(cores: Int, limits: Limits = Limits(), clock: MonotonicClock = .system) {
        self.limits = limits
        self.clock = clock
        state = Mutex(State(steering: ShareSteering(cores: cores, limits: limits)))
    }

    package func register(on registry: MetricsRegistry) throws(MetricsError) {
        try registry.gauge("ringfort_background_limit_cores", "Cores that background work may use") { [self] in
            state.withLock { $0.steering.limit }
        }
        try registry.counter("ringfort_background_cpu_seconds_total", "Processor time of background work") { [self] in
            Double(state.withLock { $0.usedTime }) / 1e9
        }
        try registry.counter(
            "ringfort_background_rest_seconds_total", "Time for which background threads have given way to clients"
        ) { [self] in Double(state.withLock { $0.restTime }) / 1e9 }
    }

    // MARK: Clients

    /// See `ShareSteering` for both.
    var isWatching: Bool { watches.load(ordering: .relaxed) }
    var isWorking: Bool { works.load(ordering: .relaxed) }

    /// Declares that the calling thread is an event loop for clients. It must have claimed a `LoopSlot`.
    package func watchThisLoop() { probes.withValue { $0.servesClients = true } }

    /// Counts a small request on the event loop that handles it, unless that is a background loop.
    ///
    /// It also samples the loop's queueing delay: a timer waits for a core and for earlier work just as a request does.
    package func noteRequest(on eventLoop: any EventLoop) {
        guard isWatching else { return }
        let startsProbe = probes.withValue { probe in
            guard probe.servesClients else { return false }
            probe.requests += 1
            defer { probe.isPending = true }
            return !probe.isPending
        }
        guard startsProbe else { return }
        let due = eventLoop.now + .nanoseconds(Int64(limits.probeInterval))
        eventLoop.scheduleTask(deadline: due) { [self] in sampleLoop(delay: eventLoop.now - due) }
    }

    private func sampleLoop(delay: TimeAmount) {
        let (now, threadTime) = (clock.nanoseconds, Self.threadTime())
        var report = probes.withValue { probe in
            var report = ShareSteering.Report(requests: probe.requests)
            if now - probe.lastSample.time < limits.period {
                report.loopTime = threadTime - min(threadTime, probe.lastSample.threadTime)
            }
            probe = Probe(servesClients: true, lastSample: (now, threadTime))
            return report
        }
        report.loops.add(isLate: delay.nanoseconds > limits.lateDelay)
        add(report)
    }

    func add(_ report: ShareSteering.Report) {
        let now = clock.nanoseconds
        steer { $0.steering.add(report, now: now) }
    }

    /// A client waits for a replica to fetch an object, which a background loop does.
    package func noteAwaitedRepair() {
        let end = clock.nanoseconds + limits.awaitedRepairTime
        state.withLock { $0.awaitedUntil = end }
        awaited.change()
    }

    /// Such a device serves clients only with the help of others, and its data has a copy too few.
    func noteDeviceOutOfSync() {
        let now = clock.nanoseconds
        state.withLock { $0.steering.noteDeviceOutOfSync(now: now) }
    }

    // MARK: Background work

    /// The part of all cores that it may use. Work that loads the clients' threads and disks scales itself by that.
    package var portion: Double { state.withLock { $0.steering.portion } }

    /// Charges the calling thread, and blocks until its next turn. Call it between two steps, without holding a lock.
    func pace() {
        let rest = charge(maximumRest: limits.maximumRest)
        if rest > 0 { Pause.microseconds(Int(rest / 1000)) }
    }

    /// The same for a background event loop, between two of its ticks.
    ///
    /// - Parameter fetchesObjects: whether it runs the object replicator, for which clients may wait.
    package func paceLoop(fetchesObjects: Bool) {
        guard let time = takeThreadTime() else { return }
        let seen = awaited.changes
        let rest = loopRest(after: time, fetchesObjects: fetchesObjects)
        guard rest > 0 else { return }
        if fetchesObjects { awaited.wait(after: seen, nanoseconds: rest) } else { Pause.microseconds(Int(rest / 1000)) }
    }

    /// The nanoseconds for which an event loop rests after it has used so many.
    func loopRest(after time: UInt64, fetchesObjects: Bool) -> UInt64 {
        let now = clock.nanoseconds
        let isAwaited = state.withLock { now < $0.awaitedUntil || $0.steering.hasDeviceOutOfSync(now: now) }
        return charge(time, maximumRest: fetchesObjects && isAwaited ? 0 : limits.maximumLoopRest)
    }

    /// Charges the calling thread, and returns the nanoseconds for which it should rest.
    @discardableResult
    func charge(maximumRest: UInt64) -> UInt64 { takeThreadTime().map { charge($0, maximumRest: maximumRest) } ?? 0 }

    func charge(_ time: UInt64, maximumRest: UInt64) -> UInt64 {
        let now = clock.nanoseconds
        return steer { state in
            let rest = state.steering.charge(time, maximumRest: maximumRest, now: now)
            state.usedTime += time
            state.restTime += rest
            return rest
        }
    }

    private func steer<Value: Sendable>(_ body: (inout State) -> Value) -> Value {
        state.withLock { state in
            let value = body(&state)
            if isWatching != state.steering.isWatching { watches.store(state.steering.isWatching, ordering: .relaxed) }
            if isWorking != state.steering.isWorking { works.store(state.steering.isWorking, ordering: .relaxed) }
            return value
        }
    }

    /// The calling thread's processor time that has not been charged; `nil` while that is less than a quantum.
    private func takeThreadTime() -> UInt64? {
        let charged = UInt64(UInt(bitPattern: pthread_getspecific(Self.chargedKey)))
        let time = Self.threadTime()
        guard charged == 0 || time >= charged + limits.quantum else { return nil }
        pthread_setspecific(Self.chargedKey, UnsafeRawPointer(bitPattern: UInt(time)))
        guard charged == 0 else { return time - charged }
        // A new background thread. When it wakes up, it must not take a core from a client's loop.
        kernel_wait_for_turn()
        return nil
    }

    private static func threadTime() -> UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }
}
