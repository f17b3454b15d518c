import Daemon
import Synchronization
import Testing

@testable import PlatformKit

struct TurnsTests {
    /// What was done, in its order.
    private final class Diary: Sendable {
        private let lines = Mutex<[String]>([])
        let news = Semaphore()

        func add(_ line: String) {
            lines.withLock { $0.append(line) }
            news.post()
        }

        var all: [String] { lines.withLock { $0 } }
    }

    @Test func nobodyWaitsForAllOfAnother() throws {
        let turns = try Turns(named: "test")
        let (diary, gate) = (Diary(), Semaphore())
        for _ in 0..<20 {
            turns.submit(for: "greedy") { _ in
                diary.add("greedy")
                gate.wait()
            }
        }
        for _ in 0..<2 { diary.news.wait() }
        turns.submit(for: "modest") { _ in diary.add("modest") }
        diary.news.wait()
        #expect(diary.all == ["greedy", "greedy", "modest"])
        for _ in 0..<20 { gate.post() }
        for _ in 0..<18 { diary.news.wait() }
        #expect(diary.all.count == 21)
        turns.close()
    }

    @Test func whatIsUnderWayHearsOfTheEnd() throws {
        let turns = try Turns(named: "test")
        let diary = Diary()
        for _ in 0..<5 {
            turns.submit(for: "x") { goesOn in
                diary.add("begun")
                while goesOn() {}
                diary.add("ended")
            }
        }
        for _ in 0..<2 { diary.news.wait() }
        turns.close()
        #expect(diary.all == ["begun", "begun", "ended", "ended"])
        turns.submit(for: "x") { _ in diary.add("late") }
        #expect(diary.all.count == 4)
    }
}
