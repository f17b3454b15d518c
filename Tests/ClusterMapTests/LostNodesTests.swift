import Ring
import Testing

@testable import ClusterMap

/// Nodes that are given up without a majority.
struct LostNodesTests {
    private static let third = "00000000000000000000000000000003"

    private func trio() throws -> ClusterMap {
        try ClusterMapTests.pair().applying(
            .addNode(
                ClusterMapTests.node(Self.third, "ccc"),
                devices: [NewDevice(name: "d1", path: "devices/d1", weight: 100)],
                token: ClusterMapTests.token("u", node: Self.third)),
            id: "y", now: 1_000_002
        ).map
    }

    private func refusal(_ map: ClusterMap, _ names: [String], answering: Set<String>) -> String? {
        do { try map.checkLoss(of: names, answering: answering) } catch { return error.description }
        return nil
    }

    @Test func onlyWithoutAMajority() throws {
        let (map, a, bb) = (try trio(), ClusterMapTests.first, ClusterMapTests.second)
        #expect(refusal(map, ["bb", "ccc"], answering: [a]) == nil)
        #expect(refusal(map, ["ccc"], answering: [a, bb])?.contains("node remove") == true)
        #expect(refusal(map, ["bb", "ccc"], answering: [a, bb])?.contains("bb is reachable") == true)
        #expect(refusal(map, ["d"], answering: [a])?.contains("there are a, bb, ccc") == true)
        // One more is away, and would hold up everything as before.
        #expect(refusal(map, ["bb"], answering: [a])?.contains("ccc") == true)
        #expect(refusal(try ClusterMapTests.pair(), ["bb"], answering: [a]) == nil)
        // Half of four are no majority either.
        let fourth = ClusterMapTests.node("00000000000000000000000000000004", "dddd")
        let four = try map.applying(
            .addNode(fourth, devices: [], token: ClusterMapTests.token("v", node: fourth.id)), id: "z", now: 1_000_003
        ).map
        #expect(refusal(four, ["ccc", "dddd"], answering: [a, bb]) == nil)
    }

    /// The lost ones may have decided something by themselves.
    @Test func theMapIsNewerThanAnyOfTheLost() throws {
        let map = try trio()
        let left = try map.applying(.forgetNodes(names: ["bb", "ccc"]), id: "f", now: 1_000_004)
        #expect(left.map.version == map.version + ClusterMap.versionsGivenUp + 1)
        #expect(left.map.nodes.map(\.name) == ["a"])
        #expect(left.moved.objects[0] > 0)
        for builder in left.map.builders.all { #expect(builder.devices.compactMap { $0 }.count == 4) }
        var lost = MapAcceptor(version: map.version + 1, value: [1])
        let isTaken = lost.learn(version: left.map.version, left.map.encoded())
        #expect(isTaken)
        #expect(throws: MapRefusal.self) {
            try map.applying(.forgetNodes(names: ["a", "bb", "ccc"]), id: "f", now: 1_000_004)
        }
        #expect(throws: MapRefusal.self) {
            try map.applying(.forgetNodes(names: ["bb", "bb"]), id: "f", now: 1_000_004)
        }
    }
}
