import CKernel
package import Daemon
import DeviceLog
import Glibc
package import HTTPServer
package import LocalNode
package import Logging
import NIOConcurrencyHelpers
package import NIOCore
package import NIOPosix
import Ring
import StorageWire
import Synchronization

/// What every serving process has: event loops, workers, log, metrics, the lock on its directory, and an orderly end.
package final class ServerProcess: Sendable {
    package let group: MultiThreadedEventLoopGroup
    /// Event loops that no client's connection is on; see `StorageServices.Surroundings`.
    let background: MultiThreadedEventLoopGroup
    let repairs: MultiThreadedEventLoopGroup
    let processor = ProcessorShare(cores: System.coreCount)
    package let workers: WorkerPool
    package let registry = MetricsRegistry()
    /// Shared by all HTTP listeners.
    package let buffers: BufferBudget
    package let log: StructuredLog
    package let logger: Logger
    package let clock: ClockKeeper
    /// No other process has served from the directory since then.
    package let started: NIODeadline
    private let lock: DirectoryLock
    private let trimming: RepeatedWork

    /// Threads for hashes and other work that takes the processor long. Each device has its own for its disk.
    ///
    /// Hashing and background work each take up to half as many as there are cores, which leaves four for the rest.
    private static let workerThreads = max(8, System.coreCount + 4)

    /// - Parameter directory: only one process at a time may serve from it.
    package init(directory: ClusterDirectory, log: StructuredLog, bufferMemory: Int?) throws {
        try FileOwner.asCaller { HugePages.restartWithThem() }
        try FileOwner.dropRoot()
        try ClusterDirectory.makeDirectory(directory.path)
        do { lock = try DirectoryLock(directory: directory.path) } catch { throw CommandError("\(error)") }
        started = .now()
        self.log = log
        buffers = try BufferBudget.make(mebibytes: bufferMemory, cores: System.coreCount, registry: registry)
        logger = Logger(label: "ringfort", factory: log.handler)
        clock = try ClockKeeper(directory: directory, logger: logger)
        try clock.register(on: registry)
        group = MultiThreadedEventLoopGroup(numberOfThreads: System.coreCount)
        for eventLoop in group.makeIterator() {
            eventLoop.execute { [processor] in
                EventLoopThread.mark()
                LoopSlot.claim()
                processor.watchThisLoop()
            }
        }
        let threads = min(System.coreCount / 4, 4)
        background = LoopPacer(processor: processor, fetchesObjects: false).makeGroup(threads: max(2, threads))
        repairs = LoopPacer(processor: processor, fetchesObjects: true).makeGroup(threads: max(1, threads))
        try processor.register(on: registry)
        CrashReport.crashIfAsked(on: group.next())
        try registry.counter("ringfort_event_loop_disk_calls_total", "Calls that could have blocked an event loop; a bug") {
            Double(EventLoopThread.blockingCalls)
        }
        workers = WorkerPool(
            threads: Self.workerThreads, backgroundThreads: max(1, System.coreCount / 2),
            idleSeconds: nil)
        try workers.start()
        Self.tuneAllocator()
        try ProcessUsage.register(on: registry)
        let heap = Heap()
        try heap.register(on: registry)
        Self.raiseDescriptorLimit()
        try registry.gauge("process_max_fds", "Maximum number of open file descriptors.") {
            Double(sysconf(Int32(_SC_OPEN_MAX)))
        }
        let program = ProgramReport.own
        try registry.gauge(
            "ringfort_build_info", "Always 1; the labels name the running version",
            labels: [("version", program.version), ("build", program.build)]
        ) { 1 }
        trimming = try heap.startTrimming()
    }

    /// Returns when SIGTERM or SIGINT asks to stop.
    ///
    /// - Parameter reload: called for SIGHUP.
    package func waitForStop(reload: @escaping @Sendable () -> Void = {}) throws {
        let stop = StopSignal()
        let waiter = try SignalWaiter { request in
            switch request {
            case .stop: stop.set()
            // Users are noticed when their file changes; rings are read at the start.
            case .reload: reload()
            case .exit(let code): _exit(code)
            }
        }
        stop.wait()
        withExtendedLifetime(waiter) {}
    }

    /// Whether SIGTERM or SIGINT is waiting for `waitForStop`.
    package var isAskedToStop: Bool {
        var signals = sigset_t()
        return sigpending(&signals) == 0 && (sigismember(&signals, SIGTERM) == 1 || sigismember(&signals, SIGINT) == 1)
    }

    package func end() {
        trimming.cancel()
        clock.stop()
        workers.close()
        // At the same time, since each hands calls to the other.
        background.shutdownGracefully { _ in }
        repairs.shutdownGracefully { _ in }
        try? group.syncShutdownGracefully()
        log.drain()
        // A thread that waits for a hung disk keeps the process, and so the lock, beyond its exit.
        lock.release()
    }

    /// Buffers of requests come and go by the thousand: giving their pages back each time and faulting them in again costs more than
    /// the requests themselves.
    private static func tuneAllocator() {
        // Each arena has one lock, and keeps free memory of its own.
        let arenas = Int32(clamping: max(4, System.coreCount / 2))
        kernel_keep_memory( /* largestPooled: */4 << 20, /* keptFree: */ 32 << 20, arenas)
    }

    /// A connection is a descriptor, and so is an open body.
    private static func raiseDescriptorLimit() {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }
}

/// Makes a background event loop rest between two ticks, for as long as the budget says.
private struct LoopPacer: NIOEventLoopMetricsDelegate {
    let processor: ProcessorShare
    let fetchesObjects: Bool

    func makeGroup(threads: Int) -> MultiThreadedEventLoopGroup {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: threads, metricsDelegate: self)
        for eventLoop in group.makeIterator() { eventLoop.execute(EventLoopThread.mark) }
        return group
    }

    func processedTick(info: NIOEventLoopTickInfo) { processor.paceLoop(fetchesObjects: fetchesObjects) }
}

/// Set once, from the thread that waits for signals.
private final class StopSignal: Sendable {
    private let condition = ConditionLock(value: false)

    func set() {
        condition.lock()
        condition.unlock(withValue: true)
    }

    func wait() {
        condition.lock(whenValue: true)
        condition.unlock()
    }
}
