package import Daemon
package import NIOCore
import Ring
package import StorageWire

/// Looks after the buckets that have or have had snapshots: frees and counts their kept records (`KeptRecordSweep`),
/// runs their schedules, forgets forks that are gone, and deletes retired buckets.
///
/// It visits a bucket only after a change, and lists its kept records for at most a hundredth of the time.
package final class SnapshotWorker: @unchecked Sendable {
    // Unchecked: everything happens on the event loop of `walk`.

    /// The metadata item of its buckets.
    package static let item = SnapshotCatalog.item
    /// Begins the problem of a bucket whose list of snapshots is lost or damaged, and is followed by its path.
    package static let lostCatalogProblem = "the list of snapshots is lost in "
    /// The same for a fork whose parent does not have its snapshot.
    package static let lostBaseProblem = "the parent's snapshot is missing for "
    /// The same for a bucket whose snapshots hold more than their limit.
    package static let spaceProblem = "snapshots exceed their limit in "

    /// Counts the kept records that were deleted.
    package let control = WorkerControl(name: "snapshots", unit: .objects)
    private let walk: ContainerWalk
    private var known: [PathHash: Upkeep] = [:]
    private var loop: ProxyLoop { walk.loop }

    /// What has been done for a bucket. Without it, the work is only repeated.
    private struct Upkeep {
        let generation: Timestamp
        /// What the bucket's `CatalogCopy` holds, as a digest.
        var copied: UInt64?
        /// In seconds since 1970.
        var nextForkCheck: Int64 = 0
        var nextParentCheck: Int64 = 0
        /// The snapshots and the last change that need no other sweep, and the earliest time for the next one.
        var swept: (snapshots: [UInt64], change: Change, notBefore: NIODeadline)?
    }

    /// A row that arrives late changes only the number of rows.
    private typealias Change = (time: Timestamp, rows: Int64)

    private static let width = 4
    private static let maxRemembered = 100_000
    /// A bucket rests this many times as long as its listing has taken, unless a snapshot has gone.
    private static let restFactor: Int64 = 99

    /// - Parameter interval: from the end of a pass to the next one.
    package init(
        eventLoop: any EventLoop, workers: WorkerPool, interval: TimeAmount, timestamps: TimestampSource,
        source: TableSource
    ) {
        walk = ContainerWalk(
            control, width: Self.width, eventLoop: eventLoop, workers: workers, interval: interval,
            timestamps: timestamps, source: source)
    }

    package func start() { walk.eventLoop.execute { [self] in walk.start(visit) } }

    package func stop() { walk.eventLoop.execute { [self] in walk.stop() } }

    /// Runs a pass now, or once more after the current one.
    func run() -> EventLoopFuture<Void> { walk.run() }

    private func visit(_ bucket: TableTarget, _ state: TableState) async throws(OperationError) {
        // A bucket that was recovered from a backup has only its schedules.
        guard var head = state.head, head.storedItem(Self.item) ?? head.storedItem(SnapshotSchedule.item) != nil else {
            return walk.rest(bucket)
        }
        // It refuses writes, and must not lose a snapshot that is being copied.
        guard TransferMark(of: head) == nil else { return walk.rest(bucket) }
        if known.count >= Self.maxRemembered { known.removeAll() }
        var upkeep = Upkeep(generation: head.generation)
        if let earlier = known[bucket.hash], earlier.generation == head.generation { upkeep = earlier }
        defer { known[bucket.hash] = upkeep }
        guard try await copyCatalog(of: head, bucket, &upkeep) else { return }
        if try await settleCatalog(of: head, bucket, &upkeep) {
            guard let settled = try await loop.replicas.read(bucket).head else { return }
            head = settled
            guard try await copyCatalog(of: head, bucket, &upkeep) else { return }
        }
        await walk.runSchedules(of: bucket, state)
        try await releaseOrphans(of: head, bucket)
        // It is unlisted only after a majority has accepted its retirement.
        if head.isUnlisted, head.snapshots.snapshots.isEmpty { return try await delete(retired: head, bucket) }
        try await sweepIfDue(bucket, head, change: (state.lastChange, state.rows), &upkeep)
        try await checkLimit(of: head, bucket)
        try await checkParent(of: head, bucket, &upkeep)
    }

    // MARK: The catalog

    /// Returns false if the catalog cannot be trusted. Nothing may be deleted then.
    private func copyCatalog(of head: TableHead, _ bucket: TableTarget, _ upkeep: inout Upkeep)
        async throws(OperationError) -> Bool
    {
        var digest = Digest64()
        for item in [Self.item, BucketBase.item, CatalogCopy.mark.name] { digest.add(head.storedItem(item) ?? []) }
        guard digest.value != upkeep.copied else { return true }
        guard try await walk.copyCatalog(of: head, bucket) else { return false }
        upkeep.copied = digest.value
        return true
    }

    /// Forgets the forks whose creation has failed or whose end was not noted, and finishes interrupted changes.
    /// Returns whether it has changed the catalog.
    private func settleCatalog(of head: TableHead, _ bucket: TableTarget, _ upkeep: inout Upkeep)
        async throws(OperationError) -> Bool
    {
        let (catalog, snapshots, now) = (head.snapshots, BucketSnapshots(loop, bucket), loop.timestamps.trustedSeconds)
        var gone: [Snapshot.Fork] = []
        // A released snapshot waits for nothing else.
        let isAwaited = control.isAwaited || catalog.snapshots.contains(where: \.isReleased)
        if isAwaited || upkeep.nextForkCheck <= now {
            for snapshot in catalog.snapshots {
                for fork in snapshot.forks where try await snapshots.hasLeft(fork, snapshot, of: head) {
                    gone.append(fork)
                }
            }
            upkeep.nextForkCheck = now + BucketSnapshots.forkCreationSeconds
        }
        if catalog.snapshots.contains(where: \.isReleased) { walk.rest(bucket, until: 0) }
        guard !gone.isEmpty || catalog.isUnsettled || catalog.isRetired && !head.isUnlisted else { return false }
        try await snapshots.amend { catalog, _ in
            for index in catalog.snapshots.indices { catalog.snapshots[index].forks.removeAll(where: gone.contains) }
        }
        return true
    }

    /// An interrupted snapshot or deletion in a bucket leaves them in its container of segments.
    private func releaseOrphans(of head: TableHead, _ bucket: TableTarget) async throws(OperationError) {
        let (catalog, owner) = (head.snapshots, SegmentOwner(loop: loop, table: bucket))
        guard catalog.visible.contains(where: { $0.origin == .segments }) else { return }
        walk.rest(bucket, until: loop.timestamps.trustedSeconds + BucketSnapshots.forkCreationSeconds)
        guard let orphans = try await owner.orphans(in: catalog), !orphans.isEmpty else { return }
        try await BucketSnapshots(loop, bucket).amend { catalog, _ in
            for index in catalog.snapshots.indices where orphans.contains(catalog.snapshots[index].number) {
                catalog.snapshots[index].isReleased = true
            }
        }
    }

    /// A parent that has been repaired may not know of its latest forks.
    private func checkParent(of head: TableHead, _ bucket: TableTarget, _ upkeep: inout Upkeep)
        async throws(OperationError)
    {
        let now = loop.timestamps.trustedSeconds
        guard let base = head.base?.parent, control.isAwaited || upkeep.nextParentCheck <= now else { return }
        let table = TableTarget(cluster: loop.cluster, account: base.account, container: base.container)
        let parent = try await loop.replicas.read(table).head
        let snapshot = parent?.generation == base.generation ? parent?.snapshots.snapshot(number: base.number) : nil
        if snapshot?.forks.contains(where: { $0.container == bucket.container }) == true {
            upkeep.nextParentCheck = now + BucketSnapshots.forkCreationSeconds
            return
        }
        walk.rest(bucket, until: 0)
        // Its fill may have ended meanwhile.
        guard case let own = try await loop.replicas.read(bucket), own.isLive, own.head?.base == head.base else {
            return
        }
        guard snapshot != nil else { return walk.note(lasting: Self.lostBaseProblem + bucket.path) }
        let note = Snapshot.Fork(container: bucket.container, time: loop.timestamps.next())
        try await BucketSnapshots(loop, table).amend { catalog, parent in
            guard parent.generation == base.generation,
                let index = catalog.snapshots.firstIndex(where: { $0.number == base.number }),
                !catalog.snapshots[index].forks.contains(note)
            else { return }
            catalog.snapshots[index].forks.append(note)
        }
    }

    // MARK: Space

    private func sweepIfDue(_ bucket: TableTarget, _ head: TableHead, change: Change, _ upkeep: inout Upkeep)
        async throws(OperationError)
    {
        let numbers = head.snapshots.snapshots.map(\.number)
        if let last = upkeep.swept, !control.isAwaited, last.snapshots.allSatisfy(numbers.contains) {
            guard last.change != change || last.snapshots != numbers else { return walk.rest(bucket) }
            guard last.notBefore <= loop.eventLoop.now else { return walk.rest(bucket, until: 0) }
        }
        control.note(activity: "counting the snapshots of \(bucket.path)")
        let sweep = KeptRecordSweep(walk, control, bucket, head)
        guard let space = try await sweep.run() else { return walk.rest(bucket, until: 0) }
        if space != SnapshotSpace(of: head) { try await loop.replicas.update(bucket, metadata: [space.header]) }
        let rest = TimeAmount.nanoseconds(sweep.listingTime.nanoseconds * Self.restFactor)
        upkeep.swept = (numbers, change, loop.eventLoop.now + rest)
        walk.rest(bucket)
    }

    private func checkLimit(of head: TableHead, _ bucket: TableTarget) async throws(OperationError) {
        guard SnapshotSpace(of: head).total > 0, !head.snapshots.visible.isEmpty else { return }
        let account = try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: head.account)).head
        guard SnapshotSpace.refusal(of: head, account: account) != nil else { return }
        walk.note(lasting: Self.spaceProblem + bucket.path, rank: 1)
        walk.rest(bucket, until: 0)
    }

    // MARK: Retired buckets

    /// No fork needs it any more.
    private func delete(retired head: TableHead, _ bucket: TableTarget) async throws(OperationError) {
        walk.rest(bucket, until: 0)
        control.note(activity: "deleting \(bucket.path)")
        let purge = AccountPurge(loop, account: bucket.account)
        let row = TableRow(container: head, bytes: 0, count: 0, lastChange: head.put)
        var (marker, rounds): ([UInt8], Int) = ([], 0)
        // One round deletes the rows, and one finds none. The third is for what was written meanwhile.
        while rounds < 3, !walk.isStopped {
            walk.refreshCluster()
            switch try await purge.empty(row, after: marker, if: { $0.isUnlisted && $0.generation == head.generation })
            {
            case .more(let next): marker = next
            case .locked(let lock): throw OperationError(StorageFailure(.refused, "a \(lock.subject) is locked"))
            case .end: return
            }
            if marker.isEmpty { rounds += 1 }
        }
    }
}

extension ContainerWalk {
    /// Brings a bucket's `CatalogCopy` up to date. That comes before the deletion of anything that an older copy needs.
    ///
    /// Returns false, and notes the problem, if the head has lost its catalog.
    func copyCatalog(of head: TableHead, _ bucket: TableTarget) async throws(OperationError) -> Bool {
        let facts = ContainerFacts(of: bucket.hash, head: head)
        guard let place = facts.target(CatalogCopy.name, in: loop.cluster)?.forDeletion else {
            throw OperationError(.unknownPolicy)
        }
        let stored = try await CatalogCopy.find(at: place, loop)
        guard !facts.snapshots.isUnreadable, stored?.isMissing(from: head) != true else {
            note(lasting: SnapshotWorker.lostCatalogProblem + bucket.path)
            rest(bucket, until: 0)
            return false
        }
        guard let copy = CatalogCopy(of: head) else {
            if stored != nil { try await loop.records.delete(place) }
            return true
        }
        if head.storedItem(CatalogCopy.mark.name) == nil {
            try await loop.replicas.update(bucket, metadata: [CatalogCopy.mark])
        }
        if copy != stored { try await loop.records.putEmpty(at: place.admitted(by: facts), copy.metadata) }
        return true
    }
}
