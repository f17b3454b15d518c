import Daemon
import NIOCore
import Ring
import StorageWire
import Synchronization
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

    /// The read would not need the last replica.
    @Test(arguments: [[2], nil] as [[UInt8]?])
    func aFailedWriteStaysOutOfASnapshotThatWasReadWithoutIt(failed: [UInt8]?) async throws {
        let cluster = try await TestCluster()
        let (time, view) = try await Self.prepare(cluster)
        _ = await cluster.commits {}
        let devices = cluster.target("o").holders.map { Int($0) }
        try cluster.store(failed, as: cluster.target("o"), at: Timestamp(ticks: time.ticks + 1), on: devices[2])
        #expect(try await Self.read(cluster, in: view) == [1])
        cluster.nodes[devices[0]].fault = .refuses(.unreachable)
        #expect(try await Self.read(cluster, in: view) == [1])
        try await cluster.stop()
    }

    @Test func aSnapshotIsReadWithoutASilentReplica() async throws {
        let cluster = try await TestCluster()
        let (_, view) = try await Self.prepare(cluster)
        cluster.nodes[0].fault = .silent
        #expect(try await Self.read(cluster, in: view) == [1])
        #expect(cluster.nodes[0].timeouts == 0)
        try await cluster.stop()
    }

    /// A device that has missed the fence would take any other stamp.
    @Test func aWriterWithoutALeaseStampsThePresentEpoch() async throws {
        let cluster = try await TestCluster()
        let (_, view) = try await Self.prepare(cluster)
        let epochs = Mutex<Set<UInt64?>>([])
        for node in cluster.nodes {
            node.fault = .overtaken { request in
                if case .deleteObject(let delete) = request { epochs.withLock { _ = $0.insert(delete.stamp?.epoch) } }
                return nil
            }
        }
        try await cluster.run { loop in
            // As if the lease from the first write had ended.
            loop.knownBuckets = [:]
            try await loop.records.delete(cluster.target("o"))
        }
        #expect(epochs.withLock { $0 } == [view.epoch])
        #expect(try await Self.read(cluster, in: view) == [1])
        try await cluster.stop()
    }

    @Test func aHeadThatCannotBeReadIsNotAskedForByEachWrite() async throws {
        let cluster = try await TestCluster()
        let (_, view) = try await Self.prepare(cluster)
        for node in cluster.nodes { node.fault = .refuses(.deadline) }
        try await cluster.run { loop in
            let target = cluster.target("o")
            loop.knownBuckets = [:]
            try await loop.histories.checkEpoch(of: target)
            #expect(loop.unreadableBuckets[target.containerHash] != nil)
            cluster.heal()
            loop.unreadableBuckets[target.containerHash] = .distantFuture
            try await loop.histories.checkEpoch(of: target)
            #expect(loop.knownBuckets.isEmpty)
            loop.unreadableBuckets[target.containerHash] = .distantPast
            await #expect(throws: OperationError(StorageFailure.closed(fence: view.epoch))) {
                try await loop.histories.checkEpoch(of: target)
            }
        }
        try await cluster.stop()
    }

    @Test func theFirstSnapshotWaitsUntilAProxyWithoutDevicesKnowsOfAnEpoch() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let numbers: [UInt64] = try await cluster.run { loop in
            let old = loop.cluster
            loop.cluster = Cluster(
                hasher: old.hasher, accounts: old.accounts, containers: old.containers, objects: old.objects,
                policies: old.policies, nodes: old.nodes, hasProxiesWithoutDevices: true, formats: old.formats)
            let snapshots = BucketSnapshots(loop, cluster.container())
            return [try await snapshots.take(name: "first").number, try await snapshots.take(name: "second").number]
        }
        #expect(numbers == [1, 2])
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
