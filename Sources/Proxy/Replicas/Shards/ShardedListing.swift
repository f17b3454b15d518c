import NIOCore
import Ring
import StorageWire

/// A page of a sharded container, from one shard after the other. Bound to its event loop.
final class ShardedListing {
    typealias Completion = (Result<(Int, ByteBuffer), StorageFailure>) -> Void

    private let loop: ReplicaLoop
    private let container: TableTarget
    private let query: ListTable
    private let reserve: ((Int) -> Bool)?
    private let completion: Completion
    private var layout = ShardLayout()
    /// The names that are still to be listed. It survives a change of the layout.
    private var remaining: KeyRange
    /// Whether `remaining` begins at a bound of a shard, and not where the query does.
    private var hasAdvanced = false
    private var entries = ByteBuffer()
    private var count = 0
    /// The last entry, if it is a common prefix. The next shard may begin with the same.
    private var lastPrefix: [UInt8]?
    private var refreshes = 0

    private static let maxRefreshes = 8

    private init(
        _ loop: ReplicaLoop, _ container: TableTarget, _ query: ListTable, reserve: ((Int) -> Bool)?,
        completion: @escaping Completion
    ) {
        self.loop = loop
        self.container = container
        self.query = query
        self.reserve = reserve
        self.completion = completion
        remaining = query.names
    }

    static func run(
        _ loop: ReplicaLoop, _ container: TableTarget, _ query: ListTable, reserve: ((Int) -> Bool)? = nil,
        completion: @escaping Completion
    ) {
        let listing = ShardedListing(loop, container, query, reserve: reserve, completion: completion)
        loop.shards.find(loop, container, then: listing.follow)
    }

    private func follow(_ result: Result<ShardRoute, StorageFailure>) {
        switch result {
        case .failure(let failure): completion(.failure(failure))
        case .success(let route):
            layout = route.layout
            listNext()
        }
    }

    private func listNext() {
        while count < query.limit, !remaining.isEmpty {
            let last = remaining.through.isEmpty ? layout.segments.count - 1 : layout.index(of: remaining.through)
            let index = query.reverse ? last : layout.index(of: remaining.after + [0])
            let range = layout.range(at: index)
            guard isCollapsed(range) else { return list(layout.segments[index], range) }
            guard advance(past: range) else { break }
        }
        completion(.success((count, entries)))
    }

    /// Returns whether there is another shard.
    private func advance(past range: KeyRange) -> Bool {
        if query.reverse { remaining.through = range.after } else { remaining.after = range.through }
        hasAdvanced = true
        return !(query.reverse ? range.after : range.through).isEmpty
    }

    /// Whether all names of a range have a common prefix that the page does not need any more.
    private func isCollapsed(_ range: KeyRange) -> Bool {
        guard !query.delimiter.isEmpty, range.after.starts(with: query.prefix),
            let end = range.after.end(of: query.delimiter, from: query.prefix.count)
        else { return false }
        let prefix = Array(range.after[..<end])
        return range.through.starts(with: prefix)
            && (query.omitsSubdirectories || prefix == lastPrefix
                || prefix == (query.reverse ? query.endMarker : query.marker))
    }

    private func list(_ segment: ShardLayout.Segment, _ range: KeyRange) {
        // The bound tells a closed table's answer for its own range from one for names that it has handed on.
        var part = query.within(KeyRange(through: range.through))
        part.limit = query.limit - count + (lastPrefix == nil ? 0 : 1)
        let reserve = reserve.map { reserve in { [held = entries.readableBytes] in reserve(held + $0) } }
        let stripes = segment.tables.map { container.table($0, in: loop.cluster) }
        let isWhole =
            !hasAdvanced || (query.reverse ? remaining.through == range.through : remaining.after == range.after)
        guard segment.sources.isEmpty, isWhole else {
            let tables =
                stripes.map { MergedListing.Table($0, latest: .open) }
                + segment.sources.map { MergedListing.Table(container.table($0, in: loop.cluster), latest: .fenced) }
            return MergedListing.run(loop, tables, part, within: range.intersection(remaining), reserve: reserve) {
                [self] in receive($0, range)
            }
        }
        guard stripes.count == 1 else {
            return StripedListing.run(loop, stripes, part, reserve: reserve) { [self] in receive($0, range) }
        }
        TableListing.run(loop, onTable: stripes[0], part, reserve: reserve) { [self] outcome in
            receive(outcome.map { ($0.count, $0.encodedEntries) }, range)
        }
    }

    private func receive(_ result: Result<(Int, ByteBuffer), StorageFailure>, _ range: KeyRange) {
        switch result {
        case .failure(.fenced) where refreshes < Self.maxRefreshes:
            refreshes += 1
            loop.shards.refresh(loop, container, then: follow)
        case .failure: completion(result)
        case .success(let (added, page)):
            refreshes = 0
            guard append(page, count: added) else {
                return completion(.failure(ListingPage.unreadable))
            }
            guard count < query.limit, advance(past: range) else { return completion(.success((count, entries))) }
            loop.eventLoop.assumeIsolated().execute { [self] in listNext() }
        }
    }

    private func append(_ page: ByteBuffer, count added: Int) -> Bool {
        if query.delimiter.isEmpty || count == 0 && added == query.limit {
            if count == 0 { entries = page } else { entries.writeImmutableBuffer(page) }
            count += added
            return true
        }
        return page.withUnsafeReadableBytes { bytes in
            guard let spans = ListingSpan.any(in: bytes) else { return false }
            for span in spans where count < query.limit {
                let prefix = span.timestamp == nil ? Array(bytes[span.name]) : nil
                guard prefix == nil || prefix != lastPrefix else { continue }
                entries.writeBytes(UnsafeRawBufferPointer(rebasing: bytes[span.bytes]))
                count += 1
                lastPrefix = prefix
            }
            return true
        }
    }
}

extension ListTable {
    /// A range that has all names which the query can return.
    fileprivate var names: KeyRange {
        let markers = KeyRange(after: reverse ? endMarker : marker, through: reverse ? marker : endMarker)
        guard let last = prefix.last else { return markers }
        let before = Array(prefix.dropLast()) + (last == 0 ? [] : [last - 1, 255])
        return markers.intersection(KeyRange(after: before, through: last == 255 ? [] : prefix.dropLast() + [last + 1]))
    }

    /// The same query for the names of a range only.
    func within(_ range: KeyRange) -> ListTable {
        var query = self
        let (low, high) = reverse ? (endMarker, marker) : (marker, endMarker)
        let both = KeyRange(after: low, through: high).intersection(KeyRange(after: range.after, through: range.end))
        (query.marker, query.endMarker) = reverse ? (both.through, both.after) : (both.after, both.through)
        return query
    }
}
