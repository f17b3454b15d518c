import NIOCore
import StorageWire
import Testing

@testable import Proxy

struct DownloadWindowTests {
    /// The window after each of so many pieces of 100 bytes, which arrive within one second.
    private func feed(_ window: DownloadWindow, pieces: Int, from distance: NodeDistance, second: Int64 = 10) -> [Int] {
        (0..<pieces).map { _ in window.advance(by: 100, from: distance, now: .uptimeNanoseconds(0) + .seconds(second)) }
    }

    @Test(arguments: [(.sameProcess, 200), (.sameSite, 200), (.city, 800), (.world, 1_500)] as [(NodeDistance, Int)])
    func itGrowsWithTheDistanceUpToItsLimit(distance: NodeDistance, largest: Int) {
        let window = DownloadWindow(200, limit: 1_500, budget: WindowBudget(bytes: 10_000))
        let sizes = feed(window, pieces: 50, from: distance)
        #expect(sizes.first == min(300, largest) && sizes.last == largest)
    }

    @Test func downloadsShareABudgetAndGiveItBack() {
        let budget = WindowBudget(bytes: 1_000)
        let windows = (0..<3).map { _ in DownloadWindow(200, limit: 1_500, budget: budget) }
        #expect(windows.map { feed($0, pieces: 50, from: .city).last } == [800, 600, 200])
        // A client that has become slow, and a source that has become near.
        #expect(feed(windows[0], pieces: 2, from: .city, second: 20) == [700, 600])
        #expect(feed(windows[1], pieces: 5, from: .sameSite).last == 200)
        #expect(budget.free == 600)
    }

    @Test func aLoanEndsWithItsOwner() {
        let budget = WindowBudget(bytes: 1_000)
        WindowBudget.Loan(from: budget).resize(to: 700)
        #expect(budget.free == 1_000)
    }

    @Test func aTransferStaysWithinTheServersLimits() async throws {
        let cluster = try await TestCluster(limits: StoreLimits())
        let most: Int = await cluster.run { loop, done in
            var asked: [ReadBody] = []
            let transfer = BodyTransfer(
                range: 100..<(100 << 20), window: loop.limits.downloadWindow, request: { asked.append($0) },
                switchSource: { false }, onChunk: { _ in }, onEnd: { _ in })
            transfer.growWindow(on: loop) { .world }
            transfer.resume()
            var most = 0
            while !asked.isEmpty {
                most = max(most, asked.count)
                let length = asked.removeFirst().length
                transfer.advance(by: length)
            }
            done(most)
        }
        #expect(most == DownloadWindow.maxPieces)
        try await cluster.stop()
    }
}
