import NIOCore
import StorageWire
import Testing

@testable import Proxy

/// Downloads from a modelled source within a site: a link of 5 GB/s behind a fixed delay.
struct DownloadModelTests {
    private static let linkRate = 5e9
    private static let base = 1 << 20
    private static let size: Int64 = 256 << 20

    private struct Outcome {
        /// Bytes per second.
        let rate: Double
        /// The average of the bytes that were borrowed from the budget.
        let meanLoan: Int
        let maxLoan: Int
    }

    /// - Parameter clientRate: bytes per second. The client pauses the transfer while it is behind.
    private func download(
        delay: Double, clientRate: Double = .infinity, from distance: NodeDistance = .sameSite, reserve: Int = 16 << 20
    ) -> Outcome {
        let total = 32 << 20
        let budget = WindowBudget(bytes: total)
        var (now, linkBusyUntil, clientBusyUntil) = (0.0, 0.0, 0.0)
        var arrivals: [(time: Double, length: Int)] = []
        var (isDone, loans) = (false, [Int]())
        let transfer = BodyTransfer(
            range: 0..<Self.size, window: Self.base,
            request: { read in
                linkBusyUntil = max(linkBusyUntil, now + delay) + Double(read.length) / Self.linkRate
                arrivals.append((linkBusyUntil, read.length))
            }, switchSource: { false }, onChunk: { _ in }, onEnd: { isDone = $0 })
        transfer.growWindow(
            DownloadWindow(Self.base, limit: DownloadWindow.maxPieces << 19, budget: budget, reserve: reserve),
            now: { .uptimeNanoseconds(UInt64((now + 10) * 1e9)) }, distance: { distance })
        transfer.resume()
        while !isDone {
            guard let next = arrivals.first, next.time <= clientBusyUntil || clientBusyUntil <= now else {
                guard clientBusyUntil > now else { break }
                now = clientBusyUntil
                transfer.resume()
                continue
            }
            arrivals.removeFirst()
            now = next.time
            clientBusyUntil = max(clientBusyUntil, now) + Double(next.length) / clientRate
            if clientBusyUntil > now { transfer.pause() }
            transfer.advance(by: next.length)
            loans.append(total - budget.free)
        }
        #expect(isDone && budget.free == total)
        return Outcome(
            rate: Double(Self.size) / now, meanLoan: loans.reduce(0, +) / max(1, loans.count), maxLoan: loans.max() ?? 0
        )
    }

    @Test(arguments: [0.000_05, 0.000_3, 0.001]) func theWindowFillsTheLink(delay: Double) {
        let outcome = download(delay: delay)
        #expect(outcome.rate > 0.9 * Self.linkRate, "\(outcome)")
        // Twice what the link holds, and the piece that it is sending.
        #expect(Self.base + outcome.maxLoan <= Int(2.1 * (Self.linkRate * delay + Double(512 << 10))), "\(outcome)")
    }

    @Test func withoutMemoryItKeepsItsUsualWindow() {
        let outcome = download(delay: 0.001, reserve: 32 << 20)
        #expect(outcome.maxLoan == 0 && outcome.rate < 0.2 * Self.linkRate, "\(outcome)")
    }

    @Test func itLeavesTheReserveToFarTransfers() {
        #expect(download(delay: 0.001, reserve: 30 << 20).maxLoan == 2 << 20)
    }

    @Test func aSlowClientBorrowsNothing() {
        let outcome = download(delay: 0.001, clientRate: 1e8)
        #expect(outcome.meanLoan == 0, "\(outcome)")
    }

    @Test func aDiskOfThisProcessKeepsItsUsualWindow() {
        #expect(download(delay: 0.001, from: .sameProcess).maxLoan == 0)
    }
}
