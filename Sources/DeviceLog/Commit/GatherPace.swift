/// Under load, lets more writes arrive before the next sync: a sync costs the processor and the disk as much for one
/// record as for a hundred, and wakes as many threads. A client that writes alone never waits. No I/O.
struct GatherPace {
    /// A batch is given at most the time of so many syncs. A sync that is quick is cheap too, so waiting saves little.
    private static let syncsPerBatch = 10

    private let configuration: Configuration
    /// A moving average, in nanoseconds.
    private var syncTime: Int?

    init(_ configuration: Configuration) { self.configuration = configuration }

    /// The microseconds to wait before the next batch.
    ///
    /// - Parameters:
    ///   - lastBatch: the clients' writes in the last batch that had any.
    ///   - lastSync: in nanoseconds.
    mutating func pause(lastBatch: Int, lastSync: UInt64, queued: @autoclosure () -> Int) -> Int {
        guard lastBatch >= configuration.gatherAbove, queued() < lastBatch * 4 else { return 0 }
        let sync = Int(clamping: lastSync)
        let average = syncTime.map { $0 + (sync - $0) / 8 } ?? sync
        syncTime = average
        // Writes have also gathered during the last sync, so a slow disk needs no pause.
        return max(0, min(configuration.gatherMicroseconds, Self.syncsPerBatch * average / 1000) - sync / 1000)
    }
}
