/// Decides how much processor time background work gets, by the delays that clients see, and spaces its steps.
///
/// The share halves after each period in which clients have queued, down to a floor, and grows after every other.
/// No I/O. Times are nanoseconds, and shares are cores.
struct ShareSteering {
    /// Samples of one kind of queueing delay.
    struct Delays {
        var count = 0
        var late = 0

        mutating func add(isLate: Bool) {
            count += 1
            if isLate { late += 1 }
        }

        /// Whether their 99th percentile is late.
        var isQueueing: Bool { late * 100 > count }

        static func += (sum: inout Delays, other: Delays) {
            sum.count += other.count
            sum.late += other.late
        }
    }

    /// What has been seen of clients.
    struct Report {
        var requests = 0
        /// The processor time of their event loops.
        var loopTime: UInt64 = 0
        /// Judged apart, since many samples of one kind would hide the other.
        var loops = Delays()
        var disks = Delays()
    }

    private static let growth = 1.25
    /// Unused time that a step may draw on, so that occasional work never rests.
    private static let credit: UInt64 = 10_000_000
    /// For so long after the last rest has ended, background work counts as running.
    private static let linger: UInt64 = 250_000_000
    /// Devices report every second that they are out of sync.
    private static let outOfSyncLinger: UInt64 = 3_000_000_000

    private let cores: Double
    private let limits: ProcessorShare.Limits
    private var share: Double
    private var hasClients = false
    /// When all steps so far are paid for.
    private var paidUntil: UInt64 = 0
    private var outOfSyncUntil: UInt64 = 0
    private var periodStart: UInt64 = 0
    private var seen = Report()
    private var used: UInt64 = 0
    private var usedInLastPeriod: UInt64 = 0
    /// Whether reports are wanted. Clients are watched only while background work runs.
    private(set) var isWatching = false

    init(cores: Int, limits: ProcessorShare.Limits = ProcessorShare.Limits()) {
        self.cores = Double(cores)
        self.limits = limits
        share = Double(cores)
    }

    /// The cores that background work may use.
    var limit: Double { hasClients ? share : cores }

    /// The same as a part of all cores.
    var portion: Double { limit / cores }

    /// Whether background work has lately done enough to delay anybody.
    var isWorking: Bool { isWatching && max(used, usedInLastPeriod) >= limits.quietTime }

    mutating func add(_ report: Report, now: UInt64) {
        guard isWatching else { return }
        seen.requests += report.requests
        seen.loopTime += report.loopTime
        seen.loops += report.loops
        seen.disks += report.disks
        advance(to: now)
        isWatching = now < paidUntil + Self.linger
    }

    mutating func noteDeviceOutOfSync(now: UInt64) { outOfSyncUntil = now + Self.outOfSyncLinger }

    func hasDeviceOutOfSync(now: UInt64) -> Bool { now < outOfSyncUntil }

    /// Charges a step that has ended, and returns how long its thread has to rest. Threads take turns in this order.
    ///
    /// - Parameter maximumRest: a step leaves no more debt than its own thread waits off, so it cannot starve others.
    mutating func charge(_ time: UInt64, maximumRest: UInt64, now: UInt64) -> UInt64 {
        if !isWatching {
            // Nothing is known of the time in between, so the last verdict holds for one period.
            (isWatching, periodStart, seen, used, usedInLastPeriod) = (true, now, Report(), 0, 0)
        }
        used += time
        advance(to: now)
        guard limit < cores else {
            paidUntil = now
            return 0
        }
        let start = max(paidUntil, now - min(now, Self.credit))
        paidUntil = min(start + UInt64(Double(time) / share), max(start, now + maximumRest))
        return min(paidUntil - min(paidUntil, now), maximumRest)
    }

    private mutating func advance(to now: UInt64) {
        guard now >= periodStart + limits.period else { return }
        let elapsed = Double(now - periodStart)
        hasClients = Double(seen.requests) * 1e9 / elapsed >= limits.busyRequestsPerSecond
        let isQueueing = hasClients && (seen.loops.isQueueing || seen.disks.isQueueing)
        // Halving a share that is not used up would change nothing.
        var wanted = isQueueing ? min(share, Double(used) / elapsed) / 2 : share * Self.growth
        // A quiet period says nothing about what clients can bear.
        if hasClients, used < limits.quietTime { wanted = share }
        let floor = max(
            cores * (hasDeviceOutOfSync(now: now) ? limits.floorOutOfSync : limits.floor),
            Double(seen.loopTime) / elapsed * limits.floorOfClientTime)
        share = min(max(wanted, floor), cores)
        (periodStart, seen, usedInLastPeriod, used) = (now, Report(), used, 0)
    }
}
