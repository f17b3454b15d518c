import NIOCore
import StorageWire

/// The rows that a bucket has for one key.
struct KeyRows {
    var key: [UInt8]
    /// The row of the key itself; `nil` if it is deleted.
    var name: TableRow?
    /// Newest first.
    var versions: [TableRow] = []
    /// With their names cut down to `VersionName`s.
    var receipts: [TableRow] = []

    var receiptsByID: [VersionID: Receipt] {
        var found: [VersionID: Receipt] = [:]
        for row in receipts {
            guard let id = VersionName.decode(row.name)?.id else { continue }
            found[id] = Receipt(stored: (try? ObjectRowValue(decoding: row.value))?.contentType ?? [])
        }
        return found
    }

    /// The version that the key points to; `nil` also for an object from before versioning.
    var currentID: VersionID? {
        name?.storedType?.pointer.flatMap { VersionID(parsing: $0.id) }
    }
}

/// Reads a bucket key by key, by merging the listings of its names, versions and receipts. Bound to its event loop.
final class KeyCursor {
    private struct Listing {
        var query: ListTable
        /// Bytes before the `VersionName` in a row's name; `nil` if the name is the key.
        let offset: Int?
        var rows: ArraySlice<(key: [UInt8], row: TableRow)> = []
        var hasMore = true

        var key: [UInt8]? { rows.first?.key }

        func keyed(_ row: TableRow) -> (key: [UInt8], row: TableRow)? {
            guard let offset else { return (row.name, row) }
            var row = row
            row.name.removeFirst(offset)
            return VersionName.decode(row.name).map { ($0.object, row) }
        }
    }

    private let link: ReplicationLink
    /// Names are read first: a version exists before its key points to it.
    private var listings: [Listing]
    private var partial: KeyRows?
    private let isBusy: Bool

    static let maxVersions = 100_000
    private static let page = 256

    /// - Parameters:
    ///   - key: the only key to read; `nil` for all of `keys`.
    ///   - isBusy: whether the bucket is being written; see `Replicas.fewRows`.
    init(_ link: ReplicationLink, key: [UInt8]? = nil, keys: KeyRange = KeyRange(), isBusy: Bool = false) {
        self.link = link
        self.isBusy = isBusy || key != nil
        let table = link.table.address(0)
        let receipts = Receipt.prefix(of: link.destination)
        let start = key.map { VersionName.prefix(of: $0) } ?? [0]
        let names =
            key.map { ListTable(table: table, limit: Self.page, endMarker: $0 + [1], prefix: $0) }
            ?? ListTable(table: table, limit: Self.page).withoutVersions
        func versions(_ prefix: [UInt8], after marker: [UInt8]) -> Listing {
            func behind(_ key: [UInt8]) -> [UInt8] { key.isEmpty ? [] : prefix + VersionName.prefix(of: key) + [255] }
            let query = ListTable(table: table, limit: Self.page, marker: marker, prefix: prefix + start)
            let rows = KeyRange(after: behind(keys.after), through: behind(keys.through))
            return Listing(query: query.within(rows), offset: prefix.count)
        }
        listings = [
            Listing(query: names.within(keys), offset: nil), versions([], after: UploadName.end),
            versions(receipts, after: []),
        ]
    }

    /// Returns up to a page of keys in order, and none after the last. After a failure it can be called again.
    func next() async throws(ReplicationFailure) -> [KeyRows] {
        var found: [KeyRows] = []
        while true {
            if let index = listings.firstIndex(where: { $0.rows.isEmpty && $0.hasMore }) {
                guard found.isEmpty else { return found }
                try await fill(index)
                continue
            }
            let key = listings.compactMap(\.key).min { $0.lexicographicallyPrecedes($1) }
            if let rows = partial, rows.key != key {
                found.append(rows)
                partial = nil
            }
            guard let key else { return found }
            take(key)
        }
    }

    private func take(_ key: [UInt8]) {
        var rows = partial ?? KeyRows(key: key)
        partial = nil
        if listings[0].key == key { rows.name = listings[0].rows.popFirst()?.row }
        // One row too many is kept, by which the reader knows that some are missing.
        while listings[1].key == key, let row = listings[1].rows.popFirst()?.row {
            guard !row.isPending || rows.currentID == VersionName.decode(row.name)?.id else { continue }
            if rows.versions.count <= Self.maxVersions { rows.versions.append(row) }
        }
        while listings[2].key == key, let row = listings[2].rows.popFirst()?.row {
            if rows.receipts.count <= 2 * Self.maxVersions { rows.receipts.append(row) }
        }
        partial = rows
    }

    private func fill(_ index: Int) async throws(ReplicationFailure) {
        let query = listings[index].query
        let rows = isBusy ? try await link.fewRows(query) : try await link.page(query).rows
        listings[index].rows = rows.compactMap(listings[index].keyed)[...]
        listings[index].hasMore = rows.count >= query.limit
        listings[index].query.marker = rows.last?.name ?? []
        await link.loop.takeTurn()
    }
}
