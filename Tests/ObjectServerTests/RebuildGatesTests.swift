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
                    return end.futureResult.map { loop.makeSucceededFuture($0) }
                }
            }
        }.get()
        for _ in 0..<4 { try await loop.submit {}.get() }
        #expect(started.withLock { $0 } == expected)
        end.succeed(.nothing)
        for outcome in outcomes { _ = try await outcome.get() }
        #expect(started.withLock { $0 } == 10 * loops)
    }

    /// 8 MiB may wait for their commits, in at most 256 fragments. The others keep their places: 128, or 4 large ones.
    @Test(arguments: [(50 << 10, 163 + 128), (100, 256 + 128), (16 << 20, 4)] as [(Int64, Int)])
    func fragmentsThatWaitForTheirCommitsMakeRoom(length: Int64, expected: Int) async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let (lane, gates) = (FragmentLane(maximumWaiting: 1_000, on: loop), RebuildGates.make(for: [loop])[0])
        // The second round has the room that the first one has given back.
        for _ in 0..<2 {
            let commit = loop.makePromise(of: ObjectFetch.Outcome.self)
            let staged = Mutex(0)
            let outcomes = try await loop.submit {
                (0..<500).compactMap { _ in
                    lane.run { turn in
                        gates.run(bytes: 4 * length) {
                            staged.withLock { $0 += 1 }
                            turn.awaitCommit(of: length)
                            return turn.task(for: commit.futureResult)
                        }
                    }
                }
            }.get()
            for _ in 0..<20 { try await loop.submit {}.get() }
            #expect(staged.withLock { $0 } == expected)
            commit.succeed(.nothing)
            for outcome in outcomes { _ = try await outcome.get() }
            #expect(staged.withLock { $0 } == 500)
        }
    }
}
