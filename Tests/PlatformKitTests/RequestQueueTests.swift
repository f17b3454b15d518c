import Daemon
import Synchronization
import Testing

@testable import PlatformKit

struct RequestQueueTests {
    /// A queue on four threads, so a project's share is three.
    private final class Fixture: Sendable {
        let workers = WorkerPool(threads: 4)
        let queue: RequestQueue
        /// Posted when a request has begun, and when one has ended or was refused.
        let begun = Semaphore()
        let ended = Semaphore()
        /// Each post lets one blocking request end.
        let release = Semaphore()
        private let time = Time()
        private let log = Mutex<[String]>([])

        private final class Time: Sendable {
            let nanoseconds = Atomic<UInt64>(0)
        }

        init() throws {
            queue = RequestQueue(workers, clock: MonotonicClock { [time] in time.nanoseconds.load(ordering: .relaxed) })
            try workers.start()
        }

        var outcomes: [String] { log.withLock { $0 } }

        func advance(seconds: UInt64) { time.nanoseconds.add(seconds * 1_000_000_000, ordering: .relaxed) }

        func submit(for project: String, blocks: Bool = false) {
            queue.submit { [self] error in
                finish("\(project) refused \((error as? Fault)?.status ?? 0)")
            } _: { [self] turn in
                guard try turn.begin(for: project) else { return }
                if blocks {
                    begun.post()
                    release.wait()
                }
                finish(project)
            }
        }

        /// Returns when the project's requests hold its whole share.
        func fillShare(of project: String) {
            for _ in 0..<3 { submit(for: project, blocks: true) }
            for _ in 0..<3 { begun.wait() }
        }

        func finish(requests: Int) {
            for _ in 0..<3 { release.post() }
            for _ in 0..<requests { ended.wait() }
            workers.close()
        }

        private func finish(_ outcome: String) {
            log.withLock { $0.append(outcome) }
            ended.post()
        }
    }

    @Test func aProjectsBacklogDoesNotDelayAnotherProject() throws {
        let fixture = try Fixture()
        fixture.fillShare(of: "a")
        for _ in 0..<100 { fixture.submit(for: "a") }
        fixture.submit(for: "b")
        fixture.ended.wait()
        #expect(fixture.outcomes == ["b"])
        fixture.finish(requests: 103)
        #expect(fixture.outcomes == ["b"] + Array(repeating: "a", count: 103))
    }

    @Test func aProjectCannotFillTheQueue() throws {
        let fixture = try Fixture()
        fixture.fillShare(of: "a")
        for _ in 0...RequestQueue.maxWaitingPerProject { fixture.submit(for: "a") }
        fixture.submit(for: "b")
        for _ in 0..<2 { fixture.ended.wait() }
        #expect(fixture.outcomes == ["a refused 503", "b"])
        fixture.finish(requests: 3 + RequestQueue.maxWaitingPerProject)
    }

    @Test func aRequestThatHasWaitedTooLongIsNotStarted() throws {
        let fixture = try Fixture()
        fixture.fillShare(of: "a")
        fixture.submit(for: "a")
        fixture.advance(seconds: RequestQueue.maxWaitSeconds)
        fixture.finish(requests: 4)
        #expect(fixture.outcomes.sorted() == ["a", "a", "a", "a refused 503"])
    }
}
