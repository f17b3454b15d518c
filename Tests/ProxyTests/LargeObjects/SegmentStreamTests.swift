import Access
import NIOCore
import StorageWire
import Testing

@testable import Proxy

/// Objects made of others, read from a whole store.
@Suite(.serialized) struct SegmentStreamTests {
    private static let sizes = [1, 3, 40_000, 5, 9_000, 70_000, 2]

    private static func body(_ number: Int) -> [UInt8] {
        (0..<sizes[number]).map { UInt8(truncatingIfNeeded: $0 &* 7 &+ number) }
    }

    private func segment(_ number: Int, range: Range<Int64>? = nil) -> Segment {
        let body = Self.body(number)
        return Segment(
            .object(
                SegmentObject(
                    container: [99], object: Array("s\(number)".utf8), etag: ByteText.hex(BodyDigest.md5(body)),
                    size: Int64(body.count), range: range)))
    }

    private func manifest(_ segments: [Segment]) -> [UInt8] {
        StaticManifest.encode(segments.map { StaticManifest.Entry($0) })?.text ?? []
    }

    private func withSegments(_ body: (TestCluster) async throws -> Void) async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create("c").isStored)
        for number in Self.sizes.indices { #expect(await cluster.put("s\(number)", Self.body(number)).isStored) }
        do { try await body(cluster) } catch {
            try await cluster.stop()
            throw error
        }
        try await cluster.stop()
    }

    private struct Read: Equatable, Sendable {
        var isThere: Bool
        var isWhole = false
        var bytes: [UInt8] = []
    }

    /// - Parameter stops: after each piece, for a moment.
    private func read(
        _ cluster: TestCluster, _ manifest: [UInt8], _ range: Range<Int64>, stops: Bool = false
    ) async -> Read {
        await cluster.run { loop, done in
            let keeper = TestCluster.Keeper<SegmentStream>()
            var bytes: [UInt8] = []
            let end: (Read) -> Void = { read in
                loop.eventLoop.assumeIsolated().execute { keeper.value = nil }
                done(read)
            }
            let stream = SegmentStream(
                loop, StaticSegments(manifest), range: range, of: Array("a".utf8),
                locator: ObjectLocator { WritePlan(cluster.target(String(decoding: $0.object, as: UTF8.self))) },
                onChunk: { chunk in
                    bytes += chunk.readableBytesView
                    guard stops else { return }
                    keeper.value?.pause()
                    loop.eventLoop.assumeIsolated().scheduleTask(in: .microseconds(200)) { keeper.value?.resume() }
                },
                onEnd: { end(Read(isThere: true, isWhole: $0, bytes: bytes)) })
            keeper.value = stream
            stream.open { isThere in
                if isThere { stream.resume() } else { end(Read(isThere: false)) }
            }
        }
    }

    @Test(arguments: [false, true]) func everyRangeIsWhatWouldBeCutFromTheWhole(stops: Bool) async throws {
        try await withSegments { cluster in
            let inner = manifest([segment(1), segment(5, range: 10..<60_000), segment(3)])
            let innerBody = Self.body(1) + Self.body(5)[10..<60_000] + Self.body(3)
            let (_, whole) = try #require(
                StaticManifest.encode([
                    StaticManifest.Entry(segment(1)), StaticManifest.Entry(segment(5, range: 10..<60_000)),
                    StaticManifest.Entry(segment(3)),
                ]))
            #expect(await cluster.put("inner", inner, type: StoredType(visible: [120], manifest: whole).bytes).isStored)
            let nested = SegmentObject(
                container: [99], object: Array("inner".utf8), etag: whole.etag, size: whole.size, range: 2..<50_000,
                isManifest: true)
            let outer = manifest([
                segment(0), segment(2), Segment(.bytes([7, 8, 9])), Segment(.object(nested)), segment(4), segment(6),
            ])
            let expected =
                Self.body(0) + Self.body(2) + [7, 8, 9] + innerBody[2..<50_000] + Self.body(4) + Self.body(6)
            let size = expected.count
            #expect(
                await read(cluster, outer, 0..<Int64(size), stops: stops)
                    == Read(isThere: true, isWhole: true, bytes: expected))
            var random = SeededGenerator(seed: 3)
            for _ in 0..<30 {
                let start = Int.random(in: 0..<size, using: &random)
                let end = Int.random(in: start...size, using: &random)
                let found = await read(cluster, outer, Int64(start)..<Int64(end), stops: stops)
                #expect(
                    found == Read(isThere: true, isWhole: true, bytes: Array(expected[start..<end])), "\(start) \(end)")
            }
        }
    }

    @Test func whatHasChangedIsNotSent() async throws {
        try await withSegments { cluster in
            let text = manifest([segment(0), segment(1), segment(2)])
            #expect(await cluster.put("s1", [4, 5, 6]).isStored)
            let found = await read(cluster, text, 0..<40_004)
            #expect(found == Read(isThere: true, isWhole: false, bytes: Self.body(0)))
            #expect(await cluster.delete("s0").isStored)
            #expect(await read(cluster, text, 0..<40_004) == Read(isThere: false))
        }
    }

    @Test func theOwnerMayReleaseItBetweenTwoSegments() async throws {
        try await withSegments { cluster in
            // More than are opened in advance, so that the end of the first one opens another.
            let text = manifest([segment(5)] + Array(repeating: segment(0), count: 20))
            // Then the first one ends outside of any call to the stream.
            for node in cluster.nodes { node.fault = .slow(.milliseconds(1)) }
            let received: Int = await cluster.run { loop, done in
                let keeper = TestCluster.Keeper<SegmentStream>()
                var count = 0
                keeper.value = SegmentStream(
                    loop, StaticSegments(text), range: 0..<Int64.max, of: Array("a".utf8),
                    locator: ObjectLocator { name async throws(OperationError) in
                        guard count > 0 else {
                            return WritePlan(cluster.target(String(decoding: name.object, as: UTF8.self)))
                        }
                        keeper.value?.cancel()
                        keeper.value = nil
                        done(count)
                        throw .disconnected
                    }, onChunk: { count += $0.readableBytes }, onEnd: { _ in done(-1) })
                keeper.value?.resume()
            }
            #expect(received == Self.sizes[5])
        }
    }

    /// Each segment that is sent makes room for another, also while the next page of a listing is under way.
    @Test func aSourceIsLoadedOnceAtATime() async throws {
        final class Paged: SegmentSource {
            let loop: ProxyLoop
            var page: ArraySlice<UInt8> = [1, 2, 3]
            var hasLastPage = false
            var loads = 0

            init(_ loop: ProxyLoop) { self.loop = loop }

            func next() -> SegmentStep {
                page.popFirst().map { .segment(Segment(.bytes([$0]))) } ?? (hasLastPage ? .end : .wait)
            }

            func load() async {
                loads += 1
                await loop.sleep(.milliseconds(1))
                (page, hasLastPage) = ([4], true)
            }
        }
        let cluster = try await TestCluster()
        let (bytes, loads): ([UInt8], Int) = await cluster.run { loop, done in
            let (keeper, source) = (TestCluster.Keeper<SegmentStream>(), Paged(loop))
            var bytes: [UInt8] = []
            keeper.value = SegmentStream(
                loop, source, range: 0..<Int64.max, of: [],
                locator: ObjectLocator { _ async throws(OperationError) in throw OperationError(.notFound) },
                onChunk: { bytes += $0.readableBytesView },
                onEnd: { _ in
                    keeper.value = nil
                    done((bytes, source.loads))
                })
            keeper.value?.resume()
        }
        #expect(bytes == [1, 2, 3, 4])
        #expect(loads == 1)
        try await cluster.stop()
    }

    /// A manifest that names itself through others would never end.
    @Test func manifestsInManifestsHaveAnEnd() async throws {
        try await withSegments { cluster in
            let whole = ObjectKind.Manifest(size: 1, etag: Array("x".utf8))
            let own = SegmentObject(
                container: [99], object: Array("loop".utf8), etag: whole.etag, size: 1, isManifest: true)
            let text = manifest([Segment(.object(own))])
            #expect(await cluster.put("loop", text, type: StoredType(visible: [120], manifest: whole).bytes).isStored)
            #expect(await read(cluster, text, 0..<1) == Read(isThere: false))
        }
    }
}
