import Access
import Daemon
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// One application of a bucket's lifecycle rules, to the bucket or to one of its shards. Bound to its event loop.
///
/// The listing only suggests what is due. Each change is decided by the object itself, which may be another one by
/// then and has the tags, and by the bucket's current settings.
final class LifecycleRun {
    /// A deletion, as policies name it.
    typealias Request = (action: String, key: [UInt8], tags: TagSet?)

    let bucket: TableTarget
    let facts: ContainerFacts
    let rules: LifecycleRules
    /// Seconds since 1970.
    let now: Int64
    /// Why a policy has stopped a rule.
    private(set) var denial: RuleDenial?
    /// The storage class of a transition that is due, if no storage policy has that name.
    private(set) var unknownClass: [UInt8]?
    /// The earliest time at which a listed row may need work, in seconds since 1970.
    private(set) var nextDate = Int64.max
    private(set) var listedRows = 0

    private let walk: ContainerWalk
    private let settings: SharedTableRead
    /// As the last confirmation has read it.
    private var confirmedHead: TableHead
    private let control: WorkerControl
    /// The name of whoever has put the rules, if that is known.
    private lazy var author = RuleAuthors(.lifecycle, of: facts.head).byID[[]]?.name
    private var needsRetry = false
    /// Set when the bucket's settings have changed.
    private var isCancelled = false

    static let pageSize = 1_000
    /// Changes at once: of those that copy or delete many bytes, or have a pace; and of deletions of different keys.
    static let narrow = 8
    static let wide = 64

    init(
        _ walk: ContainerWalk, _ control: WorkerControl, _ bucket: TableTarget, _ head: TableHead,
        _ rules: LifecycleRules, now: Int64
    ) {
        self.walk = walk
        self.control = control
        self.bucket = bucket
        self.rules = rules
        self.now = now
        facts = ContainerFacts(of: bucket.hash, head: head)
        settings = SharedTableRead(walk.loop, bucket)
        confirmedHead = head
    }

    var loop: ProxyLoop { walk.loop }
    /// If it is not, the worker's next pass starts again.
    var isComplete: Bool { !needsRetry && !isCancelled }

    func plan(for key: [UInt8]) -> WritePlan? {
        facts.ownPlan(for: key, in: loop.cluster, isLifecycle: true)?.audited(as: self)
    }

    func countChange() { _ = control.step(1) }

    func retryInNextPass() { needsRetry = true }

    func noteDue(at date: Int64) { nextDate = min(nextDate, date) }

    // MARK: Going through the listing

    /// Lists the rows of its shard that have one of some prefixes, after `stem`.
    func forEachPage(
        of query: ListTable, under stem: [UInt8] = [], prefixes: [[UInt8]], _ work: (TablePage) async -> Void
    ) async {
        let range = range
        for prefix in prefixes.map({ stem + $0 }) {
            let isBefore = prefix.lexicographicallyPrecedes(range.after.prefix(prefix.count))
            let isAfter = !range.through.isEmpty && range.through.lexicographicallyPrecedes(prefix)
            guard !isBefore, !isAfter else { continue }
            var narrowed = query
            narrowed.prefix = prefix
            await forEachPage(of: narrowed, work)
        }
    }

    /// Ends when the rows do, a page fails or the run is cancelled.
    private func forEachPage(of first: ListTable, _ work: (TablePage) async -> Void) async {
        var query = first
        while !isCancelled {
            guard let page = await walk.list(bucket, query.within(range), isStored: false) else {
                return retryInNextPass()
            }
            listedRows += page.rows.count
            await work(page)
            guard let next = page.next else { return }
            query.marker = next
            await loop.yield()
        }
    }

    /// Makes the changes that the listing suggests. Whatever is not changed after all is looked at the next day.
    func change<Item>(
        _ items: [Item], width: Int = LifecycleRun.narrow, _ work: @escaping (Item) async throws -> Void
    ) async {
        if !items.isEmpty { noteDue(at: now) }
        await forEach(items, width: width, work)
    }

    /// Works on some items at a time, at the worker's pace. A failure is noted, and does not stop the others.
    func forEach<Item>(_ items: [Item], width: Int, _ work: @escaping (Item) async throws -> Void) async {
        // A change is counted when it ends, so many at once would overshoot a pace.
        await loop.runSteps(items.count, width: control.settings.pace > 0 ? Self.narrow : width, pacedBy: control) {
            [self] index in
            do { try await work(items[index]) } catch { note(OperationError(wrapping: error)) }
        }
    }

    /// A deletion that a lock or a condition has refused is no failure.
    private func note(_ error: OperationError) {
        guard let failure = error.deletionFailure else { return }
        retryInNextPass()
        walk.note(failure, bucket)
    }

    /// All versions of an object belong to the shard that has the first one.
    private var range: KeyRange { Self.range(of: bucket) }

    static func range(of bucket: TableTarget) -> KeyRange {
        func aligned(_ bound: [UInt8]) -> [UInt8] {
            guard bound.first == 0, let end = bound.dropFirst().firstIndex(of: 0), end > 1 else { return bound }
            return Array(bound[...end]) + [255]
        }
        return KeyRange(after: aligned(bucket.shareRange.after), through: aligned(bucket.shareRange.through))
    }

    // MARK: Before a change

    /// Whether a change may be made now. A run can last for hours, so each change waits for a new read of the bucket's
    /// settings.
    func confirm(_ request: Request? = nil) async throws(OperationError) -> Bool {
        guard !isCancelled else { return false }
        let state = try await settings.read()
        guard state.isLive, let current = state.head, hasSameSettings(current) else {
            isCancelled = true
            return false
        }
        confirmedHead = current
        guard let request, let denial = denial(of: request, in: current) else { return true }
        self.denial = denial
        retryInNextPass()
        return false
    }

    /// Whether the settings that were confirmed last allow a request.
    func allows(_ request: Request) -> Bool { denial(of: request, in: confirmedHead) == nil }

    /// Whether it is the same bucket, with the same settings that decide what may be removed.
    private func hasSameSettings(_ current: TableHead) -> Bool {
        let (head, items) = (
            facts.head, [S3Item.lifecycle, S3Item.lock, S3Item.replication, S3Item.siteLink, S3Item.siteExpiry]
        )
        return current.created == head.created && Versioning(current) == facts.versioning
            && current.value(of: "X-Versions-Enabled") == head.value(of: "X-Versions-Enabled")
            && items.allSatisfy { current.storedItem($0) == head.storedItem($0) }
    }

    private func denial(of request: Request, in current: TableHead) -> RuleDenial? {
        let isSamePolicy = current.storedItem(S3Item.policy) == facts.head.storedItem(S3Item.policy)
        return RuleDenials(.lifecycle, of: current, policy: isSamePolicy ? facts.policy : current.bucketPolicy, loop)
            .denial(of: [request.action], key: request.key, tags: request.tags)
    }

    // MARK: Transitions

    /// An object or a version that may have to move to another storage class.
    struct Transition {
        let key: [UInt8]
        var version: VersionID?
        /// Whether only the key's pointer is left to update, because a crash came after the move of its version.
        var isPointer = false
        /// The storage class that is due, given the tags once they are known.
        let storageClass: (TagSet?) -> [UInt8]?
    }

    /// Under eventual consistency replicas may differ for long, and a move could undo a client's change.
    var allowsMoves: Bool { !loop.cluster.isEventual(facts.head.policy) }

    /// The storage policy that an object has to move to; `nil` if it stays where it is.
    ///
    /// - Parameter policy: that its bytes have moved to before.
    func destination(of storageClass: [UInt8]?, from policy: UInt8?) -> UInt8? {
        guard let storageClass, allowsMoves else { return nil }
        guard let wanted = loop.cluster.policy(ofClass: storageClass) else {
            unknownClass = storageClass
            noteDue(at: now)
            return nil
        }
        return wanted.index == policy ?? facts.bodyPolicy ? nil : wanted.index
    }

    /// An object that changes during its move is looked at again the next day.
    func move(_ transition: Transition) async throws(OperationError) {
        guard let plan = plan(for: transition.key) else { return }
        guard !transition.isPointer else { return try await ObjectMove.updatePointer(loop, plan.key) }
        guard let object = try await loop.records.find(transition.version.map(plan.key.version) ?? plan.key),
            object.head.isMovable,
            let policy = destination(of: transition.storageClass(try object.head.readTags()), from: object.type.policy),
            try await confirm(), try await ObjectMove(loop, plan, object, to: policy).run()
        else { return }
        countChange()
        if transition.version != nil { try await ObjectMove.updatePointer(loop, plan.key) }
    }
}

extension LifecycleRun: AuditedActor {
    /// The rules destroy no more than clients have written, and have the worker's pace.
    func waitForAuditBudget() {}

    func describeForAudit() -> AuditRecord {
        var record = AuditRecord(byStore: "lifecycle rule")
        record.user = author
        return record
    }
}
