import Daemon
import NIOCore
import StorageWire
import Testing

@testable import Proxy

struct ShardSyncPointTests {
    /// A shard may purge only the deleted rows that have been sent, so it has to learn how far the sync has come.
    @Test func shardsFollowTheSyncPointOfTheirContainer() async throws {
        let cluster = try await TestCluster(formats: .current)
        let destination = ObjectHead.Header(name: TableHead.syncTo, value: "http://127.0.0.1:1/v1/a/d".bytes)
        let key = ObjectHead.Header(name: "X-Container-Sync-Key".bytes, value: "key".bytes)
        #expect(await cluster.create(metadata: [destination, key]).isStored)
        for number in 0..<10 { #expect(await cluster.put("\(number)", [1]).isStored) }
        let workers = WorkerPool(threads: 1)
        try workers.start()
        defer { workers.close() }
        let sharder = ShardWorker(
            eventLoop: cluster.eventLoop, workers: workers,
            limits: ShardLimits(maxRows: 8, idleTime: .hours(1), interval: .hours(1)),
            timestamps: TimestampSource(tieBreak: 95) { Clock.ticks(skew: 0) },
            source: cluster.source(of: cluster.container()), gate: { $0.makeSucceededFuture(true) })
        sharder.start()

        // A split goes on after its pass has ended.
        func shardsKeepDeletions(after time: Timestamp) async throws -> Bool {
            for _ in 0..<2_000 {
                try await sharder.walk.run().get()
                let found = await cluster.unsentDeletionsOfShards()
                if found.count > 1, found.allSatisfy({ $0 == time }) { return true }
            }
            return false
        }
        #expect(try await shardsKeepDeletions(after: .never))
        await cluster.run { (loop, done: @escaping (()) -> Void) in
            loop.shards.refresh(loop, cluster.container()) { _ in done(()) }
        }
        for number in 0..<9 { #expect(await cluster.delete("\(number)").isStored) }
        let point = TableHead.SyncPoint(time: Timestamp(ticks: Clock.ticks(skew: 0)), lastLook: 1, destination: 1)
        #expect(await cluster.create(metadata: [point.header]).isStored)
        #expect(try await shardsKeepDeletions(after: point.time))
        #expect(await cluster.create(metadata: [.init(name: key.name, value: [])]).isStored)
        #expect(try await shardsKeepDeletions(after: Timestamp(rawValue: .max)))
        #expect(await cluster.create(metadata: [key]).isStored)
        #expect(try await shardsKeepDeletions(after: point.time))
        #expect(await cluster.list() == ["9"])
        sharder.stop()
        try await cluster.stop()
    }
}

extension TestCluster {
    fileprivate func unsentDeletionsOfShards() async -> [Timestamp?] {
        await run { loop -> [Timestamp?] in
            guard let layout = try? await loop.replicas.shards.layout(of: self.container()), !layout.isCopying,
                let survey = try? await loop.replicas.shards.survey(self.container(), layout.compacted)
            else { return [] }
            return survey.states.filter { $0.key != ShardLayout.root }.values.map { $0.head?.unsentDeletions }
        }
    }
}
