import Testing
import Throttling

struct BackoffTests {
    @Test func delaysDoubleUpToTheLimit() {
        let backoff = Backoff(first: 1, limit: 20)
        let delays: [Int] = (1...7).map { backoff.delay(afterFailures: $0) }
        #expect(delays == [1, 2, 4, 8, 16, 20, 20])
    }

    @Test func theFactorCanBeLarger() {
        let backoff = Backoff(first: 2, limit: 128, factor: 4)
        let delays: [Int] = (1...5).map { backoff.delay(afterFailures: $0) }
        #expect(delays == [2, 8, 32, 128, 128])
    }

    @Test func aDelayFollowsFromThePreviousOne() {
        let backoff = Backoff(first: Duration.milliseconds(200), limit: .seconds(10))
        #expect(backoff.delay(following: backoff.first) == .milliseconds(400))
        #expect(backoff.delay(following: .milliseconds(6400)) == .seconds(10))
        #expect(backoff.delay(following: .seconds(10)) == .seconds(10))
    }

    @Test(arguments: [41, 64, 65, Int.max])
    func manyFailuresDoNotOverflow(failures: Int) {
        let backoff = Backoff<Int64>(first: 15_000_000, limit: 1_800_000_000)
        #expect(backoff.delay(afterFailures: failures) == 1_800_000_000)
    }
}
