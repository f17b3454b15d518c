import NIOCore
import Ring
import Synchronization

/// The usage of busy buckets and accounts, as this proxy has last read it.
///
/// For half a second, the proxy may spend a sixteenth of the room that it saw without reading again. An upload that
/// this does not cover reads the replicas. One of unknown length may grow to all of that room.
final class QuotaLeases: Sendable {
    private struct Lease {
        var state: TableState
        let renewal: NIODeadline
        /// How often the table was read since the last time without a lease.
        var reads: Int
        /// Counts an upload once for each of its checks.
        var spent: Quota.Usage = (0, 0)
        var isRenewing = false
    }

    private static let lifetime = TimeAmount.milliseconds(500)
    /// One upload reads the table after this time, while the others go on.
    private static let renewalTime = TimeAmount.milliseconds(250)
    /// A lease is used only after so many reads, so that occasional uploads always see the current usage.
    static let minReads = 8
    private static let shares: UInt64 = 16
    private static let maxLeases = 4_000

    private let leases = Mutex(ExpiringEntries<Lease>(capacity: QuotaLeases.maxLeases))

    /// Whether `spent` is within a lease's share of the room under a quota.
    static func covers(_ spent: Quota.Usage, of quota: Quota, used: Quota.Usage) -> Bool {
        func fits(_ spent: Int64, _ limit: UInt64?, _ used: Int64) -> Bool {
            guard let limit else { return true }
            return UInt64(clamping: spent) < (limit - min(limit, UInt64(clamping: used))) / shares
        }
        return fits(spent.bytes, quota.bytes, used.bytes) && fits(spent.count, quota.count, used.count)
    }

    /// Charges an upload to a table's lease, and returns the state that was read for it. `nil`: read the table.
    ///
    /// - Parameter isCovered: is given that state, and what would be spent including this upload.
    func spend(_ size: UInt64, in table: PathHash, now: NIODeadline, if isCovered: (TableState, Quota.Usage) -> Bool)
        -> TableState?
    {
        leases.withLock { leases in
            guard var lease = leases.value(for: table, at: now), lease.reads >= Self.minReads else { return nil }
            let renews = now >= lease.renewal && !lease.isRenewing
            let spent = Quota.total([lease.spent, (Int64(clamping: size), 1)])
            guard renews || isCovered(lease.state, spent) else { return nil }
            if renews { lease.isRenewing = true } else { lease.spent = spent }
            leases.update(lease, for: table)
            return renews ? nil : lease.state
        }
    }

    /// Keeps what was read from a table's replicas.
    func note(_ state: TableState, of table: PathHash, askedAt time: NIODeadline) {
        leases.withLock { leases in
            let old = leases.value(for: table, at: time)
            let reads = (old?.reads ?? 0) + 1
            if var lease = old, time < lease.renewal {
                (lease.state, lease.reads) = (state, reads)
                return leases.update(lease, for: table)
            }
            let lease = Lease(state: state, renewal: time + Self.renewalTime, reads: reads)
            leases.insert(lease, for: table, at: time, until: time + Self.lifetime)
        }
    }
}
