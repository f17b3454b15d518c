internal import Synchronization

/// Threads for what an event loop must not wait for: disks, and what takes the processor long.
///
/// Handing over work never waits for the threads. That is why it is not NIO's pool: there it signals a condition variable, which in glibc
/// waits for threads that are still waking up (`Documentation/decisions/0027-a-pool-that-event-loops-never-wait-for.md`). Lives until it is closed.
package final class WorkerPool: Sendable {
    /// What has become of a piece of work.
    package enum Activity: Sendable {
        /// It is its turn.
        case active
        /// The pool has ended: whoever waits for it has to be told.
        case cancelled
    }

    package typealias Work = @Sendable (Activity) -> Void

    /// First in, first out.
    private struct Line {
        /// The oldest last.
        private var next: [Work] = []
        /// The oldest first; behind `next`.
        private var waiting: [Work] = []

        var isEmpty: Bool { next.isEmpty && waiting.isEmpty }

        mutating func append(_ work: @escaping Work) { waiting.append(work) }

        mutating func take() -> Work? {
            if next.isEmpty {
                next = waiting.reversed()
                waiting.removeAll(keepingCapacity: true)
            }
            return next.popLast()
        }
    }

    private struct State {
        var line = Line()
        var background = Line()
        /// Pieces of work in the background that a thread has or will have.
        var backgroundUnderWay = 0
        /// Threads that run or are being started, and how many of them have work. A pool that keeps its threads counts
        /// `busy` only while it can grow.
        var started = 0
        var busy = 0
        var isOpen = false
        var isOver = false
    }

    private let state = Mutex(State())
    /// Counts the work that waits.
    private let available = Semaphore()
    /// Rings when a thread has ended.
    private let ended = Wakeup()

    private let name: String
    /// The maximum number of threads.
    package let threads: Int
    private let backgroundThreads: Int
    /// After how long a thread without work ends; `nil`: never.
    private let idleSeconds: Int?
    /// Instead of the threads.
    private let substitute: (@Sendable (@escaping Work) -> Void)?

    /// - Parameters:
    ///   - name: of the threads; shows in `top -H` and `perf`.
    ///   - threads: the maximum; they are started as work needs them.
    ///   - backgroundThreads: how many of them work in the background at most.
    ///   - idleSeconds: a thread without work ends after this time, and `submit` starts one when none is idle. With
    ///     `nil` the threads stay and `submit` never starts one, which is for the store's requests.
    package init(named name: String = "worker", threads: Int, backgroundThreads: Int = 1, idleSeconds: Int? = 10) {
        self.idleSeconds = idleSeconds
        self.name = name
        self.threads = threads
        self.backgroundThreads = backgroundThreads
        substitute = nil
    }

    /// Without threads, for a simulation: each piece of work is given to `substitute`, which has it done some time after it has returned.
    package init(by substitute: @escaping @Sendable (@escaping Work) -> Void) {
        name = ""
        threads = 0
        backgroundThreads = 0
        idleSeconds = nil
        self.substitute = substitute
    }

    /// Lets the work begin, once. Throws `EAGAIN` when it needs a thread and the process may not have another.
    package func start() throws(FileError) {
        let needsThread = state.withLock { state in
            state.isOpen = true
            guard threads > 0, idleSeconds == nil || !state.line.isEmpty else { return false }
            state.started += 1
            return true
        }
        if needsThread { try addThread() }
    }

    /// The caller has counted the thread in `started`.
    private func addThread() throws(FileError) {
        do {
            try ServiceThread(named: name) { [self] in serve() }.detach()
        } catch {
            state.withLock { $0.started -= 1 }
            ended.change()
            throw error
        }
    }

    /// Has a thread do it, in the order in which it was submitted. After `close` it is cancelled at once, on the caller's thread.
    ///
    /// - Parameter inBackground: for what takes the processor for long and no client waits for. Few threads do such work at once: with more of
    ///   them than processors, one that holds a lock may lose its processor, and event loops wait for it.
    package func submit(inBackground: Bool = false, _ work: @escaping Work) {
        if let substitute { return substitute(work) }
        if inBackground { submitInBackground(work) } else { enqueue(work) }
    }

    private func enqueue(_ work: @escaping Work) {
        var needsThread = false
        let isTaken = state.withLock { state in
            guard !state.isOver else { return false }
            state.line.append(work)
            needsThread = idleSeconds != nil && state.isOpen && state.busy >= state.started && state.started < threads
            if needsThread { state.started += 1 }
            return true
        }
        guard isTaken else { return work(.cancelled) }
        available.post()
        guard needsThread else { return }
        do { try addThread() } catch {
            // Without any thread, the work would wait for ever.
            while let work = state.withLock({ $0.started == 0 ? $0.line.take() : nil }) { work(.cancelled) }
        }
    }

    private func submitInBackground(_ work: @escaping Work) {
        let isNext = state.withLock { state in
            state.background.append(work)
            guard state.backgroundUnderWay < backgroundThreads else { return false }
            state.backgroundUnderWay += 1
            return true
        }
        if isNext { enqueue(workInBackground) }
    }

    /// One piece, and then it is the turn of others first.
    @Sendable private func workInBackground(_ activity: Activity) {
        var isMore = true
        while isMore {
            let work = state.withLock { $0.background.take() }
            work?(activity)
            isMore = state.withLock { state in
                if state.background.isEmpty { state.backgroundUnderWay -= 1 }
                return !state.background.isEmpty
            }
            if isMore, activity == .active { return enqueue(workInBackground) }
        }
    }

    /// Lets the threads end what they do, waits for them, and cancels the rest. Never from one of the threads.
    package func close() {
        let started = state.withLock { state in
            state.isOver = true
            return state.started
        }
        for _ in 0..<started { available.post() }
        while case let seen = ended.changes, state.withLock({ $0.started > 0 }) {
            ended.wait(after: seen, nanoseconds: nil)
        }
        while let work = state.withLock({ $0.line.take() }) { work(.cancelled) }
    }

    private func serve() {
        defer { ended.change() }
        while awaitWork() {
            var (isCounted, needsSpare, isOver) = (false, false, false)
            let work = state.withLock { state -> Work? in
                isOver = state.isOver
                if isOver { state.started -= 1 }
                guard !isOver, let work = state.line.take() else { return nil }
                isCounted = idleSeconds != nil || state.started < threads
                if isCounted { state.busy += 1 }
                needsSpare =
                    state.started < threads && state.busy >= state.started
                    && (idleSeconds == nil || !state.line.isEmpty)
                if needsSpare { state.started += 1 }
                return work
            }
            if isOver { return }
            // The last idle thread starts the next one, so `submit` need not. If it cannot, the others go on.
            if needsSpare { try? addThread() }
            work?(.active)
            if isCounted { state.withLock { $0.busy -= 1 } }
        }
    }

    /// False when this thread has been idle for too long, and is no longer counted.
    private func awaitWork() -> Bool {
        guard let idleSeconds else {
            available.wait()
            return true
        }
        while !available.wait(seconds: idleSeconds) {
            let hasRetired = state.withLock { state in
                // Work that has just come counts on this thread.
                guard state.line.isEmpty else { return false }
                state.started -= 1
                return true
            }
            if hasRetired { return false }
        }
        return true
    }

    /// The threads that it has now.
    var threadCount: Int { state.withLock { $0.started } }
}
