import NIOCore

/// Runs async functions on one event loop, at the very point where a callback would have run.
///
/// A task starts and resumes without a turn of the loop and without a change of thread, so handlers may use what is
/// bound to the loop, and a simulation stays deterministic. That holds only for tasks that suspend in `wait`.
final class LoopExecutor: TaskExecutor, @unchecked Sendable {
    // Unchecked: all state is used on the event loop.
    private let eventLoop: any EventLoop
    private var jobs = CircularBuffer<UnownedJob>()
    /// While it is set, new jobs wait their turn, so that tasks never nest on the stack.
    private var isRunning = false
    private var idle: [Runner] = []
    private let maximumIdle: Int

    /// A task that runs one piece of work after another.
    private final class Runner: @unchecked Sendable {
        // Unchecked: it is used on the event loop.
        var work: (() async -> Void)?
        var continuation: UnsafeContinuation<Void, Never>?
    }

    /// - Parameter idleTasks: how many tasks wait for further work; see `StoreLimits.idleTasks`.
    init(_ eventLoop: any EventLoop, idleTasks: Int = 0) {
        self.eventLoop = eventLoop
        maximumIdle = idleTasks
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        guard eventLoop.inEventLoop, isRunning else {
            return eventLoop.execute { [self] in runJobs { jobs.append(job) } }
        }
        jobs.append(job)
    }

    /// Starts a task. Called from another task, it begins when that one suspends; otherwise at once.
    @inline(__always)
    func spawn(_ work: @escaping () async -> Void) {
        let runner = idle.popLast() ?? Runner()
        runner.work = work
        runJobs {
            if let continuation = runner.continuation.take() { return continuation.resume() }
            Task(executorPreference: self) { await self.run(runner) }
        }
    }

    private func run(_ runner: Runner) async {
        while true {
            await runner.work.take()?()
            guard idle.count < maximumIdle else { return }
            await withUnsafeContinuation { continuation in
                runner.continuation = continuation
                idle.append(runner)
            }
        }
    }

    /// Starts an operation and returns what it gives to its callback.
    ///
    /// The callback has to be called, or the task never ends. Further calls are ignored.
    func wait<Value>(_ start: (_ then: @escaping (Value) -> Void) -> Void) async -> Value {
        let waiter = Waiter<Value?>(self, nil)
        start { waiter.finish(.some($0)) }
        while true {
            if let value = waiter.value.take() { return value }
            await withUnsafeContinuation { waiter.continuation = $0 }
        }
    }

    /// The same for a callback without a value.
    func wait(until start: (_ then: @escaping () -> Void) -> Void) async {
        _ = await wait { then in start { then(true) } } as Bool
    }

    /// Like `wait`, but throws `disconnected` as soon as the client is gone. The caller then ends the operation.
    func wait<Value>(
        whileConnected client: (any ConnectedClient)?, _ start: (_ then: @escaping (Value) -> Void) -> Void
    ) async throws(OperationError) -> Value {
        try client?.checkConnected()
        let waiter = Waiter<Value?>(self, nil)
        client?.add(waiter)
        start { waiter.finish(.some($0)) }
        if !waiter.isOver { await withUnsafeContinuation { waiter.continuation = $0 } }
        client?.remove(waiter)
        guard let value = waiter.value.take(), client?.isGone != true else { throw .disconnected }
        return value
    }

    /// Starts work that runs beside the caller's. It begins when the caller next suspends.
    func start<Value>(_ work: @escaping () async -> Value) -> Job<Value> {
        let job = Job<Value>(self)
        spawn { job.finish(await work()) }
        return job
    }

    /// Runs `work` for each index, at most `width` at once. After an error no more are started, and it is thrown when
    /// the others have ended.
    func forEach(_ count: Int, width: Int, _ work: @escaping (Int) async throws -> Void) async throws(OperationError) {
        if let error = await firstError(count, width: width, work) { throw OperationError(wrapping: error) }
    }

    /// The same for work that has errors of its own.
    func firstError(_ count: Int, width: Int, _ work: @escaping (Int) async throws -> Void) async -> (any Error)? {
        var (next, workers) = (0, min(count, width))
        var failure: (any Error)?
        guard workers > 0 else { return nil }
        await wait(until: { done in
            for _ in 0..<workers {
                spawn {
                    while next < count, failure == nil {
                        next += 1
                        do { try await work(next - 1) } catch { failure = failure ?? error }
                    }
                    workers -= 1
                    if workers == 0 { done() }
                }
            }
        })
        return failure
    }

    /// Runs the jobs that `enqueueJobs` brings about, unless a caller further up the stack will.
    func runJobs(_ enqueueJobs: () -> Void) {
        guard !isRunning else { return enqueueJobs() }
        isRunning = true
        enqueueJobs()
        while let job = jobs.popFirst() { job.runSynchronously(on: asUnownedTaskExecutor()) }
        isRunning = false
    }
}

/// The result of work that runs beside its caller's. Only one task may wait for it.
final class Job<Value>: Suspension {
    private var result: Value?

    fileprivate func finish(_ value: Value) {
        result = value
        resume()
    }

    var value: Value {
        get async {
            while true {
                if let result { return result }
                await withUnsafeContinuation { continuation = $0 }
            }
        }
    }
}

/// A client that may go away while work is done for it.
package protocol ConnectedClient: AnyObject {
    var isGone: Bool { get }
    /// Resumes the task when the client goes away, unless it is removed before.
    func add(_ suspension: Suspension)
    func remove(_ suspension: Suspension)
}

extension ConnectedClient {
    package func checkConnected() throws(OperationError) {
        if isGone { throw .disconnected }
    }
}

/// A task that waits for a callback.
package class Suspension {
    private let executor: LoopExecutor
    var continuation: UnsafeContinuation<Void, Never>?
    private(set) var isOver = false
    /// The next one in the list of a request; see `ConnectedClient`.
    var next: Suspension?

    init(_ executor: LoopExecutor) {
        self.executor = executor
    }

    /// Ends the wait, with or without a value.
    final func resume() {
        isOver = true
        if let continuation = continuation.take() { executor.runJobs { continuation.resume() } }
    }
}

/// A `Suspension` with the callback's value.
///
/// `Value` is the optional itself: otherwise each release would look up the optional's type at run time.
final class Waiter<Value>: Suspension {
    var value: Value

    init(_ executor: LoopExecutor, _ empty: Value) {
        value = empty
        super.init(executor)
    }

    func finish(_ value: Value) {
        guard !isOver else { return }
        self.value = value
        resume()
    }
}

extension Optional where Wrapped: Error {
    /// For the callbacks of operations that report only a failure.
    package func check() throws(Wrapped) {
        if let self { throw self }
    }
}
