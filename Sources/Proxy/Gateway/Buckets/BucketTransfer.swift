import NIOCore
import StorageWire

/// Gives a bucket to another account. An object's place follows from its account, so every object is copied.
///
/// Both buckets refuse writes while they have a `TransferMark`. The old one is deleted only after a whole pass has found
/// each of its objects in the new one. The marks say how far it has come, so it can be run again after any step. Bound
/// to its event loop.
package final class BucketTransfer {
    package enum Mode: Sendable {
        case check, run
        /// Deletes the copy and opens the old bucket again, unless its deletion has begun.
        case cancel
    }

    package struct Report: Sendable {
        /// Stored objects, with versions and parts.
        package var objects = 0
        package var bytes: Int64 = 0
        /// Nothing was transferred if there are any.
        package var obstacles: [String] = []
        /// What the bucket loses.
        package var losses: [String] = []
        /// Whether the bucket is left refusing writes.
        package var isFrozen = false
    }

    /// Whether the new owner requires encryption.
    package var requiresEncryption = false
    /// The cluster's buckets, which may have symlinks to this one or send it their access logs.
    package var otherBuckets: [(account: [UInt8], name: [UInt8])] = []
    /// Is told of each page of a pass that copies.
    package var onProgress: (Report) -> Void = { _ in }
    /// Whether the loop's rings are still the cluster's. With older ones, a pass could miss objects.
    package var hasCurrentRings: () -> Bool = { true }
    /// After this time no proxy goes by what it has cached of a bucket.
    var cacheTime = ContainerFactsCache.lifetime + .milliseconds(500)

    private let loop: ProxyLoop
    private let source, target: TableTarget
    private var report = Report()
    /// When the search for dependent objects began, less what clocks may differ.
    private var searchedAt = Timestamp.never
    private var foreignLinks: [String] = []

    private var entry: TransferJournal.Entry {
        TransferJournal.Entry(from: source.account, to: target.account, bucket: source.container)
    }

    private static let lostCopy = "Its copy has been deleted. Cancel the transfer to keep what is left of the bucket."
    private static let clockMargin = 3600 * SwiftTimestamp.ticksPerSecond
    private static let (pageSize, width, maxPasses) = (256, 8, 6)

    /// Accounts are with their prefix.
    package init(_ loop: ProxyLoop, bucket: [UInt8], from: [UInt8], to: [UInt8]) {
        self.loop = loop
        source = TableTarget(cluster: loop.cluster, account: from, container: bucket)
        target = TableTarget(cluster: loop.cluster, account: to, container: bucket)
    }

    /// After an error it can be run again.
    package func run(_ mode: Mode) async throws(OperationError) -> Report {
        try await advance(mode)
        report.losses += foreignLinks
        if mode != .check, report.obstacles.isEmpty { await TransferJournal(loop).remove(entry) }
        return report
    }

    private func advance(_ mode: Mode) async throws(OperationError) {
        guard source.account != target.account else { return refuse("It belongs to that account already.") }
        guard let old = try await head(of: source) else {
            // The old owner was removed during the copy, so that is all that is left.
            guard mode == .cancel, TransferMark(of: try await head(of: target)) == .arriving(source.account) else {
                return refuse("There is no such bucket.")
            }
            try await set([TransferMark.removal], of: target)
            return refuse("It has been deleted. The new owner keeps what was copied, which may be incomplete.")
        }
        let (mark, new) = (TransferMark(of: old), try await head(of: target))
        let isCopy = TransferMark(of: new) == .arriving(source.account)
        report.isFrozen = mark != nil
        if mark == .left(target.account) {
            guard new != nil else {
                guard mode == .cancel else { return refuse(Self.lostCopy) }
                return try await cancel(copy: nil)
            }
            guard mode != .cancel else { return refuse("The copy is complete, so it can only be finished.") }
            if mode == .run { try await finish(old) }
            return
        }
        guard mark == nil || mark == .leaving(target.account) else { return refuse("It is part of another transfer.") }
        guard mode != .cancel else {
            let hasCopy = isCopy || mark != nil && TransferMark(of: new) == .left(source.account)
            guard mark != nil || hasCopy else { return refuse("No transfer has begun.") }
            return try await cancel(copy: hasCopy ? new : nil)
        }
        guard new == nil || isCopy else { return refuse("The new owner has a bucket of this name.") }
        guard !loop.cluster.isEventual(old.policy) else {
            return refuse("Its storage policy is eventually consistent.")
        }
        guard try await !BucketSnapshots(loop, source).readsOtherStore(through: old.base) else {
            return refuse("It still reads from the source of a migration: wait until that has been copied.")
        }
        if mark == nil || mode == .check {
            _ = try await pass(over: old, keepsTimes: nil)
            let surroundings = TransferSurroundings(loop: loop, source: source)
            let now = loop.timestamps.wallTicks()
            searchedAt = Timestamp(ticks: now - min(now, Self.clockMargin))
            let foreign = try await surroundings.references(
                from: otherBuckets.map { TableTarget(cluster: loop.cluster, account: $0.account, container: $0.name) })
            foreignLinks = foreign.losses
            var obstacles = try await surroundings.dependents(since: .never) + foreign.obstacles
            if mark == nil { obstacles += try await surroundings.exceededQuotas(of: target.account) }
            report.obstacles += obstacles
            guard mode == .run, report.obstacles.isEmpty else { return }
            guard try await AccountPurge(loop, account: source.account).isolate(source.container) else {
                return refuse("Its replication or sync has only just ended: wait a minute.")
            }
            try await TransferJournal(loop).add(entry, policy: old.policy)
            try await set([TransferMark.leaving(target.account).header], of: source)
            report.isFrozen = true
        }
        try await copy(policy: old.policy)
    }

    private func refuse(_ reason: String) { report.obstacles = [reason] }

    /// This and `finish` each mark their bucket as `left` before they look at the other, so both never delete at once.
    private func cancel(copy: TableHead?) async throws(OperationError) {
        if let copy {
            try await set([TransferMark.left(source.account).header], of: target)
            guard let old = try await head(of: source), TransferMark(of: old) != .left(target.account) else {
                let isFinished = try await head(of: source) == nil
                try await set(
                    [isFinished ? TransferMark.removal : TransferMark.arriving(source.account).header], of: target)
                return refuse("The copy is complete, so it can only be finished.")
            }
            try await delete(target, copy)
        }
        try await set([TransferMark.removal], of: source)
        await loop.sleep(cacheTime)
        report.isFrozen = false
    }

    // MARK: Copying

    private func copy(policy: UInt8) async throws(OperationError) {
        let keepsTimes = try await create(policy: policy)
        await loop.sleep(cacheTime)
        for _ in 0..<Self.maxPasses {
            guard let old = try await head(of: source), TransferMark(of: old) == .leaving(target.account) else {
                return refuse("The transfer was cancelled.")
            }
            try await TransferredSnapshots(loop: loop, table: target).adopt(from: old)
            let (plan, copied) = try await pass(over: old, keepsTimes: keepsTimes)
            guard report.obstacles.isEmpty else { return }
            guard copied == 0 else { continue }
            // The other buckets have accepted writes meanwhile.
            report.obstacles = try await TransferSurroundings(loop: loop, source: source).dependents(since: searchedAt)
            guard report.obstacles.isEmpty else { return }
            guard TransferMark(of: try await head(of: source)) == .leaving(target.account),
                TransferMark(of: try await head(of: target)) == .arriving(source.account)
            else { return refuse("The transfer was cancelled.") }
            guard hasCurrentRings() else {
                throw OperationError(StorageFailure(.busy, "the cluster's devices have changed"))
            }
            try await set(plan.settings, of: target)
            try await set([TransferMark.left(target.account).header], of: source)
            return try await finish(old)
        }
        throw OperationError(
            StorageFailure(.busy, "the bucket keeps changing, or its listing needs `ringfort bucket repair`"))
    }

    /// Returns whether the account never had a bucket of this name, whose deletion would be newer than the objects.
    private func create(policy: UInt8) async throws(OperationError) -> Bool {
        let account = TableTarget(cluster: loop.cluster, account: target.account)
        if try await !loop.replicas.read(account).isLive {
            try await requireStored(loop.replicas.update(account, creates: true, metadata: []))
        }
        let state = try await loop.replicas.read(target)
        let mark = TransferMark.arriving(source.account)
        guard !state.isLive || TransferMark(of: state.head) == mark else { throw .contended }
        try await requireStored(
            ContainerChanges(loop, target).put(policy: policy, metadata: [mark.header], state: state))
        return state.head?.deleted ?? .never == .never
    }

    /// Looks at every object, and returns how many it has copied or has not found.
    ///
    /// - Parameter keepsTimes: `nil` to copy nothing.
    private func pass(over old: TableHead, keepsTimes: Bool?) async throws(OperationError) -> (
        TransferPlan, copied: Int
    ) {
        var plan = TransferPlan(old, requiresEncryption: requiresEncryption, now: loop.timestamps.trustedSeconds)
        let (history, visible) = (BucketHistory(of: old), old.snapshots.withoutForks)
        let stamp = BucketHistory(catalog: try await head(of: target)?.snapshots ?? SnapshotCatalog(), base: nil)
        var copied = 0
        (report.objects, report.bytes) = (0, 0)
        // Swift 6.2 would run a local function off the event loop.
        let visit: (TableRow) async throws(OperationError) -> Void = { [self] row async throws(OperationError) in
            let until = KeptName.split(row.name)?.until
            guard until.map({ visible.sees(label: row.label.epoch, until: $0) }) ?? KeptName.isFrozen(row.name) else {
                return
            }
            let origin = try place(row.name, in: source, old.base == nil ? row.policy : old.policy)
            guard let object = try await TransferredObject(loop, origin.with(history: history)) else {
                if !row.isPending { copied += 1 }
                return
            }
            guard !object.isExpired || visible.sees(label: object.label.epoch, until: .max) else { return }
            let segments = try await object.segments()
            let head = plan.adopt(object.head, segments: segments, by: target.account)
            report.objects += 1
            report.bytes += object.reply.bodyLength == 0 ? 0 : head.size
            guard let keepsTimes, plan.obstacles.isEmpty else { return }
            let destination = try place(row.name, in: target, old.policy).with(history: stamp)
                .with(containerBodyPolicy: old.bodyPolicy)
            if try await object.copy(as: head, to: destination, keepsTime: keepsTimes) { copied += 1 }
        }
        // The marks of completed uploads come last. The sweeper removes the parts of one whose object is missing.
        for prefix in (visible.seesNothing ? [] : [KeptName.prefix]) + [[], UploadName.completed] {
            let (isKept, isMarks) = (prefix == KeptName.prefix, prefix == UploadName.completed)
            var marker: [UInt8]? = []
            while let after = marker {
                let query = ListTable(table: source.address(0), limit: Self.pageSize, marker: after, prefix: prefix)
                // A fork's copy gets what it has inherited, as in a fill.
                let page = try await isKept ? loop.replicas.page(source, query) : loop.listings.page(source, query)
                guard page.state.isLive else { throw OperationError(StorageFailure(.busy, "the bucket has gone")) }
                let rows = page.rows.filter { $0.name.starts(with: UploadName.completed) == isMarks }
                try await loop.executor.forEach(rows.count, width: Self.width) { index async throws(OperationError) in
                    try await visit(rows[index])
                }
                if keepsTimes != nil { onProgress(report) }
                marker = page.next
            }
        }
        (report.obstacles, report.losses) = (plan.obstacles.sorted(), plan.losses.sorted())
        return (plan, copied)
    }

    private func place(_ name: [UInt8], in table: TableTarget, _ policy: UInt8) throws(OperationError) -> ObjectTarget {
        let place = ObjectTarget(
            cluster: loop.cluster, policy: policy, account: table.account, container: table.container, object: name)
        guard let place else { throw OperationError(StorageFailure.unknownPolicy) }
        return place
    }

    // MARK: Finishing

    private func finish(_ old: TableHead) async throws(OperationError) {
        guard let new = try await head(of: target) else { return refuse(Self.lostCopy) }
        let mark = TransferMark(of: new)
        guard mark != .left(source.account) else {
            try await set([TransferMark.leaving(target.account).header], of: source)
            return refuse("The transfer is being cancelled.")
        }
        try await moveName()
        if mark == .arriving(source.account) { try await set([TransferMark.removal], of: target) }
        try await EventQueue.moveOut(of: source, loop)
        if try await !TransferredSnapshots(loop: loop, table: source).retireForForks() { try await delete(source, old) }
        await loop.sleep(cacheTime)
        report.isFrozen = false
    }

    /// In the S3 API, if the old owner has it there.
    private func moveName() async throws(OperationError) {
        let names = TableTarget(cluster: loop.cluster, account: LeftSegments.account, container: BucketIndex.container)
        guard S3BucketName.isValid(source.container), let index = try await head(of: names) else { return }
        let entry = try place(source.container, in: names, index.policy)
        guard try await loop.records.find(entry)?.head.item(BucketIndex.owner) == source.account else { return }
        let metadata = ObjectMetadata(
            contentType: Array("application/json".utf8),
            items: [MetadataItem(name: BucketIndex.owner, value: target.account)])
        _ = try await loop.records.putEmpty(at: entry, metadata)
    }

    private func delete(_ table: TableTarget, _ known: TableHead) async throws(OperationError) {
        let purge = AccountPurge(loop, account: table.account)
        let row = TableRow(container: known, bytes: 0, count: 0, lastChange: known.put)
        var (marker, rounds): ([UInt8], Int) = ([], 0)
        while rounds < 2 * Self.maxPasses {
            switch try await purge.empty(row, after: marker) {
            case .more(let next): marker = next
            case .locked(let lock): throw OperationError(StorageFailure(.refused, "a \(lock.subject) is locked"))
            case .end:
                guard try await head(of: table) != nil else { return }
                marker = []
                await loop.sleep(cacheTime)
            }
            if marker.isEmpty { rounds += 1 }
        }
        throw OperationError(StorageFailure(.busy, "the bucket does not become empty"))
    }

    // MARK: Tables

    private func head(of table: TableTarget) async throws(OperationError) -> TableHead? {
        let state = try await loop.replicas.read(table)
        // A retired bucket still takes its name in the new account.
        return state.isLive && (table.account == target.account || state.head?.isRetired != true) ? state.head : nil
    }

    private func set(_ items: [ObjectHead.Header], of table: TableTarget) async throws(OperationError) {
        guard !items.isEmpty else { return }
        let state = try await loop.replicas.read(table)
        try await requireStored(ContainerChanges(loop, table).post(metadata: items, state: state))
    }

    private func requireStored(_ change: TableChange) throws(OperationError) {
        guard case .stored = change else {
            throw OperationError(StorageFailure(.refused, "an account or a bucket has been deleted or replaced"))
        }
    }
}
