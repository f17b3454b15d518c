import Access
import Daemon
import NIOCore
import Ring
import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite struct SegmentRetentionTests {
    private static let twoDays = 2 * 86_400

    private static func manifest(_ names: [[UInt8]]) throws -> (text: [UInt8], whole: ObjectKind.Manifest) {
        let etag = ByteText.hex(BodyDigest.md5([1]))
        let segments = names.map { SegmentObject(container: Array("c".utf8), object: $0, etag: etag, size: 1) }
        return try #require(StaticManifest.encode(segments.map { StaticManifest.Entry(Segment(.object($0))) }))
    }

    /// A store with the manifest `big` under legal hold and without copies, as an earlier release leaves it.
    private func store(_ segments: [String]) async throws -> TestCluster {
        let cluster = try await TestCluster()
        let settings = [
            ObjectHead.Header(name: Array("X-Versions-Enabled".utf8), value: Array("True".utf8)),
            ObjectHead.Header(name: S3Item.lock, value: LockConfiguration().stored),
        ]
        #expect(await cluster.create(metadata: settings).isStored)
        let (text, whole) = try Self.manifest(segments.map { Array($0.utf8) })
        try await cluster.run { loop in
            let metadata = ObjectMetadata(
                contentType: StoredType(visible: Array("a/b".utf8)[...], manifest: whole).bytes,
                items: [
                    MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)),
                    MetadataItem(name: S3Item.legalHold, value: Array("ON".utf8)),
                ])
            _ = try await ObjectWrite.put(loop, ByteBuffer(bytes: text), WritePlan(cluster.target("big")), metadata)
        }
        return cluster
    }

    private func partCount(_ cluster: TestCluster) async -> Int? {
        await cluster.list { $0.prefix = UploadName.parts }?.count
    }

    @Test func theSweeperCompletesCopiesAndRemovesThemWithTheirVersion() async throws {
        let cluster = try await store(["1", "2"])
        #expect(await cluster.put("1", [1]).isStored)
        try await cluster.sweepUploads()
        #expect(await partCount(cluster) == 1)
        #expect(await cluster.delete("1").isStored)
        #expect(await cluster.put("2", [1]).isStored)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await partCount(cluster) == 2)
        #expect(await cluster.delete("big").isStored)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await cluster.list() == ["2"])
        try await cluster.stop()
    }

    @Test func theSweeperReportsALockWithoutCopiesUntilItHasThem() async throws {
        let cluster = try await store(["1"])
        let sweeper = cluster.uploadSweeper()
        defer { sweeper.stop() }
        _ = await cluster.commits {}
        for _ in 0..<2 {
            try await sweeper.run().get()
            #expect(sweeper.control.status.lastError == UploadSweeper.unprotectedPrefix + "a/c/big")
        }
        #expect(await cluster.put("1", [1]).isStored)
        try await cluster.sweepUploads()
        try await sweeper.run().get()
        #expect(sweeper.control.status.lastError == "")
        try await cluster.stop()
    }

    @Test func thePartOfAnotherObjectIsNotCopied() async throws {
        let part = String(decoding: UploadName.part(1, of: Array(repeating: 48, count: 32)), as: UTF8.self)
        let cluster = try await store([part])
        #expect(await cluster.put(part, [1]).isStored)
        try await cluster.sweepUploads()
        #expect(await partCount(cluster) == 1)
        try await cluster.stop()
    }

    @Test(arguments: [true, false])
    func onlyAMissingPartIsTheStoresFault(isPart: Bool) async throws {
        let cluster = try await TestCluster()
        let text = try Self.manifest([isPart ? UploadName.part(1, of: Array(repeating: 48, count: 32)) : [49]]).text
        let kind: OperationError.Kind? = await cluster.run { loop, done in
            let stream = SegmentStream(
                loop, manifest: text, of: Array("a".utf8), places: { cluster.target("big").beside($0.object) },
                onChunk: { _ in }, onEnd: { _ in })
            stream.open { isThere in
                loop.afterOthers { done(isThere ? nil : OperationError.unreadable(stream).kind) }
            }
        }
        #expect(kind == (isPart ? .unavailable : .conflict))
        try await cluster.stop()
    }
}
