import S3Protocol
import StorageWire

/// Keeps replication from reading a segment that the rule's author may not read. Bound to its event loop.
final class SegmentDenials {
    private let link: ReplicationLink
    private let objects: AccountObjects
    private var buckets: [[UInt8]: ContainerFacts]
    /// Why a segment was refused.
    private(set) var denial: RuleDenial?

    private static let maxCachedBuckets = 64

    init(_ link: ReplicationLink) {
        self.link = link
        buckets = [link.facts.head.container: link.facts]
        objects = AccountObjects(link.loop, account: link.facts.head.account)
        objects.remember(link.facts)
    }

    /// Finds the objects of the bucket's account, unless a policy denies them.
    var locator: ObjectLocator {
        ObjectLocator { [self] name async throws(OperationError) in try await locate(name) }
    }

    private func locate(_ name: ObjectName) async throws(OperationError) -> WritePlan {
        // Versions and parts have hidden names, and no permissions of their own.
        guard name.object.first != 0, name.account == link.facts.head.account else {
            return try await objects.locate(name)
        }
        let bucket = try await findBucket(of: name)
        let plan: WritePlan
        do {
            plan = try await objects.locate(name)
        } catch {
            try check(name, in: bucket, tags: nil)
            throw error
        }
        try check(name, in: bucket, tags: link.denials.needsTags(in: bucket) ? try await tags(of: plan.key) : nil)
        return plan
    }

    private func findBucket(of name: ObjectName) async throws(OperationError) -> ContainerFacts {
        if let known = buckets[name.container] { return known }
        let table = TableTarget(cluster: link.loop.cluster, account: name.account, container: name.container)
        guard let state = try? await link.loop.replicas.read(table) else { throw OperationError(.unavailable) }
        guard state.isLive, let head = state.head else { return ContainerFacts(missing: name, link.loop) }
        let bucket = ContainerFacts(of: table.hash, head: head)
        if buckets.count >= Self.maxCachedBuckets { buckets = [:] }
        buckets[name.container] = bucket
        objects.remember(bucket)
        return bucket
    }

    /// The tags of an object, or of its current version.
    private func tags(of target: ObjectTarget) async throws(OperationError) -> TagSet? {
        guard let object = try await link.loop.records.find(target)?.head else { return nil }
        guard let current = object.currentVersion else { return object.tagSet }
        return try await link.loop.records.find(target.version(current))?.head.tagSet
    }

    private func check(_ name: ObjectName, in bucket: ContainerFacts, tags: TagSet?) throws(OperationError) {
        guard let denied = link.denials.denial(toRead: name.object, in: bucket, tags: tags) else { return }
        denial = denied
        throw OperationError(.forbidden)
    }
}
