internal import Ring
internal import Synchronization

/// Evictions leave an entry in the index, so that no older record of the object counts again. When such records are gone the entry can go too.
extension DeviceLog {
    private static let page = 4096

    /// Forgets the evictions of objects and rows of which the log has no older record. When too many others wait, says from which segments on the log is
    /// rewritten for them. A walk over the index, unless the `EvictionLedger` rules both out; blocks.
    ///
    /// - Parameter betweenPages: may compact, which never adds a record older than an eviction that is due.
    /// - Returns: how many were forgotten.
    @discardableResult
    package func forgetEvictions(betweenPages: () -> Void = {}) throws(DeviceLogError) -> Int {
        guard let oldest = try segmentSizes().keys.min() else { return 0 }
        guard catalog.memory.withLock({ $0.evictions.beginWalk(oldestSegment: oldest) }) else { return 0 }
        var walk = EvictionWalk(oldest: oldest, backlog: configuration.evictionBacklog)
        var forgotten = 0
        var start: ObjectKey? = ObjectKey(policy: 0, hash: PathHash(high: 0, low: 0))
        while let first = start {
            var found: [(key: ObjectKey, timestamp: UInt64)] = []
            start = nil
            betweenPages()
            let end = walk.entries + Self.page
            // In pages, since nothing may be written while the index is read.
            try catalog.index.scanObjects(from: first) { key, entry in
                guard walk.entries < end else {
                    start = key
                    return false
                }
                if walk.visit(entry) { found.append((key, entry.timestamp)) }
                return true
            }
            for outcome in perform(found.map { .forget($0.key, timestamp: $0.timestamp, before: oldest) }) {
                if case .stored = outcome { forgotten += 1 }
            }
        }
        forgotten += try forgetEvictedRows(&walk, betweenPages)
        state.withLock { $0.rewrite.before = walk.rewriteBefore }
        catalog.memory.withLock { walk.end(forgotten: forgotten, in: &$0.evictions) }
        return forgotten
    }

    private func forgetEvictedRows(_ walk: inout EvictionWalk, _ betweenPages: () -> Void) throws(DeviceLogError) -> Int {
        walk.note(rows: statistics().rows)
        var forgotten = 0
        var start: RowKey?
        repeat {
            var found: [(key: RowKey, timestamp: UInt64)] = []
            let first = start
            start = nil
            betweenPages()
            try catalog.index.scanEvictedRows(from: first) { key, row in
                guard found.count < Self.page else {
                    start = key
                    return false
                }
                if walk.visitEviction(firstIn: UInt32(clamping: row.count)) { found.append((key, row.timestamp)) }
                return true
            }
            let outcomes = perform(found.map { .forgetRow($0.key, timestamp: $0.timestamp, before: walk.oldest) })
            for case .stored in outcomes { forgotten += 1 }
        } while start != nil
        return forgotten
    }
}

/// The rewriting of old segments for which too many evictions wait.
struct EvictionRewrite {
    /// Segments before it are emptied whether they have garbage or not.
    var before: UInt32 = 0
    private var isItsTurn = false

    /// The oldest of those takes turns with the segment that has the most garbage, of which a busy disk always has one.
    mutating func choose(_ oldest: UInt32?, or mostGarbage: UInt32?, isNearlyFull: Bool) -> UInt32? {
        defer { isItsTurn.toggle() }
        return isItsTurn && !isNearlyFull ? oldest ?? mostGarbage : mostGarbage ?? oldest
    }
}

/// What a walk over the index finds of evictions. Pure.
struct EvictionWalk {
    /// As `Configuration.evictionBacklog`, as a share of all entries: one in so many.
    private static let backlogShare = 4

    /// The oldest segment of the log.
    let oldest: UInt32
    private let backlog: Int
    private(set) var entries = 0
    private var forgettable = 0
    /// Evictions that older segments hold back, and the segment before which all would have to go.
    private var waiting = EvictionTally()
    private var lastWaiting: UInt32 = 0

    /// - Parameter backlog: `Configuration.evictionBacklog`.
    init(oldest: UInt32, backlog: Int) {
        self.oldest = oldest
        self.backlog = backlog
    }

    /// The segment before which the log is to be rewritten; 0 unless too many evictions wait.
    var rewriteBefore: UInt32 { waiting.count > backlogLimit ? lastWaiting : 0 }

    private var backlogLimit: Int { max(backlog, entries / Self.backlogShare) }

    /// Records what still waits. A walk that could not forget all that was due is not recorded, and so is repeated.
    func end(forgotten: Int, in ledger: inout EvictionLedger) {
        if forgotten == forgettable { ledger.endWalk(leaving: waiting, backlogLimit: backlogLimit) }
    }

    /// Whether the entry can be forgotten.
    mutating func visit(_ entry: ObjectEntry) -> Bool {
        entries += 1
        return entry.kind == .evicted && visitEviction(firstIn: entry.data.segment)
    }

    /// Rows that are there; they are not visited one by one.
    mutating func note(rows: Int64) { entries += Int(rows) }

    /// Whether an eviction that was first written to this segment can be forgotten.
    mutating func visitEviction(firstIn segment: UInt32) -> Bool {
        // Records as old as the eviction itself may be in the same segment.
        if segment < oldest {
            forgettable += 1
            return true
        }
        waiting.add(firstIn: segment)
        lastWaiting = max(lastWaiting, segment + 1)
        return false
    }
}
