import Daemon
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// Listings of snapshots from real tables. `ListingOverlayTests` has the merge itself.
@Suite struct SnapshotListingTests {
    private static func list(_ cluster: TestCluster, at snapshot: UInt64?, delimiter: String) async throws -> [String] {
        try await cluster.run { loop in
            let table = cluster.container().at(snapshot: snapshot)
            let query = ListTable(table: table.address(0), limit: 100, delimiter: Array(delimiter.utf8))
            return try TestCluster.names(try await loop.listings.list(table, query).encodedEntries)
        }
    }

    /// A write that the cut has caught leaves a row, or a deleted row, on one replica.
    @Test(arguments: [0, 1, 2]) func rowsOfAMinorityAreNotInASnapshot(replica: Int) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        for name in ["a/1", "b/1", "c"] { #expect(await cluster.put(name, [1]).isStored) }
        let number = try await cluster.run { loop in
            let table = cluster.container()
            let snapshot = try await BucketSnapshots(loop, table).take()
            // Each replica gets a different row, so that no majority has the same digest.
            for (index, name) in ["a/1", "c", "d/1", "e"].enumerated() {
                var row = TableRow(removed: Array(name.utf8), policy: 0, timestamp: loop.timestamps.next())
                if index >= 2 {
                    (row.deleted, row.value) = (false, ObjectRowValue(etag: [], contentType: [97]).encoded())
                }
                let device = table.primaries[(replica + index) % 3]
                _ = await loop.replicas.ask(
                    .putRow(PutRow(table: table.address(device), row: row)), device: device, timeout: .seconds(5))
            }
            return snapshot.number
        }
        #expect(try await Self.list(cluster, at: number, delimiter: "") == ["a/1", "b/1", "c"])
        #expect(try await Self.list(cluster, at: number, delimiter: "/") == ["a/", "b/", "c"])
        try await cluster.stop()
    }

    @Test func keptRowsAreListedOnlyInTheirSnapshotWhileThatExists() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        for name in ["a/1", "b/1", "c"] { #expect(await cluster.put(name, [1]).isStored) }
        let snapshot = try await cluster.run { try await BucketSnapshots($0, cluster.container()).take() }
        #expect(await cluster.delete("a/1").isStored)
        for name in ["b/0", "c", "d/1"] { #expect(await cluster.put(name, [2]).isStored) }
        #expect(try await Self.list(cluster, at: snapshot.number, delimiter: "/") == ["a/", "b/", "c"])
        #expect(try await Self.list(cluster, at: nil, delimiter: "") == ["b/0", "b/1", "c", "d/1"])
        try await cluster.run { try await BucketSnapshots($0, cluster.container()).delete(snapshot.name) }
        await #expect(throws: BucketSnapshots.missing) {
            try await Self.list(cluster, at: snapshot.number, delimiter: "")
        }
        try await cluster.stop()
    }
}
