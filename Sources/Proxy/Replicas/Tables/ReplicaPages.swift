import NIOCore
import Ring
import StorageWire

/// Fetches the same page from all replicas of some tables, and needs a quorum of each table.
///
/// Keeps itself until it has completed. Bound to its event loop.
package final class ReplicaPages: DeadlineQueue.Entry {
    struct Page {
        /// The index of the replica's table.
        let table: Int
        let listing: ListingReply
        /// Whether the replica may have more entries after the last one.
        let isPartial: Bool
    }

    typealias Completion = (Result<[Page], StorageFailure>) -> Void

    private let loop: ReplicaLoop
    private let tables: [MergedListing.Table]
    private let replicas: [(table: Int, device: UInt16)]
    private let query: ListTable
    private var completion: Completion?
    private var fanOut: FanOut?
    /// By replica.
    private var pages: [Page?]
    private var hasReplied: [Bool]
    /// The merged heads of the shards among `tables`, by their index there.
    private var shardStates: [Int: ShardState] = [:]

    private init(
        _ loop: ReplicaLoop, _ tables: [MergedListing.Table], _ query: ListTable, completion: @escaping Completion
    ) {
        self.query = query
        self.loop = loop
        self.tables = tables
        self.completion = completion
        replicas = tables.indices.flatMap { index in tables[index].target.primaries.map { (index, $0) } }
        pages = Array(repeating: nil, count: replicas.count)
        hasReplied = Array(repeating: false, count: replicas.count)
    }

    /// - Parameter known: the pages that replicas of a single table have already given, by device, and their limit.
    static func fetch(
        _ loop: ReplicaLoop, _ tables: [MergedListing.Table], _ query: ListTable,
        known: (pages: [UInt16: ListingReply], limit: Int) = ([:], 0), completion: @escaping Completion
    ) {
        let fetch = ReplicaPages(loop, tables, query, completion: completion)
        let fanOut = FanOut(loop) { reply, index in fetch.receive(reply, from: index, limit: query.limit) }
        fetch.fanOut = fanOut
        loop.watch(fetch, for: loop.listingTimes.patience)
        for (index, (table, device)) in fetch.replicas.enumerated() where fetch.completion != nil {
            if let page = known.pages[device] {
                fetch.receive(.listing(page), from: index, limit: known.limit)
                continue
            }
            var query = query
            query.table = tables[table].target.address(device)
            fanOut.ask(.listTable(query), device: device, index: index, timeout: loop.limits.readTimeout)
        }
    }

    private func receive(_ reply: StorageReply, from index: Int, limit: Int) {
        hasReplied[index] = true
        if case .listing(let listing) = reply {
            let place = replicas[index].table
            let (table, stage) = (tables[place], ShardState.stage(of: listing.table.head, for: query))
            guard stage <= table.latest else { return finish(.failure(.fenced)) }
            if table.target.isShard, let head = listing.table.head, let state = try? TableHead(decoding: head).sharding
            {
                shardStates[place, default: state].merge(state)
            }
            if stage >= table.earliest {
                pages[index] = Page(table: place, listing: listing, isPartial: listing.count >= limit)
            }
        }
        // It waits for all, so that a row which only one replica has is not missed while it can be seen.
        if !hasReplied.contains(false) || awaitsOnlyFarReplicas { complete() }
    }

    private var awaitsOnlyFarReplicas: Bool {
        var first = 0
        for table in tables {
            let devices = table.target.primaries
            let hasQuorum = loop.cluster.hasNearQuorum(table.needed, of: devices) { index in
                pages[first + index] != nil ? .replied : hasReplied[first + index] ? .failed : .awaited
            }
            guard table.skipsFarReplicas, hasQuorum else { return false }
            first += devices.count
        }
        return true
    }

    private var hasQuorums: Bool {
        tables.indices.allSatisfy { table in pages.count { $0?.table == table } >= tables[table].needed }
    }

    /// Some replicas are late, and a quorum does without them.
    package override func expired() {
        guard completion != nil else { return }
        if hasQuorums { complete() } else { loop.watch(self, for: loop.listingTimes.patience) }
    }

    private func complete() {
        guard hasQuorums else { return finish(.failure(StorageFailure(.unreachable, "no majority for a listing"))) }
        let isLost = tables.indices.contains { tables[$0].target.isShard && LostListing.isLost(shard: shardStates[$0]) }
        finish(isLost ? .failure(LostListing.failure) : .success(pages.compactMap { $0 }))
    }

    private func finish(_ result: Result<[Page], StorageFailure>) {
        let completion = completion
        self.completion = nil
        loop.unwatch(self)
        fanOut?.end()
        fanOut = nil
        completion?(result)
    }
}
