package import Daemon
import Synchronization

/// The requests of one service that wait for a thread or have one.
///
/// A request's project is known only after its token is checked, which needs a thread. So each request gets a thread in
/// the order of arrival, and gives it back if its project already uses its share. It is run again from its start when
/// one of that project's requests ends.
package final class RequestQueue: Sendable {
    /// Requests of all projects, running ones included.
    static let maxRequests = 1000
    /// Requests of one project that wait for its share.
    static let maxWaitingPerProject = 500
    /// A request that has waited this long is refused without being started: its client has probably given up.
    static let maxWaitSeconds: UInt64 = 60
    static let busy = Fault(503, "The service is busy. Try again later.")

    /// What a request has while it is on a thread.
    final class Turn {
        private let queue: RequestQueue
        private let request: Request
        /// The project whose share this turn uses.
        fileprivate var project: String?
        fileprivate var isPostponed = false

        fileprivate init(_ queue: RequestQueue, _ request: Request, project: String?) {
            self.queue = queue
            self.request = request
            self.project = project
        }

        /// Takes a part of the project's share. If this returns false, the work must return at once and is run again.
        func begin(for project: String) throws(Fault) -> Bool {
            guard self.project == nil else { return true }
            switch queue.state.withLock({ $0.admit(request, for: project, share: queue.share) }) {
            case .now: self.project = project
            case .later: isPostponed = true
            case .never: throw RequestQueue.busy
            }
            return !isPostponed
        }
    }

    fileprivate struct Request: Sendable {
        let deadline: UInt64
        let refuse: @Sendable (any Error) -> Void
        let work: @Sendable (Turn) throws -> Void
    }

    private enum Admission { case now, later, never }

    private struct State {
        var requests = 0
        /// Only projects with a running request have an entry, and only those at their share have waiting ones.
        var projects: [String: (running: Int, waiting: [Request])] = [:]

        mutating func admit(_ request: Request, for project: String, share: Int) -> Admission {
            guard let entry = projects[project], entry.running >= share else {
                projects[project, default: (0, [])].running += 1
                return .now
            }
            guard entry.waiting.count < RequestQueue.maxWaitingPerProject else { return .never }
            projects[project]?.waiting.append(request)
            return .later
        }

        /// Returns the request that inherits the ended one's part of the share.
        mutating func end(for project: String?) -> Request? {
            requests -= 1
            guard let project else { return nil }
            if projects[project]?.waiting.isEmpty == false { return projects[project]?.waiting.removeFirst() }
            projects[project]?.running -= 1
            if projects[project]?.running == 0 { projects[project] = nil }
            return nil
        }
    }

    private let state = Mutex(State())
    private let workers: WorkerPool
    private let clock: MonotonicClock
    /// Threads that one project may use at a time: three quarters of them.
    private let share: Int

    package init(_ workers: WorkerPool, clock: MonotonicClock) {
        self.workers = workers
        self.clock = clock
        share = max(1, workers.threads * 3 / 4)
    }

    /// Runs `work` on a thread, or calls `refuse` with the reason why not. `refuse` also gets what `work` throws.
    func submit(
        inBackground: Bool = false, refuse: @escaping @Sendable (any Error) -> Void,
        _ work: @escaping @Sendable (Turn) throws -> Void
    ) {
        let hasRoom = state.withLock { state in
            guard state.requests < Self.maxRequests else { return false }
            state.requests += 1
            return true
        }
        guard hasRoom else { return refuse(Self.busy) }
        let deadline = clock.nanoseconds + Self.maxWaitSeconds * 1_000_000_000
        let request = Request(deadline: deadline, refuse: refuse, work: work)
        workers.submit(inBackground: inBackground) { [self] in run(request, for: nil, $0) }
    }

    private func run(_ request: Request, for project: String?, _ activity: WorkerPool.Activity) {
        let turn = Turn(self, request, project: project)
        do {
            guard case .active = activity else { throw Fault.ending }
            guard clock.nanoseconds < request.deadline else { throw Self.busy }
            try request.work(turn)
        } catch {
            request.refuse(error)
        }
        guard !turn.isPostponed else { return }
        let project = turn.project
        while let next = state.withLock({ $0.end(for: project) }) {
            // At the back of the pool's queue, behind what other projects have sent meanwhile.
            guard case .cancelled = activity else { return workers.submit { [self] in run(next, for: project, $0) } }
            next.refuse(Fault.ending)
        }
    }
}
