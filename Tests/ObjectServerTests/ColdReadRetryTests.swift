import NIOCore
import NIOPosix
import Testing

@testable import DeviceLog

/// Which reads that miss the page cache change threads.
struct ColdReadRetryTests {
    private struct Outcome: Equatable {
        var attempts = 0
        var usedWorker = false
    }

    /// - Parameters:
    ///   - arrival: the retry that finds the bytes.
    ///   - fetches: how many of the attempts, the first included, make the kernel read.
    private func read(_ reads: ColdReads, arrival: Int, fetches: Int = .max) async -> Outcome {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        return await withCheckedContinuation { continuation in
            loop.execute {
                var attempts = 0
                if fetches > 0 { ColdReads.noteFetch() }
                reads.retry(on: loop) {
                    loop.assertInEventLoop()
                    attempts += 1
                    if attempts == arrival {
                        continuation.resume(returning: Outcome(attempts: attempts))
                    } else if attempts < fetches {
                        ColdReads.noteFetch()
                    }
                    return attempts == arrival
                } otherwise: {
                    continuation.resume(returning: Outcome(attempts: attempts, usedWorker: true))
                }
            }
        }
    }

    @Test func aPageThatArrivesSoonNeedsNoThread() async {
        let reads = ColdReads(isEnabled: true)
        for arrival in 1...8 { #expect(await read(reads, arrival: arrival) == Outcome(attempts: arrival)) }
        #expect(await read(reads, arrival: 9) == Outcome(attempts: 8, usedWorker: true))
    }

    @Test func nothingWaitsForAPageThatIsNotComing() async {
        let reads = ColdReads(isEnabled: true)
        #expect(await read(reads, arrival: 2, fetches: 0) == Outcome(attempts: 0, usedWorker: true))
        #expect(await read(reads, arrival: 2, fetches: 1) == Outcome(attempts: 1, usedWorker: true))
        #expect(await read(ColdReads(isEnabled: false), arrival: 1) == Outcome(attempts: 0, usedWorker: true))
    }

    @Test func aSlowDiskIsRarelyTriedUntilItRecovers() async {
        let reads = ColdReads(isEnabled: true)
        for _ in 0..<33 { _ = await read(reads, arrival: .max) }
        var tried = 0
        for _ in 0..<170 where await read(reads, arrival: .max).attempts > 0 { tried += 1 }
        #expect(tried == 10)
        var workers = 0
        for _ in 0..<100 where await read(reads, arrival: 1).usedWorker { workers += 1 }
        #expect(workers == 16)
    }
}
