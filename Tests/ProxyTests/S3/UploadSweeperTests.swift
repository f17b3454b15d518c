import Access
import NIOCore
import Ring
import StorageWire
import Testing

@testable import Proxy

@Suite("What uploads leave behind")
struct UploadSweeperTests {
    private static let twoDays = 2 * 86_400

    /// Sends an object with a storage class.
    ///
    /// - Parameter isCutOff: whether nothing is done any more once its part is on the way to the replicas.
    private func send(_ cluster: TestCluster, isCutOff: Bool = false, versioning: Versioning = .off) async {
        _ = try? await cluster.run { loop in
            let plan = cluster.plan(for: "o", keepsVersions: versioning == .kept)
            let metadata = ObjectMetadata(contentType: Array("a/b".utf8))
            let write = try await ClassedWrite(loop, plan, metadata, in: 0, length: 1, digest: nil)
            let upload = NIOLoopBound(write.upload, eventLoop: loop.eventLoop)
            if isCutOff {
                cluster.nodes[0].fault = .overtaken { request in
                    guard case .putObject(let put) = request, put.body.readableBytes == 1 else { return nil }
                    cluster.heal()
                    cluster.eventLoop.execute { upload.value.cancel() }
                    return nil
                }
            }
            write.upload.write(ByteBuffer(bytes: [1]))
            _ = try await write.commit(write.upload.finish(), if: nil, for: nil) { $0 }
        }
    }

    private func parts(_ cluster: TestCluster) async -> [String]? {
        await cluster.list { $0.prefix = UploadName.parts }
    }

    @Test("the bytes of an object with a class that was cut off go after a day")
    func cutOff() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        await send(cluster, isCutOff: true)
        for _ in 0..<1000 {
            if await parts(cluster) != [] { break }
            try await Task.sleep(for: .milliseconds(10))
        }
        try await cluster.sweepUploads()
        #expect(await parts(cluster)?.count == 1)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await cluster.list() == [])
        try await cluster.stop()
    }

    @Test("a bucket's rest follows its size, and not a replica's timeout")
    func rest() {
        #expect(UploadSweeper.rest(afterSearching: .seconds(10), pages: 1_000) == .seconds(990))
        #expect(UploadSweeper.rest(afterSearching: .seconds(10), pages: 4) < .seconds(60))
    }

    /// Begins an upload with one part.
    private func begin(_ key: String, in cluster: TestCluster) async throws {
        try await cluster.run { loop in
            let id = ByteText.hex(BodyDigest.md5(Array(key.utf8)))
            let upload = MultipartUpload(loop, cluster.plan(for: key, keepsVersions: false), id)
            for target in [upload.record, upload.key.beside(UploadName.part(1, of: id))] {
                _ = try await loop.records.putEmpty(at: target, ObjectMetadata(contentType: Array("a/b".utf8)))
            }
        }
    }

    @Test(
        "idle uploads expire only in the dialect minio", arguments: [BucketDialect.minio, .minioWithExactKeys, .amazon])
    func idleUploads(dialect: BucketDialect) async throws {
        let cluster = try await TestCluster()
        let rule = """
            <LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Prefix>ruled</Prefix>\
            <AbortIncompleteMultipartUpload><DaysAfterInitiation>7</DaysAfterInitiation>\
            </AbortIncompleteMultipartUpload></Rule></LifecycleConfiguration>
            """
        #expect(await cluster.create(metadata: [.init(name: S3Item.lifecycle, value: Array(rule.utf8))]).isStored)
        try await begin("older", in: cluster)
        #expect(await cluster.create(metadata: [dialect.item]).isStored)
        for key in ["idle", "ruled"] { try await begin(key, in: cluster) }

        let standard = try ProxySettings([:], proxies: 1)
        for settings in [nil, try ProxySettings(["s3.upload-expiry": "0"], proxies: 1)] {
            try await cluster.sweepUploads(after: Self.twoDays, settings: settings)
        }
        try await cluster.sweepUploads(after: 23 * 3600, settings: standard)
        #expect(await parts(cluster)?.count == 3)
        try await cluster.sweepUploads(after: 25 * 3600, settings: standard)
        let open = try #require(await cluster.list { $0.prefix = UploadName.uploads })
        let keys = open.compactMap { UploadName.decode(Array($0.utf8))?.key }.map {
            String(decoding: $0, as: UTF8.self)
        }
        #expect(keys == (dialect == .minio ? ["older", "ruled"] : ["idle", "older", "ruled"]))
        #expect(await parts(cluster)?.count == keys.count)
        try await cluster.stop()
    }

    @Test("parts go with their object, also where its versions are archived")
    func archived() async throws {
        let cluster = try await TestCluster()
        let location = ObjectHead.Header(name: Array("X-History-Location".utf8), value: Array("archive".utf8))
        #expect(await cluster.create(metadata: [location]).isStored)
        await send(cluster)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await parts(cluster)?.count == 1)
        #expect(await cluster.put("o", [2]).isStored)
        try await cluster.sweepUploads()
        #expect(await cluster.list() == ["o"])
        try await cluster.stop()
    }

    @Test("parts of a version stay, though the container kept none when the sweep began")
    func newlyVersioned() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        await send(cluster, versioning: .kept)
        try await cluster.sweepUploads()
        #expect(await parts(cluster)?.count == 1)
        try await cluster.stop()
    }

    /// Removes every row but those of parts and markers, as if their shard had missed them.
    private func unlistObjects(_ cluster: TestCluster) async {
        _ = try? await cluster.run { loop in
            let table = cluster.container()
            let rows = try await loop.replicas.page(table, after: UploadName.end, limit: 100).rows.map {
                TableRow(removed: $0.name, policy: 0, timestamp: $0.timestamp)
            }
            let batch = ForwardedRows(table: table.hash, head: nil, rows: rows, isPatient: false, reserveAccess: .none)
            try await loop.replicas.shards.deliver(batch)
        }
        #expect(await cluster.list { $0.marker = UploadName.end } == [])
    }

    @Test(
        "parts stay although no row names their object",
        arguments: [[Versioning.off], [.kept], [.kept, .kept], [.off, .kept]])
    func unlisted(writes: [Versioning]) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        for versioning in writes { await send(cluster, versioning: versioning) }
        await unlistObjects(cluster)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await parts(cluster)?.count == writes.count)
        try await cluster.stop()
    }

    @Test("a marker that names no version protects its parts too", arguments: [Versioning.off, .kept])
    func markerOfEarlierRelease(versioning: Versioning) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        await send(cluster, versioning: versioning)
        let marker = try #require(await cluster.list { $0.prefix = UploadName.completed }?.first)
        #expect(await cluster.put(marker, [], type: Array("application/x-upload".utf8)).isStored)
        await unlistObjects(cluster)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await parts(cluster)?.count == 1)
        try await cluster.stop()
    }

    @Test("an upload whose object is not listed cannot be aborted")
    func abortOfUnlisted() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        await send(cluster)
        let marker = try #require(await cluster.list { $0.prefix = UploadName.completed }?.first)
        let (key, id) = try #require(UploadName.decode(Array(marker.utf8)))
        #expect(await cluster.put(String(decoding: UploadName.upload(key, id), as: UTF8.self), []).isStored)
        await unlistObjects(cluster)
        let outcome = try await cluster.run { try await MultipartUpload($0, cluster.target("o"), id).abort(now: .max) }
        #expect(outcome == .isObject)
        #expect(await parts(cluster)?.count == 1)
        try await cluster.stop()
    }

    @Test("parts stay as long as their upload is noted: its object may come through yet")
    func noted() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let id = [UInt8](repeating: UInt8(ascii: "a"), count: 32)
        let note = String(decoding: UploadName.upload(Array("o".utf8), id), as: UTF8.self)
        try await cluster.run { try await CompletedUpload($0, cluster.target("o"), id).announce() }
        #expect(await cluster.put(String(decoding: UploadName.part(1, of: id), as: UTF8.self), [1]).isStored)
        #expect(await cluster.put(note, []).isStored)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await parts(cluster)?.count == 1)
        #expect(await cluster.delete(note).isStored)
        try await cluster.sweepUploads(after: Self.twoDays)
        #expect(await cluster.list() == [])
        try await cluster.stop()
    }
}
