import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import ObjectServer

struct RebuildGatesTests {
    @Test(arguments: [(1, 4), (2, 8), (6, 8)])
    func aNodeRunsAtMostEightLargeRebuilds(loops: Int, expected: Int) async throws {
        // With one thread for all gates, each round trip lets every rebuild take its next step.
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let end = loop.makePromise(of: ObjectFetch.Outcome.self)
        let started = Mutex(0)
        let all = RebuildGates.make(for: Array(repeating: loop, count: loops))
        let outcomes = try await loop.submit {
            (0..<10 * loops).map { index in
                all[index % loops].run(bytes: 1 << 30) {
                    started.withLock { $0 += 1 }
                    return end.futureResult
                }
            }
        }.get()
        for _ in 0..<4 { try await loop.submit {}.get() }
        #expect(started.withLock { $0 } == expected)
        end.succeed(.nothing)
        for outcome in outcomes { _ = try await outcome.get() }
        #expect(started.withLock { $0 } == 10 * loops)
    }
}
