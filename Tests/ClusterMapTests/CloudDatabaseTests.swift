import JSON
import Testing

@testable import ClusterMap

struct CloudDatabaseTests {
    private static let shared = CloudDatabase.postgreSQL(id: "one")

    private func set(
        _ database: CloudDatabase?, of node: String, in map: ClusterMap, force: Bool = false
    ) throws -> ClusterMap {
        let change = MapChange.setCloudDatabase(node: node, database, force: force)
        #expect(try change.json.read(as: MapChange.self) == change)
        let changed = try map.applying(change, id: "\(map.version)", now: 1_000_002).map
        return try ClusterMap(decoding: changed.encoded())
    }

    static let pairs: [(CloudDatabase, CloudDatabase, Bool)] = [
        (.sqlite, .sqlite, false), (.sqlite, shared, false), (shared, .sqlite, false),
        (shared, .postgreSQL(id: "two"), false), (shared, shared, true),
    ]

    @Test(arguments: pairs)
    func nodesShareOnlyOnePostgreSQLDatabase(first: CloudDatabase, second: CloudDatabase, isAllowed: Bool) throws {
        let map = try set(first, of: ClusterMapTests.first, in: ClusterMapTests.pair())
        let joined = try? set(second, of: ClusterMapTests.second, in: map)
        #expect((joined != nil) == isAllowed)
        let forced = try set(second, of: ClusterMapTests.second, in: map, force: true)
        #expect(forced.nodes.map(\.cloudDatabase) == [first, second])
        let cleared = try set(nil, of: ClusterMapTests.first, in: map)
        #expect(cleared.cloudConflict(for: ClusterMapTests.second, on: second) == nil)
    }
}
