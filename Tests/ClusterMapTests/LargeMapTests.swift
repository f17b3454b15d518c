import Ring
import StorageWire
import Testing

@testable import ClusterMap

struct LargeMapTests {
    private static func node(_ number: Int) -> MapNode {
        let id = String(repeating: "0", count: 32 - "\(number)".count) + "\(number)"
        return MapNode(
            id: id, name: "n\(number)", host: "10.0.0.\(number)", storagePort: 1, apiPort: 2, role: .all, region: 1,
            zone: number)
    }

    /// Nodes with two devices each, the first of them `fast` if that is given.
    private static func map(nodes: Int, fast: Int = 0) throws -> ClusterMap {
        var builder = try RingBuilder(partPower: 6, replicas: 3, minPartHours: 1)
        for name in ["a", "b", "c"] {
            try builder.add(RingDevice(zone: 1, ip: "10.0.0.1", port: 1, device: name, weight: 100))
        }
        try builder.rebalance(now: 1)
        var map = try ClusterMap.first(
            clusterID: "c", node: node(1),
            builders: PerRing(account: builder, container: builder, objects: [builder]))
        for number in 2...nodes {
            var devices = ["a", "b"].map { NewDevice(name: $0, path: "/\($0)", weight: 100) }
            for index in devices.indices {
                devices[index].disk = DiskFacts(
                    deviceClass: index == 0 && number <= fast + 1 ? .ssd : .hdd, size: 1 << 40)
            }
            let token = UsedToken(id: "\(number)", expiry: 9, node: node(number).id)
            map = try apply(.addNode(node(number), devices: devices, token: token), to: map)
        }
        return map
    }

    private static func apply(_ change: MapChange, to map: ClusterMap) throws -> ClusterMap {
        var map = try map.applying(try change.json.read(as: MapChange.self), id: "\(map.version)", now: 1).map
        for _ in 0..<6 { map = try map.applying(.rebalance(settled: true), id: "\(map.version)", now: 1).map }
        return try ClusterMap(decoding: map.encoded())
    }

    @Test func partitionsGrowWithTheDevices() throws {
        // Eleven devices want 1,100 replicas of partitions.
        #expect(try Self.map(nodes: 5).builders.all.map(\.partPower) == [9, 9, 9])
    }

    @Test func doublingMovesNoName() throws {
        var builder = try Self.map(nodes: 4).builders.container
        let before = builder.ring()
        builder.doublePartitions()
        for number in 0..<UInt64(500) {
            let hash = PathHash(high: number &* 0x9E37_79B9_7F4A_7C15, low: 0)
            #expect(builder.ring().primaries(of: hash).deviceIDs == before.primaries(of: hash).deviceIDs)
        }
    }

    @Test func listingsUseSSDsOnlyIfThoseAreOnEnoughNodes() throws {
        #expect(try !Self.map(nodes: 5, fast: 2).listingsAreOnSSDs)
        let map = try Self.map(nodes: 5, fast: 3)
        let holders = map.devices.filter { map.builders.container.partsByDevice[$0.id] > 0 }
        #expect(holders.map(\.deviceClass) == [.ssd, .ssd, .ssd])
        #expect(map.policies.map(\.deviceClass) == [nil, .ssd])
        #expect(map.weight(ofSize: 3 << 40) == 300)
    }

    @Test func aClassDoesNotGatherAPolicysReplicasOnFewNodes() throws {
        var map = try Self.map(nodes: 5, fast: 3)
        let fast = map.usableDevices(.ssd)
        let neighbor = try #require(map.devices.first { $0.node == fast[0].node && $0 != fast[0] })
        map = try Self.apply(.setClass(id: neighbor.id, .ssd), to: map)
        #expect(map.effectiveClass(ofPolicy: 1) == .ssd)
        map = try Self.apply(.setClass(id: fast[2].id, .hdd), to: map)
        #expect(map.effectiveClass(ofPolicy: 1) == nil)
        #expect(throws: MapRefusal.self) {
            try map.add(MapPolicy(name: "fast", deviceClass: .ssd), replicas: nil, now: 1)
        }
    }

    @Test func aPolicyThatNeedsEveryDeviceDoesNotKeepALostNode() throws {
        var map = try Self.apply(.addPolicy(MapPolicy(name: "wide"), replicas: 9), to: Self.map(nodes: 4))
        #expect(throws: MapRefusal.self) { try Self.apply(.drainNode(name: "n4"), to: map) }
        map = try Self.apply(.removeNode(name: "n4", force: true), to: map)
        #expect(map.nodes.count == 3)
        for name in ["x", "y"] {
            map = try Self.apply(.addDevice(node: "n3", NewDevice(name: name, path: "/\(name)", weight: 100)), to: map)
        }
        #expect(map.builders.objects[1].devices.compactMap { $0?.id } == map.devices.map(\.id))
    }

    @Test func aMapIsPutTogetherFromItsParts() throws {
        let map = try Self.map(nodes: 3)
        let (old, new) = (map.encoded(), try map.applying(.changeSettings(["a": "b"]), id: "x", now: 1).map.encoded())
        let (known, whole) = (try MapParts(splitting: old), try MapParts(splitting: new))
        var parts = try MapParts(reference: whole.reference)
        parts.blocks = known.blocks
        #expect(parts.value == nil)
        #expect(parts.names.filter { parts.blocks[$0] == nil } == [whole.names[0]])
        parts.blocks[whole.names[0]] = whole.blocks[whole.names[0]]
        #expect(parts.value == new)
    }

    @Test func aMapHasAMaximumSize() throws {
        let map = try Self.map(nodes: 2)
        try map.checkSize(2 << 20, isAddition: true)
        #expect(throws: MapRefusal.self) { try map.checkSize(DecidedMap.maximumValue + 1, isAddition: false) }
    }
}
