import NIOCore
import StorageWire
import Testing

@testable import Proxy

@Suite(.serialized) struct SharedReadTests {
    /// No replica can fetch the link, so a read that tried to repair it would fail.
    @Test(arguments: 0..<3) func aLinkThatOneReplicaHasConfirmedIsReadAsItIs(confirming: Int) async throws {
        let cluster = try await TestCluster()
        let body = (0..<10_000).map { UInt8(truncatingIfNeeded: $0 &* 31) }
        try #require(await cluster.create().isStored)
        // In the log, because the file system in memory has no hard links.
        for device in 0..<3 {
            try cluster.store(body, as: cluster.target("source"), at: Timestamp(ticks: 1_000), on: device)
        }
        for device in 0..<3 where device != confirming {
            cluster.nodes[device].fault = .drops { request in
                switch request {
                case .updateObject, .replication(.fetch): true
                default: false
                }
            }
        }
        let copied = await cluster.write { loop in
            let source = try #require(try await loop.records.open(cluster.target("source")))
            let target = cluster.target("copy")
            let upload = ObjectUpload(loop, to: target, length: Int64(body.count))
            let isShared = await upload.share(source.sources, etag: BodyDigest.md5(body))
            try #require(isShared)
            let whole = try await upload.finish()
            let head = ObjectHead(target, etag: whole.etag, size: whole.size, metadata: ObjectMetadata(contentType: []))
            return .stored(try await loop.records.commit(upload, head))
        }
        try #require(copied.isStored)
        _ = await cluster.commits {}
        #expect(await cluster.get("copy") == .body(body))
        try await cluster.stop()
    }
}
