import NIOCore
import Ring
import StorageWire

/// A page put together from the rows of replicas that differ: of each name the newest row counts, and a deleted one hides older ones.
///
/// Rows are fetched without a delimiter, because two replicas may disagree on whether anything is left below a prefix.
/// Deleted rows are fetched only from a name that some replicas list and others do not: a queue can have millions of them.
/// Keeps itself until it has answered. Bound to its event loop.
package final class MergedListing: DeadlineQueue.Entry {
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
    private let replicas: [(table: Int, device: UInt16)]
    private let query: ListTable
    private var completion: ((Result<(Int, ByteBuffer), StorageFailure>) -> Void)?
    private var fanOut: FanOut?
    /// By replica.
    private var pages: [Page?] = []
    /// The merged heads of the shards among `tables`, by their index there.
    private var shardStates: [Int: ShardState] = [:]
    private var answered: Set<Int> = []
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

    private static let maxBatch = 1_000

    private init(
        _ loop: ReplicaLoop, _ tables: [Table], _ query: ListTable, within range: KeyRange,
        completion: @escaping (Result<(Int, ByteBuffer), StorageFailure>) -> Void
    ) {
        self.loop = loop
        self.tables = tables
        replicas = tables.indices.flatMap { index in tables[index].target.primaries.map { (index, $0) } }
        self.query = query
        self.completion = completion
        let bounded = query.within(range)
        (marker, endMarker) = (bounded.marker, bounded.endMarker)
        batch = min(query.limit + 64, Self.maxBatch)
        fetchesDeleted = query.includesDeleted || tables.count > 1
    }

    static func run(
        _ loop: ReplicaLoop, _ tables: [Table], _ query: ListTable, within range: KeyRange = KeyRange(),
        reserve: ((Int) -> Bool)? = nil, completion: @escaping (Result<(Int, ByteBuffer), StorageFailure>) -> Void
    ) {
        let listing = MergedListing(loop, tables, query, within: range, completion: completion)
        listing.reserve = reserve
        listing.run()
    }

    /// Replicas in this process answer within `ask`: the loop is here and not in a recursion.
    private func run() {
        guard !isRunning else { return }
        isRunning = true
        while completion != nil, fanOut == nil { fetch() }
        isRunning = false
    }

    private func fetch() {
        guard count < query.limit else { return finish(.success((count, entries))) }
        guard reserve?(entries.readableBytes) ?? true else { return finish(.failure(TableListing.outOfMemory)) }
        answered = []
        shardStates = [:]
        pages = Array(repeating: nil, count: replicas.count)
        let fanOut = FanOut(loop) { reply, index in self.receive(reply, from: index) }
        self.fanOut = fanOut
        loop.watch(self, for: loop.listingTimes.patience)
        for (index, (table, device)) in replicas.enumerated() where self.fanOut === fanOut {
            let rows = ListTable(
                table: tables[table].target.address(device), limit: batch, marker: marker, endMarker: endMarker,
                prefix: query.prefix, reverse: query.reverse, includesDeleted: fetchesDeleted)
            fanOut.ask(.listTable(rows), device: device, index: index, timeout: loop.limits.readTimeout)
        }
    }

    private func receive(_ reply: StorageReply, from index: Int) {
        answered.insert(index)
        if case .listing(let listing) = reply {
            let (table, stage) = (tables[replicas[index].table], ShardState.stage(of: listing.table.head).rawValue)
            guard stage <= table.latest.rawValue else { return finish(.failure(.fenced)) }
            if table.target.isShard, let state = listing.table.head.flatMap({ try? TableHead(decoding: $0) })?.sharding {
                shardStates[replicas[index].table, default: state].merge(state)
            }
            if stage >= table.earliest.rawValue, let rows = try? Self.rows(listing) {
                pages[index] = Page(rows: rows, isPartial: listing.count >= batch)
            }
        }
        // All are heard, so that a row that only one of them has is not missed while it is there to be seen.
        if answered.count == replicas.count || awaitsOnlyFarReplicas { mergePages() }
    }

    private var awaitsOnlyFarReplicas: Bool {
        var first = 0
        for table in tables {
            let devices = table.target.primaries
            let hasQuorum = loop.cluster.hasNearQuorum(table.needed, of: devices) { index in
                pages[first + index] != nil ? .replied : answered.contains(first + index) ? .failed : .awaited
            }
            guard table.skipsFarReplicas, hasQuorum else { return false }
            first += devices.count
        }
        return true
    }

    private var hasEnough: Bool {
        tables.indices.allSatisfy { table in
            zip(replicas, pages).count { $0.table == table && $1 != nil } >= tables[table].needed
        }
    }

    /// Some are late: enough do without them.
    package override func expired() {
        guard fanOut != nil else { return }
        if hasEnough {
            mergePages()
        } else {
            loop.watch(self, for: loop.listingTimes.patience)
        }
    }

    private func mergePages() {
        loop.unwatch(self)
        fanOut?.end()
        fanOut = nil
        guard hasEnough else {
            return finish(.failure(StorageFailure(.unreachable, "no majority for a listing")))
        }
        guard !tables.indices.contains(where: { tables[$0].target.isShard && LostListing.isLost(shard: shardStates[$0]) })
        else { return finish(.failure(LostListing.failure)) }
        merge(pages.compactMap { $0 })
        run()
    }

    private static func rows(_ listing: ListingReply) throws(WireError) -> [TableRow] {
        var reader = WireReader(listing.entries)
        var rows: [TableRow] = []
        rows.reserveCapacity(listing.count)
        while reader.remaining > 0 {
            if case .row(let row) = try ListingEntry(from: &reader) { rows.append(row) }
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
        while count < query.limit, let row = Self.newest(of: pages, at: places, precedes: precedes) {
            if let bound, precedes(bound, row.name) { break }
            var holders = 0
            for index in pages.indices where places[index] < pages[index].rows.count {
                guard pages[index].rows[places[index]].name == row.name else { continue }
                places[index] += 1
                holders += 1
            }
            if row.deleted { deleted += 1 }
            if row.deleted && !query.includesDeleted || collapsed.map({ row.name.starts(with: $0) }) ?? false {
                continue
            }
            guard fetchesDeleted || holders == pages.count else { return fetchDeleted(from: row.name) }
            marker = row.name
            collapsed = take(row) ?? collapsed
        }
        guard let bound, count < query.limit else { return finish(.success((count, entries))) }
        if deleted > batch / 2 { fetchesDeleted = query.includesDeleted || tables.count > 1 }
        batch = Self.maxBatch
        marker = bound
        if let collapsed, !query.reverse, bound.starts(with: collapsed) {
            // On from behind what was collapsed. No name has the byte 255, which is not UTF-8.
            marker = collapsed + [255]
        }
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
            return nil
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
        loop.unwatch(self)
        fanOut?.end()
        fanOut = nil
        completion?(result)
    }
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
