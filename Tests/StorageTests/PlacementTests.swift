import Ring
import Testing

@testable import Storage

struct PlacementTests {
    private let devices = Set<UInt16>(0..<5)

    private func builder(replicas: Double) throws -> RingBuilder {
        var builder = try RingBuilder(partPower: 4, replicas: replicas, minPartHours: 1)
        for zone in 0..<5 { try builder.add(RingDevice(zone: zone, ip: "10.0.0.1", port: 1, device: "d", weight: 1)) }
        try builder.rebalance(now: 1)
        return builder
    }

    @Test func noReplicaVotesAfterTwoWereDroppedWithoutSettling() throws {
        var builder = try builder(replicas: 5)
        let five = builder.ring()
        try builder.dropReplica(last: false, now: 1)
        let four = builder.ring()
        try builder.dropReplica(last: false, now: 1)
        let three = builder.ring()
        #expect(three.partitionsInSync(on: devices, after: four, settled: four) == four.partitions(of: devices))
        for old in [four, five] { #expect(three.partitionsInSync(on: devices, after: old, settled: five).isEmpty) }
    }

    @Test func theReplicaOfAnUndoneStepIsOutOfSync() throws {
        var builder = try builder(replicas: 3)
        let three = builder.ring()
        try builder.setReplicas(4)
        try builder.rebalance(now: 1)
        let four = builder.ring()
        try builder.dropReplica(last: true, now: 1)
        let inSync = builder.ring().partitionsInSync(on: devices, after: four, settled: three)
        #expect(inSync == three.partitions(of: devices))
    }
}
