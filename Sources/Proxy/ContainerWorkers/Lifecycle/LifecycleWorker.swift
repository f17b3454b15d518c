package import Daemon
package import Logging
package import NIOCore
import Ring
import S3Protocol
package import StorageWire

/// Deletes what the owners of buckets want to go by itself: objects and versions of a certain age, marks of deletion that nothing is behind, uploads in parts that never ended.
/// And it moves objects to other storage policies.
///
/// A bucket is gone through once a day, when its rules have changed, and on request. Each shard is done by a node that has it.
package final class LifecycleWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// The metadata that buckets with rules have.
    package static let item = S3Item.lifecycle

    private let walk: ContainerWalk
    private let storedDocuments: StoredDocumentReports?
    private var loop: ProxyLoop { walk.loop }
    /// The day on which a bucket was gone through, since 1970, and the rules of then.
    private var done: [PathHash: (day: Int64, rules: [UInt8])] = [:]
    /// Counts what was deleted or moved.
    package let control = WorkerControl(name: "lifecycle", unit: .objects)

    /// Buckets in which a policy has stopped a rule, and when they are due again with the same rules.
    private var denied: [PathHash: (denial: RuleDenial, rules: [UInt8], until: NIODeadline)] = [:]
    /// Such a bucket rests so many times as long as its turn has taken.
    private static let restFactor: Int64 = 99

    private static let width = 8
    private static let page = 1000
    private static let maximumMemories = 100_000
    /// Seconds after which a move was cut off.
    private static let longestMove: Int64 = 86_400

    /// - Parameters:
    ///   - interval: from the end of a pass to the next one.
    ///   - timestamps: the clock of this node.
    ///   - logger: gets the stored rules that are ignored.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount = .seconds(30),
        timestamps: TimestampSource, source: TableSource, logger: Logger? = nil
    ) {
        storedDocuments = logger.map { StoredDocumentReports(logger: $0) }
        walk = ContainerWalk(
            control, eventLoop: eventLoop, workers: workers, interval: interval, timestamps: timestamps,
            source: source)
    }

    package func start() {
        walk.eventLoop.execute { [self] in walk.start { [self] in visit($0, $1) } }
    }

    package func stop() {
        walk.eventLoop.execute { [self] in walk.stop() }
    }

    /// What operators have set for the proxies from now on.
    package func use(_ settings: ProxySettings?, subjects: PolicySubjects? = nil) {
        walk.use(settings)
        walk.use(subjects)
    }

    /// A pass now, or once more after the one under way.
    package func runPass() -> EventLoopFuture<Void> { walk.run() }

    /// The work on one bucket. Bound to the event loop.
    private final class Turn {
        let bucket: TableTarget
        let head: TableHead
        let facts: ContainerFacts
        let rules: LifecycleRules
        /// Seconds since 1970.
        let now: Int64
        var isWhole = true
        /// The settings have changed. The next pass starts again.
        var isCancelled = false
        var denial: RuleDenial?
        /// Of a transition that is due, if no policy has that name.
        private(set) var unknownClass: [UInt8]?
        var hasVersions: Bool { facts.hasVersions }

        /// The names to go through. All versions of an object belong to the shard that has the first.
        var range: KeyRange {
            func aligned(_ bound: [UInt8]) -> [UInt8] {
                guard bound.first == 0, let end = bound.dropFirst().firstIndex(of: 0), end > 1 else { return bound }
                return Array(bound[...end]) + [255]
            }
            return KeyRange(after: aligned(bucket.shareRange.after), through: aligned(bucket.shareRange.through))
        }

        init(_ bucket: TableTarget, _ head: TableHead, _ rules: LifecycleRules, now: Int64) {
            self.bucket = bucket
            self.head = head
            facts = ContainerFacts(of: bucket.hash, head: head)
            self.rules = rules
            self.now = now
        }

        /// Whether it is the same bucket, with the same settings that decide what may be removed.
        func applies(to current: TableHead) -> Bool {
            let items = [S3Item.lifecycle, S3Item.lock, S3Item.replication]
            return current.created == head.created && Versioning(current) == facts.versioning
                && current.value(of: "X-Versions-Enabled") == head.value(of: "X-Versions-Enabled")
                && items.allSatisfy { current.storedItem($0) == head.storedItem($0) }
        }

        /// The storage policy that an object is to go to; `nil`: it stays where it is.
        ///
        /// - Parameter policy: that its bytes have gone to before.
        func move(to storageClass: [UInt8]?, from policy: UInt8?, in cluster: Cluster) -> UInt8? {
            guard let storageClass, hasMoves(in: cluster) else { return nil }
            guard let wanted = cluster.policy(ofClass: storageClass) else {
                unknownClass = storageClass
                return nil
            }
            return wanted.index == policy ?? head.policy ? nil : wanted.index
        }

        /// Where replicas may differ for long, a move could undo what a client has changed meanwhile.
        func hasMoves(in cluster: Cluster) -> Bool { !cluster.isEventual(head.policy) }

        func target(_ name: [UInt8], in cluster: Cluster) -> ObjectTarget? {
            facts.ownTarget(name, in: cluster, isLifecycle: true)
        }
    }

    private func visit(_ bucket: TableTarget, _ state: TableState) -> EventLoopFuture<Void> {
        let now = loop.timestamps.trustedSeconds
        let day = loop.settings?.lifecycleDay ?? LifecycleRules.day
        guard let head = state.head, let text = head.storedItem(Self.item),
            done[bucket.shareHash].map({ $0.day != now / day || $0.rules != text || control.isAwaited }) ?? true,
            var rules = head.lifecycle
        else { return walk.eventLoop.makeSucceededVoidFuture() }
        let began = walk.eventLoop.now
        if let known = denied[bucket.shareHash], known.rules == text, began < known.until, !control.isAwaited {
            walk.note(known.denial, bucket)
            return walk.eventLoop.makeSucceededVoidFuture()
        }
        storedDocuments?.check(head)
        control.note(activity: "going through \(bucket.path)")
        rules.dayLength = day
        let turn = Turn(bucket, head, rules, now: now)
        let promise = walk.eventLoop.makePromise(of: Void.self)
        expireObjects(turn, after: []) { [self] in
            expireVersions(turn) { [self] in
                abortUploads(turn, after: []) { [self] in
                    if let name = turn.unknownClass.map({ String(decoding: $0, as: UTF8.self).debugDescription }) {
                        control.note(error: "\(bucket.path): objects cannot move to \(name), which is no storage policy")
                    }
                    remember(turn, rules: text, began: began)
                    if done.count >= Self.maximumMemories { done.removeAll() }
                    if turn.isWhole, !turn.isCancelled { done[bucket.shareHash] = (now / day, text) }
                    promise.succeed()
                }
            }
        }
        return promise.futureResult
    }

    private func remember(_ turn: Turn, rules: [UInt8], began: NIODeadline) {
        let now = walk.eventLoop.now
        let until = now + .nanoseconds((now - began).nanoseconds * Self.restFactor)
        if denied.count >= Self.maximumMemories { denied.removeAll() }
        denied[turn.bucket.shareHash] = turn.denial.map { ($0, rules, until) }
        if let denial = turn.denial { walk.note(denial, turn.bucket) }
    }

    /// A change as policies name it.
    private typealias Deletion = (action: String, key: [UInt8], tags: TagSet?)

    private func isDenied(_ deletion: Deletion, _ turn: Turn, in current: TableHead) -> Bool {
        let isSame = current.storedItem(S3Item.policy) == turn.head.storedItem(S3Item.policy)
        let policy = isSame ? turn.facts.policy : current.bucketPolicy
        let denials = RuleDenials(.lifecycle, of: current, policy: policy, loop)
        guard let denial = denials.denial(of: [deletion.action], key: deletion.key, tags: deletion.tags) else {
            return false
        }
        turn.denial = denial
        turn.isWhole = false
        return true
    }

    /// Makes a change only if the bucket's settings are still those of the turn, which can last for hours.
    private func confirm(
        _ turn: Turn, _ deletion: Deletion? = nil, else skip: @escaping () -> Void, _ change: @escaping () -> Void
    ) {
        guard !turn.isCancelled else { return skip() }
        TableRead.run(loop, turn.bucket) { [self] outcome in
            switch outcome {
            case .unavailable(let failure): note(.unavailable(failure), turn)
            case .state(let state):
                if state.isLive, let head = state.head, turn.applies(to: head) {
                    return deletion.map { isDenied($0, turn, in: head) } == true ? skip() : change()
                }
                turn.isCancelled = true
            }
            skip()
        }
    }

    /// Goes through rows page by page.
    private func forEachPage(
        _ turn: Turn, _ query: ListTable, _ work: @escaping (TablePage, @escaping () -> Void) -> Void,
        then: @escaping () -> Void
    ) {
        guard !turn.isCancelled else { return then() }
        walk.list(turn.bucket, query.within(turn.range)) { [self] page in
            guard let page else {
                turn.isWhole = false
                return then()
            }
            work(page) { [self] in
                guard let next = page.next else { return then() }
                var query = query
                query.marker = next
                // Pages without anything to do come at once: the stack must not grow with their number.
                loop.afterOthers { [self] in forEachPage(turn, query, work, then: then) }
            }
        }
    }

    /// Does the same for many things, a few at a time.
    private func forEach<Item>(
        _ items: [Item], _ work: @escaping (Item, @escaping () -> Void) -> Void, then: @escaping () -> Void
    ) {
        guard !items.isEmpty else { return then() }
        let eventLoop = walk.eventLoop
        BoundedTasks.run(items.count, width: Self.width, on: eventLoop, pause: control.timeToNextStep) {
            let promise = eventLoop.makePromise(of: Void.self)
            work(items[$0]) { promise.succeed() }
            return promise.futureResult
        }.assumeIsolated().whenComplete { _ in then() }
    }

    private func note(_ outcome: ObjectRemoval.Outcome, _ turn: Turn) {
        switch outcome {
        case .removed, .missing: _ = control.step(1)
        case .conditionFailed, .refused: break
        case .unavailable(let failure):
            turn.isWhole = false
            walk.note(failure, turn.bucket)
        }
    }

    // MARK: Objects

    private func expireObjects(_ turn: Turn, after marker: [UInt8], then: @escaping () -> Void) {
        let query = ListTable(table: turn.bucket.address(0), limit: Self.page, marker: marker).withoutVersions
        forEachPage(turn, query) { [self] page, next in
            let old = page.rows.filter { row in
                turn.rules.expiration(of: LifecycleRules.Item(row), tags: nil).map { $0.date <= turn.now } ?? false
            }
            let moving = page.rows.filter { $0.isMovable || $0.isPointer }.compactMap { row -> Moving? in
                let object = Moving(name: row.name, isPointer: row.isPointer) {
                    turn.rules.storageClass(of: LifecycleRules.Item(row), tags: $0, now: turn.now)
                }
                return turn.move(to: object.storageClass(nil), from: row.movedTo, in: loop.cluster).map { _ in object }
            }
            forEach(old.map(\.name), { [self] in expire($0, turn, then: $1) }) { [self] in
                forEach(moving, { [self] in move($0, turn, then: $1) }, then: next)
            }
        } then: {
            then()
        }
    }

    /// An object, or a version of one, that may have to go to another storage class.
    private struct Moving {
        var name: [UInt8]
        var version: VersionID?
        /// The key of a version, which may have moved without it: a crash can come between the two.
        var isPointer = false
        /// By its tags, once they are known.
        var storageClass: (TagSet?) -> [UInt8]?
    }

    private func move(_ moving: Moving, _ turn: Turn, then: @escaping () -> Void) {
        guard let target = turn.target(moving.name, in: loop.cluster) else { return then() }
        let updatePointer = { [self] in
            ObjectMove.updatePointer(loop, target) { [self] failure in
                if let failure { note(.unavailable(failure), turn) }
                then()
            }
        }
        guard !moving.isPointer else { return updatePointer() }
        let place = moving.version.map { target.version($0) } ?? target
        ObjectRemoval.find(loop, place) { [self] found in
            guard case .found(let reply, let object) = found, object.isMovable, let tags = object.tagSet,
                let policy = turn.move(
                    to: moving.storageClass(tags), from: StoredType(object.contentType).policy, in: loop.cluster)
            else {
                if case .unavailable(let failure) = found { note(.unavailable(failure), turn) }
                return then()
            }
            confirm(turn, else: then) { [self] in
                ObjectMove.run(loop, place, reply, object, to: policy) { [self] outcome in
                    switch outcome {
                    case .moved:
                        _ = control.step(1)
                        if moving.version != nil { return updatePointer() }
                    // Looked at again tomorrow.
                    case .passed: break
                    case .unavailable(let failure): note(.unavailable(failure), turn)
                    }
                    then()
                }
            }
        }
    }

    /// Looks at the object itself, which may be another one by now, and has the tags.
    private func expire(_ name: [UInt8], _ turn: Turn, then: @escaping () -> Void) {
        guard let target = turn.target(name, in: loop.cluster) else { return then() }
        ObjectRemoval.find(loop, target) { [self] found in
            switch found {
            case .missing: then()
            case .unavailable(let failure):
                note(.unavailable(failure), turn)
                then()
            case .found(_, let object) where target.versioning != .kept && ObjectRemoval.isLocked(object, loop): then()
            case .found(let reply, let object):
                withTags(of: object, target) { [self] tags in
                    let item = LifecycleRules.Item(
                        key: name, size: StoredType(object.contentType).size(of: object.size),
                        modified: object.modified(reply.timestamp).seconds)
                    guard let tags, let end = turn.rules.expiration(of: item, tags: tags), end.date <= turn.now else {
                        return then()
                    }
                    confirm(turn, ("DeleteObject", name, tags), else: then) { [self] in
                        remove(target, reply, turn, then: then)
                    }
                }
            }
        }
    }

    /// Those of a name are those of the version that it leads to; `nil` when they can't be read.
    private func withTags(of object: ObjectHead, _ target: ObjectTarget, then: @escaping (TagSet?) -> Void) {
        guard let current = object.currentVersion else { return then(object.tagSet) }
        ObjectRemoval.find(loop, target.version(current)) { found in
            if case .found(_, let version) = found { then(version.tagSet) } else { then(nil) }
        }
    }

    private func remove(_ target: ObjectTarget, _ reply: ObjectReply, _ turn: Turn, then: @escaping () -> Void) {
        var target = target.forDeletion
        target.isSuspended = turn.hasVersions && target.versioning == .off
        func end(_ outcome: ObjectRemoval.Outcome) {
            // If only its metadata has changed, it is still due in the next pass.
            if case .conditionFailed = outcome { turn.isWhole = false }
            note(outcome, turn)
            then()
        }
        if target.versioning.isArchive {
            ObjectRemoval.run(loop, target, ifChanged: reply.timestamp, completion: end)
        } else if target.isEventual, !turn.hasVersions {
            removeWithoutMajority(target, at: reply.timestamp.next, then: end)
        } else {
            ReservedDeletion.run(loop, target, if: { $1.timestamp == reply.timestamp }, completion: end)
        }
    }

    /// What is put there meanwhile is newer than `time`, and stays.
    private func removeWithoutMajority(
        _ target: ObjectTarget, at time: Timestamp, then: @escaping (ObjectRemoval.Outcome) -> Void
    ) {
        target.tell(.deletion, at: time, loop) { [self] failure in
            if let failure { return then(.unavailable(failure)) }
            ObjectChanges.delete(loop, target, at: time) { outcome in
                if case .unavailable(let failure) = outcome { then(.unavailable(failure)) } else { then(.missing()) }
            }
        }
    }

    // MARK: Versions

    /// The versions of one object, in the order of the `VersionStack`.
    private struct Versions {
        var object: [UInt8] = []
        var rows: [(id: VersionID, size: Int64, isMark: Bool, movedTo: UInt8?, changed: Timestamp, order: Timestamp)] = []

        var sorted: Versions { Versions(object: object, rows: rows.sorted { $0.order > $1.order }) }

        func item(_ place: Int) -> LifecycleRules.Item {
            LifecycleRules.Item(key: object, size: rows[place].size, modified: rows[place].id.timestamp.seconds)
        }
    }

    private func expireVersions(_ turn: Turn, then: @escaping () -> Void) {
        guard turn.hasVersions else { return then() }
        let query = ListTable(
            table: turn.bucket.address(0), limit: Self.page, marker: UploadName.end, endMarker: VersionName.end)
        var versions = Versions()
        forEachPage(turn, query) { [self] page, next in
            var whole: [Versions] = []
            for row in page.rows {
                guard let (object, id) = VersionName.decode(row.name), !row.isPending else { continue }
                if object != versions.object {
                    whole.append(versions.sorted)
                    versions = Versions(object: object)
                }
                let (size, order) = (LifecycleRules.Item(row).size, row.storedType?.order ?? id.timestamp)
                versions.rows.append((id, size, row.isDeletionMark, row.movedTo, row.timestamp, order))
            }
            if page.next == nil { whole.append(versions.sorted) }
            addCurrent(to: whole, turn) { [self] whole in
                forEach(whole.flatMap { old(of: $0, turn) }, { [self] in expire($0, turn, then: $1) }) { [self] in
                    let moving = whole.flatMap { self.moving(of: $0, turn) }
                    forEach(moving, { [self] in move($0, turn, then: $1) }, then: next)
                }
            }
        } then: {
            then()
        }
    }

    /// Where versions are not kept any more, the current one may lie under the object's own name: all others are old then.
    private func addCurrent(to objects: [Versions], _ turn: Turn, then: @escaping ([Versions]) -> Void) {
        guard Versioning(turn.head) != .kept else { return then(objects) }
        var objects = objects
        forEach(Array(objects.indices)) { [self] index, next in
            guard let newest = objects[index].rows.first,
                let target = turn.target(objects[index].object, in: loop.cluster)
            else { return next() }
            ObjectRemoval.find(loop, target) { [self] found in
                if case .unavailable(let failure) = found { note(.unavailable(failure), turn) }
                if case .found(let reply, let object) = found, object.currentVersion == nil,
                    reply.dataTimestamp > newest.id.timestamp
                {
                    let id = object.nullID(reply)
                    objects[index].rows.insert((id, object.size, false, nil, id.timestamp, id.timestamp), at: 0)
                }
                next()
            }
        } then: {
            then(objects)
        }
    }

    private struct OldVersion {
        var object: [UInt8]
        var id: VersionID
        /// The version that has replaced it, the time of its row, and when it became current.
        var successor: (id: VersionID, changed: Timestamp, order: Timestamp)?
        /// By its tags and the time when it was replaced, once they are known.
        var isDue: (TagSet, Timestamp) -> Bool
    }

    private func old(of versions: Versions, _ turn: Turn) -> [OldVersion] {
        guard let newest = versions.rows.first else { return [] }
        if versions.rows.count == 1 {
            guard newest.isMark, turn.rules.removesMark(versions.item(0), now: turn.now) else { return [] }
            return [OldVersion(object: versions.object, id: newest.id) { _, _ in true }]
        }
        return zip(versions.rows, versions.rows.dropFirst()).enumerated().compactMap { newer, pair in
            let (next, row) = pair
            let isDue = { (tags: TagSet?, replaced: Timestamp) in
                turn.rules.removesVersion(
                    versions.item(newer + 1), since: replaced.seconds, newer: newer, tags: tags, now: turn.now)
            }
            guard isDue(nil, next.order) else { return nil }
            return OldVersion(
                object: versions.object, id: row.id, successor: (next.id, next.changed, next.order), isDue: isDue)
        }
    }

    private func moving(of versions: Versions, _ turn: Turn) -> [Moving] {
        versions.rows.enumerated().compactMap { place, row in
            guard !row.isMark else { return nil }
            let moving = Moving(name: versions.object, version: row.id) { tags in
                guard place > 0 else { return turn.rules.storageClass(of: versions.item(0), tags: tags, now: turn.now) }
                return turn.rules.storageClass(
                    ofVersion: versions.item(place), since: versions.rows[place - 1].order.seconds,
                    newer: place - 1, tags: tags, now: turn.now)
            }
            return turn.move(to: moving.storageClass(nil), from: row.movedTo, in: loop.cluster).map { _ in moving }
        }
    }

    /// A replica or an import has an older id than its arrival, and must not shorten the days of what it replaces.
    private func expire(_ version: OldVersion, _ turn: Turn, then: @escaping () -> Void) {
        guard let target = turn.target(version.object, in: loop.cluster) else { return then() }
        guard let (id, changed, order) = version.successor, changed.seconds > id.timestamp.seconds else {
            return expire(version, at: target, replaced: version.successor?.order ?? .never, turn, then: then)
        }
        ObjectRemoval.find(loop, target.version(id)) { [self] found in
            var replaced = changed
            if case .found(let reply, let object) = found {
                replaced = id.isNull && !object.isReplica ? id.timestamp : reply.dataTimestamp
            }
            expire(version, at: target, replaced: max(replaced, order), turn, then: then)
        }
    }

    private func expire(
        _ version: OldVersion, at target: ObjectTarget, replaced: Timestamp, _ turn: Turn, then: @escaping () -> Void
    ) {
        ObjectRemoval.find(loop, target.version(version.id)) { [self] found in
            guard case .found(let reply, let object) = found, let tags = object.tagSet, version.isDue(tags, replaced)
            else { return then() }
            ReplicationLink.isAwaited(loop, turn.facts, version.object, version.id, object) { [self] isAwaited in
                guard !isAwaited else { return then() }
                confirm(turn, ("DeleteObjectVersion", version.object, tags), else: then) { [self] in
                    let isSame: ReservedDeletion.Condition = { $1.timestamp == reply.timestamp }
                    VersionRemoval.run(loop, target, .version(version.id), reason: .noncurrent, if: isSame) { [self] in
                        note($0.outcome, turn)
                        then()
                    }
                }
            }
        }
    }

    // MARK: Uploads

    private func abortUploads(_ turn: Turn, after marker: [UInt8], then: @escaping () -> Void) {
        guard turn.rules.hasUploads || !turn.rules.storageClasses.isEmpty else { return then() }
        let query = ListTable(
            table: turn.bucket.address(0), limit: Self.page, marker: marker, prefix: UploadName.uploads)
        forEachPage(turn, query) { [self] page, next in
            let moves = page.rows.filter(\.isMove)
            let old = page.rows.filter { !$0.isMove }.compactMap { row in
                UploadName.decode(row.name).flatMap { upload in
                    turn.rules.abortsUpload(of: upload.key, begun: row.timestamp.seconds, now: turn.now) ? upload : nil
                }
            }
            forEach(old, { [self] in abort($0.key, $0.id, turn, then: $1) }) { [self] in
                let left = moves.filter { $0.timestamp.seconds + Self.longestMove < turn.now }
                forEach(left, { [self] in abandon($0, turn, then: $1) }, then: next)
            }
        } then: {
            then()
        }
    }

    /// Ends a move that was cut off.
    private func abandon(_ row: TableRow, _ turn: Turn, then: @escaping () -> Void) {
        guard let (object, id) = UploadName.decode(row.name), turn.hasMoves(in: loop.cluster),
            let target = turn.target(object, in: loop.cluster)
        else { return then() }
        ObjectMove.abandon(loop, target, id, begun: row.timestamp, now: UInt64(clamping: turn.now)) { [self] failure in
            if let failure { note(.unavailable(failure), turn) }
            then()
        }
    }

    private func abort(_ key: [UInt8], _ id: [UInt8], _ turn: Turn, then: @escaping () -> Void) {
        guard let target = turn.target(key, in: loop.cluster) else { return then() }
        confirm(turn, ("AbortMultipartUpload", key, nil), else: then) { [self] in
            UploadAbort.run(loop, target, id, now: UInt64(clamping: turn.now)) { [self] outcome in
                switch outcome {
                case .done: _ = control.step(1)
                case .missing, .isObject, .isCompleting: break
                case .unavailable(let failure): note(.unavailable(failure), turn)
                }
                then()
            }
        }
    }
}

extension TableRow {
    /// The storage policy that the bytes of an object have gone to.
    fileprivate var movedTo: UInt8? { storedType?.policy }

    /// Whether it is a key whose current version has bytes.
    fileprivate var isPointer: Bool { storedType?.version?.size ?? 0 > 0 }

    /// As `ObjectHead.isMovable`, as far as a listing tells.
    fileprivate var isMovable: Bool {
        guard let type = storedType else { return false }
        return bytes > 0 && type.link == nil && type.version == nil && (type.whole == nil || type.whole?.upload != nil)
    }

    fileprivate var isMove: Bool { storedType?.isMove ?? false }
}

extension LifecycleRules.Item {
    init(_ row: TableRow) {
        let type = (try? ObjectRowValue(decoding: row.value)).map { StoredType($0.contentType) }
        self.init(
            key: row.name, size: type?.size(of: row.bytes) ?? row.bytes,
            modified: (type?.modified ?? row.timestamp).seconds)
    }
}
