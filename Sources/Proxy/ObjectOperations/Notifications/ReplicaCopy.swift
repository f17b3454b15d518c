import Access
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// Copies a version of an object to another bucket of its account, with its id, its parts and all that is known of it. Keeps itself until it is done. Bound to its event loop.
///
/// Versions don't change but for their metadata, so that this may be done twice, and late. The name in the other bucket leads to the newest version that has come there.
final class ReplicaCopy {
    /// What is to be copied, as it waits beside the objects of its bucket.
    struct Order {
        var key: [UInt8]
        /// `nil`: the current one.
        var version: VersionID?
        /// The other bucket.
        var bucket: [UInt8]
        /// If the rule wants any.
        var tags: [(key: [UInt8], value: [UInt8])] = []
        /// The version also goes to a remote, and is not `COMPLETED` until it is there.
        var leavesStatus: Bool

        init(_ rule: ReplicationRules.Rule, key: [UInt8], version: VersionID?, leavesStatus: Bool = false) {
            self.leavesStatus = leavesStatus
            self.key = key
            self.version = version
            bucket = rule.bucket
            tags = rule.tags
        }

        var record: [UInt8] {
            func text(_ bytes: [UInt8]) -> JSONValue { .string(String(decoding: bytes, as: UTF8.self)) }
            let tags = tags.map { JSONValue.array([text($0.key), text($0.value)]) }
            return JSONValue.object([
                JSONMember("key", text(key)), JSONMember("version", text(version?.text ?? [])),
                JSONMember("bucket", text(bucket)), JSONMember("tags", .array(tags)),
                JSONMember("leavesStatus", .bool(leavesStatus)),
            ]).encoded
        }

        init?(_ record: [UInt8]) {
            guard let order = try? JSONValue(parsing: record), let key = order["key"]?.string,
                let bucket = order["bucket"]?.string, let version = order["version"]?.string
            else { return nil }
            self.key = Array(key.utf8)
            self.bucket = Array(bucket.utf8)
            self.version = VersionID(parsing: version.utf8)
            leavesStatus = order["leavesStatus"] == .bool(true)
            for tag in order["tags"]?.array ?? [] {
                guard let pair = tag.array, pair.count == 2, let key = pair[0].string, let value = pair[1].string else {
                    return nil
                }
                tags.append((Array(key.utf8), Array(value.utf8)))
            }
        }
    }

    /// Who hears of events that are to be copied: no name that an operator can give.
    static let target = Array("=replicas".utf8)

    private let loop: ProxyLoop
    private let order: Order
    /// The object in its own bucket.
    private let source: ObjectTarget
    private let attempt: [UInt8]
    private let completion: (EventCourier.Outcome) -> Void

    private init(
        _ loop: ProxyLoop, _ order: Order, _ source: ObjectTarget, attempt: [UInt8],
        completion: @escaping (EventCourier.Outcome) -> Void
    ) {
        self.loop = loop
        self.order = order
        self.source = source
        self.attempt = attempt
        self.completion = completion
    }

    /// - Parameters:
    ///   - time: when the copy was ordered.
    ///   - place: of anything in the bucket.
    ///   - known: the bucket as it was read last, so that its rules need not be parsed again.
    ///   - attempt: the same for attempts that follow each other, and never for two at once: they write the same parts, and what is left of one a client may have removed.
    static func run(
        _ loop: ProxyLoop, _ record: [UInt8], of time: Timestamp, beside place: ObjectTarget, known: ContainerFacts?,
        attempt: [UInt8], then: @escaping (EventCourier.Outcome) -> Void
    ) {
        // What can't be read nobody will ever read.
        guard let order = Order(record) else { return then(.taken) }
        ReplicaCopy(loop, order, place.beside(order.key), attempt: attempt, completion: then)
            .findRule(known, orderedAt: time)
    }

    /// The bucket that gets the copy.
    private struct Destination {
        /// The object there.
        var target: ObjectTarget
        var facts: ContainerFacts
        var denials: RuleDenials
        /// The bucket that has the rule.
        var origin: TableHead
        /// Whether it has no room for another object of so many bytes.
        var isFull: (UInt64) -> Bool
    }

    private func findRule(_ known: ContainerFacts?, orderedAt time: Timestamp) {
        let table = TableTarget(cluster: loop.cluster, account: source.account, container: source.container)
        read(table) { [self] state in
            guard state.isLive, let head = state.head else { return completion(.taken) }
            let facts =
                known.flatMap { $0.head.hasSettings(of: head) ? $0 : nil } ?? ContainerFacts(of: table.hash, head: head)
            // The author of the rules that have replaced the order's own has not asked for this copy.
            if let replication = facts.replication,
                !replication.rules(for: order.key).contains(where: { $0.bucket == order.bucket })
            {
                if replication.rules.contains(where: { !$0.isEnabled && $0.bucket == order.bucket }) {
                    return completion(.away("the rule is disabled"))
                }
                return giveUp()
            }
            let denials = RuleDenials(.replication, of: head, policy: facts.policy, loop)
            findBucket(from: head, denials, hasRule: facts.replication != nil, orderedAt: time)
        }
    }

    private func giveUp() {
        if let version = order.version { note(version, .failed) } else { completion(.taken) }
    }

    private func findBucket(from origin: TableHead, _ denials: RuleDenials, hasRule: Bool, orderedAt time: Timestamp) {
        let cluster = loop.cluster
        read(TableTarget(cluster: cluster, account: source.account)) { [self] account in
            let table = TableTarget(cluster: cluster, account: source.account, container: order.bucket)
            read(table) { [self] state in
                if state.isLive, state.head?.isBeingRecovered == true {
                    return completion(.away("the other bucket is being recovered"))
                }
                guard state.isLive, let head = state.head, Versioning(head) == .kept else {
                    return hasRule ? completion(.away("the other bucket is not there, or keeps no versions")) : giveUp()
                }
                // Without a rule, nobody has asked for copies in a later bucket of the same name.
                guard hasRule || head.created < time else { return giveUp() }
                let facts = ContainerFacts(destination: table, head: head, loop)
                // It would take the place of another key.
                guard !facts.dialect.hides(order.key) else { return giveUp() }
                guard let target = facts.ownTarget(order.key, in: cluster) else {
                    return completion(.away("the storage policy of the other bucket is not known"))
                }
                let quotas = Quotas(container: head, account: account.head, policy: cluster.policyName(head.policy))
                findVersion(
                    to: Destination(target: target.beside(order.key), facts: facts, denials: denials, origin: origin) {
                        size in
                        quotas.container.isExceeded(by: size, with: (state.bytes, state.count))
                            || quotas.account.isExceeded(by: size, with: (account.bytes, account.count))
                    })
            }
        }
    }

    private func read(_ table: TableTarget, then: @escaping (TableState) -> Void) {
        TableRead.run(loop, table) { [self] outcome in
            guard case .state(let state) = outcome else { return completion(.away("the other bucket can't be read")) }
            then(state)
        }
    }

    private func findVersion(to destination: Destination) {
        if let version = order.version { return open(version, to: destination) }
        ObjectRemoval.find(loop, source) { [self] found in
            switch found {
            case .unavailable(let failure): fail(failure)
            // What came instead has an order of its own.
            case .missing: completion(.taken)
            case .found(_, let object):
                if let version = object.currentVersion { open(version, to: destination) } else { completion(.taken) }
            }
        }
    }

    private func fail(_ failure: StorageFailure) { completion(.away("\(failure.reason) \(failure.detail)")) }

    private func open(_ version: VersionID, to destination: Destination) {
        let target = destination.target
        ObjectRemoval.find(loop, source.version(version)) { [self] found in
            switch found {
            case .unavailable(let failure): fail(failure)
            case .missing: completion(.taken)
            case .found(let reply, let stored):
                // A grant that its own bucket ignores must not count in the other one.
                let list = stored.item(S3Item.accessControlList).map { AccessControlList(stored: $0) }
                let object = stored.with(S3Item.accessControlList, list.map { destination.origin.counting($0).stored })
                if object.contentType == DeletionMark.contentType {
                    return authorize(version, object, over: nil, destination) { mark(version, target) }
                }
                guard let tags = object.tagSet,
                    order.tags.allSatisfy({ tag in tags.tags.contains { $0.key == tag.key && $0.value == tag.value } })
                else { return completion(.taken) }
                ObjectRemoval.find(loop, target.version(version)) { [self] found in
                    switch found {
                    case .unavailable(let failure): fail(failure)
                    case .missing:
                        rewrap(object, for: destination.facts) { [self] object in
                            authorize(version, object, over: nil, destination) {
                                copy(version, reply, object, to: destination)
                            }
                        }
                    case .found(_, let replica):
                        authorize(version, object, over: replica, destination) { follow(version, object, target) }
                    }
                }
            }
        }
    }

    private func authorize(
        _ version: VersionID, _ object: ObjectHead, over replica: ObjectHead?, _ destination: Destination,
        then: () -> Void
    ) {
        let denials = destination.denials
        // A replica that is there follows its source's tags, also those that close it.
        let readsData = replica == nil && object.contentType != DeletionMark.contentType
        let denial =
            denials.denial(toRead: order.key, version: version, tags: readsData ? object.tagSet : nil)
            ?? denials.denial(toWrite: object, over: replica, key: order.key, in: destination.facts)
        if let denial { completion(.denied(denial)) } else { then() }
    }

    /// Puts the data key under the SSE-KMS key of the other bucket, unless a key of the key manager has it already.
    private func rewrap(_ object: ObjectHead, for bucket: ContainerFacts, then: @escaping (ObjectHead) -> Void) {
        guard let lock = object.bodyLock, lock.isUnderClusterKey, let method = bucket.encryption, method != .store
        else { return then(object) }
        loop.findKey(for: method, in: source.account, by: nil) { [self] result in
            guard case .success(let key) = result else {
                return completion(.away("the encryption key of the other bucket cannot be used"))
            }
            guard let key else { return then(object) }
            guard let rewrapped = lock.rewrapped(as: method, with: key, loop.objectKeys) else {
                return completion(.away("the object's data key cannot be read"))
            }
            then(object.with(S3Item.encryption, rewrapped.stored))
        }
    }

    // MARK: Versions

    /// The copy is there: it gets new tags and another access list, and keeps its locks.
    private func follow(_ version: VersionID, _ object: ObjectHead, _ target: ObjectTarget) {
        let place = target.version(version)
        ObjectChanges.update(
            loop, place,
            change: { [loop] reply in
                ObjectHead(live: reply, loop)?.with(S3Item.tags, object.item(S3Item.tags))
                    .with(S3Item.accessControlList, object.item(S3Item.accessControlList))
                    .unmodified(since: reply.timestamp)
            }
        ) { [self] outcome in
            if case .unavailable(let failure) = outcome { fail(failure) } else { lead(to: version, object, target) }
        }
    }

    private func copy(
        _ version: VersionID, _ reply: ObjectReply, _ object: ObjectHead, to destination: Destination
    ) {
        var type = StoredType(object.contentType)
        guard !destination.isFull(UInt64(clamping: type.size(of: object.size))) else {
            return completion(.away("a quota is exceeded there"))
        }
        let encryption = object.bodyLock == nil && object.size > 0 ? destination.facts.encryption : nil
        guard encryption == nil || !object.isStaticManifest || object.upload != nil else {
            return completion(.refused("the other bucket encrypts its objects, and a manifest's segments may be plain"))
        }
        guard !destination.facts.head.blocks(object.bodyLock?.method) else {
            return completion(.refused("the other bucket takes no objects with keys of clients"))
        }
        let target = destination.target
        var place = target.version(version)
        place.transferEncryption = encryption
        var copy = object.with(S3Item.replication, Array("REPLICA".utf8))
        (copy.account, copy.container, copy.object) = (place.account, place.container, place.object)
        if copy.retention == nil, let rule = destination.facts.lock?.retention {
            let now = Int64(clamping: loop.timestamps.datingTicks / SwiftTimestamp.ticksPerSecond)
            copy = copy.with(S3Item.retention, rule.retention(from: now).stored)
        }
        type.policy = nil
        type.body = nil
        copy.contentType = type.bytes
        // Segments that are objects of their own are in the same account, and stay where they are.
        guard object.upload != nil else {
            let amend = { [copy] (head: inout ObjectHead) in
                head = encryption == nil ? copy : copy.with(S3Item.encryption, head.item(S3Item.encryption))
            }
            return ObjectTransfer.run(loop, source.version(version), to: { [place] _, _ in place }, amend: amend) {
                [self] outcome in
                switch outcome {
                case .missing: completion(.taken)
                case .unavailable(let failure): fail(failure)
                case .copied: lead(to: version, copy, target)
                }
            }
        }
        guard let encryption else { return copyParts(of: version, reply, as: copy, at: place, target) }
        // Each part gets a key of its own. That of the manifest encrypts nothing, and tells readers the method.
        loop.findKey(for: encryption, in: source.account, by: nil) { [self, copy, place] key in
            guard let lock = try? BodyLock.strengthen(nil, to: encryption, key.get(), loop.objectKeys).lock else {
                return completion(.away("the encryption key of the other bucket cannot be used"))
            }
            copyParts(of: version, reply, as: copy.with(S3Item.encryption, lock.stored), at: place, target)
        }
    }

    private func copyParts(
        of version: VersionID, _ reply: ObjectReply, as copy: ObjectHead, at place: ObjectTarget, _ target: ObjectTarget
    ) {
        // Unless another attempt has just done it.
        PartsCopy.makeObject(
            loop, source.version(version), changed: reply.timestamp, as: copy, at: place, attempt: attempt,
            condition: { $0 == nil }
        ) { [self] outcome in
            switch outcome {
            case .copied: lead(to: version, copy, target)
            case .changed: completion(.away("it has changed while it was copied"))
            case .foreign: completion(.refused("its parts are in another container"))
            case .unavailable(let failure): fail(failure)
            }
        }
    }

    // MARK: The name

    /// After that, a source that lacks a segment is copied as it is.
    private static let maxSegmentWaitSeconds: Int64 = 3_600

    /// Has the object's name lead to the version, unless it leads to a newer one.
    private func lead(to version: VersionID, _ object: ObjectHead, _ target: ObjectTarget) {
        guard StoredType(object.contentType).hasNamedSegments else { return point(to: version, object, target) }
        retainSegments(of: version, target, copies: object.segmentCopies) { [self] in
            point(to: version, object, target)
        }
    }

    /// - Parameter copies: the id of the source's `SegmentCopies`. It may get them, and lose its segments, meanwhile.
    private func retainSegments(
        of version: VersionID, _ target: ObjectTarget, copies: [UInt8]?, then: @escaping () -> Void
    ) {
        let place = source.version(version)
        SegmentRetention.run(loop, target, version, source: .init(place: place, copies: copies)) { [self] result in
            if case .failure(let failure) = result { return fail(failure) }
            if case .success(.overQuota) = result { return completion(.away("its segments exceed a quota there")) }
            guard case .success(.incomplete) = result else { return then() }
            guard copies == nil else {
                let isNew = loop.timestamps.trustedSeconds - version.timestamp.seconds < Self.maxSegmentWaitSeconds
                return isNew ? completion(.away("its segments are still being copied")) : then()
            }
            ObjectRemoval.find(loop, place) { [self] found in
                if case .unavailable(let failure) = found { return fail(failure) }
                guard case .found(_, let object) = found, let copies = object.segmentCopies else { return then() }
                retainSegments(of: version, target, copies: copies, then: then)
            }
        }
    }

    private func point(to version: VersionID, _ object: ObjectHead, _ target: ObjectTarget) {
        let isNewer = { [loop] (reply: ObjectReply?) in
            guard let reply, let present = ObjectHead(live: reply, loop) else { return true }
            return (present.currentVersion?.timestamp ?? reply.dataTimestamp) < version.timestamp
        }
        // Copies are in the policy of their bucket, wherever the original is.
        var (current, type) = (CurrentVersion(version, object), StoredType(object.contentType))
        type.policy = nil
        current.contentType = type.bytes
        CurrentVersionWrite.run(loop, target, current, condition: isNewer) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): fail(failure)
            case .conditionFailed, .gone: note(version)
            case .stored: hide(version, target)
            }
        }
    }

    /// A mark of deletion may have come before.
    private func hide(_ version: VersionID, _ target: ObjectTarget) {
        let table = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        let newest = ListTable(table: table.address(0), limit: 1, prefix: VersionName.prefix(of: target.object))
        TablePage.read(loop, table, newest) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let page):
                guard let row = page.rows.first, row.isDeletionMark,
                    VersionName.decode(row.name)?.id.timestamp ?? .never > version.timestamp
                else { return note(version) }
                NameRemoval.run(loop, target, ifLeadsTo: version) { [self] failure, _ in
                    if let failure { fail(failure) } else { note(version) }
                }
            }
        }
    }

    private func mark(_ version: VersionID, _ target: ObjectTarget) {
        DeletionMark.write(loop, target.version(version)) { [self] failure in
            if let failure { return fail(failure) }
            ObjectRemoval.find(loop, target) { [self] found in
                if case .unavailable(let failure) = found { return fail(failure) }
                guard case .found(let reply, let object) = found,
                    (object.currentVersion?.timestamp ?? reply.dataTimestamp) < version.timestamp
                else { return completion(.taken) }
                NameRemoval.run(loop, target, ifLeadsTo: object.currentVersion) { [self] failure, _ in
                    if let failure { fail(failure) } else { completion(.taken) }
                }
            }
        }
    }

    /// The version says itself that it is elsewhere too.
    private func note(_ version: VersionID, _ status: ReplicationStatus = .completed) {
        guard !order.leavesStatus else { return completion(.taken) }
        let place = source.version(version)
        let state = status.stored
        ObjectRemoval.find(loop, place) { [self] found in
            guard case .found(let reply, let object) = found, object.item(S3Item.replication) != state,
                status == .completed || object.replicationStatus == .pending
            else {
                return completion(.taken)
            }
            // In the tick of its last change, so that clients see no other time; the next moment belongs to `ObjectMove`.
            ObjectChanges.update(
                loop, place, at: reply.timestamp.next.next,
                change: { $0.timestamp == reply.timestamp ? object.with(S3Item.replication, state) : nil }
            ) { [completion] _ in completion(.taken) }
        }
    }
}
