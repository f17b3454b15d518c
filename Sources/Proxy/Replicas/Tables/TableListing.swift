package import NIOCore
import Ring
package import StorageWire

/// A page of a listing, with the state of its table.
package struct ListingPage: Sendable {
    package let state: TableState
    package let count: Int
    /// See `ListingEntry.forEach`.
    package let encodedEntries: ByteBuffer

    static let unreadable = StorageFailure(.corrupt, "a listing can't be read")

    /// Decodes one entry after the other. A row that is kept keeps the whole page in memory.
    package func forEach(_ body: (ListingEntry) -> Void) throws(OperationError) {
        guard ListingEntry.forEach(in: encodedEntries, sharesMemory: true, body) else {
            throw OperationError(Self.unreadable)
        }
    }

    /// Decodes all entries.
    package func entries() throws(OperationError) -> [ListingEntry] {
        var entries: [ListingEntry] = []
        entries.reserveCapacity(count)
        try forEach { entries.append($0) }
        return entries
    }
}

/// Gets a page of a listing that a majority of the replicas vouches for.
///
/// The nearest replica is asked for the page, the others for the state of the table; when a majority holds the same rows the page is right as it
/// is. When that replica does not answer another is asked; when replicas differ, as they do beside writers, the others give their pages too, and those are merged (`MergedListing`).
/// Keeps itself until it has answered. Bound to its event loop.
package final class TableListing: DeadlineQueue.Entry {
    typealias Outcome = Result<ListingPage, StorageFailure>

    private let loop: ReplicaLoop
    private let target: TableTarget
    /// The replicas, nearest first.
    private let devices: [UInt16]
    private let query: ListTable
    private let begun: NIODeadline
    private var quorum: TableQuorum
    private var fanOut: FanOut?
    private var completion: ((Outcome) -> Void)?
    private var page: ListingReply?
    /// All pages that have come, by device. A merge does not fetch them again.
    private var pages: [UInt16: ListingReply] = [:]
    /// The replica that is asked for the page now, and all that were.
    private var pageSource: Int? = 0
    private var pageSources: Set<Int> = [0]
    /// Those of them that have not replied.
    private var awaitedSources: Set<Int> = []
    private var lastFailure = StorageFailure(.unreachable)
    private let acceptsMinority: ((TableState) -> Bool)?
    private var reserve: ((Int) -> Bool)?

    static let outOfMemory = StorageFailure(.busy, "no buffer memory for a listing")

    private init(
        _ loop: ReplicaLoop, _ target: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)?,
        completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        begun = loop.eventLoop.now
        self.acceptsMinority = acceptsMinority
        self.target = target
        devices = loop.cluster.nearestFirst(target.primaries)
        self.query = PageMerge.withEvidence(query, in: loop.cluster)
        self.completion = completion
        quorum = TableQuorum(replicas: target.primaries.count)
    }

    /// - Parameters:
    ///   - query: its table's device is filled in here.
    ///   - acceptsMinority: as for `TableRead`.
    ///   - sharded: the head of a sharded container that is known to exist. Its first table is then not read.
    ///   - reserve: is given the bytes of the page so far; false ends the listing as unavailable.
    static func run(
        _ loop: ReplicaLoop, _ target: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)? = nil,
        sharded: TableHead? = nil, reserve: ((Int) -> Bool)? = nil, completion: @escaping (Outcome) -> Void
    ) {
        func listShards(of state: TableState) {
            ShardedListing.run(loop, target, query, reserve: reserve) { result in
                completion(result.map { ListingPage(state: state, count: $0.0, encodedEntries: $0.1) })
            }
        }
        func listShards() {
            TableRead.run(loop, target) { outcome in
                switch outcome {
                case .failure(let failure): completion(.failure(failure))
                case .success(let state): listShards(of: state)
                }
            }
        }
        if let head = sharded {
            loop.shards.expect(
                head.sharding?.layoutVersion ?? 0, loop, account: target.account, container: target.container,
                hash: target.hash)
            let totals = head.shardTotals
            var state = TableState(head: head, sums: totals?.sums ?? [], lastChange: totals?.lastChange ?? .never)
            state.areSumsAgreed = false
            return listShards(of: state)
        }
        guard loop.shards[target.hash] == nil else { return listShards() }
        run(loop, onTable: target, query, acceptsMinority: acceptsMinority, reserve: reserve) { outcome in
            if case .failure(.fenced) = outcome, target.isContainer { listShards() } else { completion(outcome) }
        }
    }

    /// Lists one table, and fails with `fenced` if shards have replaced it.
    static func run(
        _ loop: ReplicaLoop, onTable target: TableTarget, _ query: ListTable, acceptsMinority: ((TableState) -> Bool)? = nil,
        reserve: ((Int) -> Bool)?, completion: @escaping (Outcome) -> Void
    ) {
        let listing = TableListing(loop, target, query, acceptsMinority: acceptsMinority, completion: completion)
        listing.reserve = reserve
        let fanOut = FanOut(loop) { reply, index in listing.receive(reply, from: index) }
        listing.fanOut = fanOut
        loop.watch(listing, for: loop.listingTimes.patience)
        for index in target.primaries.indices where listing.completion != nil { listing.ask(index, page: index == 0) }
    }

    private func ask(_ index: Int, page: Bool) {
        let device = devices[index]
        if page { awaitedSources.insert(index) }
        var query = query
        query.table = target.address(device)
        fanOut?.ask(
            page ? .listTable(query) : .readTable(query.table), device: device, index: index,
            timeout: loop.limits.readTimeout)
    }

    package override func expired() {
        // Whoever was to give the page is silent: another one is asked.
        pageSource = nil
        act(on: quorum.receiveSilence())
        if completion != nil { loop.watch(self, for: loop.listingTimes.patience) }
    }

    private func receive(_ reply: StorageReply, from index: Int) {
        loop.listingTimes.note(loop.eventLoop.now - begun)
        if pageSource == index { pageSource = nil }
        awaitedSources.remove(index)
        switch reply {
        case .listing(let listing) where ShardState.stage(of: listing.table.head, for: query) != .open: finish(.failure(.fenced))
        case .table(let table) where ShardState.stage(of: table.head, for: query) != .open: finish(.failure(.fenced))
        case .listing(let listing):
            guard reserve?(listing.entries.readableBytes) ?? true else { return finish(.failure(Self.outOfMemory)) }
            page = listing
            pages[devices[index]] = listing
            act(on: quorum.receive(listing.table, from: index))
        case .table(let table):
            act(on: quorum.receive(table, from: index))
        case .failed(let failure):
            lastFailure = failure
            act(on: quorum.receiveFailure(from: index))
        default:
            act(on: quorum.receiveFailure(from: index))
        }
    }

    private func act(on action: TableQuorum.Action) {
        switch action {
        case .wait:
            // Replicas that disagree are merged without waiting for a far minority.
            guard loop.cluster.hasNearQuorum(quorum.majority, of: devices, progress: { quorum.progress(of: $0) })
            else { return }
            act(on: quorum.receiveSilence())
        case .fail:
            if let acceptsMinority {
                // One that still answers may be enough.
                guard quorum.isComplete else { return }
                if let state = quorum.minorityState(), acceptsMinority(state) { return merge(atLeast: 1) }
            }
            finish(.failure(lastFailure))
        case .done:
            if let page, quorum.agrees(with: page.table) { return finish(count: page.count, entries: page.entries) }
            // A page takes longer than the state of a table: the others have mostly spoken before it comes.
            if pageSource != nil { return }
            guard let holder = quorum.holder(except: pageSources) else {
                // Replicas that agree and are all slow to build the page would be slower still at a merge.
                let isOnlySlow = page == nil && !awaitedSources.isEmpty && quorum.holder(except: []) != nil
                if !isOnlySlow { merge() }
                return
            }
            pageSource = holder
            pageSources.insert(holder)
            ask(holder, page: true)
        }
    }

    private func merge(atLeast replicas: Int? = nil) {
        loop.unwatch(self)
        fanOut?.end()
        fanOut = nil
        page = nil
        // An upgrade may have been finished since these were asked for, and a merge then needs evidence.
        let known = query.delimiter.isEmpty || query.includesEvidence ? pages : [:]
        pages = [:]
        let tables = [MergedListing.Table(target, needed: replicas)]
        MergedListing.run(loop, tables, query, known: known, reserve: reserve) { [self] result in
            switch result {
            case .success(let (count, entries)): finish(count: count, entries: entries)
            case .failure(let failure): finish(.failure(failure))
            }
        }
    }

    private func finish(count: Int, entries: ByteBuffer) {
        do throws(WireError) {
            finish(.success(ListingPage(state: try quorum.state(), count: count, encodedEntries: entries)))
        } catch {
            finish(.failure(StorageFailure(.corrupt, "\(error)")))
        }
    }

    private func finish(_ outcome: Outcome) {
        let completion = completion
        self.completion = nil
        loop.unwatch(self)
        fanOut?.end()
        fanOut = nil
        guard let completion else { return }
        guard case .success(let listed) = outcome, !listed.state.wasCreated else { return completion(outcome) }
        LostListing.check(loop, target, listed.state) { completion($0.map { .failure($0) } ?? outcome) }
    }
}
