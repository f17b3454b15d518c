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

    /// Threads start when they are needed and end when they are idle.
    private static let threads = 8
    private static let maxWaiting = 4096

    private let pool: WorkerPool
    private let ownsPool: Bool
    private let state = Mutex(State())
    private let avoided = Atomic(false)
    /// When somebody last waited for a job, in nanoseconds.
    let lastUrgentJob = Atomic<UInt64>(0)

    init(_ given: WorkerPool?) {
        pool = given ?? WorkerPool(named: "disk", threads: Self.threads)
        ownsPool = given == nil
        // An empty pool starts no thread, and so cannot fail.
        if ownsPool { try? pool.start() }
    }

    var isAvoided: Bool { avoided.load(ordering: .relaxed) }

    /// Fails with `DeviceLogError.busy`, `.unresponsive` or `.closed`, or with the work's error.
    ///
    /// - Parameter inBackground: for long work that no client waits for. One such job runs at a time.
    package func run<Value: Sendable>(
        on eventLoop: any EventLoop, inBackground: Bool = true, _ work: @escaping @Sendable () throws -> Value
    ) -> EventLoopFuture<Value> {
        if !inBackground { lastUrgentJob.store(Monotonic.nanoseconds(), ordering: .relaxed) }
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
        pool.submit(inBackground: inBackground) { [self] activity in
            guard state.withLock({ $0.waiting[id] != nil }) else { return }
            let result = activity == .active ? Result(catching: work) : .failure(DeviceLogError.closed)
            if state.withLock({ $0.waiting.removeValue(forKey: id) }) != nil { promise.completeWith(result) }
        }
        return promise.futureResult
    }

    /// For work that nobody waits for and that must not be dropped, such as removing a file. The caller bounds it.
    package func submit(inBackground: Bool = false, _ work: @escaping @Sendable () -> Void) {
        pool.submit(inBackground: inBackground) { _ in work() }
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
    func close() { if ownsPool { pool.close() } }
}
