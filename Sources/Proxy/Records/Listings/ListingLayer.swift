import NIOCore
import StorageWire

/// One source of the rows in a `ListingOverlay`.
struct ListingLayer {
    enum Kind: Equatable {
        /// The rows of a live bucket.
        case own
        /// Those of them that a snapshot sees.
        case unchanged(snapshot: UInt64)
        /// The kept rows that it sees.
        case kept(snapshot: UInt64)
        case foreign
    }

    /// Encoded entries, as a table or a foreign base lists them.
    struct Page {
        let entries: ByteBuffer
        /// Whether more may follow.
        let isPartial: Bool
        /// How far a partial page goes, if that is not its last entry.
        var reach: [UInt8]?
    }

    let kind: Kind
    /// 0 for the bucket that is listed, 1 for its base, and so on.
    let depth: Int
    let fetch: (ListTable) async throws(OperationError) -> Page

    /// The layer's entries for a query, under the names that the bucket shows.
    func read(_ query: ListTable) async throws(OperationError) -> LayerRows {
        let stored = storedQuery(for: query)
        let page = try await fetch(stored)
        let (bytes, spans) = try Self.decode(page)
        var rows = LayerRows(query, isCollapsed: kind != .foreign && stored.delimiter == query.delimiter)
        if case .kept(let snapshot) = kind {
            try await addKept(spans, in: bytes, isPartial: page.isPartial, snapshot, stored, to: &rows)
            return rows
        }
        rows.entries.reserveCapacity(spans.count)
        for span in spans where shows(bytes[span.name]) { add(span, in: bytes, to: &rows) }
        guard page.isPartial else { return rows }
        guard let last = page.reach?[...] ?? spans.last.map({ bytes[$0.name] }) else {
            throw OperationError(ListingPage.unreadable)
        }
        // Hidden records of one kind can be millions, so the next page begins behind them.
        rows.end(at: shows(last) ? Array(last) : query.marker(past: Array(last.prefix(3))))
        return rows
    }

    func storedQuery(for query: ListTable) -> ListTable {
        var stored = query
        stored.includesDeleted = query.includesDeleted && kind == .own
        stored.includesEvidenceValue = !query.delimiter.isEmpty
        switch kind {
        case .own: break
        case .unchanged: stored.marksDisputes = true
        case .kept: stored = stored.amongKeptNames
        case .foreign:
            if query.omitsSubdirectories { (stored.delimiter, stored.omitsSubdirectories) = ([], false) }
        }
        return stored
    }

    private func shows(_ name: ArraySlice<UInt8>) -> Bool {
        guard name.first == 0, name.count >= 3, name[name.startIndex + 1] == 0 else { return true }
        return kind == .own ? !name.starts(with: KeptName.prefix) : KeptName.isFrozen(Array(name))
    }

    private func add(_ span: ListingSpan, in bytes: [UInt8], to rows: inout LayerRows) {
        let label = Self.label(of: span, in: bytes)
        let isNewer = if case .unchanged(let snapshot) = kind { label?.epoch ?? 0 > snapshot } else { false }
        guard span.timestamp != nil else {
            let isProven = kind == .foreign || label?.isWhiteout == false && !isNewer
            return rows.add(subdirectory: bytes[span.name], isProven: isProven, encoded: bytes[span.bytes])
        }
        guard !isNewer else { return }
        var role: LayerRows.Role =
            span.isDeleted ? (kind == .own ? .tombstone : .disputed) : label?.isWhiteout == true ? .whiteout : .shown
        if role == .shown, isPendingInBase(span, in: bytes) { role = .disputed }
        rows.add(bytes[span.name], role, encoded: bytes[span.bytes])
    }

    /// Whether such a version is committed depends on the base's key, and not on the fork's.
    private func isPendingInBase(_ span: ListingSpan, in bytes: [UInt8]) -> Bool {
        depth > 0 && bytes[span.name].first == 0
            && bytes[span.value].withUnsafeBytes {
                ObjectRowValue.contentType(in: $0).map(StoredType.isPending) == true
            }
    }

    private static func decode(_ page: Page) throws(OperationError) -> ([UInt8], [ListingSpan]) {
        let bytes = page.entries.withUnsafeReadableBytes { [UInt8]($0) }
        guard let spans = bytes.withUnsafeBytes(ListingSpan.any(in:)) else {
            throw OperationError(ListingPage.unreadable)
        }
        return (bytes, spans)
    }

    /// `nil` if the entry has no value.
    private static func label(of span: ListingSpan, in bytes: [UInt8]) -> RecordLabel? {
        bytes[span.value].withUnsafeBytes { ObjectRowValue.contentType(in: $0).map { RecordLabel(in: $0) } }
    }

    // MARK: Kept rows

    /// Of each name, only the first kept row after the snapshot counts.
    private func addKept(
        _ spans: [ListingSpan], in bytes: [UInt8], isPartial: Bool, _ snapshot: UInt64, _ stored: ListTable,
        to rows: inout LayerRows
    ) async throws(OperationError) {
        var last: [UInt8]?
        var first: (until: UInt64, entry: ArraySlice<UInt8>)?
        func flush() throws(OperationError) {
            guard let entry = first.take()?.entry else { return }
            guard case .row(let row) = try ListingEntry(encoded: entry), row.label.epoch <= snapshot else { return }
            let original = row.unlabeled
            let role: LayerRows.Role = depth > 0 && original.isPending ? .disputed : .shown
            rows.add(original.name[...], row.label.isWhiteout ? .whiteout : role, encoded: original.encoded)
        }
        for span in spans {
            let kept = KeptName.split(Array(bytes[span.name] + bytes[span.evidence]))
            let shortened = bytes[span.name].dropFirst(KeptName.prefix.count)
            let name = span.timestamp == nil ? Array(shortened) : kept?.name ?? Array(shortened)
            if name != last { try flush() }
            last = name
            let until = kept?.until ?? 0
            if span.timestamp == nil {
                let label = Self.label(of: span, in: bytes)
                let isSeen = label.map { !$0.isWhiteout && $0.epoch <= snapshot && snapshot < until } ?? false
                rows.add(subdirectory: shortened, isProven: isSeen)
            } else if snapshot < until, until < first?.until ?? .max {
                first = (until, bytes[span.bytes])
            }
        }
        if isPartial, let last, spans.last?.timestamp != nil, stored.reverse || first == nil {
            // The page has ended among the kept rows of one name.
            let query = ListTable(
                table: stored.table, limit: 1, marker: KeptName.encode(last, until: snapshot),
                prefix: KeptName.prefix(of: last))
            let (bytes, spans) = try Self.decode(try await fetch(query))
            first = spans.first.map { (0, bytes[$0.bytes]) }
        }
        try flush()
        if isPartial, let last { rows.end(at: last) }
    }
}

extension ListTable {
    /// The query for the kept rows of the names that this one selects.
    fileprivate var amongKeptNames: ListTable {
        var kept = self
        kept.prefix = KeptName.prefix + prefix
        let (given, high) = reverse ? (endMarker, marker) : (marker, endMarker)
        let low = given.lexicographicallyPrecedes(prefix) ? prefix.predecessor : given
        func past(_ name: [UInt8]) -> [UInt8] { KeptName.prefix(of: name) + [255] }
        let after = low.isEmpty ? [] : past(Self.name(before: low) ?? low)
        let before = high.isEmpty ? [] : Self.name(before: high).map(past) ?? KeptName.prefix + high
        (kept.marker, kept.endMarker) = reverse ? (before, after) : (after, before)
        // The table would also find such a delimiter in the suffix of a kept name.
        let isInSuffix = delimiter.contains { $0 <= 1 } || delimiter.allSatisfy { ASCII.hexValue($0) != nil }
        if isInSuffix || omitsSubdirectories { (kept.delimiter, kept.omitsSubdirectories) = ([], false) }
        return kept
    }

    /// For a bound that continues a name as its kept names might, that name. No other lies between the two.
    private static func name(before bound: [UInt8]) -> [UInt8]? {
        let end = bound.indices.dropFirst().first { bound[$0] == 0 && ($0 + 1 == bound.count || bound[$0 + 1] <= 1) }
        return end.map { Array(bound[..<$0]) }
    }
}

extension ListingEntry {
    init(encoded: ArraySlice<UInt8>) throws(OperationError) {
        var reader = WireReader(ByteBuffer(bytes: encoded))
        do { try self.init(from: &reader, sharesMemory: true) } catch { throw OperationError(ListingPage.unreadable) }
    }
}

extension TableRow {
    fileprivate var encoded: ArraySlice<UInt8> {
        var buffer = ByteBuffer()
        ListingEntry.row(self).encode(into: &buffer)
        return buffer.withUnsafeReadableBytes { [UInt8]($0) }[...]
    }
}
