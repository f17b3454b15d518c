import S3Protocol
import StorageWire

/// Keeps replication from reading a segment that the rule's author may not read. Bound to its event loop.
final class SegmentDenials {
    private let link: ReplicationLink
    private var buckets: [[UInt8]: ContainerFacts]
    /// Why a segment was refused.
    private(set) var denial: RuleDenial?

    private static let maxCachedBuckets = 64

    init(_ link: ReplicationLink) {
        self.link = link
        buckets = [link.facts.head.container: link.facts]
    }

    /// - Parameter objects: finds the objects of the bucket's account.
    func finder(_ objects: AccountObjects) -> LinkedRead.Finder {
        { [self] name, then in
            // Versions and parts have hidden names, and no rights of their own.
            guard name.object.first != 0, name.account == link.facts.head.account else {
                return objects.find(name, then: then)
            }
            findBucket(of: name, objects) { [self] bucket in
                guard let bucket else { return then(.failure(OperationError(.unavailable))) }
                objects.find(name) { [self] found in check(name, found, in: bucket, then: then) }
            }
        }
    }

    /// Yields `nil` if the bucket cannot be read.
    private func findBucket(of name: ObjectName, _ objects: AccountObjects, then: @escaping (ContainerFacts?) -> Void) {
        if let known = buckets[name.container] { return then(known) }
        let table = TableTarget(cluster: link.loop.cluster, account: name.account, container: name.container)
        TableRead.run(link.loop, table) { [self] outcome in
            guard case .state(let state) = outcome else { return then(nil) }
            guard state.isLive, let head = state.head else { return then(ContainerFacts(missing: name, link.loop)) }
            let bucket = ContainerFacts(of: table.hash, head: head)
            if buckets.count >= Self.maxCachedBuckets { buckets = [:] }
            buckets[name.container] = bucket
            objects.remember(bucket)
            then(bucket)
        }
    }

    private func check(
        _ name: ObjectName, _ found: Result<ObjectTarget, OperationError>, in bucket: ContainerFacts,
        then: @escaping (Result<ObjectTarget, OperationError>) -> Void
    ) {
        let denials = link.denials
        let judge = { [self] (tags: TagSet?) in
            guard let denied = denials.denial(toRead: name.object, in: bucket, tags: tags) else { return then(found) }
            denial = denied
            then(.failure(OperationError(.forbidden)))
        }
        guard denials.needsTags(in: bucket), case .success(let target) = found else { return judge(nil) }
        func readTags(at place: ObjectTarget, isVersion: Bool) {
            ObjectRemoval.find(link.loop, place) { outcome in
                switch outcome {
                case .unavailable: then(.failure(OperationError(.unavailable)))
                case .missing: judge(nil)
                case .found(_, let object):
                    guard !isVersion, let current = object.currentVersion else { return judge(object.tagSet) }
                    readTags(at: target.version(current), isVersion: true)
                }
            }
        }
        readTags(at: target, isVersion: false)
    }
}
