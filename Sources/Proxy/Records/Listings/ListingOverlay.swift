import NIOCore
import StorageWire

/// Merges layers of rows into a page: of each name, the highest layer that has it decides.
///
/// A writer keeps a record before it replaces it, and a fill copies a record before its base goes. So each range of
/// names is read from the highest layer first, and a layer is never read further than those above it.
struct ListingOverlay {
    /// From the highest down. Reading one may add those below it.
    let layers: () -> [ListingLayer]
    /// The row of a record as the snapshot at this depth sees it.
    let resolve: (_ name: [UInt8], _ depth: Int) async throws(OperationError) -> TableRow?

    private struct Cursor {
        let depth: Int
        var entries: [LayerRows.Entry] = []
        var next = 0
        var bound: LayerRows.Bound?
        /// Whether the layer has to be read.
        var isSpent = true
        /// Entries to read beyond those that the page lacks. It grows while the layer has hidden ones.
        var surplus = 0
    }

    private static let maxSurplus = 1_024

    /// The entries that a table with the merged rows would list.
    func page(_ given: ListTable) async throws(OperationError) -> (count: Int, entries: ByteBuffer) {
        var query = given.pastKnownSubdirectory
        var cursors: [Cursor] = []
        var (count, entries) = (0, ByteBuffer())
        while count < given.limit {
            query.limit = given.limit - count
            let bound = try await advance(&cursors, query)
            var holders: [Int] = []
            while count < given.limit, let name = findFirst(of: cursors, &holders, reversed: query.reverse) {
                if let bound, name.order(to: bound.name[...], reversed: query.reverse) > 0 { break }
                let copied = copyRun(at: holders, of: cursors, to: &entries, through: bound, given.limit - count, query)
                count += copied
                if copied == 0, let entry = try await decide(holders, of: cursors, given) {
                    entry.encode(into: &entries)
                    count += 1
                }
                for holder in holders { cursors[holder].next += max(1, copied) }
            }
            guard let bound else { break }
            query.marker = bound.isSubdirectory ? query.marker(past: bound.name) : bound.name
            for index in cursors.indices where cursors[index].bound == bound { cursors[index].isSpent = true }
        }
        return (count, entries)
    }

    /// Reads the layers whose entries are used up. Returns how far all layers are known; `nil` for the query's end.
    private func advance(_ cursors: inout [Cursor], _ query: ListTable) async throws(OperationError) -> LayerRows.Bound?
    {
        var bound: LayerRows.Bound?
        var index = 0
        while let layer = layers().dropFirst(index).first {
            if index == cursors.count { cursors.append(Cursor(depth: layer.depth)) }
            if cursors[index].isSpent {
                var part = bound.map { query.ending(with: $0) } ?? query
                part.limit = min(query.limit + cursors[index].surplus, ListTable.maximumLimit)
                var rows = try await layer.read(part)
                if let bound,
                    rows.bound.map({ $0.name[...].order(to: bound.name[...], reversed: query.reverse) >= 0 }) ?? true
                {
                    rows.bound = bound
                }
                let surplus = min(max(16, cursors[index].surplus * 4), Self.maxSurplus)
                cursors[index] = Cursor(
                    depth: layer.depth, entries: rows.entries, bound: rows.bound, isSpent: false, surplus: surplus)
            }
            bound = cursors[index].bound
            index += 1
        }
        return bound
    }

    /// Finds the first name, and the cursors that are at it.
    private func findFirst(of cursors: [Cursor], _ holders: inout [Int], reversed: Bool) -> ArraySlice<UInt8>? {
        holders.removeAll(keepingCapacity: true)
        var first: ArraySlice<UInt8>?
        for index in cursors.indices where cursors[index].next < cursors[index].entries.count {
            let name = cursors[index].entries[cursors[index].next].name
            let order = first.map { name.order(to: $0, reversed: reversed) } ?? -1
            if order < 0 {
                holders.removeAll(keepingCapacity: true)
                first = name
            }
            if order <= 0 { holders.append(index) }
        }
        return first
    }

    /// Copies the first holder's entry if it is listed as it is, and those that follow it and no other layer has.
    /// Most of a page goes this way. Returns their number.
    private func copyRun(
        at holders: [Int], of cursors: [Cursor], to page: inout ByteBuffer, through bound: LayerRows.Bound?,
        _ limit: Int, _ query: ListTable
    ) -> Int {
        var end = bound?.name[...]
        for index in cursors.indices where index != holders[0] && cursors[index].next < cursors[index].entries.count {
            let name = cursors[index].entries[cursors[index].next].name
            if end.map({ name.order(to: $0, reversed: query.reverse) < 0 }) ?? true { end = name }
        }
        let (entries, start) = (cursors[holders[0]].entries, cursors[holders[0]].next)
        var next = start
        while next < entries.count, next - start < limit, entries[next].isListedAsEncoded {
            if next > start, let end, entries[next].name.order(to: end, reversed: query.reverse) >= 0 { break }
            entries[next].encoded.withUnsafeBytes { _ = page.writeBytes($0) }
            next += 1
        }
        return next - start
    }

    /// What is listed for the name at which these cursors are.
    private func decide(_ indices: [Int], of cursors: [Cursor], _ query: ListTable) async throws(OperationError)
        -> ListingEntry?
    {
        let holders = indices.map { (depth: cursors[$0].depth, entry: cursors[$0].entries[cursors[$0].next]) }
        let deciding = holders.first { $0.entry.role != .tombstone } ?? holders[0]
        let entry = deciding.entry
        switch entry.role {
        case .shown, .tombstone: return try ListingEntry(encoded: entry.encoded)
        case .disputed: return try await resolve(Array(entry.name), deciding.depth).map { .row($0) }
        case .whiteout:
            guard query.includesDeleted, case .row(let row) = try ListingEntry(encoded: entry.encoded) else {
                return nil
            }
            return .row(TableRow(removed: row.name, policy: row.policy, timestamp: row.timestamp))
        case .subdirectory:
            // A higher bucket that has rows in it may hide the row that is a lower one's proof.
            let isProven = holders.contains {
                $0.depth == deciding.depth && $0.entry.role == .subdirectory(isProven: true)
            }
            let name = Array(entry.name)
            guard !isProven else { return .subdirectory(name) }
            let inside = ListTable(
                table: query.table, limit: 1, marker: query.marker, endMarker: query.endMarker, prefix: name,
                reverse: query.reverse)
            return try await page(inside).count > 0 ? .subdirectory(name) : nil
        }
    }
}

extension ListTable {
    /// A subdirectory that is the lower bound itself was on the page before.
    fileprivate var pastKnownSubdirectory: ListTable {
        var query = self
        let low = reverse ? endMarker : marker
        guard !omitsSubdirectories, subdirectory(of: low) == low else { return query }
        if reverse { query.endMarker = low + [255] } else { query.marker = low + [255] }
        return query
    }

    /// The same query, up to and including a name or a whole subdirectory.
    fileprivate func ending(with bound: LayerRows.Bound) -> ListTable {
        let last = bound.isSubdirectory ? bound.name + [255] : bound.name
        return within(reverse ? KeyRange(after: bound.name.predecessor) : KeyRange(through: last))
    }
}
