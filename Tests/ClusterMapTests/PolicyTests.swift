import Ring
import Testing

@testable import ClusterMap

@Suite("Storage policies of a cluster map")
struct PolicyTests {
    private func refusal(_ map: ClusterMap, _ change: MapChange) -> String {
        do {
            _ = try map.applying(change, id: "refused", now: 1_000_010)
            return ""
        } catch { return error.description }
    }

    @Test("a new one has a ring over all devices, and nothing moves for it")
    func isAdded() throws {
        let map = try ClusterMapTests.pair()
        let gold = MapPolicy(name: "gold", aliases: ["best"])
        let added = try map.applying(.addPolicy(gold, replicas: 4), id: "p", now: 1_000_002)
        #expect(added.moved.all == [0, 0, 0, 0])
        #expect(added.result.moved.count == 4)
        #expect(added.map.policies == [.first, gold])
        let ring = added.map.rings.objects[1]
        #expect(ring.replicaCount == 4)
        #expect(Set(ring.primaries(of: 3).deviceIDs).count == 4)
        #expect(added.map.previous?.objects.count == 2)
        let read = try ClusterMap(decoding: added.map.encoded())
        #expect(read.policies == added.map.policies)
        #expect(read.encoded() == added.map.encoded())
    }

    @Test("compression is turned on and off")
    func compression() throws {
        var policy = MapPolicy.first
        policy.compression = .lz4
        let map = try ClusterMapTests.lone()
        let on = try map.applying(.changePolicy(name: policy.name, policy), id: "on", now: 1_000_001).map
        #expect(try ClusterMap(decoding: on.encoded()).policies == [policy])
        let off = try on.applying(.changePolicy(name: policy.name, .first), id: "off", now: 1_000_002).map
        #expect(off.policies == [.first])
    }

    @Test("devices that come later are in all rings")
    func followsTheDevices() throws {
        var map = try ClusterMapTests.lone()
        map = try map.applying(.addPolicy(MapPolicy(name: "gold"), replicas: nil), id: "p", now: 1_000_001).map
        let node = ClusterMapTests.second
        let devices = [NewDevice(name: "d1", path: "devices/d1", weight: 100)]
        let joined = try map.applying(
            .addNode(ClusterMapTests.node(node, "bb"), devices: devices, token: ClusterMapTests.token("t", node: node)),
            id: "n", now: 1_000_002)
        #expect(joined.moved.objects.allSatisfy { $0 > 0 })
        #expect(joined.map.previous?.objects.count == 2)
        #expect(joined.map.builders.objects[1].partsByDevice.last ?? 0 > 0)
    }

    @Test("there is one default, which is open for new containers")
    func defaults() throws {
        var map = try ClusterMapTests.lone()
        map = try map.applying(
            .addPolicy(MapPolicy(name: "gold", isDefault: true), replicas: nil), id: "p", now: 1_000_001
        ).map
        #expect(map.policies.map(\.isDefault) == [false, true])
        #expect(refusal(map, .changePolicy(name: "GOLD", MapPolicy(name: "gold"))).contains("is the default"))
        let closed = MapPolicy(name: "gold", isDefault: true, isDeprecated: true)
        #expect(refusal(map, .changePolicy(name: "gold", closed)).contains("both"))
        let old = MapPolicy(name: "old", isDeprecated: true)
        map = try map.applying(.changePolicy(name: "policy-0", old), id: "c", now: 1_000_002).map
        #expect(map.policies.map(\.name) == ["old", "gold"])
    }

    @Test("a name means one policy, in any case")
    func names() throws {
        var map = try ClusterMapTests.lone()
        let gold = MapPolicy(name: "gold", aliases: ["best"])
        map = try map.applying(.addPolicy(gold, replicas: nil), id: "p", now: 1_000_001).map
        #expect(refusal(map, .addPolicy(MapPolicy(name: "BEST"), replicas: nil)).contains("called BEST already"))
        #expect(refusal(map, .changePolicy(name: "silver", gold)).contains("there are Policy-0, gold"))
    }

    @Test("a policy may have fewer replicas than the listings, and needs one")
    func replicas() throws {
        let map = try ClusterMapTests.lone()
        #expect(refusal(map, .addPolicy(MapPolicy(name: "thin"), replicas: 1)) == "")
        #expect(refusal(map, .addPolicy(MapPolicy(name: "none"), replicas: 0)) != "")
    }

    @Test("changes come back from their JSON")
    func json() throws {
        let policy = MapPolicy(name: "gold", aliases: ["a", "b"], isDefault: true)
        for change: MapChange in [
            .addPolicy(policy, replicas: 5), .addPolicy(policy, replicas: nil), .changePolicy(name: "x", policy),
        ] {
            #expect(try change.json.read(as: MapChange.self) == change)
        }
        let bad = MapPolicy(name: "no name")
        #expect(throws: InvalidValue.self) { try MapChange.addPolicy(bad, replicas: nil).json.read(as: MapChange.self) }
    }
}
