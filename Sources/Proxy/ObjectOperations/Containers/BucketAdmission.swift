import Daemon
import NIOCore
import S3Protocol
package import StorageWire

/// Lets a write take effect only in the bucket that admitted it, and not in a deleted or a recreated one.
///
/// A deletion waits until the proxies' cached settings have expired. So a write that ends while its settings are
/// cached costs nothing here. Any other reads the bucket before it is sent or retried, and again before it is
/// acknowledged.
struct BucketAdmission {
    private let loop: ProxyLoop
    private let object: [UInt8]
    private let known: TableHead

    private static let gone = StorageFailure(.busy, "the bucket was deleted during the request")
    private static let changed = StorageFailure(.busy, "the bucket's versioning or lock changed during the request")

    /// `nil` if there is nothing to check at this moment. Eventual consistency has no majority to ask.
    init?(_ loop: ProxyLoop, _ target: ObjectTarget) { self.init(loop, target.bucket, target.object) }

    init?(_ loop: ProxyLoop, _ bucket: ContainerFacts?, _ object: [UInt8]) {
        guard let bucket, !bucket.isLeased(at: loop.eventLoop.now), !loop.cluster.isEventual(bucket.head.policy)
        else { return nil }
        self.loop = loop
        self.object = object
        known = bucket.head
    }

    private var table: TableTarget {
        TableTarget(cluster: loop.cluster, account: known.account, container: known.container)
    }

    func beforeWrite(then: @escaping (StorageFailure?) -> Void) {
        BucketClosure.awaitEnd(loop, table) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let state):
                guard let head = sameBucket(state) else { return then(Self.gone) }
                then(protectsMore(head) ? Self.changed : nil)
            }
        }
    }

    /// - Parameter time: of the write.
    func afterWrite(to target: ObjectTarget, at time: Timestamp, then: @escaping (StorageFailure?) -> Void) {
        BucketClosure.awaitEnd(loop, table) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let state):
                guard sameBucket(state) == nil else { return then(nil) }
                // It must not show in a new bucket. The deletion found the bucket empty after this write's time, so
                // the write has replaced nothing.
                guard let deleted = state.head?.deleted, time < deleted else { return then(Self.gone) }
                ObjectChanges.delete(loop, target.forDeletion, at: time.next) { _ in then(Self.gone) }
            }
        }
    }

    /// A bucket's generation is the deletion after which it was created.
    private func sameBucket(_ state: TableState) -> TableHead? {
        guard state.isLive, let head = state.head, head.start == known.start, head.policy == known.policy,
            TransferMark(of: head) == nil
        else {
            return nil
        }
        // With an earlier release, a bucket could outlive its deletion because of an object.
        let hasOutlived = known.put <= known.deleted && head.deleted == known.deleted
        return head.put > head.deleted || hasOutlived ? head : nil
    }

    /// Whether the write would now destroy a version, or lack the default retention.
    private func protectsMore(_ head: TableHead) -> Bool {
        guard object.first == 0 else { return Versioning(head) == .kept && Versioning(known) != .kept }
        return VersionName.isOne(object) && head.lock?.retention != nil
            && head.storedItem(S3Item.lock) != known.storedItem(S3Item.lock)
    }
}

extension ProxyLoop {
    /// By the clock, with a margin for skew.
    private static let newLockSeconds: Int64 = 120

    /// Goes on when every proxy knows that a bucket has object lock. One that does not could overwrite a null version.
    package func afterLockIsKnown(of bucket: TableHead, then: @escaping (StorageFailure?) -> Void) {
        guard let enabled = bucket.metadata.first(where: { $0.name == S3Item.lock })?.timestamp,
            timestamps.trustedSeconds - enabled.seconds < Self.newLockSeconds
        else { return then(nil) }
        // The request that enabled it may have reached only a minority.
        let table = TableTarget(cluster: cluster, account: bucket.account, container: bucket.container)
        TableChanges.restore(self, table, bucket, undoing: bucket.deleted) { [self] outcome in
            if case .unavailable(let failure) = outcome { then(failure) } else { afterCachesExpire { then(nil) } }
        }
    }

    /// Goes on when no other proxy can have cached a bucket's settings from before now.
    func afterCachesExpire(_ action: @escaping () -> Void) {
        guard cluster.hasOtherProxies else { return action() }
        // The margin is for clocks that run at different rates.
        eventLoop.assumeIsolated().scheduleTask(in: ContainerFactsCache.lifetime + .milliseconds(50), action)
    }
}
