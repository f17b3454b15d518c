import Daemon
internal import Synchronization

/// Has a thread do what takes long, when it is the turn of whoever wants it. `goesOn` says whether it should still be done, and is to be asked often.
package typealias LongWork =
    @Sendable (
        _ project: String, _ work: @escaping @Sendable (_ goesOn: @escaping () -> Bool) -> Void
    ) -> Void

/// Few threads for long work of many projects. Nobody has to wait for all that another one wants.
package final class Turns: Sendable {
    private struct Job {
        let project: String
        let run: @Sendable () -> Void
    }

    private struct State {
        /// Those that wait for their turn, the oldest first.
        var jobs: [Job] = []
        /// How many are under way for each project.
        var busy: [String: Int] = [:]
        var isClosed = false
    }

    private let threads: WorkerPool
    private let state = Mutex(State())

    private static let threadCount = 8
    /// Of one project at once.
    private static let mostOfOne = 2

    /// - Parameter name: of the threads.
    package init(named name: String) throws {
        threads = WorkerPool(named: name, threads: Self.threadCount)
        try threads.start()
    }

    /// Whoever asks has a limit for what waits.
    package func submit(
        for project: String, _ work: @escaping @Sendable (_ goesOn: @escaping () -> Bool) -> Void
    ) {
        state.withLock { state in
            guard !state.isClosed else { return }
            state.jobs.append(Job(project: project) { [self] in work { !self.isClosed } })
        }
        goOn()
    }

    private var isClosed: Bool { state.withLock { $0.isClosed } }

    /// Begins what can go on next.
    private func goOn() {
        let next = state.withLock { state -> Job? in
            let isFree = state.busy.values.reduce(0, +) < Self.threadCount
            guard isFree,
                let index = state.jobs.firstIndex(where: { state.busy[$0.project, default: 0] < Self.mostOfOne })
            else { return nil }
            let job = state.jobs.remove(at: index)
            state.busy[job.project, default: 0] += 1
            return job
        }
        guard let next else { return }
        threads.submit { [self] activity in
            if case .active = activity { next.run() }
            state.withLock { state in
                state.busy[next.project, default: 1] -= 1
                if state.busy[next.project] == 0 { state.busy[next.project] = nil }
            }
            goOn()
        }
        goOn()
    }

    /// What is under way is to end, and what waits never begins.
    package func close() {
        state.withLock { state in
            state.isClosed = true
            state.jobs.removeAll()
        }
        threads.close()
    }
}
