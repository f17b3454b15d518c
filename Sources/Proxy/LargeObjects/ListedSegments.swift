import Access
import NIOCore
import StorageWire

/// The segments of a dynamic large object: what a container lists below a prefix, page by page.
final class ListedSegments: SegmentSource {
    /// A page of the listing.
    struct Page {
        let entries: ByteBuffer
        /// Whether further pages may follow.
        let isFull: Bool
    }

    private let loop: ProxyLoop
    private let container: TableTarget
    private let prefix: [UInt8]
    private var rest: ByteBuffer
    private var isFull: Bool
    private var marker: [UInt8] = []
    private var problem: String?

    private static let pageLimit = ListTable.maximumLimit

    /// - Parameter first: the first page, which several sources may share.
    init(_ loop: ProxyLoop, _ container: TableTarget, prefix: [UInt8], first: Page) {
        self.loop = loop
        self.container = container
        self.prefix = prefix
        rest = first.entries
        isFull = first.isFull
    }

    func next() -> SegmentStep {
        if let problem { return .failed(problem, isTemporary: true) }
        guard rest.readableBytes > 0 else { return isFull ? .wait : .end }
        var reader = WireReader(rest)
        guard let entry = try? ListingEntry(from: &reader), case .row(let row) = entry else {
            return .failed("a listing can't be read")
        }
        rest = reader.rest()
        marker = row.name
        guard let type = row.storedType else { return .failed("a row can't be read") }
        // Any object with that name is accepted, if it has the size that the response has announced.
        let object = SegmentObject(
            container: container.container, object: row.name, etag: nil, size: type.size(of: row.bytes),
            isManifest: type.isLarge)
        return .segment(Segment(.object(object)))
    }

    func load() async {
        do {
            let page = try await Self.list(loop, container, prefix: prefix, after: marker)
            rest = page.entries
            isFull = page.isFull
        } catch {
            let failure = error.failure ?? StorageFailure(.unreachable)
            problem = "the listing can't be had: \(failure.reason) \(failure.detail)"
        }
    }

    /// Lists one page of the objects below `prefix`.
    static func list(_ loop: ProxyLoop, _ container: TableTarget, prefix: [UInt8], after marker: [UInt8] = [])
        async throws(OperationError) -> Page
    {
        let query = ListTable(
            table: container.address(container.primaries.first ?? 0), limit: pageLimit, marker: marker, prefix: prefix)
        let page = try await loop.listings.list(
            container, query.withoutVersions, acceptsMinority: loop.cluster.acceptsMinority)
        return Page(entries: page.encodedEntries, isFull: page.count >= pageLimit)
    }

    /// The size and the ETag of the segments in a page; `nil` if it is invalid, or they exceed the maximum size.
    static func sum(_ page: Page) -> (size: Int64, etag: [UInt8])? {
        var sizes: [Int64] = []
        var tags: [UInt8] = []
        let isReadable = ListingEntry.forEach(in: page.entries) { entry in
            guard case .row(let row) = entry, let value = try? ObjectRowValue(decoding: row.value) else { return }
            let type = StoredType(value.contentType)
            sizes.append(type.size(of: row.bytes))
            tags += type.pointer?.etag ?? ByteText.hex(value.etag)
        }
        guard isReadable, let size = ObjectKind.Manifest.size(of: sizes) else { return nil }
        return (size, ByteText.hex(BodyDigest.md5(tags)))
    }
}
