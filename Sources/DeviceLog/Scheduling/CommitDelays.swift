/// Judges how long clients' writes wait for one disk, from their arrival to the end of their sync.
///
/// Disks differ a hundredfold, so a delay is late by comparison with this disk's own. No I/O; times are nanoseconds.
struct CommitDelays {
    /// Follows a quantile of a series in constant space: it steps up and down in the ratio that the quantile has.
    private struct Quantile {
        let rank: Double
        private(set) var value = 0.0

        private static let step = 0.1

        init(_ rank: Double) { self.rank = rank }

        mutating func add(_ sample: Double) {
            guard value > 0 else { return value = sample }
            value *= sample > value ? 1 + Self.step * rank : 1 - Self.step * (1 - rank)
        }
    }

    /// Samples are reported together, since all devices report under one lock.
    private static let reportInterval: UInt64 = 20_000_000
    /// A late delay exceeds these multiples of the median, and of the 99th percentile without background work.
    private static let medianFactor = 3.0
    private static let tailFactor = 1.5

    private let lateDelay: Double
    private var median = Quantile(0.5)
    private var quietTail = Quantile(0.99)
    private var unreported = ShareSteering.Delays()
    private var lastReport: UInt64 = 0

    /// - Parameter lateDelay: no shorter delay is late.
    init(lateDelay: UInt64) { self.lateDelay = Double(lateDelay) }

    /// Adds the longest wait of one batch. Returns the samples that are due to be reported.
    mutating func add(_ delay: UInt64, besideBackgroundWork: Bool, now: UInt64) -> ShareSteering.Delays? {
        let delay = Double(delay)
        median.add(delay)
        guard besideBackgroundWork else {
            quietTail.add(delay)
            return nil
        }
        let threshold = max(lateDelay, Self.medianFactor * median.value, Self.tailFactor * quietTail.value)
        unreported.add(isLate: delay > threshold)
        guard now >= lastReport + Self.reportInterval else { return nil }
        defer { (unreported, lastReport) = (ShareSteering.Delays(), now) }
        return unreported
    }
}

/// Reports a commit thread's `CommitDelays` to the budget.
struct CommitWatch {
    private let processor: ProcessorShare
    private let queue: WriteQueue
    private let scheduler: DiskScheduler
    private var delays: CommitDelays

    init(_ processor: ProcessorShare, _ queue: WriteQueue, _ scheduler: DiskScheduler) {
        self.processor = processor
        self.queue = queue
        self.scheduler = scheduler
        delays = CommitDelays(lateDelay: processor.limits.lateDelay)
    }

    /// On a hard disk every other operation makes a write late, and `DiskShares` gives repairs their part on purpose.
    mutating func noteCommit() {
        guard !scheduler.isRotational, let arrival = queue.takeArrival() else { return }
        let now = Monotonic.nanoseconds()
        guard let samples = delays.add(now - arrival, besideBackgroundWork: processor.isWorking, now: now) else {
            return
        }
        processor.add(ShareSteering.Report(disks: samples))
    }
}
