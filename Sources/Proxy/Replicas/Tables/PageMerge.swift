import Daemon
import NIOCore
import StorageWire

/// Merges the pages of live entries that replicas have collapsed themselves.
///
/// `PageComparison` finds the entries that a majority confirms, and `MergedListing` resolves the others from single
/// rows. So writers make a listing cost one page from each replica, and a few rows for each write that is under way.
/// Keeps itself until it has completed. Bound to its event loop.
final class PageMerge {
    private let loop: ReplicaLoop
    private let tables: [MergedListing.Table]
    private let query: ListTable
    private let range: KeyRange
    private let reserve: ((Int) -> Bool)?
    private var completion: MergedListing.Completion?
    private var known: [UInt16: ListingReply]
    /// What the replicas are asked for next.
    private var next: ListTable
    /// How many entries are fetched beyond those that are missing. It grows while pages turn out to have deleted ones.
    private var surplus = 0
    private var entries = ByteBuffer()
    private var count = 0
    private var isRunning = false
    private var isFetching = false

    /// A page of the S3 API fits, with the entries that show whether it is truncated.
    private static let maxBatch = 1_024

    /// The query whose pages can be merged, if the replicas understand it.
    static func withEvidence(_ query: ListTable, in cluster: Cluster) -> ListTable {
        var query = query
        query.includesEvidence = !query.delimiter.isEmpty && cluster.formats >= .release1Point1
        return query
    }

    /// Whether the replicas' own pages will do for a query.
    static func suits(_ query: ListTable, within range: KeyRange, of tables: [MergedListing.Table], in cluster: Cluster)
        -> Bool
    {
        guard !query.includesDeleted else { return false }
        // During a copy, the two tables disagree on most rows.
        guard !query.delimiter.isEmpty else { return tables.count == 1 }
        guard withEvidence(query, in: cluster).includesEvidence else { return false }
        // A replica leaves out the subdirectory that its lower bound names, which is right only for the client's bound.
        let bounds = [query, query.within(range)].map { $0.reverse ? $0.endMarker : $0.marker }
        return bounds[0] == bounds[1]
            || !bounds.contains { $0.suffix(query.delimiter.count).elementsEqual(query.delimiter) }
    }

    init(
        _ loop: ReplicaLoop, _ tables: [MergedListing.Table], _ query: ListTable, within range: KeyRange,
        known: [UInt16: ListingReply], reserve: ((Int) -> Bool)?, completion: @escaping MergedListing.Completion
    ) {
        self.loop = loop
        self.tables = tables
        self.query = query
        self.range = range
        self.known = known
        self.reserve = reserve
        self.completion = completion
        next = Self.withEvidence(query.within(range), in: loop.cluster)
    }

    /// Replicas in this process can reply at once, so this is a loop and not a recursion.
    func run() {
        guard !isRunning else { return }
        isRunning = true
        while completion != nil, !isFetching { fetch() }
        isRunning = false
    }

    private func fetch() {
        guard count < query.limit else { return finish(.success((count, entries))) }
        guard reserve?(entries.readableBytes) ?? true else { return finish(.failure(TableListing.outOfMemory)) }
        next.limit = min(query.limit - count + surplus, MergedListing.batch(Self.maxBatch, sharedBy: tables))
        surplus = min(max(8, surplus * 4), Self.maxBatch)
        isFetching = true
        let pages = known
        known = [:]
        ReplicaPages.fetch(loop, tables, next, known: (pages, query.limit)) { [self] result in
            switch result {
            case .failure(let failure): finish(.failure(failure))
            case .success(let pages): merge(pages)
            }
        }
    }

    private func merge(_ pages: [ReplicaPages.Page]) {
        // Writers that are elsewhere in the table leave all pages the same.
        if count == 0, let first = pages.first?.listing, pages.allSatisfy({ $0.listing.entries == first.entries }),
            first.count == query.limit || first.count < query.limit && !pages.contains(where: \.isPartial)
        {
            return finish(.success((first.count, first.entries)))
        }
        let replicas = tables.map(\.target.primaries.count)
        guard let comparison = PageComparison(pages, replicas: replicas, query, limit: query.limit - count) else {
            return finish(.failure(ListingPage.unreadable))
        }
        var resolved = [ByteBuffer](repeating: ByteBuffer(), count: comparison.disputes.count)
        loop.runAll(resolved.count) { [self] index, done in
            let dispute = comparison.disputes[index]
            var part = query
            part.limit = dispute.isSubdirectory ? 1 : query.limit - count
            MergedListing.resolve(loop, tables, part, within: range.intersection(dispute.names), rows: dispute.count) {
                switch $0 {
                case .failure(let failure): done(failure)
                case .success(let (_, page)):
                    resolved[index] = page
                    done(nil)
                }
            }
        } then: { [self] result in
            if case .failure(let failure) = result { return finish(.failure(failure)) }
            append(comparison, resolved)
            guard let marker = comparison.marker else { return finish(.success((count, entries))) }
            next.marker = marker
            isFetching = false
            run()
        }
    }

    private func append(_ comparison: PageComparison, _ resolved: [ByteBuffer]) {
        for piece in comparison.pieces where count < query.limit {
            switch piece {
            case .confirmed(let entry):
                entry.withUnsafeBytes { _ = entries.writeBytes($0) }
                count += 1
            case .disputed(let index):
                // These were encoded in this process.
                _ = ListingEntry.forEach(in: resolved[index], sharesMemory: true) { entry in
                    guard count < query.limit else { return }
                    entry.encode(into: &entries)
                    count += 1
                }
            }
        }
    }

    private func finish(_ result: Result<(Int, ByteBuffer), StorageFailure>) {
        let completion = completion
        self.completion = nil
        completion?(result)
    }
}
