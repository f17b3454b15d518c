import JSON
import Testing

@testable import ClusterMap

struct ControlRoleTests {
    private static let ids = (1...4).map { String(repeating: "\($0)", count: 32) }
    private var map: ClusterMap

    /// The last of four nodes has the cloud's rows.
    init() throws {
        map = try ClusterMapTests.pair()
        map.nodes = Self.ids.enumerated().map { number, id in
            var node = ClusterMapTests.node(id, "n\(number + 1)")
            node.number = number
            return node
        }
        for index in map.devices.indices { map.devices[index].node = Self.ids[0] }
        map.nodes[3].cloudDatabase = .sqlite
    }

    private mutating func apply(_ change: MapChange) throws {
        #expect(try change.json.read(as: MapChange.self) == change)
        map = try ClusterMap(decoding: map.applying(change, id: "\(map.version)", now: 1_000_002).map.encoded())
    }

    @Test mutating func theNodeWithTheRowsIsAlwaysAmongTheThreeMembers() throws {
        for id in Self.ids.prefix(3) { try apply(.setControlPlane(node: id, joins: true)) }
        #expect(map.nodes.map(\.controlRole) == [.member, .member, .client, .member])
        try apply(.setControlPlane(node: Self.ids[0], joins: false))
        try apply(.setControlPlane(node: Self.ids[2], joins: true))
        #expect(map.nodes.map(\.controlRole) == [nil, .member, .member, .member])
    }

    @Test mutating func rolesMoveToMoreZones() throws {
        for id in Self.ids.prefix(3) { try apply(.setControlPlane(node: id, joins: true)) }
        for (index, zone) in [1, 1, 3, 2].enumerated() { map.nodes[index].zone = zone }
        #expect(map.spreadingMoves.map { [$0.from.name, $0.to.name] } == [["n2", "n3"], ["n1", "n3"]])
        try apply(.moveControlRole(from: Self.ids[1], to: Self.ids[2]))
        #expect(map.controlMembers.map(\.name) == ["n1", "n3", "n4"] && map.spreadingMoves.isEmpty)
        // A node that was down when its role moved still has its database in the map.
        for index in map.nodes.indices { map.nodes[index].cloudDatabase = .sqlite }
        #expect(map.cloudVoters == map.controlMembers)
        // A fourth observer would only make their majority harder to reach.
        #expect(map.cloudObservers == map.cloudVoters)
    }

    @Test mutating func onlyOneMemberIsInMaintenanceAtATime() throws {
        for id in Self.ids.prefix(3) { try apply(.setControlPlane(node: id, joins: true)) }
        for name in ["n1", "n1", "n3"] { try apply(.setMaintenance(name: name, true)) }
        let second = try? map.applying(.setMaintenance(name: "n2", true), id: "other", now: 1_000_002)
        #expect(second == nil)
        try apply(.setMaintenance(name: "n1", false))
        try apply(.setMaintenance(name: "n2", true))
        #expect(map.nodes.map(\.isInMaintenance) == [false, true, true, false])
    }
}
