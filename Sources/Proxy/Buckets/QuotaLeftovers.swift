import NIOCore
import Ring
import StorageWire
import Synchronization

/// Takes out of a listing's sums what the store keeps for itself: parts that wait for the sweeper, the copies of a
/// move, uploads' manifests and queued records. Users can neither list nor delete those, so no quota counts them.
/// `Quota.checkBacklog` limits the parts.
///
/// This costs more than reading the sums, so it is done only before a quota would refuse a write. Whatever cannot be
/// measured counts in full.
final class QuotaLeftovers: Sendable {
    /// By storage policy.
    struct AccountBytes {
        var uncounted: [UInt8: Int64] = [:]
        /// A part of those.
        var unusedParts: [UInt8: Int64] = [:]
    }

    private static let timeout = TimeAmount.seconds(2)
    /// Replicas disagree for a moment after each write.
    private static let (attempts, pause) = (3, TimeAmount.milliseconds(20))
    /// Of an account's first `ListTable.maximumLimit` buckets, the largest ones are measured.
    private static let maxBuckets = 1_000
    /// An account is measured once a second, and for at most a tenth of the time.
    private static let (minLifetime, restFactor): (TimeAmount, Int64) = (.seconds(1), 9)

    private let accounts = Mutex(ExpiringEntries<AccountBytes>(capacity: 4_000))
    private let lookups = SharedLookups()

    /// The bytes that count for a bucket, and those of its unused parts.
    ///
    /// - Parameter recent: the bytes of uploads that a replica may lack.
    static func counted(in bucket: TableTarget, _ state: TableState, recent: Int64 = 0, _ loop: ProxyLoop) async
        -> (bytes: Int64, unusedParts: Int64)
    {
        guard loop.usage.isAvailable else { return (state.bytes, 0) }
        var counted: (bytes: Int64, unusedParts: Int64) = (state.bytes, 0)
        for attempt in 1...attempts {
            guard let found = try? await loop.usage.measure(bucket, state: state, timeout: timeout) else { break }
            counted.unusedParts = found.unusedPartBytes
            guard found.space.isApproximate else { return (min(state.bytes, found.visibleBytes), counted.unusedParts) }
            counted.bytes = min(state.bytes, Quota.total([(found.visibleBytes, 0), (recent, 0)]).bytes)
            if found.hasBase || attempt == attempts { break }
            await loop.sleep(pause)
        }
        return counted
    }

    /// The bytes in an account's sums that do not count. Requests share the result for a while.
    func uncounted(in account: TableTarget, _ loop: ProxyLoop) async -> AccountBytes {
        func known() -> AccountBytes? { accounts.withLock { $0.value(for: account.hash, at: loop.eventLoop.now) } }
        if let bytes = known() { return bytes }
        let lookup = await lookups.leadOrAwait(account.hash, on: loop)
        defer { lookups.end(lookup) }
        if let bytes = known() { return bytes }
        let began = loop.eventLoop.now
        let bytes = await Self.measure(account, loop)
        let now = loop.eventLoop.now
        let lifetime = max(Self.minLifetime, .nanoseconds((now - began).nanoseconds * Self.restFactor))
        accounts.withLock { $0.insert(bytes, for: account.hash, at: now, until: now + lifetime) }
        return bytes
    }

    static func measure(_ account: TableTarget, _ loop: ProxyLoop) async -> AccountBytes {
        guard loop.usage.isAvailable,
            let page = try? await loop.replicas.page(account, after: [], limit: ListTable.maximumLimit)
        else { return AccountBytes() }
        let rows = Array(page.rows.filter { $0.bytes > 0 }.sorted { $0.bytes > $1.bytes }.prefix(maxBuckets))
        let results = await loop.usage.measure(rows.map(\.name), of: account.account, timeout: timeout)
        var bytes = AccountBytes()
        for (row, result) in zip(rows, results) {
            guard case .success(let found)? = result else { continue }
            bytes.uncounted[row.policy, default: 0] &+= max(0, row.bytes - found.visibleBytes)
            bytes.unusedParts[row.policy, default: 0] &+= found.unusedPartBytes
        }
        return bytes
    }
}
