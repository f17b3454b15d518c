import Ring
import Testing

@Suite struct RingTests {
    @Test func primariesAreInColumnOrderWithoutDuplicates() throws {
        var builder = try Clusters.builder(partPower: 6, replicas: 10, zones: 12, disks: 1)
        try builder.rebalance(now: 1_000_000)
        let ring = builder.ring()
        for (partition, ids) in builder.assignments.enumerated() {
            #expect(Array(ring.primaries(of: partition)) == ids, "more replicas than are held in place")
        }
    }

    @Test func handoffsAreTheOtherDevicesFarthestFirst() throws {
        var builder = try Clusters.builder(partPower: 8, regions: 2, zones: 2, nodes: 2, disks: 2)
        try builder.rebalance(now: 1_000_000)
        let ring = builder.ring()
        for partition in 0..<ring.partitionCount {
            let primaries = Array(ring.primaries(of: partition))
            let handoffs = Array(ring.handoffs(of: partition))
            #expect(Set(primaries + handoffs) == Set(0..<16))
            #expect(primaries.count + handoffs.count == 16)
            func zone(_ id: Int) -> [Int] { [ring.devices[id]!.region, ring.devices[id]!.zone] }
            let taken = Set(primaries.map(zone))
            if taken.count < 4 { #expect(!taken.contains(zone(handoffs[0])), "a new zone comes first") }
        }
    }

    @Test func handoffsAreFoundAsTheyAreAskedFor() throws {
        var builder = try Clusters.builder(partPower: 8, zones: 5, disks: 4)
        try builder.rebalance(now: 1_000_000)
        let ring = builder.ring()
        let all = Array(ring.handoffs(of: 9))
        #expect(Array(ring.handoffs(of: 9).prefix(2)) == Array(all.prefix(2)))
    }

    /// A near replica then never waits for a far node to take its row.
    @Test func partnersAreOnTheSameNode() throws {
        var builder = try RingBuilder(partPower: 5, replicas: 3, minPartHours: 0)
        for device in 0..<12 {
            try builder.add(RingDevice(zone: device % 3, ip: "10.0.0.\(device % 3)", port: 1, device: "d\(device)", weight: 1))
        }
        _ = try builder.rebalance(now: 0, seed: 1)
        let ring = builder.ring()
        for partition in 1..<ring.partitionCount {
            let others = ring.primaries(of: partition).deviceIDs
            let partners = others.indices.compactMap { ring.primaries(of: 0).partner(of: $0, in: others, nodes: ring.nodes) }
            #expect(partners.map { $0 % 3 } == others.map { $0 % 3 })
        }
    }

    @Test func partnersAreOnTheSameDeviceWhereTheyCanBe() throws {
        var builder = try Clusters.builder(partPower: 6, zones: 5, disks: 1)
        try builder.rebalance(now: 1_000_000)
        let ring = builder.ring()
        for partition in 0..<ring.partitionCount {
            let others = ring.primaries(of: partition ^ 21).deviceIDs
            let own = ring.primaries(of: partition)
            let partners = others.indices.compactMap { own.partner(of: $0, in: others) }
            #expect(Set(partners) == Set(own.deviceIDs), "each has one")
            for (other, partner) in zip(others, partners) where own.contains(Int(other)) { #expect(partner == other) }
            let fewer = Array(others.prefix(1 + partition % 2))
            let paired = fewer.indices.compactMap { own.partner(of: $0, in: fewer) }
            #expect((paired + own.withoutPartner(in: fewer)).sorted() == own.deviceIDs.sorted())
            // More of them than devices here.
            let more = others + [90, 91]
            #expect(Set(more.indices.compactMap { own.partner(of: $0, in: more) }) == Set(own.deviceIDs))
        }
        #expect(ring.primaries(of: 0).partner(of: 3, in: [1, 2, 3]) == nil)
    }

    /// With more object replicas than container replicas no majority of the former may tell a minority of the latter.
    @Test func partnersOfAMajorityAreAMajority() throws {
        var builder = try Clusters.builder(partPower: 6, zones: 7, disks: 1)
        try builder.rebalance(now: 1_000_000)
        let ring = builder.ring()
        for partition in 0..<ring.partitionCount {
            let own = ring.primaries(of: partition)
            let others = (0..<5 as Range<UInt16>).map { ($0 + UInt16(partition)) % 7 }
            let partners = others.indices.map { own.partner(of: $0, in: others)! }
            for left in 0..<5 {
                for right in left + 1..<5 {
                    let majority = partners.indices.filter { $0 != left && $0 != right }.map { partners[$0] }
                    #expect(Set(majority).count > own.count / 2, "\(others) tell \(partners) without \(left), \(right)")
                }
            }
        }
    }

    @Test func partitionIsTheTopOfTheHash() throws {
        let builder = try RingBuilder(partPower: 14, replicas: 1, minPartHours: 0)
        // md5("/a/c/o") begins with 0x8de4
        let hash = PathHasher(prefix: [], suffix: []).hash(path: "/a/c/o".utf8)
        #expect(builder.ring().partition(of: hash) == Int(hash.high >> 50))
        #expect(try RingBuilder(partPower: 0, replicas: 1, minPartHours: 0).ring().partition(of: hash) == 0)
    }
}
