import NIOCore
package import StorageWire

/// Lists what a bucket has: its own rows over those of its base, or what the snapshot `TableTarget.snapshot` sees.
///
/// Kept records and whiteouts are never listed. `Replicas` lists the rows as they are stored.
package struct Listings {
    let loop: ProxyLoop

    private static let maxAttempts = 3
    /// A fork is counted if it has fewer rows than this: for a listing, and for a request that only asks for counts.
    private static let countedRows = (listing: 1_000, waiting: ListTable.maximumLimit)

    /// Fails with `notFound` if the snapshot is gone. See `Replicas.listForClient` for the parameters.
    package func list(
        _ table: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)? = nil,
        sharded: TableHead? = nil, reserve: ((Int) -> Bool)? = nil, for client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> ListingPage {
        var began = loop.eventLoop.now
        var first: ListingPage?
        if table.snapshot == nil {
            // A base has to be known as it is now, and not from a cache.
            let sharded = sharded?.base == nil ? sharded : nil
            let page = try await stored(table, query, acceptsMinority, sharded: sharded, reserve: reserve)
            guard let head = page.state.head, Self.hasLayers(head, for: query), page.state.isLive else {
                return page
            }
            if query.delimiter.isEmpty || query.includesEvidenceValue { first = page }
        }
        for _ in 0..<Self.maxAttempts {
            let layers = BucketLayers(self, table, first: first.take(), reserve: reserve, client: client)
            if let page = try await layers.list(query, began: began) { return page }
            began = loop.eventLoop.now
        }
        throw OperationError(StorageFailure(.unreachable, "the bucket's base is missing"))
    }

    /// A page of decoded rows. The query must not have a delimiter.
    package func page(_ table: TableTarget, _ query: ListTable) async throws(OperationError) -> TablePage {
        let page = try await list(table, query)
        do { return try TablePage.decode(page, limit: query.limit).get() } catch { throw OperationError(error) }
    }

    /// The page of rows after a marker.
    package func page(_ table: TableTarget, after marker: [UInt8], limit: Int, includesDeleted: Bool = false)
        async throws(OperationError) -> TablePage
    {
        try await page(
            table, ListTable(table: table.address(0), limit: limit, marker: marker, includesDeleted: includesDeleted))
    }

    /// A few rows of a bucket that is being written; see `TablePage.readFew`.
    func fewRows(_ table: TableTarget, _ query: ListTable, hasBase: Bool) async throws(OperationError) -> [TableRow] {
        if hasBase || table.snapshot != nil { return try await page(table, query).rows }
        return try await loop.replicas.fewRows(table, query)
    }

    /// The state with the counts that clients see.
    ///
    /// Those of a snapshot were noted at its time. A large fork's are the sum of its own and its base's, which counts
    /// replaced and deleted objects twice.
    func recount(_ table: TableTarget, _ state: TableState, waits: Bool) async throws(OperationError) -> TableState {
        guard let head = state.head, table.snapshot != nil || head.base != nil else {
            return try await loop.replicas.recount(table, state, waits: waits)
        }
        var (count, bytes) = try await estimate(table, state, head)
        let limit = waits ? Self.countedRows.waiting : Self.countedRows.listing
        if count < 2 * limit {
            let page = try await page(table, after: [], limit: limit)
            if page.next == nil {
                (count, bytes) = page.rows.reduce((0, 0)) { ($0.0 &+ $1.count, $0.1 &+ $1.bytes) }
            } else {
                count = max(count, page.rows.reduce(0) { $0 &+ $1.count })
            }
        }
        var counted = state
        counted.sums = [TableSum(policy: head.policy, rows: state.rows, bytes: bytes, count: count)]
        return counted
    }

    private func estimate(_ table: TableTarget, _ state: TableState, _ head: TableHead) async throws(OperationError)
        -> (count: Int64, bytes: Int64)
    {
        if let number = table.snapshot {
            guard let snapshot = head.snapshots.snapshot(number: number) else { throw BucketSnapshots.missing }
            return (snapshot.objects, max(0, snapshot.bytes))
        }
        guard let parent = head.base?.parent else { return (state.count, state.bytes) }
        let target = TableTarget(cluster: loop.cluster, account: parent.account, container: parent.container)
        let base = try await loop.replicas.read(target).head?.snapshots.snapshot(number: parent.number)
        return (state.count &+ (base?.objects ?? 0), state.bytes &+ max(0, base?.bytes ?? 0))
    }

    /// A page of one container's rows as they are stored.
    func stored(
        _ table: TableTarget, _ query: ListTable, _ acceptsMinority: ((TableState) -> Bool)? = nil,
        sharded: TableHead? = nil, reserve: ((Int) -> Bool)?
    ) async throws(OperationError) -> ListingPage {
        guard let reserve else {
            return try await loop.replicas.list(table, query, acceptsMinority: acceptsMinority, sharded: sharded)
        }
        return try await loop.replicas.listForClient(
            table, query, acceptsMinority: acceptsMinority, sharded: sharded, reserve: reserve)
    }

    /// Whether the live bucket has other rows for a query than its table.
    private static func hasLayers(_ head: TableHead, for query: ListTable) -> Bool {
        if head.storedItem(BucketBase.item) != nil { return true }
        let low = query.reverse ? query.endMarker : query.marker
        return low.lexicographicallyPrecedes(KeptName.end) && KeptName.prefix.starts(with: query.prefix.prefix(3))
            && head.storedItem(SnapshotCatalog.item) != nil
    }
}

extension ProxyLoop {
    package var listings: Listings { Listings(loop: self) }

    /// Whether an object, a version or an unfinished upload would be hidden by the dialect `minio`.
    package func hasKeysWithLeadingSlash(in bucket: TableTarget) async throws(OperationError) -> Bool {
        let slash = [UInt8(ascii: "/")]
        for prefix in [slash, Array(VersionName.prefix(of: slash).dropLast()), UploadName.uploads + slash] {
            let query = ListTable(table: bucket.address(0), limit: 1, marker: [], prefix: prefix)
            let page = try await listings.page(bucket, query)
            if !page.rows.isEmpty { return true }
        }
        return false
    }
}

extension ObjectTarget {
    /// The listing of its bucket, or of the snapshot in which it is read.
    func listing(in cluster: Cluster) -> TableTarget {
        TableTarget(cluster: cluster, account: account, container: container).at(snapshot: history?.view?.number)
    }
}
