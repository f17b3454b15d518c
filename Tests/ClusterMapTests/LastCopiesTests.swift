import Daemon
import Ring
import StorageWire
import Testing

@testable import ClusterMap

struct LastCopiesTests {
    private static let now = 1_000_000

    private func store(replicas: Int, devices: Int) throws -> ClusterMap {
        var builder = try RingBuilder(partPower: 9, replicas: Double(replicas), minPartHours: 1)
        for id in 0..<devices {
            try builder.add(RingDevice(zone: id, ip: "10.0.0.1", port: 6200, device: "d\(id)", weight: 100))
        }
        try builder.rebalance(now: 1)
        return try ClusterMap.first(
            clusterID: "c", node: ClusterMapTests.node(ClusterMapTests.first, "a", zone: 1),
            builders: PerRing(account: builder, container: builder, objects: [builder]))
    }

    private func adding(_ name: String, to map: ClusterMap, node: String = "a", now: Int = now) throws -> ClusterMap {
        try map.applying(
            .addDevice(node: node, NewDevice(name: name, path: "/\(name)", weight: 100)), id: name, now: now
        ).map
    }

    private func statuses(_ map: ClusterMap, missing: Set<Int> = [], behind: [Int: Int64] = [:]) -> [String: NodeStatus]
    {
        Dictionary(grouping: map.devices.filter { !missing.contains($0.id) }, by: \.node).mapValues { devices in
            NodeStatus(
                ringsVersion: map.version,
                devices: devices.map {
                    DeviceStatus(
                        device: UInt16($0.id), name: $0.name, state: "ok", totalBytes: 1, freeBytes: 1, objects: 1,
                        tombstones: 0, rows: 0, liveBytes: 0, garbageBytes: 0, queueDepth: 0, pendingUpdates: 0,
                        quarantined: 0, commits: 0, committedRecords: 0, behindPartitions: behind[$0.id] ?? 0,
                        misplacedObjects: 0, misplacedBytes: 0, misplacedTables: 0, settledVersion: Int64(map.version))
                })
        }
    }

    private func refusal(_ change: MapChange, _ map: ClusterMap, _ statuses: [String: NodeStatus]) -> String? {
        do { _ = try LastCopies.check(change, in: map, statuses: statuses, force: false) } catch {
            return error.description
        }
        return nil
    }

    @Test func theOnlyCopyIsReplacedOnlyByForce() throws {
        let map = try store(replicas: 1, devices: 2)
        let replace = MapChange.replaceDevice(id: 0, path: "/new")
        #expect(refusal(replace, map, statuses(map))?.contains("`ringfort device drain a/d0`") == true)
        #expect(refusal(replace, map, statuses(map, missing: [0]))?.contains("Bring its disk back") == true)
        let copies = try LastCopies.check(replace, in: map, statuses: statuses(map), force: true)
        let subjects = ["accounts", "bucket listings", "policy Policy-0"]
        #expect(copies.lines == subjects.map { "256 of 512 partitions of \($0) lose their last copy" })
    }

    @Test(arguments: [2, 3]) func aLostDiskIsReplacedWhileAnyReplicaIsInSync(replicas: Int) throws {
        let map = try store(replicas: replicas, devices: replicas)
        let replace = MapChange.replaceDevice(id: 0, path: "/new")
        #expect(try LastCopies.check(replace, in: map, statuses: statuses(map), force: false).lines.isEmpty)
        let lost = Set(0..<replicas - 1)
        let copies = try LastCopies.check(replace, in: map, statuses: statuses(map, missing: lost), force: false)
        #expect(copies.losses.map(\.outdated) == (replicas == 3 ? [512, 512, 512] : []))
        #expect(refusal(replace, map, statuses(map, missing: lost, behind: [replicas - 1: 1])) != nil)
    }

    @Test(arguments: [2, 3]) func listingsNeedARepairUnlessTwoReplicasStay(replicas: Int) throws {
        let map = try store(replicas: replicas, devices: replicas)
        let copies = try LastCopies.check(
            .replaceDevice(id: 0, path: "/new"), in: map, statuses: statuses(map, missing: [0]), force: false)
        #expect(copies.lines.isEmpty && copies.needsListingRepair == (replicas == 2))
    }

    @Test func aFormerHolderHasTheLastCopyUntilItsSuccessorIsInSync() throws {
        let map = try adding("new", to: store(replicas: 1, devices: 1)).applying(
            .drainDevice(id: 0), id: "d", now: Self.now
        ).map
        func gone(_ statuses: [String: NodeStatus]) throws -> Int? {
            try LastCopies.check(.removeDevice(id: 0, force: true), in: map, statuses: statuses, force: true).losses
                .last?.gone
        }
        #expect(try gone(statuses(map, behind: [1: 5])) == 512)
        #expect(try gone(statuses(map)) == nil)
        // Its node does not know yet that it lacks anything.
        var early = statuses(map)
        early[ClusterMapTests.first]?.ringsVersion = 1
        #expect(try gone(early) == 512)
        #expect(refusal(.rebalance(settled: true), map, statuses(map, behind: [1: 5]))?.contains("--force") == true)
    }

    @Test func aNodeWithOlderRingsMayReportOnAReplacedDisk() throws {
        let before = try store(replicas: 2, devices: 2)
        let map = try before.applying(.replaceDevice(id: 0, path: "/new"), id: "r", now: Self.now).map
        let remove = MapChange.removeDevice(id: 1, force: true)
        #expect(try LastCopies.check(remove, in: map, statuses: statuses(before), force: true).isFinal)
        // One long request keeps a node at the rings from before a change.
        let later = try ClusterMap(decoding: map.applying(.encryptLinks(true), id: "e", now: Self.now).map.encoded())
        #expect(try LastCopies.check(remove, in: later, statuses: statuses(before), force: true).isFinal)
        #expect(try LastCopies.check(remove, in: later, statuses: statuses(map), force: true).lines.isEmpty)
    }

    @Test func tooFewFragmentsAreALoss() throws {
        var map = try store(replicas: 3, devices: 6)
        map = try map.applying(
            .addPolicy(MapPolicy(name: "coded", erasure: ErasureScheme("5+1")), replicas: nil), id: "p", now: Self.now
        ).map
        let text = refusal(.replaceDevice(id: 0, path: "/new"), map, statuses(map, missing: [0, 1]))
        #expect(text?.contains("of policy coded lose their last copy") == true)
        #expect(text?.contains("of policy Policy-0 lose") == false)
    }

    /// Its next holder would know only the last one, and miss what is still on the first.
    @Test(arguments: [1, 2, 3]) func aReplicaMovesAgainOnlyAfterItHasSettled(replicas: Int) throws {
        let first = try store(replicas: replicas, devices: replicas)
        let moving = try adding("b", to: first)
        let later = try adding("c", to: moving, now: Self.now + 86_400)
        let (before, after) = (moving.rings.objects[0], later.rings.objects[0])
        let moved = (0..<512).filter { before.primaries(of: $0).contains(replicas) }
        #expect(!moved.isEmpty && moved.allSatisfy { after.primaries(of: $0).elementsEqual(before.primaries(of: $0)) })
        #expect(later.previous?.objects[0].version == first.rings.objects[0].version)
    }

    @Test func aDiskThatMayHaveTheCopiesOfALostOneListsThem() throws {
        let map = try adding("new", to: store(replicas: 1, devices: 2))
        func gone(missing: Set<Int>) throws -> Int? {
            let removal = MapChange.removeDevice(id: 1, force: true)
            return try LastCopies.check(removal, in: map, statuses: statuses(map, missing: missing), force: true)
                .losses.last?.gone
        }
        let ring = map.rings.objects[0]
        let onFirst = (0..<ring.partitionCount).count { ring.primaries(of: $0).contains(0) }
        let withAll = try #require(try gone(missing: []))
        #expect(try gone(missing: [0]) == withAll + onFirst)
    }

    @Test func aNewSecondReplicaMayLackTheLatestWrites() throws {
        var map = try store(replicas: 1, devices: 3)
        map.finishedFormats = .current
        var policy = map.policies[0]
        policy.targetReplicas = 2
        map = try map.applying(.changePolicy(name: policy.name, policy), id: "more", now: Self.now).map
        for step in 1...5 where map.rings.objects[0].replicaCount < 2 {
            map = try map.applying(.settle(version: map.version), id: "\(step)", now: Self.now + step).map
        }
        let former = try #require(map.previous?.objects[0])
        let copies = try LastCopies.check(
            .removeDevice(id: 0, force: true), in: map, statuses: statuses(map), force: true)
        #expect(
            copies.losses.last?.outdated == (0..<former.partitionCount).count { former.primaries(of: $0).contains(0) })
    }

    @Test func refusalsNameTheNextStep() throws {
        let map = try store(replicas: 1, devices: 1)
        let twin = NewDevice(name: map.devices[0].name, path: "/b/data", weight: 100)
        for (change, advice) in [
            (MapChange.drainDevice(id: 0), "ringfort device add"), (.addDevice(node: "a", twin), "such as /b/data/d2"),
        ] {
            let refusal = #expect(throws: MapRefusal.self) { try map.applying(change, id: "x", now: Self.now) }
            #expect(refusal?.description.contains(advice) == true)
        }
    }

    @Test func theLastOfThreeNodesForgetsTheOthersAndGetsNewDisks() throws {
        var map = try store(replicas: 3, devices: 3)
        let node = ClusterMapTests.node(ClusterMapTests.second, "bb")
        let device = NewDevice(name: "d", path: "/d", weight: 100)
        map = try map.applying(
            .addNode(node, devices: [device], token: ClusterMapTests.token("t", node: node.id)), id: "j", now: Self.now
        ).map
        let forget = MapChange.forgetNodes(names: ["a"])
        #expect(refusal(forget, map, statuses(map, missing: [0, 1, 2]))?.contains("--force") == true)
        map = try map.applying(forget, id: "f", now: Self.now).map
        for (name, lacking) in [("x", 2), ("y", 1)] {
            #expect(ReplicaGrowth(map).devicesLacking == lacking)
            map = try adding(name, to: map, node: "bb")
        }
        #expect(ReplicaGrowth(map).devicesLacking == 0)
        #expect(map.rings.all.allSatisfy { $0.partitions(withFewerThan: 3, of: [3, 4, 5]).isEmpty })
    }
}
