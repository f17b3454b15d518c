import Daemon
import NIOCore
import Ring
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

/// Each test builds what is left of a bucket after a loss: its objects, and the tables that refer to the lost one.
@Suite("Listings that have lost all replicas")
struct LostListingTests {
    enum Damage: CaseIterable {
        case table
        case shard
        case layout
        /// A former holder has brought back the directory as it was before the latest split.
        case outdatedLayout
        /// The source of a split is lost, and a fence has given it a new head.
        case splitSource

        var loss: ListingLoss {
            switch self {
            case .table: .table
            case .shard, .splitSource: .shards
            case .layout, .outdatedLayout: .layout
            }
        }
    }

    private struct Interruption: Error {}

    private static let keys = ["a", "b", "x", "y"]
    private static let split = ShardLayout().splitting(0, at: [Array("m".utf8)], into: [[10], [11]]).copied

    private func store(_ keys: [String], in cluster: TestCluster) throws {
        for key in keys {
            let time = Timestamp(ticks: Clock.ticks(skew: 0))
            for device in 0..<3 { try cluster.store([1], as: cluster.target(key), at: time, on: device) }
        }
    }

    private func merge(_ states: [ShardState], in cluster: TestCluster) async throws {
        try await cluster.run { loop in try await loop.replicas.shards.merge(states, of: cluster.container()) }
    }

    private func shard(_ table: UInt64, stage: ShardState.Stage = .open) -> ShardState {
        var state = ShardState(table: table, stage: stage)
        state.activated = Timestamp(ticks: 1)
        return state
    }

    private func directory(_ layout: ShardLayout) -> ShardState {
        var state = ShardState(table: ShardLayout.directory)
        state.decided = layout
        return state
    }

    private func listInAccount(_ cluster: TestCluster, objects: Int64, deleted: Bool = false) async {
        let change = try? await cluster.run { loop in
            let row = TableRow(
                name: Array("c".utf8), timestamp: loop.timestamps.next(), deleted: deleted, policy: 0, bytes: objects,
                count: objects, value: ContainerRowValue(put: Timestamp(ticks: 1)).encoded())
            return try await loop.replicas.putRow(row, in: TableTarget(cluster: loop.cluster, account: Array("a".utf8)))
        }
        #expect(change?.timestamp != nil)
    }

    private func makeCluster(_ damage: Damage) async throws -> TestCluster {
        let cluster = try await TestCluster()
        try store(Self.keys, in: cluster)
        await listInAccount(cluster, objects: 4)
        guard damage != .table else { return cluster }
        #expect(await cluster.create().isStored)
        let others =
            switch damage {
            case .table, .layout: [shard(10), shard(11)]
            case .shard: [directory(Self.split), shard(10)]
            case .outdatedLayout: [directory(Self.split), shard(10), shard(11, stage: .retired), shard(12)]
            case .splitSource:
                [
                    directory(Self.split.compacted.splitting(1, at: [Array("x".utf8)], into: [[12], [13]])), shard(10),
                    ShardState(table: 12), ShardState(table: 13),
                ]
            }
        try await merge([ShardState(table: ShardLayout.root, stage: .retired)] + others, in: cluster)
        return cluster
    }

    private func repair(of cluster: TestCluster) async -> ListingRepair {
        ListingRepair(await cluster.run { loop, done in done(NIOLoopBound(loop, eventLoop: loop.eventLoop)) })
    }

    private func losses(of cluster: TestCluster) async throws -> [ListingLoss] {
        var found: [ListingLoss] = []
        try await repair(of: cluster).findLosses(checkpoint: {}, found: { found += $1 })
        return found
    }

    @discardableResult
    private func repairAll(_ cluster: TestCluster) async throws -> [ListingRepair.Report] {
        try await repair(of: cluster).run(only: { _ in true }, progress: { _ in }).reports
    }

    @Test("a lost bucket that a client has created again gets its versioning back", arguments: [false, true])
    func recreatedBucket(hasVersion: Bool) async throws {
        let cluster = try await TestCluster()
        let time = Timestamp(ticks: Clock.ticks(skew: 0) - 100_000)
        let place = hasVersion ? cluster.target("a").version(VersionID(time)) : cluster.target("a")
        for device in 0..<3 { try cluster.store([1], as: place, at: time, on: device) }
        #expect(await cluster.create().isStored)
        try await repairAll(cluster)
        let head = try await cluster.run { loop in try await loop.replicas.read(cluster.container()).head }
        #expect((head.map(Versioning.init) == .kept) == hasVersion)
        try await cluster.stop()
    }

    @Test("a listed object without any replica is found until the repair")
    func missingObject() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        #expect(await cluster.put("sound", [1]).isStored)
        let row = TableRow(
            name: Array("lost".utf8), timestamp: Timestamp(ticks: 1), deleted: false, policy: 0, bytes: 1, count: 1,
            value: ObjectRowValue(etag: BodyDigest.md5([1]), contentType: []).encoded())
        let change = try await cluster.run { loop in try await loop.replicas.putRow(row, in: cluster.container()) }
        #expect(change.timestamp != nil)
        for expected in [["lost"], []] {
            var keys: [String] = []
            try await repair(of: cluster).findLosses(
                checkpoint: {}, found: { _, _ in }, missing: { keys += $0.removedKeys })
            #expect(keys == expected)
            try await repairAll(cluster)
        }
        try await cluster.stop()
    }

    @Test("the listing fails until a repair has run to its end", arguments: Damage.allCases)
    func lossAndRepair(damage: Damage) async throws {
        let cluster = try await makeCluster(damage)
        #expect(await cluster.list() == nil)
        #expect(try await losses(of: cluster) == [damage.loss])
        let interrupted = await repair(of: cluster)
        #expect(throws: Interruption.self) {
            try interrupted.run(only: { _ in true }, progress: { if case .opening = $0 { throw Interruption() } })
        }
        #expect(await cluster.list() == nil)
        #expect(try await losses(of: cluster) != [])
        #expect(try await repairAll(cluster).map(\.objects) == [4])
        #expect(await cluster.list() == Self.keys)
        #expect(try await losses(of: cluster) == [])
        try await cluster.stop()
    }

    @Test("a bucket that was never created is missing, even if a failed creation has left a row")
    func neverCreated() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.isThere() == false)
        #expect(try await losses(of: cluster) == [])
        await listInAccount(cluster, objects: 0)
        #expect(await cluster.isThere() == false)
        try await cluster.stop()
    }

    @Test("a bucket that only its objects remember is found, and keeps its versions and locks")
    func lostWithItsAccount() async throws {
        let cluster = try await TestCluster()
        try await cluster.run { loop in
            let version = cluster.target("o").version(VersionID(loop.timestamps.next()))
            let hold = MetadataItem(name: S3Item.legalHold, value: Array("ON".utf8))
            _ = try await loop.records.putEmpty(at: version, ObjectMetadata(contentType: [], items: [hold]))
        }
        #expect(try await losses(of: cluster) == [.table])
        try await repairAll(cluster)
        let head = try await cluster.run { loop in try await loop.replicas.read(cluster.container()).head }
        #expect(head.map(Versioning.init) == .kept)
        #expect(head?.lock != nil)
        let row = try await cluster.run { loop in try await loop.replicas.accountRow(of: cluster.container()) }
        #expect(row?.deleted == false)
        try await cluster.stop()
    }

    @Test("a bucket of which only its entry in the account is left can be created again after a repair")
    func onlyItsEntry() async throws {
        let cluster = try await TestCluster()
        await listInAccount(cluster, objects: 4)
        #expect(await cluster.isThere() == nil)
        #expect(try await losses(of: cluster) == [.table])
        #expect(try await repairAll(cluster).map(\.isGone) == [true])
        #expect(await cluster.isThere() == false)
        #expect(await cluster.create().isStored)
        #expect(try await repairAll(cluster).map(\.isGone) == [false])
        try await cluster.stop()
    }

    @Test("nothing that was deleted comes back")
    func deletions() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        #expect(await cluster.put("listed", [1]).isStored)
        try store(["kept", "stale"], in: cluster)
        let later = Timestamp(ticks: Clock.ticks(skew: 1_000))
        for device in 0..<3 { try cluster.store(nil, as: cluster.target("listed"), at: later, on: device) }
        // The first replica has missed this one.
        for device in 1..<3 { try cluster.store(nil, as: cluster.target("stale"), at: later, on: device) }
        #expect(try await repairAll(cluster).map(\.removedKeys) == [["listed"]])
        #expect(await cluster.list() == ["kept"])
        try await cluster.stop()
    }

    @Test("an object is listed again whose deletion has reached only the listing, and was purged there")
    func purgedDeletion() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        try store(["kept"], in: cluster)
        cluster.purgeRow(of: cluster.target("kept"), at: Timestamp(ticks: Clock.ticks(skew: 1_000)))
        #expect(try await repairAll(cluster).map(\.objects) == [1])
        #expect(await cluster.list() == ["kept"])
        try await cluster.stop()
    }

    @Test("before the upgrade's finish, such an object is reported as unlisted")
    func purgedDeletionBeforeTheFinish() async throws {
        let cluster = try await TestCluster(formats: .release1)
        #expect(await cluster.create().isStored)
        try store(["kept", "kept-too", "stale"], in: cluster)
        let later = Timestamp(ticks: Clock.ticks(skew: 1_000))
        for name in ["kept", "stale"] { cluster.purgeRow(of: cluster.target(name), at: later) }
        // The first replica has missed this deletion.
        for device in 1..<3 { try cluster.store(nil, as: cluster.target("stale"), at: later, on: device) }
        let reports = try await repairAll(cluster)
        #expect(reports.map(\.unlisted) == [1])
        #expect(reports.map(\.unlistedKeys) == [["kept"]])
        #expect(await cluster.list() == ["kept-too"])
        try await cluster.stop()
    }

    @Test("a forwarded row that arrives after its deletion was purged stays deleted")
    func lateForwardedRow() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let target = cluster.target("gone")
        let written = Timestamp(ticks: Clock.ticks(skew: 0))
        cluster.purgeRow(of: target, at: Timestamp(ticks: Clock.ticks(skew: 1_000)))
        let head = ObjectHead(target, etag: [], size: 1, metadata: ObjectMetadata(contentType: []))
        let row = TableRow(object: head, policy: 0, timestamp: written)
        let batch = ForwardedRows(
            table: target.containerHash, head: nil, rows: [row], isPatient: true, reserveAccess: .limited)
        try await cluster.run { try await $0.replicas.shards.deliver(batch) }
        #expect(await cluster.list() == [])
        try await cluster.stop()
    }

    @Test("a deleted bucket stays deleted, although an object was left behind", arguments: [false, true])
    func deletedBucket(isTableLost: Bool) async throws {
        let cluster = try await TestCluster()
        if !isTableLost {
            #expect(await cluster.create().isStored)
            #expect(await cluster.deleteContainer().isStored)
        }
        await listInAccount(cluster, objects: 0, deleted: true)
        try store(["left"], in: cluster)
        #expect(try await losses(of: cluster) == [])
        #expect(try await repairAll(cluster).isEmpty)
        #expect(await cluster.isThere() == false)
        try await cluster.stop()
    }
}
