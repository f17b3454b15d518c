import S3Protocol
import StorageWire

extension SegmentRetention {
    /// Refuses a new large object or symlink if the bucket's default retention would need copies that do not fit.
    static func limit(_ upload: ObjectUpload, of type: StoredType, to key: ObjectTarget, _ loop: ProxyLoop) {
        guard key.lock?.retention != nil, type.hasNamedSegments, isAvailable(loop) else { return }
        upload.addPreparation { then in
            findRefusal(of: copiedSize(of: type, in: key.account), in: key, loop) { result in
                switch result {
                case .success(let refusal): then(refusal?.failure)
                case .failure(let failure): then(failure)
                }
            }
        }
    }

    /// An upper bound, because a segment that is named twice is copied once.
    static func copiedSize(of type: StoredType, in account: [UInt8]) -> Int64 {
        guard let link = type.link else { return type.whole?.size ?? 0 }
        return link.target(from: account).account == account ? link.size ?? 0 : 0
    }

    /// Reads the quotas anew, because workers have no cache of them.
    static func findRefusal(
        of size: Int64, in key: ObjectTarget, _ loop: ProxyLoop, then: @escaping StorageCallback<WriteRefusal?>
    ) {
        func read(_ container: [UInt8]?, found: @escaping (TableState) -> Void) {
            let table =
                container.map { TableTarget(cluster: loop.cluster, account: key.account, container: $0) }
                ?? TableTarget(cluster: loop.cluster, account: key.account)
            TableRead.run(loop, table, acceptsMinority: loop.cluster.acceptsMinority) { outcome in
                switch outcome {
                case .state(let state): found(state)
                case .unavailable(let failure): then(.failure(failure))
                }
            }
        }
        read(key.container) { bucket in
            guard let head = bucket.head else { return then(.failure(.contended)) }
            read(nil) { account in
                let quotas = Quotas(
                    container: head, account: account.head, policy: loop.cluster.policyName(head.policy))
                let sum = account.sums.first { $0.policy == head.policy }
                // Hidden copies are no objects.
                let usage = Quotas.Usage(
                    container: (bucket.bytes, 0), account: (account.bytes, 0), policy: (sum?.bytes ?? 0, 0))
                then(.success(quotas.refusal(of: UInt64(clamping: size), with: usage)))
            }
        }
    }
}
