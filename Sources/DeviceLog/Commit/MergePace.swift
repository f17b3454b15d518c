/// Spreads merges over the time that they have: at once they would take the processor and the disk from clients for seconds, on all devices
/// together since those fill alike.
struct MergePace {
    /// Pieces between two flushes. An entry is moved once for each power of eight that the index grows by; these are enough for four times
    /// as many as a flush has.
    private static let piecesPerFlush: UInt64 = 32
    /// Milliseconds: where little is written, merges end all the same.
    private static let longestRest = 25

    private var lastFlush: UInt64?
    /// Nanoseconds between the last two flushes.
    private var interval = UInt64.max

    /// - Parameter now: nanoseconds of a clock that only goes forward.
    mutating func noteFlush(now: UInt64) {
        if let lastFlush { interval = now - lastFlush }
        lastFlush = now
    }

    /// Milliseconds until the next piece. One flush may follow another at once, for a reason of its own: from then on the time since counts.
    func rest(now: UInt64) -> Int { Int(min(UInt64(Self.longestRest), slack(now: now) / 1_000_000)) }

    /// The same after a piece, which is charged to the budget. That may prolong the rest while twice the needed pieces fit between two flushes.
    func rest(now: UInt64, charging processor: ProcessorShare?) -> Int {
        let owed = processor.map { $0.charge(maximumRest: min(slack(now: now) / 2, $0.limits.maximumRest)) } ?? 0
        return max(rest(now: now), Int(owed / 1_000_000))
    }

    /// The nanoseconds that one piece has.
    private func slack(now: UInt64) -> UInt64 { max(interval, now - (lastFlush ?? now)) / Self.piecesPerFlush }
}
