import Access
import NIOCore
import StorageWire

/// The segments of a dynamic large object: what a container lists below a prefix, page by page.
final class ListedSegments: SegmentSource {
    /// A page of the listing.
    struct Page {
        var entries: ByteBuffer
        /// Whether others may follow.
        var isFull: Bool
    }

    /// The whole, as far as one page tells.
    struct Sum {
        var size: Int64 = 0
        var etag: [UInt8]
    }

    var onMore: (() -> Void)?
    private let loop: ProxyLoop
    private let container: TableTarget
    private let prefix: [UInt8]
    private var rest: ByteBuffer
    private var isFull: Bool
    private var marker: [UInt8] = []
    private var problem: String?

    private static let pageLimit = ListTable.maximumLimit

    /// - Parameter first: the first page, which may be used for several sources.
    init(_ loop: ProxyLoop, _ container: TableTarget, prefix: [UInt8], first: Page) {
        self.loop = loop
        self.container = container
        self.prefix = prefix
        rest = first.entries
        isFull = first.isFull
    }

    func next() -> SegmentStep {
        if let problem { return .failed(problem, isTemporary: true) }
        if rest.readableBytes == 0 {
            guard isFull else { return .end }
            fetch()
            return .wait
        }
        var reader = WireReader(rest)
        guard let entry = try? ListingEntry(from: &reader), case .row(let row) = entry else {
            return .failed("a listing can't be read")
        }
        rest = reader.rest()
        marker = row.name
        return Self.segment(row, in: container.container).map { .segment($0) } ?? .failed("a row can't be read")
    }

    private func fetch() {
        Self.list(loop, container, prefix: prefix, after: marker) { [weak self] result in
            guard let self else { return }
            switch result {
            case .success(let page): (rest, isFull) = (page.entries, page.isFull)
            case .failure(let failure): problem = "the listing can't be had: \(failure.reason) \(failure.detail)"
            }
            // Not from within `next`, which has to say first that this is to be waited for.
            loop.afterOthers { [weak self] in self?.onMore?() }
        }
    }

    /// A page of what is below `prefix`.
    static func list(
        _ loop: ProxyLoop, _ container: TableTarget, prefix: [UInt8], after marker: [UInt8] = [],
        then: @escaping (Result<Page, StorageFailure>) -> Void
    ) {
        let query = ListTable(
            table: container.address(container.primaries.first ?? 0), limit: pageLimit, marker: marker, prefix: prefix)
        TableListing.run(loop, container, query.withoutVersions, acceptsMinority: loop.cluster.acceptsMinority) {
            outcome in
            switch outcome {
            case .unavailable(let failure): then(.failure(failure))
            case .page(_, let count, let entries):
                then(.success(Page(entries: entries, isFull: count >= pageLimit)))
            }
        }
    }

    /// Size and ETag of what a page lists; `nil` when it can't be read, or is larger than anything may be.
    static func sum(_ page: Page) -> Sum? {
        var sizes: [Int64] = []
        var tags: [UInt8] = []
        let isReadable = ListingEntry.forEach(in: page.entries) { entry in
            guard case .row(let row) = entry, let value = try? ObjectRowValue(decoding: row.value) else { return }
            let type = StoredType(value.contentType)
            sizes.append(type.size(of: row.bytes))
            tags += type.version?.etag ?? ByteText.hex(value.etag)
        }
        guard isReadable, let size = StoredType.Whole.size(of: sizes) else { return nil }
        return Sum(size: size, etag: ByteText.hex(BodyDigest.md5(tags)))
    }

    /// Whatever has the name when it is read will do, if it has the size that was promised.
    private static func segment(_ row: TableRow, in container: [UInt8]) -> Segment? {
        guard let value = try? ObjectRowValue(decoding: row.value) else { return nil }
        let type = StoredType(value.contentType)
        return Segment(
            .object(
                SegmentObject(
                    container: container, object: row.name, etag: nil, size: type.size(of: row.bytes),
                    isManifest: type.isLarge)))
    }
}
