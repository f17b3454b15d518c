import NIOCore
import Ring
import StorageWire

/// Divides the pages of several replicas into confirmed entries and disputed ranges of names. A value without I/O.
///
/// A row is confirmed if a majority lists it: every acknowledged write or deletion is on one of those replicas, so the
/// newest of their rows is at least as new. A subdirectory is confirmed if a majority gives the same row as evidence.
/// That they all list it is not enough, because each may have missed the deletion of another row.
struct PageComparison {
    enum Piece {
        /// An encoded entry.
        case confirmed(ArraySlice<UInt8>)
        /// An index into `disputes`.
        case disputed(Int)
    }

    /// One subdirectory or a run of rows, which only the deleted rows can decide.
    struct Dispute {
        var names: KeyRange
        /// The entries that the replicas have listed in it.
        var count = 1
        let isSubdirectory: Bool
    }

    private struct Cursor {
        let table: Int
        let bytes: [UInt8]
        let spans: [ListingSpan]
        let isPartial: Bool
        var next = 0

        var isAtEnd: Bool { next == spans.count }
        var name: ArraySlice<UInt8> { bytes[spans[next].name] }
        var evidence: ArraySlice<UInt8> { bytes[spans[next].evidence] }
        var value: ArraySlice<UInt8> { bytes[spans[next].value] }
        var entry: ArraySlice<UInt8> { bytes[spans[next].bytes] }
        var timestamp: Timestamp? { spans[next].timestamp }
    }

    /// In the order of the listing.
    private(set) var pieces: [Piece] = []
    private(set) var disputes: [Dispute] = []
    /// Where the next pages begin; `nil` if no replica has more.
    private(set) var marker: [UInt8]?

    private let isReversed: Bool
    private let marksDisputes: Bool
    private var cursors: [Cursor] = []
    /// By table, how many replicas confirm an entry: a majority, or all that have replied if those are fewer.
    private let quorums: [Int]
    /// The index in `pieces` of the last disputed run of rows, unless a subdirectory has followed.
    private var lastRun: Int?

    /// Disputed rows with no more confirmed ones between them are resolved together.
    private static let maxGap = 8

    /// Compares up to `limit` entries. `nil` if a page cannot be read.
    ///
    /// - Parameter replicas: how many each table has.
    init?(_ pages: [ReplicaPages.Page], replicas: [Int], _ query: ListTable, limit: Int) {
        isReversed = query.reverse
        marksDisputes = query.marksDisputes
        quorums = replicas.indices.map { table in
            min(Quorum(replicas: replicas[table]).majority, pages.count { $0.table == table })
        }
        for page in pages {
            let bytes = page.listing.entries.withUnsafeReadableBytes { [UInt8]($0) }
            guard let spans = bytes.withUnsafeBytes(ListingSpan.all(in:)), spans.count == page.listing.count else {
                return nil
            }
            cursors.append(Cursor(table: page.table, bytes: bytes, spans: spans, isPartial: page.isPartial))
        }
        var holders: [Int] = []
        var last: (name: ArraySlice<UInt8>, isSubdirectory: Bool)?
        var compared = 0
        // After the end of a partial page, nothing is known of that replica.
        while compared < limit, !cursors.contains(where: { $0.isPartial && $0.isAtEnd }) {
            findFirst(&holders)
            guard let first = holders.first else { return }
            last = (cursors[first].name, cursors[first].timestamp == nil)
            if cursors[first].timestamp == nil { addSubdirectory(holders) } else { addRow(holders) }
            for holder in holders { cursors[holder].next += 1 }
            compared += 1
        }
        marker = last.map { $0.isSubdirectory ? query.marker(past: Array($0.name)) : Array($0.name) }
    }

    /// Finds the cursors that are at the first name.
    private func findFirst(_ holders: inout [Int]) {
        holders.removeAll(keepingCapacity: true)
        for index in cursors.indices where !cursors[index].isAtEnd {
            let order = holders.first.map { cursors[index].name.order(to: cursors[$0].name, reversed: isReversed) } ?? 0
            if order < 0 { holders.removeAll(keepingCapacity: true) }
            if order <= 0 { holders.append(index) }
        }
    }

    private func isQuorum(_ holders: [Int], where agrees: (Int) -> Bool = { _ in true }) -> Bool {
        quorums.indices.allSatisfy { table in
            holders.count { cursors[$0].table == table && agrees($0) } >= quorums[table]
        }
    }

    private mutating func addRow(_ holders: [Int]) {
        if isQuorum(holders) {
            var newest = holders[0]
            for holder in holders where cursors[holder].timestamp ?? .never > cursors[newest].timestamp ?? .never {
                newest = holder
            }
            if !marksDisputes || isQuorum(holders, where: { cursors[$0].timestamp == cursors[newest].timestamp }) {
                return pieces.append(.confirmed(cursors[newest].entry))
            }
        }
        let name = Array(cursors[holders[0]].name)
        guard let run = lastRun, pieces.count - 1 - run <= Self.maxGap else {
            lastRun = pieces.count
            return add(Dispute(names: KeyRange(after: name.predecessor, through: name), isSubdirectory: false))
        }
        let index = disputes.count - 1
        disputes[index].count += pieces.count - run
        if isReversed { disputes[index].names.after = name.predecessor } else { disputes[index].names.through = name }
        pieces.removeSubrange((run + 1)...)
    }

    private mutating func addSubdirectory(_ holders: [Int]) {
        lastRun = nil
        var evidence = cursors[holders[0]].evidence
        for holder in holders {
            let own = cursors[holder].evidence
            if isQuorum(holders, where: { cursors[$0].evidence == own && cursors[$0].value == cursors[holder].value }) {
                return pieces.append(.confirmed(cursors[holder].entry))
            }
            if own.order(to: evidence, reversed: isReversed) < 0 { evidence = own }
        }
        // No replica has a live row before the earliest evidence.
        let name = Array(cursors[holders[0]].name)
        let row = name + evidence
        let names =
            isReversed
            ? KeyRange(after: name.predecessor, through: row) : KeyRange(after: row.predecessor, through: name + [255])
        add(Dispute(names: names, isSubdirectory: true))
    }

    private mutating func add(_ dispute: Dispute) {
        pieces.append(.disputed(disputes.count))
        disputes.append(dispute)
    }
}

extension ArraySlice<UInt8> {
    /// Negative if this name comes before the other in a listing, and 0 if they are equal.
    func order(to other: ArraySlice<UInt8>, reversed: Bool) -> Int {
        let order = withUnsafeBytes { left in
            other.withUnsafeBytes { right in
                for index in 0..<Swift.min(left.count, right.count) where left[index] != right[index] {
                    return Int(left[index]) - Int(right[index])
                }
                return left.count - right.count
            }
        }
        return reversed ? -order : order
    }
}
