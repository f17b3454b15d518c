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
    func announce(_ object: ObjectHead, written: Timestamp, then: @escaping (StorageFailure?) -> Void) {
        guard object.object.first != 0, object.account != LeftSegments.account else { return then(nil) }
        loop.cluster = cluster()
        findBucket(of: object) { [loop] result in
            if case .failure(let failure) = result { return then(failure) }
            guard case .success(let bucket?) = result,
                let target = bucket.ownTarget(object.object, in: loop.cluster, isLifecycle: true)?.forDeletion,
                target.events != nil || target.isWatched(loop)
            else { return then(nil) }
            // That replica may have missed a later expiry time, an overwrite, or the deletion by another replica.
            ObjectRemoval.find(loop, target) { found in
                switch found {
                case .unavailable(let failure): then(failure)
                case .missing(written): target.tell(.deletion, at: written.next, loop, then: then)
                case .missing, .found: then(nil)
                }
            }
        }
    }

    private func findBucket(of object: ObjectHead, then: @escaping StorageCallback<ContainerFacts?>) {
        if loop.eventLoop.now - cacheStart > Self.cacheTime { (buckets, cacheStart) = ([:], loop.eventLoop.now) }
        let table = TableTarget(cluster: loop.cluster, account: object.account, container: object.container)
        if let known = buckets[table.hash] { return then(.success(known)) }
        TableRead.run(loop, table) { [self] outcome in
            switch outcome {
            // Its rules are lost with it.
            case .unavailable(LostListing.failure): then(.success(nil))
            case .unavailable(let failure): then(.failure(failure))
            case .state(let state):
                let bucket = state.isLive ? state.head.map { ContainerFacts(of: table.hash, head: $0) } : nil
                buckets[table.hash] = .some(bucket)
                then(.success(bucket))
            }
        }
    }
}
