import NIOCore
import NIOEmbedded
import Testing

@testable import Storage

/// When the replicators try again after a ring change.
struct PassRetriesTests {
    /// Unchecked: only the test's thread uses it.
    private final class Node: @unchecked Sendable {
        let loop = EmbeddedEventLoop()
        var isSettled = false
        /// The second at which each pass began.
        var passes: [Int] = []
        var passTime = TimeAmount.zero
        private var second = 0

        func retries(interval: TimeAmount = .seconds(30), besidePaused: Bool = false) -> PassRetries {
            let own: @Sendable () -> EventLoopFuture<Void> = { [self] in
                passes.append(second)
                return loop.scheduleTask(in: passTime) {}.futureResult
            }
            let paused: @Sendable () -> EventLoopFuture<Void> = { [self] in
                loop.scheduleTask(in: .seconds(100)) {}.futureResult
            }
            return PassRetries(
                on: loop, interval: interval, isSettled: { [self] in isSettled },
                passes: besidePaused ? [paused, own] : [own])
        }

        func wait(_ seconds: Int, for retries: PassRetries) {
            loop.run()
            for _ in 0..<seconds {
                second += 1
                loop.advanceTime(by: .seconds(1))
            }
            withExtendedLifetime(retries) {}
        }
    }

    private let node = Node()

    @Test func theDelayDoublesUntilTheRegularPassesTakeOver() {
        let retries = node.retries()
        retries.begin()
        node.wait(200, for: retries)
        #expect(node.passes == [1, 3, 7, 15, 31])
    }

    @Test func aPausedReplicatorHoldsUpNoOther() {
        let retries = node.retries(besidePaused: true)
        retries.begin()
        node.wait(600, for: retries)
        #expect(node.passes == [1, 3, 7, 15, 31])
    }

    @Test func theyEndWhenNothingIsLeft() {
        let retries = node.retries()
        retries.begin()
        node.wait(2, for: retries)
        node.isSettled = true
        node.wait(200, for: retries)
        #expect(node.passes == [1])
    }

    @Test func theDelayCountsFromTheEndOfAPass() {
        let retries = node.retries()
        node.passTime = .seconds(10)
        retries.begin()
        node.wait(30, for: retries)
        #expect(node.passes == [1, 13, 27])
        node.wait(200, for: retries)
    }

    @Test func anotherChangeReplacesTheEarlierRetries() {
        let retries = node.retries()
        retries.begin()
        node.wait(10, for: retries)
        retries.begin()
        node.wait(200, for: retries)
        #expect(node.passes == [1, 3, 7, 11, 13, 17, 25, 41])
    }

    @Test func aStoppedNodeMakesNone() {
        let retries = node.retries()
        retries.begin()
        retries.stop()
        node.wait(200, for: retries)
        #expect(node.passes.isEmpty)
    }

    @Test func frequentPassesNeedNone() {
        let retries = node.retries(interval: .seconds(5))
        retries.begin()
        node.wait(200, for: retries)
        #expect(node.passes.isEmpty)
    }
}
