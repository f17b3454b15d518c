import NIOCore
import StorageWire

/// The keys of one shard, or of a whole bucket, that this node sends to a destination. Bound to its event loop.
final class ReplicationShare {
    let lease: ReplicationLease
    private(set) var failedKeys = FailedKeys()
    /// Whether the backlog may have entries for these keys.
    var hasWork = false
    /// Until then more entries are expected, so the lease is kept.
    var activeUntil = NIODeadline.distantPast
    /// Whether the worker's current pass has found the shard on this node.
    var isFound = true
    /// How many of its keys are being sent.
    var runningKeys = 0
    private var scan: BucketScan?
    private var nextScan = NIODeadline.distantPast
    /// Until then a proxy may still follow earlier rules, and leave a write out of the backlog.
    private var scanStart = NIODeadline.distantPast

    private static let scanInterval = TimeAmount.hours(24)

    init(lease: ReplicationLease) { self.lease = lease }

    var keys: KeyRange { lease.keys }
    var isScanning: Bool { scan != nil }

    func overlaps(_ other: KeyRange) -> Bool { keys.reaches(beyond: other.after) && other.reaches(beyond: keys.after) }

    func note(_ key: [UInt8], failure: String?) { failedKeys.note(key, failure) }

    /// For new rules, or a new base.
    func scanAgain() { (scan, nextScan) = (nil, .distantPast) }

    func beginScanIfDue(_ link: ReplicationLink, now: NIODeadline) {
        guard scan == nil, now >= nextScan else { return }
        failedKeys.beginScan()
        scan = BucketScan(link, keys: keys) { [weak self] in self?.note($0, failure: $1) }
        scanStart = now + ContainerFactsCache.lifetime
    }

    /// See `BucketScan.advance`.
    func advanceScan(limit: Int, now: NIODeadline, until end: NIODeadline) async throws(ReplicationFailure) -> Int {
        guard let scan, now >= scanStart else { return limit }
        let rest = try await scan.advance(limit: limit, until: end)
        // After `scanAgain` this scan is for earlier rules, and its end must not postpone the next one.
        if scan.isComplete, scan === self.scan {
            (self.scan, nextScan) = (nil, now + Self.scanInterval)
            failedKeys.endScan()
        }
        return rest
    }
}
