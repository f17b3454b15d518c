import Access
package import Daemon
package import NIOCore
import Ring
import S3Protocol
package import StorageWire

/// Copies a version to another bucket of its account, with its id, its parts and its metadata.
///
/// Only the metadata of a version ever changes, so a copy may be made twice, or late. The key in the destination points
/// to the newest version that has arrived there.
struct ReplicaCopy {
    private let loop: ProxyLoop
    private let order: ReplicaOrder
    /// The key in the bucket that has the rule.
    private let source: ObjectTarget
    private let attempt: [UInt8]

    /// The bucket that gets the copy.
    private struct Destination {
        /// For the key there.
        let plan: WritePlan
        let facts: ContainerFacts
        let denials: RuleDenials
        /// The bucket that has the rule.
        let origin: TableHead
        /// Whether a quota has no room for another object of so many bytes.
        let isFull: (UInt64) -> Bool
    }

    /// After this time, a source that lacks a segment is copied as it is.
    private static let maxSegmentWaitSeconds: Int64 = 3_600
    private static let unusableKey = later("the encryption key of the other bucket cannot be used")

    /// Carries out the order in an event. The order has to be kept if this throws, or returns a denial.
    ///
    /// - Parameters:
    ///   - place: any object of the bucket.
    ///   - known: the bucket as it was last read, so that its rules need not be parsed again.
    ///   - attempt: names the parts that it writes. Attempts that follow each other should share it, so that they write
    ///     the same parts. Two that run at once must not, because a client may remove what one of them has made.
    static func run(
        _ loop: ProxyLoop, _ event: WaitingEvent, beside place: ObjectTarget, known: ContainerFacts?, attempt: [UInt8]
    ) async throws(OperationError) -> RuleDenial? {
        // An order that cannot be read now never will be.
        guard let order = ReplicaOrder(event.record) else { return nil }
        let copy = ReplicaCopy(loop: loop, order: order, source: place.beside(order.key), attempt: attempt)
        guard let destination = try await copy.findDestination(known, orderedAt: event.time) else { return nil }
        var version = order.version
        if version == nil { version = try await loop.records.find(copy.source)?.head.currentVersion }
        // Whatever has taken its place has an order of its own.
        guard let version else { return nil }
        return try await copy.replicate(version, to: destination)
    }

    /// Why the order has to wait for another attempt.
    private static func later(_ reason: String) -> OperationError { OperationError(.unavailable, reason) }

    // MARK: The buckets

    /// Returns `nil` if no copy is wanted any more.
    private func findDestination(
        _ known: ContainerFacts?, orderedAt time: Timestamp
    ) async throws(OperationError) -> Destination? {
        let own = TableTarget(cluster: loop.cluster, account: source.account, container: source.container)
        let ownState = try await read(own)
        guard ownState.isLive, let origin = ownState.head else { return nil }
        let bucket =
            known.flatMap { $0.head.hasSettings(of: origin) ? $0 : nil } ?? ContainerFacts(of: own.hash, head: origin)
        // The author of the rules that have replaced the order's own has not asked for this copy.
        if let replication = bucket.replication,
            !replication.rules(for: order.key).contains(where: { $0.bucket == order.bucket })
        {
            let isDisabled = replication.rules.contains { !$0.isEnabled && $0.bucket == order.bucket }
            guard !isDisabled else { throw Self.later("the rule is disabled") }
            return await giveUp()
        }
        let denials = RuleDenials(.replication, of: origin, policy: bucket.policy, loop)
        let hasRule = bucket.replication != nil

        let cluster = loop.cluster
        let account = try await read(TableTarget(cluster: cluster, account: source.account))
        let table = TableTarget(cluster: cluster, account: source.account, container: order.bucket)
        let state = try await read(table)
        if state.isLive, state.head?.isBeingRecovered == true {
            throw Self.later("the other bucket is being recovered")
        }
        guard state.isLive, let head = state.head, Versioning(head) == .kept else {
            guard !hasRule else { throw Self.later("the other bucket is not there, or keeps no versions") }
            return await giveUp()
        }
        // Without a rule, nobody has asked for copies in a later bucket of the same name.
        guard hasRule || head.created < time else { return await giveUp() }
        let facts = ContainerFacts(destination: table, head: head, loop)
        // The copy would take the place of another key.
        guard !facts.dialect.hides(order.key) else { return await giveUp() }
        guard let plan = facts.ownPlan(for: order.key, in: cluster) else {
            throw Self.later("the storage policy of the other bucket is not known")
        }
        let quotas = Quotas(container: head, account: account.head, policy: cluster.policyName(head.policy))
        return Destination(plan: plan.beside(order.key), facts: facts, denials: denials, origin: origin) { size in
            quotas.container.isExceeded(by: size, with: (state.bytes, state.count))
                || quotas.account.isExceeded(by: size, with: (account.bytes, account.count))
        }
    }

    private func read(_ table: TableTarget) async throws(OperationError) -> TableState {
        do { return try await loop.replicas.read(table) } catch { throw Self.later("the other bucket can't be read") }
    }

    private func giveUp() async -> Destination? {
        if let version = order.version { await setStatus(of: version, to: .failed) }
        return nil
    }

    // MARK: The version

    private func replicate(
        _ version: VersionID, to destination: Destination
    ) async throws(OperationError) -> RuleDenial? {
        guard let stored = try await loop.records.find(source.version(version)) else { return nil }
        // A grant that its own bucket ignores must not count in the other one.
        let acl = stored.head.item(S3Item.accessControlList).map { AccessControlList(stored: $0) }
        var object = stored.head.with(S3Item.accessControlList, acl.map { destination.origin.counting($0).stored })
        let plan = destination.plan
        if object.isDeleteMarker {
            if let denial = denial(toCopy: version, object, over: nil, destination) { return denial }
            try await copyDeleteMarker(version, to: plan)
            return nil
        }
        guard order.matchesTags(of: object) else { return nil }
        let existing = try await loop.records.find(plan.key.version(version))?.head
        if existing == nil { object = try await rewrapped(object, for: destination.facts) }
        if let denial = denial(toCopy: version, object, over: existing, destination) { return denial }
        if existing == nil {
            guard let copy = try await copy(version, object, changed: stored.reply.timestamp, to: destination) else {
                return nil
            }
            object = copy
        } else {
            try await updateCopy(at: plan.key.version(version), from: object)
        }
        if object.storedType.hasNamedSegments {
            try await retainSegments(of: version, plan, copies: object.segmentCopies)
        }
        try await point(plan, to: version, object)
        await setStatus(of: version, to: .completed)
        return nil
    }

    private func denial(
        toCopy version: VersionID, _ object: ObjectHead, over existing: ObjectHead?, _ destination: Destination
    ) -> RuleDenial? {
        // An existing copy follows the tags of its source, also those that deny access to it.
        let readsData = existing == nil && !object.isDeleteMarker
        let tags = readsData ? object.tagSet : nil
        return destination.denials.denial(toRead: order.key, version: version, or: object.sourceVersion, tags: tags)
            ?? destination.denials.denial(toWrite: object, over: existing, key: order.key, in: destination.facts)
    }

    /// Puts the data key under the SSE-KMS key of the destination, unless a key of the key manager has it already.
    private func rewrapped(_ object: ObjectHead, for bucket: ContainerFacts) async throws(OperationError) -> ObjectHead
    {
        guard let lock = object.bodyLock, lock.isUnderClusterKey, let method = bucket.encryption, method != .store,
            let key = try await key(for: method)
        else { return object }
        guard let rewrapped = lock.rewrapped(as: method, with: key, loop.objectKeys) else {
            throw Self.later("the object's data key cannot be read")
        }
        return object.with(S3Item.encryption, rewrapped.stored)
    }

    private func key(for method: Encryption) async throws(OperationError) -> ManagedKey? {
        do { return try await loop.keys.key(for: method, in: source.account, by: nil) } catch { throw Self.unusableKey }
    }

    /// An existing copy gets the tags and the ACL of its source, and keeps its own locks.
    private func updateCopy(at place: ObjectTarget, from object: ObjectHead) async throws(OperationError) {
        try await loop.records.update(place) { copy in
            guard !copy.head.isExpired(by: loop.timestamps) else { return nil }
            return copy.head.with(S3Item.tags, object.item(S3Item.tags))
                .with(S3Item.accessControlList, object.item(S3Item.accessControlList))
                .unmodified(since: copy.reply.timestamp)
        }
    }

    /// Stores the version in the destination. Returns the head of the copy, or `nil` if the source is gone.
    private func copy(
        _ version: VersionID, _ object: ObjectHead, changed: Timestamp, to destination: Destination
    ) async throws(OperationError) -> ObjectHead? {
        guard !destination.isFull(UInt64(clamping: object.storedType.size(of: object.size))) else {
            throw Self.later("a quota is exceeded there")
        }
        let encryption = object.bodyLock == nil && object.size > 0 ? destination.facts.encryption : nil
        guard encryption == nil || !object.isStaticManifest || object.upload != nil else {
            throw Self.later("the other bucket encrypts its objects, and a manifest's segments may be plain")
        }
        guard !destination.facts.head.blocks(object.bodyLock?.method) else {
            throw Self.later("the other bucket takes no objects with keys of clients")
        }
        let plan = destination.plan.version(version).encryptingTransfers(with: encryption)
        var copy = head(ofCopy: object, at: plan.key, in: destination.facts)
        // Segments that are objects of their own are in the same account, and stay where they are.
        guard object.upload != nil else {
            let isCopied = try await ObjectTransfer(loop, from: source.version(version)).copy(
                to: { _ in plan },
                amend: { [copy] head in
                    head = encryption == nil ? copy : copy.with(S3Item.encryption, head.item(S3Item.encryption))
                })
            return isCopied ? copy : nil
        }
        if let encryption {
            // Each part gets a key of its own. That of the manifest encrypts nothing, and shows readers the method.
            let key = try await key(for: encryption)
            guard let lock = try? BodyLock.strengthen(nil, to: encryption, key, loop.objectKeys).lock else {
                throw Self.unusableKey
            }
            copy = copy.with(S3Item.encryption, lock.stored)
        }
        // Another attempt may just have made the copy.
        let outcome = try await PartsCopy(loop, source.version(version), changed: changed)
            .makeObject(as: copy, at: plan, attempt: attempt, if: { $0 == nil ? nil : .conditionFailed })
        switch outcome {
        case .copied: return copy
        case .changed: throw Self.later("it has changed while it was copied")
        case .foreign: throw Self.later("its parts are in another container")
        }
    }

    /// A copy is in the storage policy of its own bucket, and gets that bucket's default retention if it has none.
    private func head(ofCopy object: ObjectHead, at place: ObjectTarget, in bucket: ContainerFacts) -> ObjectHead {
        var copy = object.with(S3Item.replication, ReplicationStatus.replica.stored)
        (copy.account, copy.container, copy.object) = (place.account, place.container, place.object)
        if copy.retention == nil, let rule = bucket.lock?.retention {
            let now = Int64(clamping: loop.timestamps.datingTicks / SwiftTimestamp.ticksPerSecond)
            copy = copy.with(S3Item.retention, rule.retention(from: now).stored)
        }
        return copy.with(type: object.storedType.with(policy: nil).with(body: nil))
    }

    /// - Parameter copies: the id of the source's `SegmentCopies`. It may get them, and lose its segments, meanwhile.
    private func retainSegments(
        of version: VersionID, _ plan: WritePlan, copies: [UInt8]?
    ) async throws(OperationError) {
        let place = source.version(version)
        var copies = copies
        repeat {
            let outcome = try await SegmentRetention(loop, plan)
                .run(version, source: SegmentRetention.Source(place: place, copies: copies))
            if case .overQuota = outcome { throw Self.later("its segments exceed a quota there") }
            guard case .incomplete = outcome else { return }
            guard copies == nil else {
                let isNew = loop.timestamps.trustedSeconds - version.timestamp.seconds < Self.maxSegmentWaitSeconds
                if isNew { throw Self.later("its segments are still being copied") }
                return
            }
            copies = try await loop.records.find(place)?.head.segmentCopies
        } while copies != nil
    }

    // MARK: The key

    /// Points the key in the destination to the version, unless a newer version or delete marker is there.
    private func point(_ plan: WritePlan, to version: VersionID, _ object: ObjectHead) async throws(OperationError) {
        // A copy is in the storage policy of its bucket, wherever the original is.
        let pointer = VersionPointer(version, object.with(type: object.storedType.with(policy: nil)))
        let isNewer: Precondition = { [loop] reply in
            guard let reply, let present = ObjectHead(live: reply, loop) else { return nil }
            return ObjectRecord(reply, present, at: plan.key).holdsOlder(than: version) ? nil : .conditionFailed
        }
        do throws(OperationError) {
            guard try await VersionCommit(loop, plan).makeCurrent(pointer, if: isNewer) else { return }
        } catch {
            guard error.isFailedCondition else { throw error }
            return
        }
        // A newer delete marker may have arrived first.
        let key = plan.key
        let table = TableTarget(cluster: loop.cluster, account: key.account, container: key.container)
        let newest = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: key.object))
        guard let row = try await loop.listings.page(table, newest).rows.first, row.isDeleteMarker,
            VersionName.decode(row.name)?.id.timestamp ?? .never > version.timestamp
        else { return }
        try await VersionedKey(loop, plan).unlink(ifPointingTo: version)
    }

    /// Stores a delete marker, and removes the key if that holds something older.
    private func copyDeleteMarker(_ version: VersionID, to plan: WritePlan) async throws(OperationError) {
        let key = VersionedKey(loop, plan)
        try await key.writeMarker(version)
        guard let present = try await loop.records.find(plan.key), present.holdsOlder(than: version) else { return }
        try await key.unlink(ifPointingTo: present.head.currentVersion)
    }

    /// Records the replication status in the source version. A failure does not keep the order.
    private func setStatus(of version: VersionID, to status: ReplicationStatus) async {
        let place = source.version(version)
        guard !order.leavesStatus, let found = try? await loop.records.find(place),
            found.head.item(S3Item.replication) != status.stored,
            status == .completed || found.head.replicationStatus == .pending
        else { return }
        try? await loop.records.updateInTick(of: found, at: place) { $0.with(S3Item.replication, status.stored) }
    }
}

extension ProxyLoop {
    /// Makes a loop whose writes start their copies to other buckets at once.
    package convenience init(
        eventLoop: any EventLoop, cluster: Cluster, timestamps: TimestampSource, workers: WorkerPool,
        limits: StoreLimits
    ) {
        self.init(
            eventLoop: eventLoop, cluster: cluster, timestamps: timestamps, workers: workers, limits: limits,
            copyReplica: ReplicaCopy.runFirstAttempt)
    }
}

extension ReplicaCopy {
    /// See `ProxyLoop.ReplicaCopier`.
    fileprivate static func runFirstAttempt(_ loop: ProxyLoop, _ event: WaitingEvent, _ key: ObjectTarget) async -> Bool
    {
        let attempt = (0..<16).map { _ in UInt8.random(in: .min ... .max) }
        let known = key.admission as? ContainerFacts
        do { return try await run(loop, event, beside: key, known: known, attempt: attempt) == nil } catch {
            return false
        }
    }
}
