import StorageWire
import Synchronization
import Testing

@testable import Proxy

@Suite struct DamagedReadTests {
    @Test(arguments: [true, false])
    func aReadWaitsForTheRepairOfADamagedMajority(isRepaired: Bool) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        // A PUT would not wait for the third replica.
        for device in 0..<3 { try cluster.store([1], as: cluster.target("o"), at: Timestamp(ticks: 1), on: device) }
        let reads = Mutex(0)
        for node in cluster.nodes[0...1] { node.fault = .refuses(.corrupt) }
        cluster.nodes[2].fault = .drops { request in
            guard case .readObject = request else { return false }
            reads.withLock { $0 += 1 }
            if isRepaired, reads.withLock({ $0 }) == 2 { cluster.heal() }
            return false
        }
        #expect(await cluster.get("o") == (isRepaired ? .body([1]) : .unavailable))
        cluster.heal()
        try await cluster.stop()
    }
}
