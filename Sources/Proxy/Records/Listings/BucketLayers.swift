import NIOCore
import StorageWire

/// The layers of one listing: the rows of a bucket or its snapshot, and those of the bases below it.
///
/// Each page comes with its bucket's head, which names the next base. Bound to its event loop.
final class BucketLayers {
    private struct Level {
        let table: TableTarget
        /// Of a base, the generation that its fork expects.
        var generation: Timestamp?
        /// As it was first read.
        var head: TableHead?
        var view: ContainerFacts?
    }

    private let listings: Listings
    private let reserve: ((Int) -> Bool)?
    private let client: (any ConnectedClient)?
    private var levels: [Level] = []
    private var layers: [ListingLayer] = []
    private var first: ListingPage?
    private var state: TableState?
    private var fetches = 0
    /// Whether a base has gone, or has been filled in, since the listing began.
    private var isOutdated = false

    private var loop: ProxyLoop { listings.loop }

    private static let fetchesBetweenYields = 8
    /// For reversing the rows of a foreign base.
    private static let foreignPageSize = 1_000

    /// - Parameter first: the bucket's own page for the query, if that has been read.
    init(
        _ listings: Listings, _ table: TableTarget, first: ListingPage?, reserve: ((Int) -> Bool)?,
        client: (any ConnectedClient)?
    ) {
        self.client = client
        self.listings = listings
        self.first = first
        self.reserve = reserve
        add(Level(table: table))
    }

    /// Returns `nil` if the listing has to begin again.
    func list(_ query: ListTable, began: NIODeadline) async throws(OperationError) -> ListingPage? {
        let overlay = ListingOverlay(layers: { self.layers }, resolve: row(named:at:))
        do throws(OperationError) {
            let (count, entries) = try await overlay.page(query)
            // Workers remove rows only a lease after the change of the head that lets them.
            if state == nil || loop.eventLoop.now - began >= ContainerFactsCache.lifetime {
                for depth in levels.indices { try note(await loop.replicas.read(levels[depth].table), at: depth) }
            }
            return state.map { ListingPage(state: $0, count: count, encodedEntries: entries) }
        } catch {
            if isOutdated { return nil }
            throw error
        }
    }

    private func add(_ level: Level) {
        let depth = levels.count
        levels.append(level)
        let kinds: [ListingLayer.Kind] =
            level.table.snapshot.map { [.unchanged(snapshot: $0), .kept(snapshot: $0)] } ?? [.own]
        for kind in kinds {
            layers.append(
                ListingLayer(kind: kind, depth: depth) { [unowned self] query throws(OperationError) in
                    try await fetch(query, at: depth)
                })
        }
    }

    private func fetch(_ query: ListTable, at depth: Int) async throws(OperationError) -> ListingLayer.Page {
        try await pace()
        let page: ListingPage
        if let known = first.take() {
            page = known
        } else {
            page = try await listings.stored(levels[depth].table, query, reserve: reserve)
        }
        try note(page.state, at: depth)
        return ListingLayer.Page(entries: page.encodedEntries, isPartial: page.count >= query.limit)
    }

    /// A page that skips many rows lets other requests have their turn, and ends with its client.
    private func pace() async throws(OperationError) {
        fetches += 1
        guard fetches % Self.fetchesBetweenYields == 0 else { return }
        await loop.yield()
        try client?.checkConnected()
    }

    /// Fails unless a bucket still has the snapshot and the base with which the listing began.
    private func note(_ state: TableState, at depth: Int) throws(OperationError) {
        if depth == 0 { self.state = state }
        let level = levels[depth]
        guard let head = state.head, state.isLive, head.generation == level.generation ?? head.generation else {
            throw gone(depth)
        }
        if let number = level.table.snapshot,
            head.storedItem(SnapshotCatalog.item) != level.head?.storedItem(SnapshotCatalog.item) || level.head == nil
        {
            let catalog = head.snapshots
            guard !catalog.isUnreadable else { throw OperationError(ListingPage.unreadable) }
            guard catalog.snapshot(number: number) != nil else { throw gone(depth) }
        }
        if let known = level.head {
            guard known.storedItem(BucketBase.item) != head.storedItem(BucketBase.item) else { return }
            throw outdated()
        }
        levels[depth].head = head
        levels[depth].generation = head.generation
        switch head.base {
        case nil, .filled?: break
        case .snapshot(let parent)?:
            guard depth < BucketBase.maxDepth else { throw OperationError(StorageFailure(.corrupt, "too many bases")) }
            let table = TableTarget(cluster: loop.cluster, account: parent.account, container: parent.container)
            add(Level(table: table.at(snapshot: parent.number), generation: parent.generation))
        case .foreign(let id)?:
            layers.append(
                ListingLayer(kind: .foreign, depth: depth + 1) { [unowned self] query throws(OperationError) in
                    try await fetch(query, from: ForeignBase(loop, id), policy: head.policy)
                })
        }
    }

    private func gone(_ depth: Int) -> OperationError {
        depth == 0 && levels[0].table.snapshot != nil ? BucketSnapshots.missing : outdated()
    }

    private func outdated() -> OperationError {
        isOutdated = true
        return .contended
    }

    private func row(named name: [UInt8], at depth: Int) async throws(OperationError) -> TableRow? {
        let level = levels[depth]
        if level.view == nil, let head = level.head,
            let snapshot = level.table.snapshot.flatMap(head.snapshots.snapshot(number:))
        {
            levels[depth].view = ContainerFacts(of: level.table.hash, head: head).viewing(snapshot)
        }
        guard let target = levels[depth].view?.target(name, in: loop.cluster) else {
            throw OperationError(.unknownPolicy)
        }
        let record = try await loop.records.lookUp(target, showsPending: true).stored
        return record.map { TableRow(object: $0.head, policy: target.policy, timestamp: $0.reply.timestamp) }
    }

    // MARK: A foreign base

    private func fetch(_ query: ListTable, from base: ForeignBase, policy: UInt8) async throws(OperationError)
        -> ListingLayer.Page
    {
        var forward = query
        if query.reverse {
            (forward.marker, forward.endMarker) = (query.endMarker, query.marker)
            (forward.reverse, forward.limit) = (false, Self.foreignPageSize)
        }
        var rows = try await base.rows(forward, policy: policy)
        var isPartial = rows.next != nil
        if query.reverse {
            // It lists only forward, so this keeps the end of the whole range.
            isPartial = false
            while let next = rows.next {
                try await pace()
                if rows.entries.count > query.limit {
                    rows.entries.removeFirst(rows.entries.count - query.limit)
                    isPartial = true
                }
                forward.marker = next
                let more = try await base.rows(forward, policy: policy)
                rows = ForeignRows(entries: rows.entries + more.entries, next: more.next)
            }
            rows.entries.reverse()
        }
        var entries = ByteBuffer()
        for entry in rows.entries { entry.encode(into: &entries) }
        return ListingLayer.Page(entries: entries, isPartial: isPartial, reach: rows.next)
    }
}
