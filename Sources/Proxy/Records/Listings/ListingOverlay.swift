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
        /// `nil` when the layer has to be read.
        var rows: LayerRows?
        var next = 0
        /// Entries to read beyond those that the page lacks. It grows while the layer has hidden ones.
        var surplus = 0

        var entry: LayerRows.Entry? { next < rows?.entries.count ?? 0 ? rows?.entries[next] : nil }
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
                if let entry = cursors[holders[0]].entry, entry.role == .shown {
                    entry.encoded.withUnsafeBytes { _ = entries.writeBytes($0) }
                    count += 1
                } else if let entry = try await decide(holders.map { cursors[$0] }, given) {
                    entry.encode(into: &entries)
                    count += 1
                }
                for holder in holders { cursors[holder].next += 1 }
            }
            guard let bound else { break }
            query.marker = bound.isSubdirectory ? query.marker(past: bound.name) : bound.name
            for index in cursors.indices where cursors[index].rows?.bound == bound { cursors[index].rows = nil }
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
            if cursors[index].rows == nil {
                var part = bound.map { query.ending(with: $0) } ?? query
                part.limit = min(query.limit + cursors[index].surplus, ListTable.maximumLimit)
                var rows = try await layer.read(part)
                if let bound,
                    rows.bound.map({ $0.name[...].order(to: bound.name[...], reversed: query.reverse) >= 0 }) ?? true
                {
                    rows.bound = bound
                }
                let surplus = min(max(16, cursors[index].surplus * 4), Self.maxSurplus)
                cursors[index] = Cursor(depth: layer.depth, rows: rows, surplus: surplus)
            }
            bound = cursors[index].rows?.bound
            index += 1
        }
        return bound
    }

    /// Finds the first name, and the cursors that are at it.
    private func findFirst(of cursors: [Cursor], _ holders: inout [Int], reversed: Bool) -> ArraySlice<UInt8>? {
        holders.removeAll(keepingCapacity: true)
        var first: ArraySlice<UInt8>?
        for index in cursors.indices {
            guard let name = cursors[index].entry?.name else { continue }
            let order = first.map { name.order(to: $0, reversed: reversed) } ?? -1
            if order < 0 {
                holders.removeAll(keepingCapacity: true)
                first = name
            }
            if order <= 0 { holders.append(index) }
        }
        return first
    }

    /// What is listed for the name at which these cursors are.
    private func decide(_ holders: [Cursor], _ query: ListTable) async throws(OperationError) -> ListingEntry? {
        let deciding = holders.first { $0.entry?.role != .tombstone } ?? holders[0]
        guard let entry = deciding.entry else { return nil }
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
                $0.depth == deciding.depth && $0.entry?.role == .subdirectory(isProven: true)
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
