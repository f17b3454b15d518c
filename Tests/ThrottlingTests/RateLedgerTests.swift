import Testing

@testable import Throttling

struct RateLedgerTests {
    private let millisecond = 1_000_000

    private func cost(_ milliseconds: Int, key: Int = 1) -> [RateLedger.Entry] {
        [RateLedger.Entry(key: key, nanoseconds: milliseconds * millisecond)]
    }

    @Test func anIdleClientSpendsOneSecondAtOnce() {
        var ledger = RateLedger()
        let waits = (0..<4).map { _ in ledger.charge(cost(500), now: 0) / millisecond }
        #expect(waits == [0, 0, 500, 1000])
        #expect(ledger.wait(for: cost(500, key: 2), now: 0) == 0)
        #expect(ledger.wait(for: cost(1500), now: 60_000 * millisecond) == 500 * millisecond)
    }

    /// Each client sends its next request to its node as soon as the last one is done. The limit is 100 a second.
    @Test(arguments: [[0], [2], [0, 1, 2], [1, 1, 1, 1, 1, 1, 2], [0, 0, 0, 1, 1, 1, 2, 2, 2]])
    func nodesShareOneRate(nodesOfClients: [Int]) {
        var nodes = [RateLedger(), RateLedger(), RateLedger()]
        var ready = nodesOfClients.map { _ in 0 }
        var served = ready
        for tick in stride(from: 0, to: 25_000, by: 2) {
            // The nodes' clocks have nothing in common.
            func now(_ node: Int) -> Int { (tick + node * 777_000) * millisecond }
            for (client, node) in nodesOfClients.enumerated() where ready[client] <= tick {
                ready[client] = tick + nodes[node].charge(cost(10), now: now(node)) / millisecond
                if tick >= 5000 { served[client] += 1 }
            }
            for node in 1...2 where tick % 100 == node * 30 {
                let report = nodes[node].takeReport()
                let backlogs = nodes[0].receive(report: report, now: now(0))
                nodes[node].receive(backlogs: backlogs, now: now(node))
            }
        }
        #expect(abs(served.reduce(0, +) - 2000) <= 60)
        #expect(served.allSatisfy { $0 > 50 })
    }

    @Test func aNewCoordinatorForgivesNothing() {
        var ledger = RateLedger()
        _ = ledger.charge(cost(5000), now: 0)
        _ = ledger.takeReport()
        ledger.receive(backlogs: cost(-1000), now: 0)
        #expect(ledger.wait(for: cost(0), now: 0) == 4000 * millisecond)
    }

    @Test func reportsAndDebtAreBounded() {
        var ledger = RateLedger()
        for key in 0...RateLedger.maxReported { _ = ledger.charge(cost(key + 1, key: key), now: 0) }
        let report = ledger.takeReport()
        #expect(Set(report.map(\.key)) == Set(1...RateLedger.maxReported))
        _ = ledger.receive(report: [.init(key: 1, nanoseconds: .max), .init(key: 1, nanoseconds: .max)], now: 0)
        #expect(ledger.wait(for: cost(0), now: 0) == RateLedger.maxBacklog)
    }
}
