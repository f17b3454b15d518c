import Daemon
import Ring
import Testing

@testable import ClusterMap

struct ReplicaGrowthTests {
    private func change(_ map: inout ClusterMap, _ change: MapChange) throws {
        let sent = try change.json.read(as: MapChange.self)
        let changed = try map.applying(sent, id: "change \(map.version)", now: 1_000_001).map
        map = try ClusterMap(decoding: changed.encoded())
    }

    /// One node with one device.
    private func single() throws -> ClusterMap {
        var builder = try RingBuilder(partPower: 7, replicas: 1, minPartHours: 1)
        try builder.add(RingDevice(zone: 1, ip: "127.0.0.1", port: 6200, device: "d1", weight: 100))
        try builder.rebalance(now: 1_000_000)
        var map = try ClusterMap.first(
            clusterID: "c", node: ClusterMapTests.node(ClusterMapTests.first, "a", zone: 1),
            builders: PerRing(account: builder, container: builder, objects: [builder]))
        map.finishedFormats = .current
        return map
    }

    private func raise(_ map: inout ClusterMap, to target: Int, policy index: Int = 0) throws {
        var policy = map.policies[index]
        policy.targetReplicas = target
        try change(&map, .changePolicy(name: policy.name, policy))
    }

    private func addDevice(to map: inout ClusterMap) throws {
        let name = "e\(map.nextDevice)"
        try change(&map, .addDevice(node: "a", NewDevice(name: name, path: name, weight: 100)))
    }

    private func counts(_ map: ClusterMap) -> [Int] { map.rings.all.map { Int($0.replicaCount) } }

    private func holders(_ ring: Ring) -> [Set<Int>] { (0..<ring.partitionCount).map { Set(ring.primaries(of: $0)) } }

    /// Does what the `Settler` does, and returns the replicas of all rings after each step.
    @discardableResult
    private func settle(_ map: inout ClusterMap, until last: [Int] = []) throws -> [[Int]] {
        var steps: [[Int]] = []
        for _ in 0..<20 where map.previous != nil && counts(map) != last {
            let before = map
            try change(&map, .settle(version: map.version))
            if counts(map) != counts(before) { steps.append(counts(map)) }
            for (old, new) in zip(before.rings.all, map.rings.all) where old.replicaCount != new.replicaCount {
                let pairs = zip(holders(old.grown(to: new.partPower)), holders(new))
                #expect(pairs.allSatisfy { $0.symmetricDifference($1).count == 1 }, "a step moves nothing else")
            }
        }
        #expect(map.previous == nil || counts(map) == last)
        return steps
    }

    @Test func listingsAndThenObjectsGainOneReplicaAtATime() throws {
        var map = try single()
        try raise(&map, to: 3)
        #expect(map.previous == nil && ReplicaGrowth(map).lacksDevices(forPolicy: 0))
        for _ in 0..<2 { try addDevice(to: &map) }
        #expect(map.rings.all.allSatisfy { Set(holders($0)) == [[0]] }, "the only replica stays where it is")
        #expect(try settle(&map) == [[2, 2, 1], [3, 3, 1], [3, 3, 2], [3, 3, 3]])
        #expect(ReplicaGrowth(map).progress(ofPolicy: 0) == nil && map.listingReplicas.weakness(ofPolicy: 0) == nil)
    }

    @Test func eachNewDeviceBringsAReplica() throws {
        var map = try single()
        try raise(&map, to: 3)
        for count in 2...3 {
            try addDevice(to: &map)
            try settle(&map)
            #expect(counts(map) == [count, count, count])
            #expect(ReplicaGrowth(map).progress(ofPolicy: 0)?.complete == (count == 2 ? 2 : nil))
        }
    }

    @Test func aStoreWithEnoughDevicesNeedsOnlyTheCommand() throws {
        var map = try ClusterMapTests.lone()
        map.finishedFormats = .current
        try raise(&map, to: 4)
        #expect(try settle(&map) == [[4, 4, 3], [4, 4, 4]])
    }

    @Test func aRebalanceUndoesAStepThatRaisesTheQuorum() throws {
        var map = try single()
        try raise(&map, to: 3)
        for _ in 0..<2 { try addDevice(to: &map) }
        try settle(&map, until: [3, 3, 2])
        #expect(ReplicaGrowth(map).isRaisingQuorum && ReplicaGrowth(map).progress(ofPolicy: 0)?.complete == 1)
        try change(&map, .rebalance(settled: false))
        #expect(Set(holders(map.rings.objects[0])) == [[0]] && !ReplicaGrowth(map).isRaisingQuorum)
        #expect(try settle(&map) == [[3, 3, 2], [3, 3, 3]])
    }

    @Test func aNewDeviceThatIsLostMeanwhileCanBeRemoved() throws {
        var map = try single()
        try raise(&map, to: 2)
        try addDevice(to: &map)
        try settle(&map, until: [2, 2, 2])
        try change(&map, .removeDevice(id: 1, force: true))
        try settle(&map)
        #expect(map.rings.all.allSatisfy { Set(holders($0)) == [[0]] })
    }

    @Test func listingsLeaveSSDsThatAreTooFewForThem() throws {
        var map = try single()
        try raise(&map, to: 3)
        for _ in 0..<2 { try addDevice(to: &map) }
        for id in 0..<3 { try change(&map, .setClass(id: id, id == 0 ? .ssd : .hdd)) }
        try settle(&map)
        #expect(counts(map) == [3, 3, 3] && !map.listingsAreOnSSDs)
    }

    @Test func impossibleTargetsAreRefused() throws {
        var map = try ClusterMapTests.lone()
        #expect(throws: MapRefusal.self) { try raise(&map, to: 2) }
        try change(&map, .addPolicy(MapPolicy(name: "cold", erasure: ErasureScheme("2+1")), replicas: nil))
        #expect(throws: MapRefusal.self) { try raise(&map, to: 4, policy: 1) }
    }
}
