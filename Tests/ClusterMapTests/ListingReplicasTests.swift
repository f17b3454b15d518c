import Daemon
import Ring
import Testing

@testable import ClusterMap

struct ListingReplicasTests {
    private func change(_ map: inout ClusterMap, _ change: MapChange) throws {
        let changed = try map.applying(change, id: "change \(map.version)", now: 1_000_001).map
        map = try ClusterMap(decoding: changed.encoded())
    }

    private func disk(_ number: Int) -> NewDevice { NewDevice(name: "e\(number)", path: "e\(number)", weight: 100) }

    /// The node `a` has four devices, and `others` says how many `nn`, `nnn` and so on have.
    private func cluster(_ others: [Int]) throws -> ClusterMap {
        var map = try ClusterMapTests.lone()
        map.finishedFormats = .current
        for (number, disks) in zip(2..., others) {
            let id = String(repeating: "\(number)", count: 32)
            var node = ClusterMapTests.node(id, String(repeating: "n", count: number))
            node.joinsWith = .current
            try change(&map, .addNode(node, devices: (0..<disks).map(disk), token: ClusterMapTests.token(id, node: id)))
        }
        try settle(&map)
        return map
    }

    /// - Parameter kind: a number of replicas or an erasure code.
    private func addPolicy(_ kind: String, to map: inout ClusterMap) throws {
        let policy = MapPolicy(name: "p\(map.policies.count)", erasure: ErasureScheme(kind))
        try change(&map, .addPolicy(policy, replicas: Int(kind)))
    }

    /// Does what the `Settler` does, and returns the numbers of replicas that the listings go through.
    @discardableResult
    private func settle(_ map: inout ClusterMap) throws -> [Int] {
        var counts = [map.listingReplicas.count]
        for _ in 0..<20 where map.previous != nil {
            let before = map.rings
            try change(&map, .settle(version: map.version))
            guard map.listingReplicas.count != counts.last else { continue }
            counts.append(map.listingReplicas.count)
            for (old, new) in zip(before.all, map.rings.all).prefix(2) {
                let pairs = zip(holders(old.grown(to: new.partPower)), holders(new))
                #expect(pairs.allSatisfy { $0.symmetricDifference($1).count == 1 }, "a step moves nothing else")
            }
        }
        #expect(map.previous == nil)
        return counts
    }

    private func holders(_ ring: Ring) -> [Set<Int>] { (0..<ring.partitionCount).map { Set(ring.primaries(of: $0)) } }

    private func survivesANode(_ map: ClusterMap) -> Bool {
        map.nodes.allSatisfy { node in
            let others = Set(map.devices.filter { $0.node != node.id }.map(\.id))
            let majority = Quorum(replicas: map.listingReplicas.count).majority
            return map.rings.all.prefix(2).allSatisfy { $0.partitions(withFewerThan: majority, of: others).isEmpty }
        }
    }

    @Test(arguments: [
        ("5", [2, 1], [3, 4, 5]), ("4+2", [2, 2], [3, 4, 5]), ("8+3", [3, 2, 2], [3, 4, 5, 6, 7]),
        ("4", [1, 1, 1], [3, 4]), ("4", [2, 2], [3, 4, 5]),
    ])
    func listingsGainOneReplicaAtATime(kind: String, others: [Int], counts: [Int]) throws {
        var map = try cluster(others)
        try addPolicy(kind, to: &map)
        #expect(map.listingReplicas.weakness(ofPolicy: 1) == nil)
        #expect(try settle(&map) == counts)
        #expect(survivesANode(map))
        try addPolicy("2", to: &map)
        try change(&map, .removePolicy(name: "p1"))
        #expect(try settle(&map) == Array(counts.reversed()))
        #expect(survivesANode(map))
    }

    @Test func ordinaryPoliciesChangeNothing() throws {
        var map = try cluster([2, 2])
        for kind in ["2", "3", "2+1", "6+1"] { try addPolicy(kind, to: &map) }
        #expect(map.previous == nil && map.listingReplicas.planned == 3)
    }

    @Test func noNodeGetsHalfOfTheReplicas() throws {
        var map = try cluster([1, 1])
        try addPolicy("5", to: &map)
        #expect(try settle(&map) == [3])
        #expect(map.listingReplicas.weakness(ofPolicy: 1)?.message.contains("3 of the 5") == true)
        try change(&map, .addDevice(node: "nn", disk(1)))
        #expect(try settle(&map) == [3, 4, 5])
        #expect(survivesANode(map))
    }

    @Test func aRebalanceUndoesAStepThatRaisesTheQuorum() throws {
        var map = try cluster([2, 2])
        let before = holders(map.rings.container)
        try addPolicy("5", to: &map)
        for _ in 0..<5 where map.listingReplicas.count == 3 { try change(&map, .settle(version: map.version)) }
        #expect(map.listingReplicas.isRaisingQuorum && !survivesANode(map))
        for isSettled in [false, true] {
            try change(&map, .rebalance(settled: isSettled))
            #expect(holders(map.rings.container) == before)
        }
        #expect(try settle(&map) == [3, 4, 5])
    }

    @Test(arguments: 0...4)
    func lostNodesCanBeForgottenAtEveryStep(steps: Int) throws {
        var map = try cluster([2, 2])
        try addPolicy("5", to: &map)
        for _ in 0..<steps { try change(&map, .settle(version: map.version)) }
        try change(&map, .forgetNodes(names: ["nn", "nnn"]))
        try change(&map, .removeDevice(id: 3, force: true))
        #expect(Set(holders(map.rings.container) + holders(map.rings.account)) == [[0, 1, 2]])
        #expect(map.listingReplicas.weakness(ofPolicy: 1) != nil)
        #expect(throws: MapRefusal.self) { try change(&map, .removeDevice(id: 2, force: true)) }
    }

    @Test func aDeviceThatOnlyAddedReplicasNeedCanBeDrained() throws {
        var map = try cluster([2, 1])
        try addPolicy("4", to: &map)
        for id in 0..<2 { try change(&map, .drainDevice(id: id)) }
        #expect(try settle(&map) == [3, 4, 5])
        try change(&map, .drainDevice(id: 2))
        #expect(try settle(&map) == [4, 3])
        try change(&map, .removeDevice(id: 2, force: false))
        #expect(survivesANode(map))
    }

    @Test(arguments: [false, true])
    func fewSSDsNeitherTakeReplicasNorLoseTheListings(policyComesFirst: Bool) throws {
        var map = try cluster([2, 2])
        if policyComesFirst { try addPolicy("5", to: &map) }
        try settle(&map)
        for id in 0..<8 { try change(&map, .setClass(id: id, [0, 4, 6].contains(id) ? .ssd : .hdd)) }
        if !policyComesFirst { try addPolicy("5", to: &map) }
        #expect(try settle(&map) == [policyComesFirst ? 5 : 3])
        #expect(map.listingsAreOnSSDs != policyComesFirst)
        #expect(map.listingReplicas.weakness(ofPolicy: 1)?.fix.hasPrefix("Add SSDs") == (policyComesFirst ? nil : true))
    }
}
