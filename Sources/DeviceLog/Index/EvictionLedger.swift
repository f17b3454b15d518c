/// Some evictions: how many, and the oldest segment that any of them was first written to.
struct EvictionTally {
    private(set) var count = 0
    private(set) var firstSegment = UInt32.max

    mutating func add(firstIn segment: UInt32) {
        count += 1
        firstSegment = min(firstSegment, segment)
    }

    mutating func add(_ other: EvictionTally) {
        count += other.count
        firstSegment = min(firstSegment, other.firstSegment)
    }
}

/// Tells whether a walk for evictions could achieve anything, from the last walk and the flushes since. No I/O.
struct EvictionLedger {
    /// So many walks in a row are skipped at most, which makes one a day.
    static let maxSkips = 23

    /// Includes all that the index has. One that compaction has moved counts again, which only brings a walk forward.
    private var waiting = EvictionTally()
    /// How many may wait before the log is rewritten for them; `nil` unless the last walk was complete.
    private var backlogLimit: Int?
    private var skips = 0

    mutating func note(flushed evictions: EvictionTally) { waiting.add(evictions) }

    /// Returns whether a walk is needed. If so, `endWalk` is expected, or else the next one is needed too.
    mutating func beginWalk(oldestSegment: UInt32) -> Bool {
        if let backlogLimit, waiting.count <= backlogLimit, waiting.firstSegment >= oldestSegment, skips < Self.maxSkips
        {
            skips += 1
            return false
        }
        self = EvictionLedger()
        return true
    }

    mutating func endWalk(leaving left: EvictionTally, backlogLimit: Int) {
        waiting.add(left)
        self.backlogLimit = backlogLimit
    }
}
