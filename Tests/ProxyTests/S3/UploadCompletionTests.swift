import NIOCore
import StorageWire
import Testing

@testable import Proxy

@Suite("Completing an upload")
struct UploadCompletionTests {
    private static let id = [UInt8](repeating: UInt8(ascii: "a"), count: 32)
    /// The clocks of proxies: for the second one the first one's turn is over, for the third one it was cut off.
    private static let skews = [0, 7 * 100_000, 70 * 100_000]

    /// One request, step by step.
    private final class Request: @unchecked Sendable {
        // Unchecked: `attempt` is used on the event loop.
        private let cluster: TestCluster
        private let proxy: Int
        private var attempt: UploadCompletion?

        /// `nil` when it can't begin.
        init?(
            _ cluster: TestCluster, proxy: Int = 0, keepsVersions: Bool = true, ifAbsent: Bool = false,
            choice: [UInt8] = [1]
        ) async {
            (self.cluster, self.proxy) = (cluster, proxy)
            let outcome = try? await cluster.run(proxy: proxy) { loop in
                let upload = MultipartUpload(loop, cluster.plan(for: "o", keepsVersions: keepsVersions), id)
                let head = ObjectHead(
                    upload.record, etag: BodyDigest.md5([]), size: 0, metadata: ObjectMetadata(contentType: []))
                let isAbsent: Precondition = { $0 == nil ? nil : .conditionFailed }
                let attempt = UploadCompletion(
                    of: upload, head, choice: choice, name: [UInt8(proxy)], if: ifAbsent ? isAbsent : nil)
                self.attempt = attempt
                try await attempt.probe()
                return try await attempt.begin()
            }
            guard outcome == .begun else { return nil }
        }

        /// Whether it was stored, and as which version.
        func end() async -> (isStored: Bool, version: VersionID?) {
            await cluster.run(proxy: proxy) { _ in
                let manifest = ObjectKind.Manifest(size: 1, etag: Array("e-1".utf8), upload: id)
                let type = StoredType(visible: Array("a/b".utf8)[...], manifest: manifest)
                let object = try? await self.attempt?.commit(ByteBuffer(), ObjectMetadata(contentType: type.bytes))
                return (object != nil, object?.version)
            }
        }
    }

    private func cluster(isEventual: Bool = false) async throws -> TestCluster {
        let cluster = try await TestCluster(skews: Self.skews, isEventual: isEventual)
        #expect(await cluster.create().isStored)
        let name = String(decoding: UploadName.upload(Array("o".utf8), Self.id), as: UTF8.self)
        #expect(await cluster.put(name, []).isStored)
        return cluster
    }

    private func versions(_ cluster: TestCluster) async -> [VersionID?]? {
        await cluster.list { $0.prefix = VersionName.prefix(of: Array("o".utf8)) }?.map {
            VersionName.decode($0.utf8)?.id
        }
    }

    @Test("one that is not waited for and its repetition make one version", arguments: [1, 2], [false, true])
    func repeated(proxy: Int, ifAbsent: Bool) async throws {
        let cluster = try await cluster()
        let slow = try #require(await Request(cluster, ifAbsent: ifAbsent))
        let again = try #require(await Request(cluster, proxy: proxy, ifAbsent: ifAbsent))
        let (first, second) = (await again.end(), await slow.end())
        #expect(first.isStored && second.isStored && first.version == second.version)
        #expect(await versions(cluster) == [first.version])
        try await cluster.stop()
    }

    @Test("what one has made before it was cut off does not stand against its repetition", arguments: [false, true])
    func cutOff(keepsVersions: Bool) async throws {
        let cluster = try await cluster()
        let first = await Request(cluster, keepsVersions: keepsVersions, ifAbsent: true)?.end()
        let second = await Request(cluster, proxy: 2, keepsVersions: keepsVersions, ifAbsent: true)?.end()
        #expect(first?.isStored == true && second?.isStored == true && first?.version == second?.version)
        #expect(await versions(cluster)?.count == (keepsVersions ? 1 : 0))
        try await cluster.stop()
    }

    @Test("nobody completes it of other parts after one was cut off: that would delete those of its object")
    func otherParts() async throws {
        let cluster = try await cluster()
        #expect(await Request(cluster)?.end().isStored == true)
        #expect(await Request(cluster, proxy: 2, choice: [2]) == nil)
        try await cluster.stop()
    }

    @Test("a condition that fails late takes the version, unless a repetition has made it", arguments: [false, true])
    func overtaken(isRepeated: Bool) async throws {
        let cluster = try await cluster()
        let slow = try #require(await Request(cluster, ifAbsent: true))
        let made = isRepeated ? await Request(cluster, proxy: 1, ifAbsent: true)?.end() : nil
        #expect(await cluster.put("o", [1], proxy: 1).isStored)
        #expect(await slow.end().isStored == false)
        #expect(await versions(cluster) == (isRepeated ? [made?.version] : []))
        #expect(await (Request(cluster, proxy: 2, choice: [2]) == nil) == isRepeated)
        try await cluster.stop()
    }

    @Test("one that is refused can be aborted at once", arguments: [false, true])
    func refused(isEventual: Bool) async throws {
        let cluster = try await cluster(isEventual: isEventual)
        #expect(await cluster.put("o", [1]).isStored)
        #expect(await Request(cluster, ifAbsent: true)?.end().isStored != true)
        let outcome = try await cluster.run { loop in
            let now = loop.timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond
            return try await MultipartUpload(loop, cluster.target("o"), Self.id).abort(now: now)
        }
        #expect(outcome == .done)
        try await cluster.stop()
    }
}
