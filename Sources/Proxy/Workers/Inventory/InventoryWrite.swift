import Access
import Ring
import NIOCore
import S3Protocol
import StorageWire
import Zlib

/// Writes the compressed file that lists a range of a bucket's keys. Bound to its event loop.
struct InventoryWrite {
    /// The objects of one page, and where the next one begins; `nil` after the last.
    private typealias Page = (items: [VersionListing.Item], next: VersionListing.Marker?)

    private let inventory: InventoryList
    private let keys: KeyRange
    private let deflater = Deflater(.gzip)

    private static let pageSize = 1000

    private var loop: ProxyLoop { inventory.loop }
    private var table: InventoryTable { inventory.table }

    init(_ inventory: InventoryList, keys: KeyRange) {
        self.inventory = inventory
        self.keys = keys
    }

    func run() async throws(OperationError) -> InventoryTable.File {
        let number = loop.timestamps.next().rawValue
        let metadata = ObjectMetadata(contentType: Array("application/gzip".utf8))
        let write = try await ObjectWrite(
            loop, inventory.destinationPlan(for: table.fileName(number)), metadata, length: nil)
        var marker: VersionListing.Marker? = keys.after.isEmpty ? nil : .name(keys.after)
        repeat {
            let page = try await table.configuration.hasVersions ? versions(after: marker) : objects(after: marker)
            try await write.upload.send(compress(page))
            marker = page.next
            if marker != nil { await loop.yield() }
        } while marker != nil
        let body = try await write.upload.finish()
        _ = try await write.commit(body)
        return InventoryTable.File(number: number, size: body.size, md5: body.etag)
    }

    private var query: ListTable {
        var query = ListTable(
            table: inventory.bucket.address(0), limit: Self.pageSize, prefix: table.configuration.prefix
        ).withoutVersions
        // Keys have no zero bytes, and this bound also works for the names of their versions.
        query.endMarker = keys.through.isEmpty ? [] : keys.through + [1]
        return query
    }

    private func objects(after marker: VersionListing.Marker?) async throws(OperationError) -> Page {
        var query = query
        if case .name(let name)? = marker { query.marker = name }
        let entries = try await read(query)
        let items = entries.compactMap { entry -> VersionListing.Item? in
            if case .row(let row) = entry { .version(row, id: nil, isLatest: true) } else { nil }
        }
        guard entries.count >= Self.pageSize, case .row(let last)? = entries.last else { return (items, nil) }
        return (items, .name(last.name))
    }

    private func versions(after marker: VersionListing.Marker?) async throws(OperationError) -> Page {
        let limit = Self.pageSize
        let queries = VersionListing.queries(query, limit: limit, after: marker)
        let entries = try await read(queries.names)
        let names = VersionListing.Page(names: entries, isPartial: entries.count > limit)
        let versions = try await VersionListing.readVersions(queries.versions, beside: names, by: read)
        let items = VersionListing(names: names, versions: versions, limit: limit, isReversed: false, marker: marker)
            .items
        // An object may have gone between the two reads, so a page that is not full need not be the last one.
        if !names.isPartial, !versions.isPartial, items.count < limit { return (items, nil) }
        guard let last = items.last else { throw OperationError(.unavailable, "the bucket changes all the time") }
        return (items, last.marker)
    }

    private func read(_ query: ListTable) async throws(OperationError) -> [ListingEntry] {
        try await loop.listings.list(inventory.bucket, query).entries()
    }

    private func compress(_ page: Page) async throws(OperationError) -> ByteBuffer {
        let (items, isLast) = (page.items, page.next == nil)
        let now = Timestamp(ticks: loop.timestamps.wallTicks())
        do {
            return try await loop.onWorker { [table, deflater, cluster = loop.cluster] in
                let lines = items.flatMap { table.line($0, in: cluster, now: now) }
                return ByteBuffer(bytes: deflater.compress(lines, flush: isLast ? .finish : .none))
            }
        } catch {
            throw OperationError(.unavailable, "the list can't be packed")
        }
    }
}

extension VersionListing.Item {
    /// Where a listing continues after it.
    fileprivate var marker: VersionListing.Marker? {
        guard case .version(let row, let id, _) = self else { return nil }
        let name = VersionName.decode(row.name)?.object ?? row.name
        return id.map { .version(name, $0) } ?? .unversioned(name)
    }
}
