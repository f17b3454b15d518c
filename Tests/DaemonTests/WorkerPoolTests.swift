import Synchronization
import Testing

@testable import Daemon

struct WorkerPoolTests {
    /// What has happened, and waits until it is so much.
    private final class Record: Sendable {
        private let entries = Mutex<[Int]>([])
        private let noted = Semaphore()

        func note(_ entry: Int) {
            entries.withLock { $0.append(entry) }
            noted.post()
        }

        func wait(for count: Int) -> [Int] {
            for _ in 0..<count { noted.wait() }
            return entries.withLock { $0 }
        }
    }

    @Test func oneThreadKeepsTheOrder() throws {
        let pool = WorkerPool(threads: 1)
        try pool.start()
        let record = Record()
        for number in 0..<1000 { pool.submit { _ in record.note(number) } }
        #expect(record.wait(for: 1000) == Array(0..<1000))
        pool.close()
    }

    /// Others have their turn while the background is full of work, which is done one piece at a time.
    @Test func theBackgroundTakesOneThread() throws {
        let pool = WorkerPool(threads: 3)
        try pool.start()
        let (record, gate) = (Record(), Semaphore())
        let running = Atomic(0)
        let most = Atomic(0)
        for number in 0..<100 {
            pool.submit(inBackground: true) { _ in
                most.max(running.add(1, ordering: .relaxed).newValue, ordering: .relaxed)
                if number == 0 { gate.wait() }
                running.subtract(1, ordering: .relaxed)
                record.note(number)
            }
        }
        let others = Record()
        for number in 0..<10 { pool.submit { _ in others.note(number) } }
        #expect(others.wait(for: 10).sorted() == Array(0..<10))
        gate.post()
        #expect(record.wait(for: 100) == Array(0..<100))
        #expect(most.load(ordering: .relaxed) == 1)
        pool.close()
    }

    @Test func threadsComeWithWorkAndGoWithoutIt() throws {
        let pool = WorkerPool(threads: 4, idleSeconds: 0)
        try pool.start()
        #expect(pool.threadCount == 0)
        let record = Record()
        // Each piece of work races with the end of the thread before it.
        for number in 0..<500 {
            pool.submit { _ in record.note(number) }
            #expect(record.wait(for: 1).last == number)
        }
        while pool.threadCount > 0 { Wakeup().wait(after: 0, nanoseconds: 1_000_000) }
        pool.close()
    }

    @Test(arguments: [10, nil]) func thePoolGrowsUntilAllItsThreadsWorkAtOnce(idleSeconds: Int?) throws {
        let pool = WorkerPool(threads: 20, idleSeconds: idleSeconds)
        try pool.start()
        let (record, gate) = (Record(), Semaphore())
        for number in 0..<25 {
            pool.submit { _ in
                record.note(number)
                gate.wait()
            }
        }
        #expect(record.wait(for: 20).sorted() == Array(0..<20))
        for _ in 0..<25 { gate.post() }
        #expect(record.wait(for: 5).count == 25)
        pool.close()
    }

    @Test func whatWaitsAtTheEndIsCancelled() throws {
        let pool = WorkerPool(threads: 1)
        try pool.start()
        let (begun, gate, cancelled) = (Semaphore(), Semaphore(), Record())
        pool.submit { _ in
            begun.post()
            gate.wait()
        }
        begun.wait()
        for number in 0..<3 { pool.submit { if $0 == .cancelled { cancelled.note(number) } } }
        for number in 3..<6 { pool.submit(inBackground: true) { if $0 == .cancelled { cancelled.note(number) } } }
        let closer = try ServiceThread(named: "closer") { pool.close() }
        // Work is refused from the moment on at which the pool ends.
        while !isRefused(by: pool) {}
        gate.post()
        closer.join()
        #expect(cancelled.wait(for: 6).sorted() == Array(0..<6))
        pool.submit(inBackground: true) { if $0 == .cancelled { cancelled.note(6) } }
        #expect(cancelled.wait(for: 1).count == 7)
    }

    private func isRefused(by pool: WorkerPool) -> Bool {
        let isRefused = Mutex(false)
        let isOver = Mutex(false)
        pool.submit { activity in if !isOver.withLock({ $0 }) { isRefused.withLock { $0 = activity == .cancelled } } }
        isOver.withLock { $0 = true }
        return isRefused.withLock { $0 }
    }
}
