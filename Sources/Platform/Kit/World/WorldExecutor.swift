package import Daemon
import Synchronization

/// Runs work in the background: on threads, or in a simulation's queue.
package protocol WorldExecutor: Sendable {
    /// Runs `work` once. That is not guaranteed, so the caller needs a sweep as well.
    func run(after delay: Duration, _ work: @escaping @Sendable () -> Void)

    /// Runs `work` soon, and again after each pause that it returns. Returns the function that cancels it.
    func runRepeatedly(_ work: @escaping @Sendable () -> Duration) throws -> @Sendable () -> Void

    func makePool(named name: String, threads: Int) -> any TaskPool

    /// Returns when `wakeup` has changed more than `seen` times, or the time is over.
    func sleep(on wakeup: Wakeup, after seen: UInt64, upTo limit: Duration)
}

/// Threads for work that blocks.
package protocol TaskPool: Sendable {
    func start() throws
    /// Work that has not begun when the pool closes never runs.
    func submit(_ work: @escaping @Sendable () -> Void)
    func close()
}

struct SystemExecutor: WorldExecutor {
    private struct Pool: TaskPool {
        let workers: WorkerPool

        func start() throws { try workers.start() }
        func close() { workers.close() }

        func submit(_ work: @escaping @Sendable () -> Void) {
            workers.submit { activity in
                if case .active = activity { work() }
            }
        }
    }

    /// Repeated work whose first run only sets the pause, and whose second run is its last.
    private final class Timer: Sendable {
        private let state = Mutex<(runs: Int, handle: RepeatedWork?)>((0, nil))

        func start(_ delay: Duration, _ work: @escaping @Sendable () -> Void) {
            state.withLock { state in state.handle = try? RepeatedWork { self.tick(delay, work) } }
        }

        private func tick(_ delay: Duration, _ work: () -> Void) -> Duration {
            let due = state.withLock { state -> RepeatedWork? in
                state.runs += 1
                return state.runs == 2 ? state.handle : nil
            }
            guard let due else { return delay }
            due.cancel()
            work()
            return delay
        }
    }

    func run(after delay: Duration, _ work: @escaping @Sendable () -> Void) { Timer().start(delay, work) }

    func runRepeatedly(_ work: @escaping @Sendable () -> Duration) throws -> @Sendable () -> Void {
        let repeated = try RepeatedWork(work)
        return { repeated.cancel() }
    }

    func makePool(named name: String, threads: Int) -> any TaskPool {
        Pool(workers: WorkerPool(named: name, threads: threads))
    }

    func sleep(on wakeup: Wakeup, after seen: UInt64, upTo limit: Duration) {
        wakeup.wait(after: seen, nanoseconds: UInt64(max(0, limit.microseconds)) * 1000)
    }
}
