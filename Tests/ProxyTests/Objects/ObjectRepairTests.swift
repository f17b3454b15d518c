import StorageWire
import Testing

@testable import Proxy

@Suite struct ObjectRepairTests {
    /// Each of the two has a majority, but only one replica of the object can write its row.
    @Test func aDeletionIsListedWithoutOneReplicaOfTheObjectAndAnotherOfTheListing() async throws {
        let cluster = try await TestCluster(devices: 8)
        #expect(await cluster.create().isStored)
        let listing = (0..<3).compactMap { cluster.target("o").row($0)?.device }
        let name = try #require(
            (0..<1000).map { "o\($0)" }.first { cluster.target($0).primaries.allSatisfy { !listing.contains($0) } })
        let target = cluster.target(name)
        #expect(await cluster.put(name, [1]).isStored)
        #expect(await cluster.delete(name).isStored)
        for device in [target.primaries[0], try #require(target.row(1)).device] {
            cluster.nodes[Int(device)].fault = .refuses(.unreachable)
        }
        let isFound: Bool = try await cluster.run { loop in try await loop.records.repair(cluster.target(name)) }
        #expect(!isFound)
        try await cluster.stop()
    }
}
