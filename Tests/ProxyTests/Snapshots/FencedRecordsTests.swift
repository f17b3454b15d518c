import Daemon
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

@Suite struct FencedRecordsTests {
    private static func hooks(_ cluster: TestCluster) async -> FencedRecords {
        await cluster.run { (loop: ProxyLoop) in
            FencedRecords(
                eventLoop: loop.eventLoop, workers: loop.workers, timestamps: loop.timestamps, limits: loop.limits,
                cluster: { cluster.cluster })
        }
    }

    /// Stores `[1]` as `o`, and returns its timestamp and the history for reading a snapshot of it.
    private static func prepare(_ cluster: TestCluster) async throws -> (Timestamp, BucketHistory) {
        #expect(await cluster.create().isStored)
        guard case .stored(let time) = await cluster.put("o", [1]) else { throw OperationError.contended }
        let snapshot: Snapshot = try await cluster.run { loop in
            try await BucketSnapshots(loop, cluster.container()).take(name: "first")
        }
        let catalog = SnapshotCatalog(epoch: snapshot.number + 1, snapshots: [snapshot])
        return (time, BucketHistory(catalog: catalog, base: nil, view: snapshot))
    }

    private static func read(_ cluster: TestCluster, in view: BucketHistory) async throws -> [UInt8]? {
        try await cluster.run { loop in
            let body = try await loop.records.open(cluster.target("o").with(history: view))?.readAll()
            return body.map { Array($0.readableBytesView) }
        }
    }

    private static func head(_ cluster: TestCluster) -> ObjectHead {
        ObjectHead(cluster.target("o"), etag: [], size: 1, metadata: ObjectMetadata(contentType: [97]))
    }

    @Test(arguments: [[2], nil] as [[UInt8]?])
    func anAdoptedWriteChangesOnlyTheLiveBucket(failed: [UInt8]?) async throws {
        let cluster = try await TestCluster()
        let (time, view) = try await Self.prepare(cluster)
        let address = cluster.target("o").address(0)
        try cluster.store(
            failed, as: cluster.target("o"), at: Timestamp(ticks: time.ticks + 1), on: Int(address.device))
        #expect(try await Self.read(cluster, in: view) == [1])
        let failure = try await Self.hooks(cluster).adopt(Self.head(cluster), at: address, fence: view.epoch).get()
        #expect(failure == nil)
        cluster.nodes[Int(address.device)].fault = .refuses(.unreachable)
        #expect(await cluster.get("o") == (failed.map { .body($0) } ?? .missing))
        cluster.heal()
        #expect(try await Self.read(cluster, in: view) == [1])
        try await cluster.stop()
    }

    @Test func anExpiredObjectStaysInItsSnapshot() async throws {
        let cluster = try await TestCluster()
        let (time, view) = try await Self.prepare(cluster)
        let failure = try await Self.hooks(cluster).expire(Self.head(cluster), policy: 0, at: time.next).get()
        #expect(failure == nil)
        #expect(await cluster.get("o") == .missing)
        #expect(try await Self.read(cluster, in: view) == [1])
        try await cluster.stop()
    }
}
