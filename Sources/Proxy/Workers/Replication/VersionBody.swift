import Access
import NIOCore
import StorageWire

/// The bytes of a version, whether they are its own or those of parts or segments. Bound to its event loop.
///
/// They are decrypted, except with SSE-C.
struct VersionBody {
    private let link: ReplicationLink
    private let object: ObjectHead
    private let place: ObjectTarget
    private let segments: [Segment]
    private let locator: ObjectLocator
    private let denials: SegmentDenials
    private let knownBytes: ByteBuffer?

    /// - Parameters:
    ///   - place: where `object` is stored.
    ///   - bytes: all of them, if they were read with `object`.
    init(_ link: ReplicationLink, _ object: ObjectHead, at place: ObjectTarget, bytes: ByteBuffer? = nil)
        async throws(ReplicationFailure)
    {
        knownBytes = bytes
        self.link = link
        self.object = object
        self.place = place
        denials = SegmentDenials(link)
        locator = denials.locator.renaming(for: object).preferringCopies(object.segmentCopies, at: place, link.loop)
        segments = try await Self.segments(of: object, at: place, link.loop)
        guard let size = ObjectKind.Manifest.size(of: segments.map(\.length)), size <= PartLayout.maxObjectSize else {
            throw ReplicationFailure(.permanent, "it is larger than 5 TiB")
        }
    }

    var layout: PartLayout {
        PartLayout(
            segments: segments, wasMultipart: object.upload != nil && object.visibleETag.contains(UInt8(ascii: "-")))
    }

    /// Whether a later attempt is sure to read the same bytes.
    var isImmutable: Bool { object.dynamicManifest == nil }

    func stream(_ range: Range<Int64>) -> RemoteBucket.StreamOpener {
        { onChunk, onEnd in
            SegmentStream(
                link.loop, SegmentList(segments), range: range, of: place.account, locator: locator,
                keepsCiphertext: ciphertext != nil, onChunk: onChunk, onEnd: onEnd)
        }
    }

    /// `nil` without SSE-C.
    var ciphertext: Ciphertext? { Ciphertext(of: object) }

    /// Each part has a salt of its own, so it must be sent as exactly one part.
    func ciphertext(ofPart index: Int, _ part: PartLayout.Part) async throws(ReplicationFailure) -> Ciphertext? {
        guard ciphertext != nil else { return nil }
        guard part.md5 != nil, segments.indices.contains(index), case .object(let stored) = segments[index].content
        else { throw ReplicationFailure(.permanent, "its SSE-C parts do not fit the limits of S3") }
        guard let found = try await link.find(stored.object), let ciphertext = Ciphertext(of: found.head) else {
            throw RemoteBucket.unreadableBody
        }
        return ciphertext
    }

    /// The MD5 of a part, by which the remote rejects a damaged transfer.
    func md5(of part: PartLayout.Part) async throws(ReplicationFailure) -> [UInt8] {
        if let md5 = knownMD5(of: part) { return md5 }
        let digest = BodyDigest()
        try await read(part) { digest.update($0) }
        return digest.finish()
    }

    /// The same, if it is known without reading the part.
    func knownMD5(of part: PartLayout.Part) -> [UInt8]? { ciphertext == nil ? part.md5 : nil }

    /// For a short part.
    func bytes(of part: PartLayout.Part) async throws(ReplicationFailure) -> [UInt8] {
        if let knownBytes, knownBytes.readableBytes == part.range.count { return Array(knownBytes.readableBytesView) }
        var bytes: [UInt8] = []
        if !part.range.isEmpty { try await read(part) { bytes += $0.readableBytesView } }
        return bytes
    }

    private func read(_ part: PartLayout.Part, onChunk: @escaping (ByteBuffer) -> Void) async throws(ReplicationFailure)
    {
        var reading: (any BodyStream)?
        let isWhole: Bool = await link.loop.executor.wait { end in
            reading = stream(part.range)(onChunk, end)
            reading?.open { $0 ? reading?.resume() : end(false) }
        }
        await link.loop.takeTurn()
        reading.take()?.cancel()
        guard isWhole else { throw RemoteBucket.unreadableBody }
    }

    // MARK: After a failed read

    /// Throws a permanent failure if the version can never be read, because it would stay in the backlog for ever: a
    /// policy denies a segment, an encryption key was destroyed, or a static large object has lost a segment.
    func checkReadable() async throws(ReplicationFailure) {
        if let denial = denials.denial { throw ReplicationFailure(denial) }
        try await checkKey(of: object)
        guard object.isStaticManifest, object.upload == nil else { return }
        for segment in segments {
            if case .object(let wanted) = segment.content { try await checkKey(of: head(of: wanted)) }
            await link.loop.takeTurn()
        }
    }

    private func checkKey(of object: ObjectHead) async throws(ReplicationFailure) {
        do {
            _ = try await link.loop.keys.key(of: object, by: nil)
        } catch {
            if error == .refused(.destroyed) {
                throw ReplicationFailure(.permanent, "its encryption key was destroyed")
            }
        }
    }

    private func head(of segment: SegmentObject) async throws(ReplicationFailure) -> ObjectHead {
        var read = LinkedRead(link.loop, locator, wantsBody: false)
        do {
            let head = try await read.open(segment.name(in: place.account)).head
            if segment.isMet(by: head) { return head }
        } catch {
            guard error.kind == .notFound else { throw RemoteBucket.unreadableBody }
        }
        throw ReplicationFailure(.permanent, "one of its segments was deleted or replaced")
    }

    // MARK: Segments

    private static func segments(of object: ObjectHead, at place: ObjectTarget, _ loop: ProxyLoop)
        async throws(ReplicationFailure) -> [Segment]
    {
        if object.isStaticManifest {
            let manifest = await readManifest(of: object, at: place, loop)
            await loop.takeTurn()
            guard let manifest else { throw RemoteBucket.unreadableBody }
            return try all(in: StaticSegments(Array(manifest.readableBytesView)))
        }
        if let manifest = object.dynamicManifest { return try all(in: await listSegments(manifest, at: place, loop)) }
        let whole = SegmentObject(
            container: place.container, object: place.object, etag: ByteText.hex(object.etag), size: object.size)
        return [Segment(.object(whole))]
    }

    private static func all(in source: any SegmentSource) throws(ReplicationFailure) -> [Segment] {
        var segments: [Segment] = []
        while true {
            switch source.next() {
            case .segment(let segment): segments.append(segment)
            case .wait, .failed: throw RemoteBucket.unreadableBody
            case .end: return segments
            }
        }
    }

    /// Returns `nil` if the manifest cannot be read, or has been replaced.
    private static func readManifest(of object: ObjectHead, at place: ObjectTarget, _ loop: ProxyLoop) async
        -> ByteBuffer?
    {
        guard let stored = try? await loop.records.open(place), stored.record.head.etag == object.etag
        else { return nil }
        return await stored.readAll()
    }

    /// Nobody has checked that the writer of a dynamic manifest may read its segments. So it must not reach any
    /// container of the account, but only those that clients use for this bucket.
    private static func listSegments(_ manifest: [UInt8], at place: ObjectTarget, _ loop: ProxyLoop)
        async throws(ReplicationFailure) -> ListedSegments
    {
        let names = PercentEncoding.decoded(manifest).split(
            separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false
        ).map { Array($0) }
        let allowed = ["", "_segments", "+segments"].map { place.container + Array($0.utf8) }
        guard names.count == 2, allowed.contains(names[0]) else {
            throw ReplicationFailure(.permanent, "its segments are in an unrelated container")
        }
        let table = TableTarget(cluster: loop.cluster, account: place.account, container: names[0])
        let page: ListedSegments.Page
        do { page = try await ListedSegments.list(loop, table, prefix: names[1]) } catch {
            throw ReplicationFailure(error)
        }
        guard !page.isFull else { throw ReplicationFailure(.permanent, "it has 10,000 or more dynamic segments") }
        return ListedSegments(loop, table, prefix: names[1], first: page)
    }
}

private final class SegmentList: SegmentSource {
    private var rest: ArraySlice<Segment>

    init(_ segments: [Segment]) { rest = segments[...] }

    func next() -> SegmentStep { rest.popFirst().map { .segment($0) } ?? .end }
}
