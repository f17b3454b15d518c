package import NIOCore
import Daemon
import Ring
import StorageWire

/// Measures the space of buckets by the counters that their listings keep. Only open uploads are listed.
package struct UsageMeter {
    let loop: ProxyLoop

    /// With more uploads, or more parts in one, every part that no object refers to counts as an upload's.
    private static let (maxUploads, maxParts) = (256, ListTable.maximumLimit)
    private static let width = 16
    package static let unfinishedUpgrade = "Usage is not counted until `ringfort upgrade finish` has run."

    /// Devices begin to count once the upgrade from release 1.0 is finished.
    package static func isAvailable(in cluster: Cluster) -> Bool { cluster.formats >= .release1Point1 }

    package var isAvailable: Bool { Self.isAvailable(in: loop.cluster) }

    /// Fails with `notFound` if there is no such bucket.
    ///
    /// - Parameters:
    ///   - known: the bucket's state, if the caller has just read it.
    ///   - timeout: for the first count of a bucket from before release 1.1, which the next call continues.
    package func measure(_ bucket: TableTarget, state known: TableState? = nil, timeout: TimeAmount = .seconds(10))
        async throws(OperationError) -> BucketUsage
    {
        guard isAvailable else { throw OperationError(.unavailable, Self.unfinishedUpgrade) }
        let state = if let known { known } else { try await loop.replicas.read(bucket) }
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        let tally = try await TallyRead(loop: loop).tally(bucket, state, until: loop.eventLoop.now + timeout)
        let rows = tally.entries.filter { RowClass(key: $0.key)?.kind == .upload }.reduce(0) { $0 &+ $1.rows }
        let uploads = rows == 0 ? BucketUsage.OpenUploads() : try await openUploads(of: bucket, rows: rows)
        return BucketUsage(tally, uploads, head: head, cluster: loop.cluster)
    }

    /// Measures several buckets at once. One that is gone gives `nil`.
    package func measure(_ buckets: [[UInt8]], of account: [UInt8], timeout: TimeAmount = .seconds(10)) async
        -> [Result<BucketUsage, OperationError>?]
    {
        var results = [Result<BucketUsage, OperationError>?](repeating: nil, count: buckets.count)
        await loop.runSteps(buckets.count, width: Self.width) { index in
            let table = TableTarget(cluster: loop.cluster, account: account, container: buckets[index])
            do throws(OperationError) {
                let usage = try await measure(table, timeout: timeout)
                results[index] = .success(usage)
            } catch {
                if error.kind != .notFound { results[index] = .failure(error) }
            }
        }
        return results
    }

    private func openUploads(of bucket: TableTarget, rows: Int64) async throws(OperationError)
        -> BucketUsage.OpenUploads
    {
        guard rows <= Self.maxUploads else { return BucketUsage.OpenUploads(count: rows, bytes: nil) }
        let query = ListTable(table: bucket.address(0), limit: 2 * Self.maxUploads, prefix: UploadName.uploads)
        let ids = try await loop.replicas.page(bucket, query).rows
            .filter { !$0.label.isWhiteout && $0.storedType?.isMove != true }
            .compactMap { UploadName.decode($0.name)?.id }
        var uploads = BucketUsage.OpenUploads(count: Int64(ids.count))
        try await loop.executor.forEach(ids.count, width: Self.width) { index in
            let bytes = try await bytes(ofUpload: ids[index], in: bucket)
            uploads.bytes = bytes.flatMap { bytes in uploads.bytes.map { $0 &+ bytes } }
        }
        return uploads
    }

    /// Each attempt at a part counts, because all stay until the upload ends. `nil` if there are too many.
    private func bytes(ofUpload id: [UInt8], in bucket: TableTarget) async throws(OperationError) -> Int64? {
        let query = ListTable(table: bucket.address(0), limit: Self.maxParts, prefix: UploadName.parts(of: id))
        let page = try await loop.replicas.page(bucket, query)
        return page.next == nil ? page.rows.reduce(0) { $0 &+ $1.bytes } : nil
    }
}

extension ProxyLoop {
    package var usage: UsageMeter { UsageMeter(loop: self) }
}
