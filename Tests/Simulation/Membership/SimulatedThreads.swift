import Daemon
import Membership

/// The threads of a simulated process whose code blocks while it waits for other nodes.
///
/// Each is a real thread, but runs only while the world's thread waits for it, as one event. So the seed still decides
/// everything, and the code under test needs no rewriting.
final class SimulatedThreads: Threads, @unchecked Sendable {
    // Unchecked, here and below: only one thread runs at a time.

    /// Thrown out of every wait once the process has ended, so that its threads unwind.
    struct Killed: Error {}

    private final class Thread: @unchecked Sendable {
        let turn = Semaphore()
        var handle: ServiceThread?
        var isDone = false
    }

    private final class Queue: @unchecked Sendable {
        var jobs: [WorkerPool.Work] = []
    }

    private let world: World
    private let life: Life
    private let yielded = Semaphore()
    private var threads: [Thread] = []
    private var current: Thread?

    /// Microseconds until a thread gets the processor.
    private static let wakeUp: ClosedRange<UInt64> = 2...3_000

    init(_ world: World, _ life: Life) {
        self.world = world
        self.life = life
    }

    /// Runs `body` on a new thread, beginning with a later event.
    func spawn(_ body: @escaping @Sendable () -> Void) {
        later { [self] in
            let thread = Thread()
            do {
                thread.handle = try ServiceThread(named: "simulated") { [yielded] in
                    thread.turn.wait()
                    body()
                    thread.isDone = true
                    yielded.post()
                }
            } catch { preconditionFailure("\(error)") }
            threads.append(thread)
            resume(thread)
        }
    }

    /// Unwinds the waiting threads of a process that has ended.
    func end() {
        for thread in threads { resume(thread) }
    }

    func makeWorker(waitsForPeers: Bool) -> WorkerPool {
        let queue = Queue()
        return WorkerPool { [self] work in
            queue.jobs.append(work)
            if queue.jobs.count == 1 { serve(queue, needsThread: waitsForPeers) }
        }
    }

    func makeSignal() -> any Signal { SimulatedSignal(self) }

    private func serve(_ queue: Queue, needsThread: Bool) {
        let work = queue.jobs[0]
        let job: @Sendable () -> Void = { [self] in
            work(.active)
            queue.jobs.removeFirst()
            if !queue.jobs.isEmpty { serve(queue, needsThread: needsThread) }
        }
        if needsThread { spawn(job) } else { later(job) }
    }

    private func later(_ action: @escaping () -> Void) {
        world.after(world.microseconds(Self.wakeUp), in: life, action)
    }

    private func resume(_ thread: Thread) {
        current = thread
        thread.turn.post()
        yielded.wait()
        current = nil
        guard thread.isDone else { return }
        thread.handle?.join()
        threads.removeAll { $0 === thread }
    }

    private final class SimulatedSignal: Signal, @unchecked Sendable {
        private let owner: SimulatedThreads
        private var posts = 0
        private var waiter: (thread: Thread, timeout: World.Ticket)?

        init(_ owner: SimulatedThreads) { self.owner = owner }

        func post() {
            posts += 1
            guard let (thread, timeout) = waiter else { return }
            waiter = nil
            owner.world.cancel(timeout)
            owner.later { [owner] in owner.resume(thread) }
        }

        func wait(seconds: Double) throws -> Bool {
            guard let thread = owner.current else { preconditionFailure("only a simulated thread can wait") }
            if posts == 0, !owner.life.isOver {
                let timeout = owner.world.after(UInt64(seconds * 1e9), in: owner.life) { [self] in
                    waiter = nil
                    owner.resume(thread)
                }
                waiter = (thread, timeout)
                owner.yielded.post()
                thread.turn.wait()
            }
            guard !owner.life.isOver else { throw Killed() }
            guard posts > 0 else { return false }
            posts -= 1
            return true
        }
    }
}
