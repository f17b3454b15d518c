/// Token buckets that several nodes share. No I/O; all times are nanoseconds on the node's monotonic clock.
///
/// A bucket is the time until which it is spent. Work costs the time that it takes at the limit's rate, so the ledger
/// knows no rates. Each node reports its costs to one coordinator, and adopts the coordinator's backlog.
package struct RateLedger: Sendable {
    /// An amount of time in one bucket: a cost, or a backlog.
    package struct Entry: Codable, Equatable, Sendable {
        let key: Int
        let nanoseconds: Int

        package init(key: Int, nanoseconds: Int) {
            self.key = key
            self.nanoseconds = nanoseconds
        }
    }

    private var spentUntil: [Int: Int] = [:]
    private var unreported: [Int: Int] = [:]

    /// What an idle client can spend at once.
    static let burst = 1_000_000_000
    /// Debt beyond this is forgiven.
    package static let maxBacklog = 300_000_000_000
    static let maxBuckets = 1 << 16
    /// A report has the buckets with the highest costs. The others are counted on this node alone.
    static let maxReported = 1000

    package init() {}

    package var hasUnreported: Bool { !unreported.isEmpty }

    /// Charges all buckets and returns how long the work has to wait.
    package mutating func charge(_ costs: [Entry], now: Int) -> Int {
        let wait = wait(for: costs, now: now)
        for cost in costs where cost.nanoseconds > 0 {
            store(backlog(after: cost, now: now), of: cost.key, now: now)
            guard unreported.count < Self.maxBuckets || unreported[cost.key] != nil else { continue }
            unreported[cost.key] = Self.clamped(unreported[cost.key, default: 0] + Self.clamped(cost.nanoseconds))
        }
        return wait
    }

    /// What `charge` would return.
    package func wait(for costs: [Entry], now: Int) -> Int { costs.reduce(0) { max($0, backlog(after: $1, now: now)) } }

    /// Returns the costs since the last report.
    package mutating func takeReport() -> [Entry] {
        defer { unreported = [:] }
        return unreported.sorted { $0.value > $1.value }.prefix(Self.maxReported).map {
            Entry(key: $0.key, nanoseconds: $0.value)
        }
    }

    /// On the coordinator: adds another node's costs, and returns the backlogs of their buckets.
    package mutating func receive(report: [Entry], now: Int) -> [Entry] {
        report.prefix(Self.maxReported).map { cost in
            let backlog = backlog(after: cost, now: now)
            store(backlog, of: cost.key, now: now)
            return Entry(key: cost.key, nanoseconds: backlog)
        }
    }

    /// Adopts the coordinator's response. A backlog never shrinks by it, since a new coordinator knows less.
    package mutating func receive(backlogs: [Entry], now: Int) {
        for entry in backlogs {
            let shared = Self.clamped(Self.clamped(entry.nanoseconds) + unreported[entry.key, default: 0])
            store(max(shared, backlog(of: entry.key, now: now)), of: entry.key, now: now)
        }
    }

    /// Negative while the bucket has tokens left.
    private func backlog(of key: Int, now: Int) -> Int { spentUntil[key].map { Self.clamped($0 - now) } ?? -Self.burst }

    private func backlog(after cost: Entry, now: Int) -> Int {
        Self.clamped(backlog(of: cost.key, now: now) + Self.clamped(cost.nanoseconds))
    }

    private mutating func store(_ backlog: Int, of key: Int, now: Int) {
        if spentUntil.count >= Self.maxBuckets {
            spentUntil = spentUntil.filter { $0.value > now }
            if spentUntil.count > Self.maxBuckets / 2 { spentUntil = [:] }
        }
        spentUntil[key] = now + backlog
    }

    private static func clamped(_ time: Int) -> Int { min(max(time, -burst), maxBacklog) }
}
