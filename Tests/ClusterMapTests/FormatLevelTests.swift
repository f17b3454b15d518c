import Daemon
import JSON
import Testing

@testable import ClusterMap

struct FormatLevelTests {
    private let ids = [ClusterMapTests.first, ClusterMapTests.second]

    private func apply(_ change: MapChange, to map: ClusterMap) throws -> ClusterMap {
        let sent = try change.json.read(as: MapChange.self)
        return try ClusterMap(decoding: map.applying(sent, id: "\(map.version)", now: 1_000_002).map.encoded())
    }

    /// Two nodes as a release before 1.0 has left them.
    private func released() throws -> ClusterMap {
        var map = try ClusterMapTests.pair()
        map.finishedFormats = nil
        return try ClusterMap(decoding: map.encoded())
    }

    private func join(_ map: ClusterMap, level: FormatLevel) throws -> ClusterMap {
        var node = ClusterMapTests.node(String(repeating: "3", count: 32), "ccc")
        node.joinsWith = level
        return try apply(.addNode(node, devices: [], token: ClusterMapTests.token("u", node: node.id)), to: map)
    }

    @Test func aVersionNamesItsLevel() {
        #expect(FormatLevel(version: "1.0.3") == .release1)
        #expect(FormatLevel(version: "1.2.0").description == "1.2")
        #expect(FormatLevel(version: "0.11.0") < .release1 && FormatLevel(version: "nonsense") < .release1)
    }

    @Test func theFirstChangeRecordsTheLowestLevel() throws {
        var map = try released()
        #expect(map.finishedFormats == nil && map.formats == .release1)
        map = try apply(.encryptLinks(false), to: map)
        #expect(map.finishedFormats == .release1)
        map = try apply(.finishUpgrade(.current, checked: ids), to: map)
        #expect(map.formats == .current && map.encryptsLinks && map.settings.isEmpty)
    }

    @Test func nothingLowersTheLevel() throws {
        let map = try apply(.finishUpgrade(.current, checked: ids), to: released())
        let changes: [MapChange] = [
            .finishUpgrade(.release1, checked: ids), .describeNode(id: ids[0], wireVersion: 0, classes: [:]),
            .changeSettings([ClusterMap.formatsSetting: "0"]), .changeSettings([ClusterMap.formatsSetting: ""]),
        ]
        for change in changes { #expect(try apply(change, to: map).formats == .current) }
    }

    @Test func aFinishNeedsEveryNodeCheckedAndAKnownLevel() throws {
        let (map, next) = (try released(), FormatLevel(rawValue: FormatLevel.current.rawValue + 1))
        #expect(throws: MapRefusal.self) { try apply(.finishUpgrade(.current, checked: [ids[0]]), to: map) }
        #expect(throws: MapRefusal.self) { try apply(.finishUpgrade(next, checked: ids), to: map) }
    }

    @Test func onlyNodesThatKnowTheFormatsJoin() throws {
        #expect(try join(released(), level: .release1).nodes.count == 3)
        let finished = try apply(.finishUpgrade(.current, checked: ids), to: released())
        #expect(throws: MapRefusal.self) { try join(finished, level: .release1) }
        #expect(try join(finished, level: .current).nodes.count == 3)
    }
}
