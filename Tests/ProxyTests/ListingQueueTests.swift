import NIOCore
import Testing

@testable import Proxy

@Suite struct ListingQueueTests {
    private let start = NIODeadline.uptimeNanoseconds(0)

    @Test func listingsTakeTurnsInOrder() {
        let queue = ListingQueue()
        var started: [Int] = []
        for number in 0..<4 { queue.enter(now: start) { if $0 { started.append(number) } } }
        #expect(started == [0, 1])
        queue.leave(now: start)
        #expect(started == [0, 1, 2])
        queue.leave(now: start)
        #expect(!queue.hasRoom)
        queue.leave(now: start)
        #expect(started == [0, 1, 2, 3])
        #expect(queue.hasRoom)
    }

    @Test func theQueueIsLimitedInLengthAndTime() {
        let queue = ListingQueue()
        var refused = 0
        for _ in 0...(ListingQueue.maximumRunning + ListingQueue.maximumWaiting) {
            queue.enter(now: start) { if !$0 { refused += 1 } }
        }
        #expect(refused == 1)
        queue.leave(now: start + ListingQueue.timeout + TimeAmount.seconds(1))
        #expect(refused == 1 + ListingQueue.maximumWaiting)
        #expect(queue.hasRoom)
    }
}
