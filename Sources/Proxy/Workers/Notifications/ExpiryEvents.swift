import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Reports the objects that expire through `X-Delete-At`, as lifecycle rules report theirs. Bound to its event loop.
final class ExpiryEvents {
    private let loop: ProxyLoop
    private let cluster: () -> Cluster
    /// The buckets that were read since `cacheStart`; `nil` for one that does not exist.
    private var buckets: [PathHash: ContainerFacts?] = [:]
    private var cacheStart: NIODeadline

    private static let cacheTime = TimeAmount.seconds(1)

    init(_ loop: ProxyLoop, cluster: @escaping () -> Cluster) {
        self.loop = loop
        self.cluster = cluster
        cacheStart = loop.eventLoop.now
    }

    /// Stores the event for an expired object. It must not be deleted before that has succeeded.
    ///
    /// - Parameter written: its last change on the replica that is about to delete it.
    func announce(_ object: ObjectHead, written: Timestamp) async throws(OperationError) {
        guard object.object.first != 0, object.account != LeftSegments.account else { return }
        loop.cluster = cluster()
        guard let bucket = try await findBucket(of: object),
            let plan = bucket.ownPlan(for: object.object, in: loop.cluster, isLifecycle: true)?.forDeletion
        else { return }
        let events = ObjectEvents(loop, plan)
        guard events.isWanted else { return }
        // That replica may have missed a later expiry time, an overwrite, or the deletion by another replica.
        let found = try await loop.records.lookUp(plan.key)
        guard found.record == nil, found.lastChange == written else { return }
        try await events.announce(.deletion, at: written.next)
    }

    private func findBucket(of object: ObjectHead) async throws(OperationError) -> ContainerFacts? {
        if loop.eventLoop.now - cacheStart > Self.cacheTime { (buckets, cacheStart) = ([:], loop.eventLoop.now) }
        let table = TableTarget(cluster: loop.cluster, account: object.account, container: object.container)
        if let known = buckets[table.hash] { return known }
        do throws(OperationError) {
            let state = try await loop.replicas.read(table)
            let bucket = state.isLive ? state.head.map { ContainerFacts(of: table.hash, head: $0) } : nil
            buckets[table.hash] = .some(bucket)
            return bucket
        } catch {
            // The rules of a bucket are lost with its listing.
            guard error.failure == LostListing.failure else { throw error }
            return nil
        }
    }
}
