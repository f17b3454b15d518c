import Ring
import Testing

@testable import ClusterMap

struct ErasurePolicyTests {
    private func change(_ map: inout ClusterMap, _ change: MapChange) throws {
        map = try map.applying(change, id: "change \(map.version)", now: 1_000_001).map
    }

    private func disks(_ count: Int, from first: Int = 1) -> [NewDevice] {
        (first..<first + count).map { NewDevice(name: "e\($0)", path: "devices/e\($0)", weight: 100) }
    }

    /// The first node has the devices of `lone`, and `others` says how many each further node has.
    private func cluster(_ others: [Int], _ code: String, zone: Int = 0) throws -> ClusterMap {
        var map = try ClusterMapTests.lone()
        for count in others { try join(&map, disks: count, zone: zone) }
        try change(&map, .addPolicy(MapPolicy(name: "cold", erasure: ErasureScheme(code)), replicas: nil))
        return map
    }

    /// Zone 0 gives the node a zone of its own.
    private func join(_ map: inout ClusterMap, disks count: Int, zone: Int) throws {
        let number = map.nodes.count + 2
        let id = String(repeating: "\(number)", count: 32)
        let node = ClusterMapTests.node(id, String(repeating: "n", count: number), zone: zone)
        try change(&map, .addNode(node, devices: disks(count), token: ClusterMapTests.token(id, node: id)))
    }

    private func survivesANode(_ map: ClusterMap) -> Bool {
        !map.weaknesses(ofPolicy: 1).contains { $0.contains("Objects are lost") }
    }

    @Test func aLargerNodeGetsNoMoreFragmentsThanMayBeLost() throws {
        var map = try cluster([2, 2], "4+2")
        #expect(survivesANode(map))
        for disk in disks(3, from: 3) { try change(&map, .addDevice(node: "nnn", disk)) }
        #expect(survivesANode(map))
        #expect(try !survivesANode(cluster([3], "4+2")))
    }

    @Test func theOnlyNodeOfAZoneGetsNoMoreFragmentsThanMayBeLost() throws {
        var map = try cluster([4, 4], "4+2", zone: 1)
        try join(&map, disks: 4, zone: 0)
        for _ in 0..<4 {
            #expect(survivesANode(map))
            try change(&map, .rebalance(settled: true))
        }
        #expect(map.devices(of: map.nodes[3].id).allSatisfy { map.builders.objects[1].partsByDevice[$0.id] > 0 })
    }

    @Test func zonesAreKeptApartOnceThereAreEnough() throws {
        var map = try cluster([4, 4], "4+2", zone: 1)
        for _ in 0..<2 { try join(&map, disks: 2, zone: 0) }
        for _ in 0..<6 { try change(&map, .rebalance(settled: true)) }
        let ring = map.rings.objects[1]
        for partition in 0..<ring.partitionCount {
            #expect(ring.primaries(of: partition).compactMap { ring.devices[$0]?.zone }.sorted() == [1, 1, 2, 2, 3, 3])
        }
    }

    @Test func theDevicesOfASingleMachineAreUsedByWeight() throws {
        var map = try cluster([], "2+1")
        for disk in disks(2) { try change(&map, .addDevice(node: "a", disk)) }
        for _ in 0..<3 { try change(&map, .rebalance(settled: true)) }
        #expect(map.builders.objects[1].partsByDevice == Array(repeating: 128, count: 6))
    }

    @Test func aDrainIsJudgedByWhereItEnds() throws {
        var map = try cluster([4, 4, 4], "4+2")
        try change(&map, .drainNode(name: "nnn"))
        #expect(!map.dependsOnOneNode(policy: 1))
        try change(&map, .drainNode(name: "nnnn"))
        #expect(map.weaknesses(ofPolicy: 1)[0].contains("3 of 6 fragments. Objects are lost with that node; 4+2 needs"))
    }

    @Test func fragmentsOnRemovedDevicesCountAsLost() throws {
        var map = try cluster([2, 2], "4+2")
        for id in 0..<2 { try change(&map, .removeDevice(id: id, force: true)) }
        #expect(!map.dependsOnOneNode(policy: 1))
        try change(&map, .removeDevice(id: 2, force: true))
        #expect(map.dependsOnOneNode(policy: 1) && !survivesANode(map))
    }

    @Test func aMajorityOfRecordsOnOneNodeIsWarnedOf() throws {
        #expect(try cluster([2, 2], "2+2").weaknesses(ofPolicy: 1).contains { $0.contains("2 of 3 replicas") })
        #expect(try !cluster([2, 2], "4+2").weaknesses(ofPolicy: 1).contains { $0.contains("some reads") })
    }

    @Test func aLostNodeCanBeRemovedAlthoughTooFewDevicesAreLeft() throws {
        var map = try cluster([6 - ClusterMapTests.lone().devices.count], "4+2")
        let before = map.rings.objects[1].primaries(of: 0).deviceIDs
        #expect(throws: MapRefusal.self) { try change(&map, .drainNode(name: "nnn")) }
        try change(&map, .forgetNodes(names: ["nnn"]))
        map = try ClusterMap(decoding: map.encoded())
        #expect(map.rings.objects[1].primaries(of: 0).deviceIDs == before)
        #expect(map.weaknesses(ofPolicy: 1)[0].contains("needs 6 devices"))
        for disk in disks(6 - map.devices.count) { try change(&map, .addDevice(node: map.nodes[0].name, disk)) }
        #expect(Set(map.rings.objects[1].primaries(of: 0)) == Set(map.devices.map(\.id)))
    }

    @Test func theMapKeepsTheCode() throws {
        let map = try cluster([3], "2+2")
        #expect(try ClusterMap(decoding: map.encoded()).policies[1].erasure?.replicas == 3)
    }
}
