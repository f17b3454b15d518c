import Daemon
import NIOCore
import S3Protocol
package import StorageWire

/// Lets a write take effect only in the bucket that admitted it, and not in a deleted or a recreated one.
///
/// A deletion waits until the proxies' cached settings have expired. So a write that ends while its settings are
/// cached costs nothing here. Any other reads the bucket before it is sent or retried, and again before it is
/// acknowledged.
extension ContainerFacts: WriteAdmission {
    private static let gone = StorageFailure(.busy, "the bucket was deleted during the request")
    private static let changed = StorageFailure(.busy, "the bucket's versioning or lock changed during the request")

    /// With eventual consistency there is no majority to ask.
    package func needsCheck(on loop: ReplicaLoop) -> Bool {
        !isLeased(at: loop.eventLoop.now) && !loop.cluster.isEventual(head.policy)
    }

    /// Fails unless the bucket is still this one, and would not protect the object better now.
    package func checkBeforeWrite(to object: [UInt8], on loop: ReplicaLoop) async throws(OperationError) {
        guard let current = sameBucket(try await currentState(loop)) else { throw OperationError(Self.gone) }
        if protectsMore(object, in: current) { throw OperationError(Self.changed) }
    }

    /// Fails unless the bucket is still this one, and takes back a write that has come too late.
    package func checkAfterWrite(to target: ObjectTarget, at time: Timestamp, size: Int64, on loop: ReplicaLoop)
        async throws(OperationError)
    {
        let state = try await currentState(loop)
        if let current = sameBucket(state) {
            guard current.bodyPolicy != bodyPolicy, target.ownBodyPolicy == nil,
                size > loop.limits.largestReplicatedBody
            else { return }
            // The upload began before a conversion, which may have passed its name by now.
            let table = TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
            try await loop.replicas.update(table, metadata: [ConversionItems.newRequest(loop.timestamps.next())])
            return
        }
        // The object must not show in a new bucket. The deletion found the bucket empty after this write's time, so the
        // write has replaced nothing.
        if let deleted = state.head?.deleted, time < deleted {
            _ = try? await loop.replicas.delete(target.forDeletion, at: time.next)
        }
        throw OperationError(Self.gone)
    }

    private func currentState(_ loop: ReplicaLoop) async throws(OperationError) -> TableState {
        let table = TableTarget(cluster: loop.cluster, account: head.account, container: head.container)
        return try await BucketClosure(loop, table).awaitEnd()
    }

    /// A bucket's generation is the deletion after which it was created.
    private func sameBucket(_ state: TableState) -> TableHead? {
        guard state.isLive, let current = state.head, current.start == head.start, current.policy == head.policy,
            TransferMark(of: current) == nil,
            // Only workers have the facts of a retired bucket.
            !current.isRetired || head.isRetired
        else { return nil }
        // With an earlier release, a bucket could outlive its deletion because of an object.
        let hasOutlived = head.put <= head.deleted && current.deleted == head.deleted
        return current.put > current.deleted || hasOutlived ? current : nil
    }

    /// Whether the write would now destroy a version, or lack the default retention.
    private func protectsMore(_ object: [UInt8], in current: TableHead) -> Bool {
        guard object.first == 0 else { return Versioning(current) == .kept && versioning != .kept }
        return VersionName.isOne(object) && current.lock?.retention != nil
            && current.storedItem(S3Item.lock) != head.storedItem(S3Item.lock)
    }
}

extension ProxyLoop {
    /// How long object lock counts as newly enabled: by the clock, with a margin for skew.
    private static let newLockSeconds: Int64 = 120

    /// Returns when every proxy knows that a bucket has object lock. One that does not could overwrite a null version.
    func waitUntilLockIsKnown(of bucket: TableHead) async throws(OperationError) {
        guard let enabled = bucket.metadata.first(where: { $0.name == S3Item.lock })?.timestamp,
            timestamps.trustedSeconds - enabled.seconds < Self.newLockSeconds
        else { return }
        // The request that enabled it may have reached only a minority.
        let table = TableTarget(cluster: cluster, account: bucket.account, container: bucket.container)
        try await replicas.restore(table, bucket, undoing: bucket.deleted)
        await waitForCaches()
    }

    /// Returns when no other proxy can have cached a bucket's settings from before now.
    func waitForCaches() async {
        // The margin is for clocks that run at different rates.
        if cluster.hasOtherProxies { await sleep(ContainerFactsCache.lifetime + .milliseconds(50)) }
    }
}
