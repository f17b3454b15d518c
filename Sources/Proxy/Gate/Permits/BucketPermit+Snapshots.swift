import Access
import Daemon
import S3Protocol
package import StorageWire

/// Snapshots and forks for a request: `BucketSnapshots` with its rights, caches and audit log.
extension BucketPermit {
    private var snapshots: BucketSnapshots { BucketSnapshots(loop, table) }

    /// The same with the counts that clients see of the bucket.
    private func countedSnapshots() async throws -> BucketSnapshots {
        var snapshots = snapshots
        if facts?.base != nil { snapshots.counted = try await recount(readState()) }
        return snapshots
    }

    /// The visible snapshot with this name or version, as the bucket has it now; `nil` if there is none.
    package func snapshot(named name: String) async throws -> Snapshot? {
        let head = try await readHead()
        guard let snapshot = head.snapshots.snapshot(addressedAs: name) else { return nil }
        guard action.effect == .restore else { return snapshot }
        request.auditedChanges = "snapshot=\(snapshot.name)"
        try await require(rightsToRestore(snapshot, in: head))
        return snapshot
    }

    /// Besides `restoreSnapshot`. A later policy may be part of the damage.
    func rightsToRestore(_ snapshot: Snapshot, in head: TableHead) -> [AccessAction] {
        let isBound = head.metadata.contains { $0.name == S3Item.policy && $0.timestamp <= snapshot.time }
        return isBound ? [.restoreSnapshotUnderPolicy] : []
    }

    func allows(_ others: [AccessAction]) async throws -> Bool {
        do { try await require(others) } catch let error as OperationError
            where error.kind == .forbidden || error.kind == .unauthenticated
        {
            return false
        }
        return true
    }

    /// See `BucketSnapshots.take`.
    package func takeSnapshot(name: String?, lockedUntil: Int64?, renames: Bool) async throws -> Snapshot {
        if lockedUntil != nil { try await require([.lockSnapshot]) }
        let mayDelete = try await allows([.deleteSnapshot])
        return try await take {
            var snapshots = $0
            snapshots.mayDelete = mayDelete
            return try await snapshots.take(name: name, lockedUntil: lockedUntil, renames: renames)
        }
    }

    /// For `deleteSnapshot`, since the new snapshot pushes old ones out.
    package func run(_ schedule: SnapshotSchedule) async throws -> Snapshot {
        try await take { try await $0.run(schedule) }
    }

    /// For `deleteSnapshot` too. See `BucketSnapshots.changeSchedules`.
    package func changeSchedules(naming name: String, locks: Bool, _ change: (inout [SnapshotSchedule]) throws -> Void)
        async throws
    {
        request.auditedChanges = "schedule=" + SnapshotName.closest(to: name.utf8)
        if locks { try await require([.lockSnapshot]) }
        try await snapshots.changeSchedules(change)
    }

    /// The present time, as schedules see it.
    package var scheduleTime: Timestamp { loop.timestamps.next() }

    private func take(_ operation: (BucketSnapshots) async throws -> Snapshot) async throws -> Snapshot {
        let turn = try await takeTurn()
        defer { withExtendedLifetime(turn) {} }
        defer { request.gateway.facts.remove(table.hash) }
        return noted(try await operation(countedSnapshots()))
    }

    package func lockSnapshot(_ name: String, until: Int64) async throws -> Snapshot {
        note(snapshot: name)
        defer { request.gateway.facts.remove(table.hash) }
        return noted(try await snapshots.lock(name, until: until))
    }

    package func deleteSnapshot(_ name: String) async throws {
        note(snapshot: name)
        do {
            defer { request.gateway.facts.remove(table.hash) }
            try await snapshots.delete(name)
        }
        // Other proxies would go on showing it, also in place of a new one of that name.
        await waitForCaches()
    }

    /// Creates this bucket as a fork. False if it exists.
    ///
    /// - Parameters:
    ///   - parent: for `forkBucket`, in the same account.
    ///   - snapshot: its name or version; `nil` for the present moment.
    package func createFork(of parent: BucketPermit, snapshot: String?, metadata: [ObjectHead.Header]) async throws
        -> Bool
    {
        let turn = try await parent.takeTurn()
        defer { withExtendedLifetime(turn) {} }
        guard try await !readState().isLive else { return false }
        let origin = try await parent.readHead()
        let settings = try ForkSettings.items(of: origin, fork: name)
        defer { request.gateway.facts.remove(parent.table.hash) }
        try await checkSegmentForks(
            of: parent, snapshot.map { origin.snapshots.snapshot(addressedAs: $0)?.segments ?? [:] })
        let fork = try await parent.countedSnapshots().prepareFork(table, of: origin, snapshot: snapshot)
        let state = try await readState()
        guard !state.isLive else { return false }
        try await forkSegments(of: parent, fork)
        try await create(policy: origin.policy, metadata: metadata + settings + fork.items, after: state)
        request.auditedChanges = "fork-of=\(String(decoding: parent.name, as: UTF8.self)),snapshot=\(fork.name)"
        try await parent.snapshots.confirm(fork)
        return try await readHead().base?.parent == fork.base
    }

    /// Refuses a fork before it has left anything behind.
    ///
    /// - Parameter numbers: those of its snapshot; `nil` if that is yet to be taken.
    private func checkSegmentForks(of parent: BucketPermit, _ numbers: SegmentSnapshots.Numbers?) async throws {
        for kind in SegmentContainer.allCases {
            guard let segments = try await request.gate.lookup.readContainer(kind.name(of: parent.name), in: account),
                numbers.map({ $0[kind] != nil }) ?? segments.head.joinsSnapshots(in: loop.cluster)
            else { continue }
            let (_, fork) = try await permitsToFork(kind, of: parent)
            guard try await fork.readState().isLive else { continue }
            guard try await fork.isUntouchedFork(of: segments.head, at: numbers?[kind]) else {
                throw fork.takenForSegments
            }
        }
    }

    /// They come first, so that the fork is whole as soon as it exists.
    private func forkSegments(of parent: BucketPermit, _ prepared: BucketSnapshots.PreparedFork) async throws {
        for kind in SegmentContainer.allCases {
            guard let number = prepared.segments[kind] else { continue }
            let (source, fork) = try await permitsToFork(kind, of: parent)
            guard try await !fork.createFork(of: source, snapshot: "-\(number)", metadata: []) else { continue }
            guard try await fork.isUntouchedFork(of: source.readHead(), at: number) else { throw fork.takenForSegments }
        }
        // Like the parent's, they exist only for the fork, and must not keep their container from being deleted.
        if prepared.name.isEmpty { try await parent.snapshots.segments.amend(prepared.segments) { $0.origin = .fork } }
    }

    /// As an interrupted request leaves it.
    private func isUntouchedFork(of parent: TableHead, at number: UInt64?) async throws -> Bool {
        guard let snapshot = number.flatMap(parent.snapshots.snapshot(number:)) else { return false }
        let page = try await loop.replicas.page(table, after: [], limit: 2)
        return page.state.head?.isFork(of: snapshot, in: parent) == true && page.state.head?.isRetired == false
            && page.rows.allSatisfy { $0.name == CatalogCopy.name }
    }

    private func permitsToFork(_ kind: SegmentContainer, of parent: BucketPermit) async throws -> (
        source: BucketPermit, fork: BucketPermit
    ) {
        let source = try await request.gate.permit(.forkBucket, onBucket: kind.name(of: parent.name), in: account)
        return (source, try await request.gate.permit(.createBucket, onBucket: kind.name(of: name), in: account))
    }

    private var takenForSegments: OperationError {
        let name = String(decoding: name, as: UTF8.self)
        return OperationError(
            .conflict, "The fork needs the name \(name) for its segments. Delete that container first.")
    }

    /// Where the symlinks on a page of a fork's listing lead, by their rows' names. An inherited one's row names the
    /// ancestor, and only its record says that it is inherited.
    package func inheritedLinks(among rows: [TableRow], of head: TableHead) async throws -> [[UInt8]: ObjectKind.Link] {
        let ancestors = head.ancestors.flatMap { [$0] + SegmentEncryption.containers(of: $0) }
        let candidates = rows.filter { row in
            row.storedType?.link.map { ancestors.contains($0.target(from: account).container) } ?? false
        }
        let live = ContainerFacts(of: table.hash, head: head)
        let shown = table.snapshot.flatMap(live.snapshots.snapshot(number:)).map(live.viewing) ?? live
        var links: [[UInt8]: ObjectKind.Link] = [:]
        try await request.forEach(candidates.count, width: 16) { [loop] index in
            let name = candidates[index].name
            guard let target = shown.target(name, in: loop.cluster) else { throw OperationError(.unknownPolicy) }
            let link = try await loop.records.find(target)?.head.meantLink
            links[name] = link
        }
        return links
    }

    /// Fails for a new bucket whose name looks like that of a snapshot.
    package func requireOrdinaryName() async throws {
        guard let (stem, _) = SnapshotName.split(name), loop.cluster.formats >= .release1Point1 else { return }
        // A migrated bucket keeps its name, unless it would hide the snapshots of another.
        if request.isCopyFromOtherStore, try await request.gate.bucket(named: stem) == nil { return }
        throw OperationError(.invalid, "Names with --at- are reserved for snapshots.")
    }

    private func note(snapshot name: String) {
        request.auditedChanges = "snapshot=" + SnapshotName.closest(to: name.utf8)
    }

    private func noted(_ snapshot: Snapshot) -> Snapshot {
        let lock = snapshot.lockedUntil.map { String(decoding: SwiftTimestamp.s3(seconds: $0), as: UTF8.self) }
        request.auditedChanges = "snapshot=\(snapshot.name)" + (lock.map { ",locked-until=\($0)" } ?? "")
        return snapshot
    }
}
