import Daemon
import Glibc
import Synchronization

/// Runs requests to a repository on threads of their own, and returns their results in order. One thread uses it.
///
/// Each `poll` is called about once a second while that thread waits, and throws to cancel the work.
final class TransferWindow<Output: Sendable> {
    typealias Work = @Sendable (Cancellation) throws -> Output

    private final class Outcome: Sendable {
        let value = Mutex<(result: Result<Output, any Error>, duration: Duration)?>(nil)
    }

    private var jobs: [(thread: ServiceThread?, bytes: Int, outcome: Outcome)] = []
    private var size: WindowSize
    private var heldBytes = 0
    /// Of the last result, which the caller uses until its next call.
    private var lentBytes = 0
    private let memory: TransferMemory
    private let maxBytes: Int
    private let ended = Wakeup()
    private let cancellation = Cancellation()
    let retries: OutageRetries

    /// The caller must `close` it.
    init(_ limits: TransferLimits) {
        size = WindowSize(grows: limits.isRemote)
        memory = limits.memory
        maxBytes = limits.maxBytes
        retries = OutageRetries(limit: limits.maxOutage)
        memory.join()
    }

    var isFull: Bool { jobs.count >= size.count }
    /// Whether `next` would return a result at once.
    var hasResult: Bool { jobs.first?.outcome.value.withLock { $0 != nil } ?? false }

    /// Reserves memory for a later `start`. False if there is none for now.
    func hold(_ bytes: Int) -> Bool {
        releaseLentBytes()
        guard heldBytes + bytes <= maxBytes, memory.take(bytes, besides: heldBytes) else { return false }
        heldBytes += bytes
        return true
    }

    func start(holding bytes: Int, _ work: @escaping Work) {
        let outcome = Outcome()
        let run: @Sendable () -> Void = { [retries, cancellation, ended] in
            let began = ContinuousClock.now
            let result = Result { try retries.run(poll: cancellation.check) { try work(cancellation) } }
            if case .success = result { retries.noteProgress() }
            let duration = ContinuousClock.now - began
            outcome.value.withLock { $0 = (result, duration) }
            ended.change()
        }
        // A thread that cannot be started only costs time.
        let thread = try? ServiceThread(named: "backup transfer", run)
        if thread == nil { run() }
        jobs.append((thread, bytes, outcome))
    }

    /// Waits for the oldest job. `nil` if there is none.
    func next(poll: () throws -> Void) throws -> Output? {
        releaseLentBytes()
        guard let job = jobs.first else { return nil }
        let wasLimit = isFull && !hasResult
        var nextPoll = ContinuousClock.now + .seconds(1)
        while true {
            let seen = ended.changes
            if let done = job.outcome.value.withLock({ $0 }) {
                jobs.removeFirst()
                job.thread?.join()
                lentBytes = job.bytes
                size.record(duration: done.duration, wasLimit: wasLimit)
                return try done.result.get()
            }
            ended.wait(after: seen, nanoseconds: 1_000_000_000)
            guard ContinuousClock.now >= nextPoll else { continue }
            try poll()
            nextPoll = .now + .seconds(1)
        }
    }

    /// Runs all jobs that `source` returns, as many at a time as fit, and passes their results to `consume` in order.
    func run(
        poll: () throws -> Void, source: () throws -> (bytes: Int, work: Work)?, consume: (Output) throws -> Void
    ) throws {
        var waiting = try source()
        while true {
            while let job = waiting, !isFull, hold(job.bytes) {
                start(holding: job.bytes, job.work)
                waiting = try source()
            }
            guard let output = try next(poll: poll) else { return }
            try consume(output)
        }
    }

    /// Cancels what is still running, and waits for it.
    func close() {
        cancellation.cancel()
        for job in jobs { job.thread?.join() }
        jobs = []
        memory.leave(releasing: heldBytes)
    }

    private func releaseLentBytes() {
        guard lentBytes > 0 else { return }
        memory.release(lentBytes)
        heldBytes -= lentBytes
        lentBytes = 0
    }
}

/// How many requests may be under way. It grows while latency is the limit, and shrinks on a slow link.
struct WindowSize {
    private(set) var count: Int
    private let limit: Int

    static let maxCount = 32

    init(grows: Bool) {
        count = grows ? 4 : 8
        limit = grows ? Self.maxCount : 8
    }

    /// - Parameter wasLimit: whether the caller had to wait for this request because the window was full.
    mutating func record(duration: Duration, wasLimit: Bool) {
        if duration > .seconds(30) {
            count = max(1, count / 2)
        } else if wasLimit, duration < .seconds(10) {
            count = min(limit, count + 1)
        }
    }
}

/// Repeats requests while a repository is unavailable, once there is progress that a failure would waste.
final class OutageRetries: Sendable {
    private let limit: Duration
    private let hasProgress = Atomic(false)

    init(limit: Duration) { self.limit = limit }

    func noteProgress() { hasProgress.store(true, ordering: .relaxed) }

    func run<Value>(poll: () throws -> Void, _ request: () throws -> Value) throws -> Value {
        let end = ContinuousClock.now + limit
        while true {
            try poll()
            do { return try request() } catch BackupError.unavailable(let reason) {
                guard hasProgress.load(ordering: .relaxed), ContinuousClock.now < end else {
                    throw BackupError.unavailable(reason)
                }
                sleep(1)
            }
        }
    }
}

/// Tells a long request on another thread that nobody waits for its result any more.
package final class Cancellation: Sendable {
    private let isCancelled = Atomic(false)

    func cancel() { isCancelled.store(true, ordering: .relaxed) }

    func check() throws { if isCancelled.load(ordering: .relaxed) { throw CancellationError() } }
}
