import Daemon
import Proxy
import StorageWire

extension BucketSimulation {
    /// After all faults, the counters of the modelled bucket have the sizes that its rows have. Then the `usage` worker
    /// takes a sample, beside whatever follows.
    func checkUsage() throws {
        try cluster.retry {
            do { return try cluster.perform(on: BucketCall.modelledBucket, Self.usageComplaint) } catch {
                return (error as? OperationError)?.kind == .notFound ? nil : "usage cannot be measured: \(error)"
            }
        }
        for worker in cluster.workers(named: "usage") { _ = try? worker.requestPass() }
    }

    private static func usageComplaint(_ loop: ProxyLoop, _ bucket: TableTarget) async throws -> String? {
        guard loop.usage.isAvailable else { return nil }
        let space = try await loop.usage.measure(bucket).space
        let page = try await loop.replicas.page(bucket, after: [], limit: ListTable.maximumLimit)
        guard !space.isApproximate, page.next == nil else { return nil }
        let keys = page.rows.filter { $0.name.first != 0 && !$0.label.isWhiteout }
        // Segments are counted where they are, and a pointer does not show whether a manifest has any.
        let hasSegments = page.rows.contains { $0.storedType?.manifest.map { $0.upload == nil } == true }
        let bytes = keys.reduce(0) { $0 + ($1.storedType?.size(of: $1.bytes) ?? 0) }
        let measured = space[.current]
        if measured.count == keys.count, hasSegments || measured.bytes == bytes { return nil }
        return "usage has \(measured), but the listing has \(keys.count) keys of \(bytes) bytes"
    }
}
