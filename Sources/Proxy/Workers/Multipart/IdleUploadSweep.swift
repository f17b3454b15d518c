import Daemon
import Ring
import S3Protocol
import StorageWire

/// In buckets of the dialect `minio`, aborts the multipart uploads that have got no part for `s3.upload-expiry`.
///
/// An upload stays if it is older than its bucket's dialect, or if a lifecycle rule says when to abort it.
final class IdleUploadSweep {
    private let walk: ContainerWalk
    /// In seconds, when this pass began.
    private var expiry: Int64 = 0
    /// By bucket or shard, the time before which no upload can be due, in seconds since 1970.
    private var due: [PathHash: Int64] = [:]

    private static let pageSize = 1_000
    private static let maxRemembered = 100_000

    init(_ walk: ContainerWalk) { self.walk = walk }

    func beginPass() -> Bool {
        // Nothing expires while the settings are unknown.
        let current = walk.loop.settings?.uploadExpiry ?? 0
        if current != expiry {
            (expiry, due) = (current, [:])
            walk.wakeAll()
        }
        return true
    }

    func visit(_ bucket: TableTarget, _ state: TableState) async {
        guard expiry > 0, let head = state.head, head.dialect == .minio, !head.isBeingRecovered else { return }
        let now = walk.loop.timestamps.trustedSeconds
        var next = due[bucket.shareHash] ?? now
        if next <= now {
            next = await sweep(bucket, head, now: now)
            if due.count >= Self.maxRemembered { due.removeAll() }
            due[bucket.shareHash] = next
        }
        walk.rest(bucket, until: next)
    }

    /// Returns the earliest time at which an upload may be due. A failure is noted.
    private func sweep(_ bucket: TableTarget, _ head: TableHead, now: Int64) async -> Int64 {
        let (facts, rules) = (ContainerFacts(of: bucket.hash, head: head), head.lifecycle)
        let since = head.metadata.first { $0.name == S3Item.dialect }?.timestamp ?? head.created
        var query = ListTable(table: bucket.address(0), limit: Self.pageSize, prefix: UploadName.uploads)
        var next = now + expiry
        while let page = await walk.list(bucket, query.within(bucket.shareRange)) {
            for row in page.rows where row.timestamp > since && row.storedType?.isMove != true && !walk.isStopped {
                guard !row.label.isWhiteout, let (key, id) = UploadName.decode(row.name),
                    rules?.abortion(of: key, begun: row.timestamp.seconds) == nil,
                    let plan = facts.ownPlan(for: key, in: walk.loop.cluster)
                else { continue }
                do {
                    let upload = MultipartUpload(walk.loop, plan, id)
                    next = min(next, try await abortIfIdle(upload, begun: row.timestamp, now: now))
                } catch {
                    walk.note(error, bucket)
                    next = now
                }
            }
            guard let marker = page.next else { return next }
            query.marker = marker
        }
        return now
    }

    /// Returns when to look at the upload again.
    private func abortIfIdle(_ upload: MultipartUpload, begun: Timestamp, now: Int64) async throws(OperationError)
        -> Int64
    {
        // `seconds` drops the fraction.
        func end(_ activity: Timestamp) -> Int64 { activity.seconds + 1 + expiry }
        guard end(begun) <= now else { return end(begun) }
        let parts = try await upload.parts.list { $0.timestamp > $1.timestamp }
        if let last = parts.map(\.timestamp).max(), now < end(last) { return end(last) }
        _ = try await upload.abort(now: UInt64(clamping: now))
        return .max
    }
}
