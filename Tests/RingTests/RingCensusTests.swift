import Ring
import Testing

@Suite struct RingCensusTests {
    @Test func walksAgreeWithLookups() throws {
        var builder = try Clusters.builder(partPower: 6, replicas: 2.5, minPartHours: 0, zones: 4, disks: 2)
        try builder.remove(3)
        try builder.rebalance(now: 1_000_000)
        let ring = builder.ring()
        func held(by device: Int) -> Set<UInt32> {
            Set((0..<64).filter { ring.primaries(of: $0).contains(device) }.map { UInt32($0) })
        }
        #expect(ring.partitions(of: [0, 3, 7, 99]) == [0: held(by: 0), 7: held(by: 7)])
        #expect(ring.partitionCounts() == (0..<8).map { held(by: $0).count })
        let onBoth = held(by: 0).intersection(held(by: 7)).map { Int($0) }
        #expect(!onBoth.isEmpty)
        #expect(ring.partitions(withFewerThan: 2, of: [0, 7, 99]) == Set(0..<64).subtracting(onBoth))
    }
}
