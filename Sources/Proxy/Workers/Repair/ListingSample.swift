import StorageWire

/// Looks for listed objects whose record or bytes no device has, as after the loss of all their disks.
///
/// Objects are placed by hash, so the first rows of a listing are a fair sample.
enum ListingSample {
    /// The stored names of those among a bucket's first rows. A listing that cannot be read has none.
    static func missingObjects(of bucket: BucketName, rows limit: Int, _ proxy: BlockingProxy) throws -> [[UInt8]] {
        let table = TableTarget(cluster: proxy.cluster, account: bucket.account, container: bucket.container)
        let page = try proxy.run { try? await $0.replicas.page(table, after: [], limit: limit) }
        guard let page, page.state.isLive else { return [] }
        let areMissing: [Bool] = try proxy.map(page.rows) { loop, row in
            let target = ObjectTarget(
                cluster: loop.cluster, policy: row.policy, account: bucket.account, container: bucket.container,
                object: row.name)
            // Under eventual consistency only handoffs may have it.
            guard let target, !target.isEventual else { return false }
            if await loop.replicas.isAbsent(target) { return true }
            guard row.bytes > loop.limits.inlineBody else { return false }
            return await lacksBody(target, loop)
        }
        return zip(page.rows, areMissing).filter(\.1).map(\.0.name)
    }

    /// A shared body is on other disks than the record of a copy. Opening it reads no bytes.
    private static func lacksBody(_ target: ObjectTarget, _ loop: ProxyLoop) async -> Bool {
        var isMissing = false
        do {
            _ = try await loop.records.open(target)
        } catch {
            isMissing = error.failure == SharedRead.missing
        }
        await loop.yield()
        return isMissing
    }
}
