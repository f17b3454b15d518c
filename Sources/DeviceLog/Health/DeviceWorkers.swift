internal import Daemon
package import NIOCore
internal import Synchronization

/// One device's threads for work that may block, with a bounded queue.
///
/// When the device is avoided, everybody who waits for it gets `unresponsive` at once, also if their work is running.
package final class DeviceWorkers: Sendable {
    private struct State {
        /// Fails each queued or running job.
        var waiting: [UInt64: @Sendable () -> Void] = [:]
        var next: UInt64 = 0
    }

    private static let maxWaiting = 4096

    /// Transfers and repairs have their own, because they wait for their turns in them. Threads start when they are
    /// needed and end when they are idle.
    private let pools: (requests: WorkerPool, transfers: WorkerPool, repairs: WorkerPool)
    private let ownPools: [WorkerPool]
    private let scheduler: DiskScheduler
    private let state = Mutex(State())
    private let avoided = Atomic(false)

    init(_ configuration: Configuration, _ scheduler: DiskScheduler) {
        self.scheduler = scheduler
        // An SSD serves many reads at once, as long as there are cores to ask for them.
        let threads = configuration.isRotational ? 8 : min(max(8, 2 * System.coreCount), 64)
        func pool(_ name: String, _ threads: Int) -> WorkerPool {
            configuration.workers ?? WorkerPool(named: name, threads: threads)
        }
        pools = (pool("disk", threads), pool("transfer", threads), pool("repair", threads / 2))
        ownPools = configuration.workers == nil ? [pools.requests, pools.transfers, pools.repairs] : []
        // An empty pool starts no thread, and so cannot fail.
        for pool in ownPools { try? pool.start() }
    }

    private func pool(for kind: DiskWork) -> WorkerPool {
        kind == .request ? pools.requests : kind == .transfer ? pools.transfers : pools.repairs
    }

    var isAvoided: Bool { avoided.load(ordering: .relaxed) }

    /// Fails with `DeviceLogError.busy`, `.unresponsive` or `.closed`, or with the work's error.
    ///
    /// - Parameter inBackground: for long work that no client waits for. One such job runs at a time, as a repair.
    package func run<Value: Sendable>(
        on eventLoop: any EventLoop, inBackground: Bool = true, _ work: @escaping @Sendable () throws -> Value
    ) -> EventLoopFuture<Value> {
        run(on: eventLoop, as: inBackground ? .repair : .request, inBackground: inBackground, work)
    }

    /// The same for work of any kind, of which several jobs run at once.
    package func run<Value: Sendable>(
        on eventLoop: any EventLoop, as kind: DiskWork, inBackground: Bool = false,
        _ work: @escaping @Sendable () throws -> Value
    ) -> EventLoopFuture<Value> {
        let promise = eventLoop.makePromise(of: Value.self)
        let id: UInt64? = state.withLock { state in
            guard !isAvoided, state.waiting.count < Self.maxWaiting else { return nil }
            state.next += 1
            state.waiting[state.next] = { promise.fail(DeviceLogError.unresponsive) }
            return state.next
        }
        guard let id else {
            promise.fail(isAvoided ? DeviceLogError.unresponsive : .busy)
            return promise.futureResult
        }
        pool(for: kind).submit(inBackground: inBackground) { [self] activity in
            guard state.withLock({ $0.waiting[id] != nil }) else { return }
            let result: Result<Value, any Error> =
                activity == .active
                ? scheduler.perform(kind) { Result(catching: work) } : .failure(DeviceLogError.closed)
            if state.withLock({ $0.waiting.removeValue(forKey: id) }) != nil { promise.completeWith(result) }
        }
        return promise.futureResult
    }

    /// For work that nobody waits for and that must not be dropped, such as removing a file. The caller bounds it.
    package func submit(inBackground: Bool = false, _ work: @escaping @Sendable () -> Void) {
        pool(for: inBackground ? .repair : .request).submit(inBackground: inBackground) { _ in work() }
    }

    /// The same for work that others depend on. It counts as this kind, but does not wait for a turn.
    package func submit(as kind: DiskWork, _ work: @escaping @Sendable () -> Void) {
        pools.requests.submit { [scheduler] _ in
            scheduler.begin(kind)
            work()
            scheduler.leave(kind)
        }
    }

    /// Returns whether that is a change.
    func avoid(_ isAvoided: Bool) -> Bool {
        guard avoided.exchange(isAvoided, ordering: .relaxed) != isAvoided else { return false }
        guard isAvoided else { return true }
        let waiting = state.withLock { state in
            defer { state.waiting = [:] }
            return state.waiting
        }
        for (_, fail) in waiting.sorted(by: { $0.key < $1.key }) { fail() }
        return true
    }

    /// Waits for the running jobs.
    func close() { for pool in ownPools { pool.close() } }
}
