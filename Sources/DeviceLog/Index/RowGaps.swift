/// A range of names without a live row. It excludes both of its ends.
struct RowGap: Equatable {
    var lower: [UInt8]
    var upper: [UInt8]

    func contains(_ name: [UInt8]) -> Bool { precedes(lower, name) && precedes(name, upper) }

    func overlaps(_ other: RowGap) -> Bool { precedes(lower, other.upper) && precedes(other.lower, upper) }
}

private func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
    left.withUnsafeBytes { left in right.withUnsafeBytes { compare(left, $0) < 0 } }
}

/// The long runs of deleted rows that scans have crossed, so that later scans jump over them.
///
/// Deleted rows lie among live ones until a flush, and as removal markers until a full merge. This is only a cache:
/// a gap that is dropped costs one slow scan. Not synchronized; `Catalog` holds it under the lock that publishes rows.
struct RowGaps {
    /// Collects the rows that are written during a scan, which the scan may have missed.
    final class Watch: @unchecked Sendable {
        // Unchecked: `written` is only used through `RowGaps`.
        fileprivate let table: TableKey
        /// `nil` after more than `maxWrittenNames`.
        fileprivate var written: [[UInt8]]? = []
        /// The table's gaps when the scan began.
        let known: [RowGap]

        fileprivate init(_ table: TableKey, known: [RowGap]) { (self.table, self.known) = (table, known) }
    }

    static let maxTables = 64
    static let maxGapsPerTable = 16
    private static let maxWrittenNames = 4096

    private var gaps: [TableKey: [RowGap]] = [:]
    /// The keys of `gaps`, the least recently extended first.
    private var tables: [TableKey] = []
    private var watches: [Watch] = []

    mutating func beginScan(of table: TableKey) -> Watch {
        let watch = Watch(table, known: gaps[table] ?? [])
        watches.append(watch)
        return watch
    }

    /// Keeps what is left of the gaps that a scan found, after the writes that were committed meanwhile.
    mutating func endScan(_ watch: Watch, found: [RowGap]) {
        watches.removeAll { $0 === watch }
        guard !found.isEmpty, let written = watch.written else { return }
        var found = found
        for name in written { Self.split(&found, at: name) }
        var kept = gaps[watch.table] ?? []
        for var gap in found {
            while let index = kept.firstIndex(where: gap.overlaps) {
                let other = kept.remove(at: index)
                if precedes(other.lower, gap.lower) { gap.lower = other.lower }
                if precedes(gap.upper, other.upper) { gap.upper = other.upper }
            }
            kept.append(gap)
        }
        gaps[watch.table] = kept.suffix(Self.maxGapsPerTable)
        tables.removeAll { $0 == watch.table }
        tables.append(watch.table)
        if tables.count > Self.maxTables { gaps[tables.removeFirst()] = nil }
    }

    /// To be called for every live row that becomes visible.
    mutating func noteLive(_ key: RowKey) {
        for watch in watches where watch.table == key.table {
            watch.written?.append(key.name)
            if watch.written?.count ?? 0 > Self.maxWrittenNames { watch.written = nil }
        }
        guard !gaps.isEmpty, let index = gaps.index(forKey: key.table) else { return }
        Self.split(&gaps.values[index], at: key.name)
    }

    /// - Parameter gaps: none overlaps another.
    private static func split(_ gaps: inout [RowGap], at name: [UInt8]) {
        guard let index = gaps.firstIndex(where: { $0.contains(name) }) else { return }
        let gap = gaps.remove(at: index)
        gaps += [RowGap(lower: gap.lower, upper: name), RowGap(lower: name, upper: gap.upper)]
        if gaps.count > maxGapsPerTable { gaps.removeFirst() }
    }
}

/// Follows one scan of live rows: tells it where to jump, and finds new gaps.
struct GapFinder {
    /// A shorter run of deleted rows is not worth remembering.
    static let minSkippedRows = 128

    private let known: [RowGap]
    private let reverse: Bool
    /// The first and the last name that the scan has passed since its last live row.
    private var passed: (first: [UInt8], last: [UInt8])?
    private var skippedRows = 0
    private(set) var found: [RowGap] = []

    init(known: [RowGap], reverse: Bool) { (self.known, self.reverse) = (known, reverse) }

    /// The scan has stepped over `count` deleted rows, the last of them `name`. Returns where it may go on.
    mutating func skip(_ count: Int, through name: [UInt8]) -> ScanStep {
        skippedRows += count
        let gap = known.first { $0.contains(name) }
        let target = reverse ? gap?.lower : gap?.upper
        passed = (passed?.first ?? name, target ?? name)
        return target.map { .seek(to: $0) } ?? .next
    }

    /// The scan has met a live row, or has ended.
    mutating func endRun() {
        guard skippedRows > 0, let (first, last) = passed else { return }
        if skippedRows >= Self.minSkippedRows, found.count < RowGaps.maxGapsPerTable {
            found.append(reverse ? RowGap(lower: last, upper: first) : RowGap(lower: first, upper: last))
        }
        (passed, skippedRows) = (nil, 0)
    }
}
