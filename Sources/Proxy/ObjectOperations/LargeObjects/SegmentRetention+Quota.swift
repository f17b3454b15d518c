import NIOCore
import S3Protocol
package import StorageWire

extension SegmentRetention {
    /// Refuses a new large object or symlink if the bucket's default retention would need copies that do not fit.
    package static func limit(_ upload: ObjectUpload, of type: StoredType, to key: ObjectTarget, _ loop: ProxyLoop) {
        guard key.lock?.retention != nil, key.quotaCheck != nil, type.hasNamedSegments else { return }
        upload.addPreparation { reserveRoom(for: type, in: key, loop, then: $0) }
    }

    /// Fails with a `WriteRefusal` if the copies do not fit. A request keeps their room until it ends.
    ///
    /// - Parameter copied: the bytes that an earlier run has copied, which count as used already.
    package static func reserveRoom(
        for type: StoredType, copied: Int64 = 0, in key: ObjectTarget, _ loop: ProxyLoop,
        then: @escaping (StorageFailure?) -> Void
    ) {
        // An upper bound, because a segment that is named twice is copied once.
        let linked = type.link.map { $0.target(from: key.account).account == key.account ? $0.size ?? 0 : 0 }
        let size = max(0, (linked ?? type.whole?.size ?? 0) - copied)
        if let check = key.quotaCheck?.value, let bucket = key.bucket {
            return check.reserveCopies(size, in: bucket, then: then)
        }
        // A worker has no cached quotas, and copies for one version at a time.
        func read(_ table: TableTarget, found: @escaping (TableHead?) -> Void) {
            TableRead.run(loop, table, acceptsMinority: loop.cluster.acceptsMinority) { outcome in
                switch outcome {
                case .state(let state): found(state.head)
                case .unavailable(let failure): then(failure)
                }
            }
        }
        read(TableTarget(cluster: loop.cluster, account: key.account, container: key.container)) { head in
            guard let head else { return then(.contended) }
            read(TableTarget(cluster: loop.cluster, account: key.account)) { account in
                let quotas = Quotas(container: head, account: account, policy: loop.cluster.policyName(head.policy))
                let bucket = ContainerFacts(
                    of: key.containerHash, head: head, account: account, quotas: quotas, encryption: nil)
                let check = QuotaCheck.bound(to: loop, commits: QuotaCommits(), ignoresAccount: false)
                check.value.reserveCopies(size, in: bucket, then: then)
            }
        }
    }
}
