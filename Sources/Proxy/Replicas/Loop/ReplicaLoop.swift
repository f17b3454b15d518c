package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// What the calls to replicas on one event loop share: the cluster, clocks, deadlines and memory.
package class ReplicaLoop {
    package final let eventLoop: any EventLoop
    /// The cluster as it is now. An operation takes it once, and works with the same rings to its end.
    package final var cluster: Cluster
    package final let timestamps: TimestampSource
    /// The threads that hash bodies and do other long work.
    package final let workers: WorkerPool
    package final let deadlines: DeadlineWatch
    package final let limits: StoreLimits
    /// How long the replicas of objects, of tables, and of listings take to reply.
    package final var objectTimes = ResponseTimes()
    package final var tableTimes = ResponseTimes()
    package final var listingTimes = ResponseTimes()
    /// Hashes large bodies. The loops of one process should share it.
    package final lazy var digestLanes = DigestLanes(workers)
    /// Runs the handlers of requests and the steps of workers.
    final let executor: LoopExecutor
    final var uploads: UploadWindows
    final let windowBudget: WindowBudget
    final let smallDigests: SmallDigests
    final lazy var turns = BackgroundTurns(eventLoop)
    final let largeListings = ListingQueue()
    final let shards = ShardRoutes()
    final var reservations = ReservationQueues()
    /// Reads that ask a further replica when they take too long.
    private final let slowReads: DeadlineWatch
    private final var containerHashes = ContainerHashes()

    /// Whether this site is linked to another.
    var isLinked: Bool { false }

    init(
        on eventLoop: any EventLoop, cluster: Cluster, timestamps: TimestampSource, workers: WorkerPool,
        limits: StoreLimits
    ) {
        self.eventLoop = eventLoop
        self.cluster = cluster
        self.timestamps = timestamps
        self.workers = workers
        self.limits = limits
        deadlines = DeadlineWatch(on: eventLoop, interval: limits.sweepInterval)
        slowReads = DeadlineWatch(on: eventLoop, interval: limits.patienceInterval)
        uploads = UploadWindows(limits)
        windowBudget = WindowBudget(bytes: limits.farWindowMemory)
        smallDigests = SmallDigests(eventLoop)
        executor = LoopExecutor(eventLoop, idleTasks: limits.idleTasks)
    }

    package final var replicas: Replicas { Replicas(loop: self) }

    /// Adds to a container's state the settings that it has without storing them.
    func addingImpliedSettings(to state: TableState) -> TableState { state }

    /// The hash of a container's path, from a cache.
    final func hash(account: [UInt8], container: [UInt8]) -> PathHash {
        containerHashes.hash(account: account, container: container, by: cluster.hasher)
    }

    /// Calls the entry's `expired` after `time`, or up to `StoreLimits.patienceInterval` later.
    package final func watch(_ entry: DeadlineQueue.Entry, for time: TimeAmount) {
        slowReads.add(entry, deadline: eventLoop.now + time)
    }

    package final func unwatch(_ entry: DeadlineQueue.Entry) { slowReads.remove(entry) }

    /// Continues long work after other connections have had their turn. It needs a timer, because the event loop runs
    /// all tasks that are due before it looks at its connections.
    final func afterOthers(_ action: @escaping () -> Void) {
        eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(1), action)
    }

    // MARK: Tasks

    /// Lets other connections have their turn during long work.
    package final func yield() async { await executor.wait(until: afterOthers) }

    package final func sleep(_ time: TimeAmount) async {
        await executor.wait(until: { then in eventLoop.assumeIsolated().scheduleTask(in: time, then) })
    }

    /// See `LoopExecutor.wait`.
    package final func wait<Value>(_ start: (_ then: @escaping (Value) -> Void) -> Void) async -> Value {
        await executor.wait(start)
    }

    /// Waits for a callback that may come on any thread.
    package final func waitForOtherThread<Value: Sendable>(
        _ start: (_ then: @escaping @Sendable (Value) -> Void) -> Void
    ) async -> Value {
        await executor.wait { then in
            let bound = NIOLoopBound(then, eventLoop: eventLoop)
            start { value in bound.eventLoop.execute { bound.value(value) } }
        }
    }

    /// Runs blocking or long work on a worker thread. Fails with `unavailable` while the server shuts down.
    package final func onWorker<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        let result: Result<Value, any Error> = await waitForOtherThread { then in
            workers.submit { activity in
                then(activity == .active ? Result(catching: work) : .failure(OperationError(.unavailable)))
            }
        }
        return try result.get()
    }

    /// Starts a task. Call it on the event loop.
    package final func spawn(_ work: @escaping () async -> Void) { executor.spawn(work) }

    /// Starts a task for a caller that is not async itself. Call it on the event loop.
    package final func future<Value: Sendable>(_ work: @escaping () async throws -> Value) -> EventLoopFuture<Value> {
        let promise = eventLoop.makePromise(of: Value.self)
        executor.spawn {
            do { promise.succeed(try await work()) } catch { promise.fail(error) }
        }
        return promise.futureResult
    }
}
