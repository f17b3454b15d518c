import Access
import NIOCore
import S3Protocol
import StorageWire

/// Which account has the bucket of a name: S3's buckets share one space of names, containers have one for each account.
///
/// Each bucket has an object without bytes in a container that the store keeps for itself. It is made by a conditional write, so that of two who want the same
/// name one gets it. Containers that were made through the Swift API are buckets of their own account, and known to no other.
enum BucketIndex {
    static let container = Array("buckets".utf8)
    private static let owner = Array("Account".utf8)
    /// Whoever has a name and no bucket is about to make it, or was cut off: after this time the name is free again. In seconds.
    private static let patience: UInt64 = 60

    /// Who has a name, as far as it is noted.
    struct Entry {
        var account: [UInt8]
        var timestamp: Timestamp
    }

    private static func target(_ name: [UInt8], _ facts: ContainerFacts, _ loop: ProxyLoop) -> ObjectTarget? {
        ObjectTarget(
            cluster: loop.cluster, policy: facts.head.policy, account: LeftSegments.account, container: container,
            containerHash: facts.hash, object: name)
    }

    static func find(
        _ name: [UInt8], for request: GatewayRequest, then: @escaping (Result<Entry?, OperationError>) -> Void
    ) {
        request.findOwn(container) { result in
            guard case .success(let facts) = result else { return then(result.map { _ in nil }) }
            guard let target = target(name, facts, request.loop) else {
                return then(.failure(OperationError(.unavailable)))
            }
            ObjectRemoval.find(request.loop, target) { found in
                switch found {
                case .unavailable(let failure):
                    request.log(failure)
                    then(.failure(OperationError(.unavailable)))
                case .missing: then(.success(nil))
                case .found(let reply, let object):
                    let account = object.headers.first { $0.name == owner }?.value
                    then(.success(account.map { Entry(account: $0, timestamp: reply.timestamp) }))
                }
            }
        }
    }

    /// Gives a name to an account.
    ///
    /// - Parameters:
    ///   - entry: what stood there, which is replaced; anything else stays.
    ///   - then: whether the account has the name now.
    static func claim(
        _ name: [UInt8], by account: [UInt8], insteadOf entry: Entry?, for request: GatewayRequest,
        then: @escaping (Result<Bool, OperationError>) -> Void
    ) {
        request.findOwn(container) { result in
            guard case .success(let facts) = result else { return then(result.map { _ in false }) }
            guard let target = target(name, facts, request.loop) else {
                return then(.failure(OperationError(.unavailable)))
            }
            var upload: ObjectUpload?
            upload = ObjectUpload(
                request.loop, target: target,
                condition: { reply in
                    reply.flatMap { ObjectHead(live: $0, request.loop) } == nil || reply?.timestamp == entry?.timestamp
                }, expectedLength: 0,
                seal: { etag, size in
                    ObjectHead(
                        target, etag: etag, size: size,
                        metadata: ObjectMetadata(
                            contentType: Array("application/json".utf8),
                            items: [MetadataItem(name: owner, value: account)]))
                },
                completion: { outcome in
                    upload = nil
                    switch outcome {
                    case .stored: then(.success(true))
                    case .conditionFailed, .refused: then(.success(false))
                    case .unavailable(let failure):
                        request.log(failure)
                        then(.failure(OperationError(.unavailable)))
                    }
                })
            upload?.finish()
        }
    }

    static func free(_ name: [UInt8], for request: GatewayRequest, then: @escaping (OperationError?) -> Void) {
        request.findOwn(container) { result in
            guard case .success(let facts) = result else { return then(OperationError(.unavailable)) }
            guard let target = target(name, facts, request.loop) else { return then(OperationError(.unavailable)) }
            ObjectRemoval.run(request.loop, target) { outcome in
                guard case .unavailable(let failure) = outcome else { return then(nil) }
                request.log(failure)
                then(OperationError(.unavailable))
            }
        }
    }

    /// Whether a name whose bucket is not there may be given to somebody else.
    static func isAbandoned(_ entry: Entry, now: UInt64) -> Bool {
        entry.timestamp.ticks / SwiftTimestamp.ticksPerSecond + patience < now
    }
}
