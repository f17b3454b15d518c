import ErasureCoding
import Logging
import NIOCore
import Ring
import StorageWire
import Testing

@testable import DeviceLog
@testable import ObjectServer

/// The sweeps of links, tombstones and expired objects look again only at what has changed or is due.
struct IdleSweepTests {
    @Test func aCopyIsLookedUpAgainOnlyAfterAChange() async throws {
        let cluster = try ReplicaCluster(devices: 3, partPower: 2)
        let (ring, loop) = (cluster.today, cluster.eventLoop)
        let copy = ObjectKey(policy: 0, hash: PathHash(high: 1, low: 1))
        let body = PathHash(high: 1 << 63, low: 2)
        let device = ring.primaries(of: body).deviceIDs[0]
        let (sweep, log) = (cluster.linkSweep(device), try #require(cluster.logs[device]))
        func pass() async throws { try await loop.flatSubmit { sweep.run(device, log, keys: 0, ring) }.get() }
        func put(_ key: ObjectKey, head: ByteBuffer) {
            for log in cluster.logs.values {
                _ = log.perform(.put(key, timestamp: 1_000, metadata: head, body: .inline(ByteBuffer(string: "b"))))
            }
        }

        try await pass()
        let link = BodyLink(owner: copy.hash, origin: 1)
        let key = ObjectKey(policy: 0, hash: link.hash(beside: body, nonce: Timestamp(rawValue: 1)))
        put(copy, head: ByteBuffer())
        put(key, head: link.head(length: 1))
        for _ in 0..<3 { try await pass() }
        #expect(cluster.objectRequests == 1)
        #expect(try log.version(of: key).kind == .live)

        for log in cluster.logs.values { _ = log.perform(.delete(copy, timestamp: 2_000)) }
        try await pass()
        #expect(try log.version(of: key).kind == .tombstone)
        try await cluster.close()
    }

    @Test func aPartitionIsWalkedForTombstonesOnceOrWhenAnUnlistedOneIsDue() {
        let (early, middle, late) = (Timestamp(rawValue: 10), Timestamp(rawValue: 20), Timestamp(rawValue: 30))
        let (first, second) = (PathHash(high: 1, low: 0), PathHash(high: 1 << 63, low: 0))
        var survey = TombstoneSurvey(partPower: 1, maxListed: 1)
        var plan = survey.plan([0, 1], before: early)
        #expect(plan.unknown == [0, 1])
        survey.note(first, deletedAt: early)
        survey.note(second, deletedAt: middle)
        plan = survey.plan([0, 1], before: early)
        #expect(plan.listed.isEmpty && plan.unknown.isEmpty)
        plan = survey.plan([1], before: middle)
        #expect(plan.listed.isEmpty && plan.unknown.isEmpty)
        plan = survey.plan([0, 1], before: late)
        #expect(plan.listed.map(\.hash) == [first] && plan.unknown == [1])
        survey.note(first, deletedAt: nil)
        plan = survey.plan([0], before: late)
        #expect(plan.listed.isEmpty && plan.unknown.isEmpty)
    }

    @Test func theExpiryIndexIsReadOnlyWhenAnEntryIsDue() throws {
        var configuration = Configuration()
        configuration.driver = .manual
        configuration.segmentSize = 1 << 20
        configuration.zeroAhead = 0
        configuration.reserve = 0
        let log = try DeviceLog.open(
            directory: "/device", identity: DeviceIdentity(clusterID: "test", deviceID: 0),
            fileSystem: MemoryFileSystem(), configuration: configuration,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        defer { log.close() }
        let zero = PathHash(high: 0, low: 0)
        func add(at seconds: Int64) throws {
            let entry = ExpiryIndex.Entry(seconds: seconds, key: ObjectKey(policy: 0, hash: zero), timestamp: 1)
            _ = log.perform(.row(TableKey(kind: .expiry, hash: zero), Row(name: entry.name, timestamp: 1)))
            try log.flushIndex()
        }
        func due(at seconds: Int64) throws -> [Int64] {
            try ExpiryIndex.due(in: log, until: seconds, after: nil, limit: 10).map(\.seconds)
        }

        try add(at: 100)
        #expect(try due(at: 50).isEmpty)
        let calls = log.watch.callCount
        #expect(try due(at: 99).isEmpty)
        #expect(log.watch.callCount == calls)
        try add(at: 60)
        #expect(try due(at: 99) == [60])
        #expect(try due(at: 100) == [60, 100])
    }
}
