import NIOCore
import Ring
import StorageWire

/// A page put together from the rows of replicas that differ: of each name the newest row counts, and a deleted one hides older ones.
///
/// It fetches single rows, without a delimiter. So most pages are left to `PageMerge`, which comes back here only for the names on which replicas disagree.
/// Deleted rows are fetched only from a name that some replicas list and others do not: a queue can have millions of them.
/// Keeps itself until it has answered. Bound to its event loop.
package final class MergedListing {
    typealias Completion = (Result<(Int, ByteBuffer), StorageFailure>) -> Void

    /// One of the tables whose rows are merged: during a split, the old one and a new one.
    struct Table {
        let target: TableTarget
        /// Replicas that have to answer.
        let needed: Int
        /// A replica in an earlier stage does not count.
        let earliest: ShardState.Stage
        /// A replica in a later stage fails the listing with `fenced`.
        let latest: ShardState.Stage
        /// False where even a minority's rows matter: in the copy of a shard, and in a listing without a majority.
        let skipsFarReplicas: Bool

        init(_ target: TableTarget, needed: Int? = nil, earliest: ShardState.Stage = .open, latest: ShardState.Stage = .open) {
            self.target = target
            self.needed = needed ?? Quorum(replicas: target.primaries.count).majority
            self.earliest = earliest
            self.latest = latest
            skipsFarReplicas = needed == nil && earliest == .open
        }
    }

    private let loop: ReplicaLoop
    private let tables: [Table]
    private let query: ListTable
    private var completion: Completion?
    private var isFetching = false
    private var marker: [UInt8]
    private let endMarker: [UInt8]
    /// Rows that each replica is asked for. It starts small for a small page.
    private var batch: Int
    /// Whether the current pages include deleted rows.
    private var fetchesDeleted: Bool
    private var entries = ByteBuffer()
    private var count = 0
    /// The last common prefix. The next batch may begin inside it.
    private var collapsed: [UInt8]?
    private var isRunning = false
    private var reserve: ((Int) -> Bool)?

    private struct Page {
        var rows: [TableRow]
        /// There may be more behind the last row.
        var isPartial: Bool
    }

    private static let maxRows = 1_000
    private var maxBatch: Int { Self.batch(Self.maxRows, sharedBy: tables) }
    /// For finding the first row of one large subdirectory after the other.
    private static let subdirectoryBatch = 16

    private init(
        _ loop: ReplicaLoop, _ tables: [Table], _ query: ListTable, within range: KeyRange,
        completion: @escaping Completion
    ) {
        self.loop = loop
        self.tables = tables
        self.query = query
        self.completion = completion
        let bounded = query.within(range)
        (marker, endMarker) = (bounded.marker, bounded.endMarker)
        batch = min(query.limit + 64, Self.batch(Self.maxRows, sharedBy: tables))
        fetchesDeleted = query.includesDeleted || tables.count > 1
    }

    /// A table's part of a batch. Each row is in at most two of the tables: an old one and a new one.
    static func batch(_ rows: Int, sharedBy tables: [Table]) -> Int { tables.count > 2 ? max(64, 2 * rows / tables.count) : rows }

    /// - Parameter known: the pages that replicas of a single table have already given for `query`, by device.
    static func run(
        _ loop: ReplicaLoop, _ tables: [Table], _ query: ListTable, within range: KeyRange = KeyRange(),
        known: [UInt16: ListingReply] = [:], reserve: ((Int) -> Bool)? = nil, completion: @escaping Completion
    ) {
        if PageMerge.suits(query, within: range, of: tables, in: loop.cluster) {
            return PageMerge(loop, tables, query, within: range, known: known, reserve: reserve, completion: completion).run()
        }
        let listing = MergedListing(loop, tables, query, within: range, completion: completion)
        listing.reserve = reserve
        listing.run()
    }

    /// Lists a range on which the replicas are known to disagree, and which has about so many rows.
    static func resolve(
        _ loop: ReplicaLoop, _ tables: [Table], _ query: ListTable, within range: KeyRange, rows: Int,
        completion: @escaping Completion
    ) {
        let listing = MergedListing(loop, tables, query, within: range, completion: completion)
        listing.batch = min(rows + 1, listing.maxBatch)
        listing.fetchesDeleted = true
        listing.run()
    }

    /// Replicas in this process answer within `ask`: the loop is here and not in a recursion.
    private func run() {
        guard !isRunning else { return }
        isRunning = true
        while completion != nil, !isFetching { fetch() }
        isRunning = false
    }

    private func fetch() {
        guard count < query.limit else { return finish(.success((count, entries))) }
        guard reserve?(entries.readableBytes) ?? true else { return finish(.failure(TableListing.outOfMemory)) }
        let rows = ListTable(
            table: query.table, limit: batch, marker: marker, endMarker: endMarker, prefix: query.prefix,
            reverse: query.reverse, includesDeleted: fetchesDeleted)
        isFetching = true
        ReplicaPages.fetch(loop, tables, rows) { [self] result in
            isFetching = false
            switch result {
            case .failure(let failure): finish(.failure(failure))
            case .success(let replies):
                let pages = try? replies.map { Page(rows: try Self.rows($0.listing), isPartial: $0.isPartial) }
                if let pages { merge(pages) } else { finish(.failure(ListingPage.unreadable)) }
            }
            run()
        }
    }

    private static func rows(_ listing: ListingReply) throws(WireError) -> [TableRow] {
        var reader = WireReader(listing.entries)
        var rows: [TableRow] = []
        rows.reserveCapacity(listing.count)
        while reader.remaining > 0 {
            if case .row(let row) = try ListingEntry(from: &reader, sharesMemory: true) { rows.append(row) }
        }
        return rows
    }

    private func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        query.reverse ? right.lexicographicallyPrecedes(left) : left.lexicographicallyPrecedes(right)
    }

    /// Takes the rows of all pages in order; then either all is told, or the marker stands where the next pages begin.
    private func merge(_ pages: [Page]) {
        // Behind the end of a partial page nothing is known of that replica.
        let bound = pages.filter(\.isPartial).compactMap(\.rows.last?.name).min(by: precedes)
        var places = Array(repeating: 0, count: pages.count)
        var deleted = 0
        let countBefore = count
        while count < query.limit, var row = Self.newest(of: pages, at: places, precedes: precedes) {
            if let bound, precedes(bound, row.name) { break }
            let isDisputed = query.marksDisputes && isDisputed(row, in: pages, at: places)
            var holders = 0
            for index in pages.indices where places[index] < pages[index].rows.count {
                guard pages[index].rows[places[index]].name == row.name else { continue }
                places[index] += 1
                holders += 1
            }
            if row.deleted { deleted += 1 }
            let isOmitted = row.deleted && !query.includesDeleted && !isDisputed
            if isOmitted || collapsed.map({ row.name.starts(with: $0) }) ?? false { continue }
            if isDisputed { row.deleted = true }
            guard fetchesDeleted || holders == pages.count else { return fetchDeleted(from: row.name) }
            marker = row.name
            collapsed = take(row) ?? collapsed
        }
        guard let bound, count < query.limit else { return finish(.success((count, entries))) }
        if deleted > batch / 2 { fetchesDeleted = query.includesDeleted || tables.count > 1 }
        batch = min(batch * 4, maxBatch)
        marker = bound
        if let collapsed, bound.starts(with: collapsed) {
            marker = query.marker(past: collapsed)
            if count - countBefore <= 1 { batch = Self.subdirectoryBatch }
        }
    }

    /// Whether the newest row of a name is on a minority only, and some replica lists the name.
    private func isDisputed(_ newest: TableRow, in pages: [Page], at places: [Int]) -> Bool {
        let rows = zip(pages, places).compactMap { $0.rows.dropFirst($1).first }.filter { $0.name == newest.name }
        return rows.contains { !$0.deleted } && rows.count { $0.timestamp == newest.timestamp } < tables[0].needed
    }

    /// A replica that does not list this name may have deleted it, or may never have had it.
    private func fetchDeleted(from name: [UInt8]) {
        fetchesDeleted = true
        let before = query.reverse ? name + [0] : name.predecessor
        if marker.isEmpty || precedes(marker, before) { marker = before }
    }

    /// Of the first name at these places the newest row; a deletion wins over a write of the same time.
    private static func newest(
        of pages: [Page], at places: [Int], precedes: ([UInt8], [UInt8]) -> Bool
    ) -> TableRow? {
        var newest: TableRow?
        for (page, place) in zip(pages, places) where place < page.rows.count {
            let row = page.rows[place]
            guard let best = newest else {
                newest = row
                continue
            }
            let isNewer = row.timestamp > best.timestamp || row.timestamp == best.timestamp && row.deleted
            if precedes(row.name, best.name) || row.name == best.name && isNewer { newest = row }
        }
        return newest
    }

    /// Adds a row, or what the delimiter makes of it; then the beginning of all that was collapsed.
    private func take(_ row: TableRow) -> [UInt8]? {
        if query.omitsSubdirectories, row.name == query.prefix { return nil }
        guard !query.delimiter.isEmpty,
            let end = row.name.end(of: query.delimiter, from: query.prefix.count)
        else {
            add(.row(row))
            return nil
        }
        if query.omitsSubdirectories {
            if end == row.name.count { add(.row(row)) }
            // A reverse listing has yet to meet the object that is named like the subdirectory.
            return query.reverse ? nil : Array(row.name[..<end])
        }
        let subdirectory = Array(row.name[..<end])
        // The client knows it from the page before.
        if subdirectory != (query.reverse ? query.endMarker : query.marker) { add(.subdirectory(subdirectory)) }
        return subdirectory
    }

    private func add(_ entry: ListingEntry) {
        entry.encode(into: &entries)
        count += 1
    }

    private func finish(_ result: Result<(Int, ByteBuffer), StorageFailure>) {
        let completion = completion
        self.completion = nil
        completion?(result)
    }
}

extension ListTable {
    /// The marker that skips all names in a subdirectory. No name has the byte 255, which is not UTF-8.
    func marker(past subdirectory: [UInt8]) -> [UInt8] { reverse ? subdirectory : subdirectory + [255] }
}

extension [UInt8] {
    /// Sorts below this name, and above every other name that is below it: no name has the byte 255.
    var predecessor: [UInt8] {
        guard let last, last > 0 else { return Array(dropLast()) }
        return dropLast() + [last - 1, 255]
    }

    /// The index behind the first occurrence of `delimiter` at or after `from`.
    func end(of delimiter: [UInt8], from start: Int) -> Int? {
        guard count >= start + delimiter.count else { return nil }
        return (start...(count - delimiter.count)).first { self[$0..<$0 + delimiter.count].elementsEqual(delimiter) }
            .map { $0 + delimiter.count }
    }
}
