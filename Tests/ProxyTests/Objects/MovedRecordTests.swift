import Daemon
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

/// How a record that is written again in place meets other changes, and how a conversion fails.
struct MovedRecordTests {
    private static func run(_ test: @escaping @Sendable (TestCluster, ProxyLoop, ObjectRecord) async throws -> Void)
        async throws
    {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        #expect(await cluster.put("o", [1]).isStored)
        try await cluster.run { loop in try await test(cluster, loop, find(cluster, loop)) }
        try await cluster.stop()
    }

    private static func find(_ cluster: TestCluster, _ loop: ProxyLoop) async throws -> ObjectRecord {
        let record = try await loop.records.find(cluster.target("o"))
        return try #require(record)
    }

    private static func move(_ record: ObjectRecord, _ loop: ProxyLoop) async throws -> Bool {
        let upload = ObjectUpload(loop, to: record.target, length: 1)
        upload.write(ByteBuffer(bytes: [1]))
        _ = try await upload.finish()
        return try await loop.records.replaceInPlace(record, with: upload, record.head) != nil
    }

    private static func tagged(_ head: ObjectHead) -> ObjectHead { head.with(S3Item.tags, "a=b".bytes) }

    @Test func aMoveDoesNotMakeAVersionNewer() async throws {
        try await Self.run { cluster, loop, first in
            let between = Timestamp(ticks: first.written.ticks + 1)
            try await loop.records.update(first.target, at: Timestamp(ticks: between.ticks + 1)) {
                Self.tagged($0.head)
            }
            #expect(try await Self.move(Self.find(cluster, loop), loop))
            let moved = try await Self.find(cluster, loop)
            #expect(moved.reply.dataTimestamp > between && moved.written < between)
            #expect(moved.holdsOlder(than: VersionID(nullAt: between)))
        }
    }

    @Test func anUpdateEndsAMoveThatHasReadTheRecordBefore() async throws {
        try await Self.run { _, loop, first in
            try await loop.records.update(first.target) { Self.tagged($0.head) }
            #expect(try await !Self.move(first, loop))
        }
    }

    @Test func anUpdateThatHasReadTheRecordBeforeAMoveStartsOver() async throws {
        try await Self.run { cluster, loop, first in
            #expect(try await Self.move(first, loop))
            let change = try await loop.records.replaceHead(
                of: first.target, with: Self.tagged(first.head), base: first.reply.dataTimestamp, at: nil)
            if case .bodyChanged = change {} else { Issue.record("the update has ended with \(change)") }
            try await loop.records.updateInTick(of: first, at: first.target, Self.tagged)
            let updated = try await Self.find(cluster, loop)
            #expect(updated.head.item(S3Item.tags) != nil && updated.type.written != nil)
        }
    }

    @Test func aConversionWhoseMovesAllFailSaysSoUntilTheyWork() async throws {
        var limits = TestCluster.limits
        limits.largestReplicatedBody = 0
        let cluster = try await TestCluster(limits: limits)
        #expect(await cluster.create(metadata: [ConversionItems.newRequest(Timestamp(ticks: 1))]).isStored)
        for number in 0..<20 { #expect(await cluster.put("o\(number)", [1]).isStored) }
        func progress() async throws -> ConversionProgress? {
            try await cluster.convert()
            let head = try await cluster.run { try await $0.replicas.read(cluster.container()).head }
            return head.flatMap { ConversionProgress(of: $0) }
        }
        for node in cluster.nodes { node.fault = .drops { if case .readObject = $0 { true } else { false } } }
        #expect(try await progress()?.problem.hasPrefix("one move after another fails") == true)
        cluster.heal()
        #expect(try await progress() == nil)
        try await cluster.stop()
    }
}
