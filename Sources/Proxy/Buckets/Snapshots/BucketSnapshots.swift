import Daemon
import NIOCore
package import StorageWire

/// Changes a bucket's `SnapshotCatalog`. It checks no rights, and leaves proxies' caches to its callers.
///
/// Fails with `notFound` if the bucket or the snapshot does not exist.
package struct BucketSnapshots {
    let loop: ProxyLoop
    let table: TableTarget
    /// The counts for a new snapshot, where the bucket's own sums lack those of its base.
    var counted: TableState?
    /// Whether whoever takes a snapshot may also delete them.
    var mayDelete = true
    /// For a cut within another, whose fence a device has missed. That one outlasts the proxies' leases for both.
    var callerWaitsForLeases = false

    package static let missing = OperationError(.notFound, "The bucket has no such snapshot.")

    package init(_ loop: ProxyLoop, _ table: TableTarget) {
        self.loop = loop
        self.table = table
    }

    /// Locks a snapshot until a time, in seconds since 1970. A lock can only be extended.
    package func lock(_ name: String, until: Int64) async throws(OperationError) -> Snapshot {
        try Snapshot.checkLock(until, now: loop.timestamps.trustedSeconds)
        let catalog = try await amend { catalog, _ in
            guard let index = catalog.index(of: name) else { throw Self.missing }
            let snapshot = catalog.snapshots[index]
            guard snapshot.origin != .segments else {
                throw OperationError(.conflict, "It has the segments of another bucket's snapshot. Lock that one.")
            }
            guard until >= snapshot.lockedUntil ?? 0 else { throw snapshot.lockRefusal }
            // Later restores would push it out otherwise.
            if snapshot.origin == .restore {
                try catalog.requireRoom(for: .user)
                catalog.snapshots[index].origin = .user
            }
            catalog.snapshots[index].lockedUntil = until
        }
        guard let snapshot = catalog.snapshot(addressedAs: name) else { throw Self.missing }
        try await segments.amend(snapshot.segments) { $0.lockedUntil = max($0.lockedUntil ?? 0, until) }
        return snapshot
    }

    /// Hides a snapshot. Workers then fill its forks, and free what only it has held.
    package func delete(_ name: String) async throws(OperationError) {
        var number: UInt64?
        try await SegmentOwner(loop: loop, table: table).requireUnused(name)
        try await amend { catalog, _ in
            // An earlier attempt may have succeeded, and the name may be another snapshot's by now.
            guard let index = catalog.index(of: number.map { "-\($0)" } ?? name) else {
                if number == nil { throw Self.missing }
                return
            }
            let snapshot = catalog.snapshots[index]
            guard !snapshot.isLocked(at: loop.timestamps.trustedSeconds) else { throw snapshot.lockRefusal }
            number = snapshot.number
            catalog.snapshots[index].isReleased = true
        }
    }

    /// Ends the epochs below a device's fence without a snapshot, because their cut was interrupted.
    @discardableResult
    package func raiseEpoch(to fence: UInt64) async throws(OperationError) -> SnapshotCatalog {
        try await amend { catalog, _ in catalog.epoch = max(catalog.epoch, fence) }
    }

    // MARK: Amending

    /// Returns a catalog that a majority has accepted, also if nothing has changed.
    ///
    /// - Parameter change: may be called several times, also with the result of an earlier call. To delete a
    ///   snapshot, it sets `isReleased`; see `SnapshotCatalog.settle`.
    @discardableResult
    package func amend(_ change: (inout SnapshotCatalog, TableHead) throws -> Void) async throws(OperationError)
        -> SnapshotCatalog
    {
        try await amendWithItems { catalog, head in
            try change(&catalog, head)
            return []
        }
    }

    /// The same for a change that returns further items of the head.
    @discardableResult
    package func amendWithItems(_ change: (inout SnapshotCatalog, TableHead) throws -> [ObjectHead.Header])
        async throws(OperationError) -> SnapshotCatalog
    {
        let decided = try await decide(change)
        guard decided.isUnsettled || decided.isRetired else { return decided }
        for snapshot in decided.unused { await segments.release(snapshot.segments) }
        // If this fails, the next amendment does it.
        let settled = try? await decide { catalog, head in
            catalog.settle(after: decided)
            return decided.isRetired && !head.isUnlisted ? [TableHead.unlisted] : []
        }
        return settled ?? decided
    }

    private func decide(_ change: (inout SnapshotCatalog, TableHead) throws -> [ObjectHead.Header])
        async throws(OperationError) -> SnapshotCatalog
    {
        let state = try await loop.replicas.read(table)
        guard state.isLive, let generation = state.head?.generation else { throw OperationError(.notFound) }
        var catalog = SnapshotCatalog()
        do {
            try await HeadAmendment(loop: loop, table: table).run(after: state) { head, _ in
                guard head.generation == generation else { throw OperationError(.notFound) }
                catalog = head.snapshots
                guard !catalog.isUnreadable else {
                    throw StorageFailure(.corrupt, "the bucket's list of snapshots can't be read")
                }
                let before = catalog
                let items = try change(&catalog, head)
                // A worker may be deleting the bucket. A catalog that is newer than that could retire the next one.
                let isFinal = head.isUnlisted && catalog.snapshots.isEmpty && catalog == before
                let header = catalog.header
                // Only a container of segments can get there, with its own snapshots and those of its bucket.
                guard header.value.count <= CompressedItem.maxStoredLength else {
                    throw OperationError(.conflict, "The container's list of snapshots is full. Delete some first.")
                }
                return isFinal ? items : items + [header]
            }
        } catch {
            throw OperationError(wrapping: error)
        }
        return catalog
    }
}

// MARK: - Locks

extension Snapshot {
    /// Object lock has the same limit.
    private static let maxLockSeconds: Int64 = 36_500 * 86_400

    static func checkLock(_ until: Int64, now: Int64) throws(OperationError) {
        guard now < until, until <= now + Self.maxLockSeconds else {
            throw OperationError(.invalid, "A lock ends in the future, and within 100 years.")
        }
    }

    fileprivate var lockRefusal: OperationError {
        let until = String(decoding: SwiftTimestamp.s3(seconds: lockedUntil ?? 0), as: UTF8.self)
        return OperationError(.forbidden, "The snapshot is locked until \(until).")
    }
}

// MARK: - Limits

/// At these limits, with the longest names, the catalog fits into `CompressedItem.maxStoredLength`.
extension SnapshotCatalog {
    /// For users, and as many again for schedules.
    package static let maxSnapshots = 150
    /// The rest is kept for those who may delete snapshots.
    static let maxUnprivilegedSnapshots = 100
    /// The oldest makes room for a new one.
    package static let maxRestoreSnapshots = 16
    package static let maxForks = 100
    package static let maxScheduleLength = 40

    func index(of name: String) -> Int? { snapshot(addressedAs: name).flatMap { snapshots.firstIndex(of: $0) } }

    func requireRoom(for origin: Snapshot.Origin, mayDelete: Bool = true) throws(OperationError) {
        let count: Int
        switch origin {
        case .restore, .segments: return
        case .fork:
            guard snapshots.reduce(0, { $0 + $1.forks.count }) >= Self.maxForks else { return }
            throw OperationError(.conflict, "A bucket has at most \(Self.maxForks) forks. Delete one first.")
        case .user: count = visible.count { $0.origin == .user }
        case .schedule: count = visible.count { if case .schedule = $0.origin { true } else { false } }
        }
        guard mayDelete || count < Self.maxUnprivilegedSnapshots else {
            let limit = Self.maxUnprivilegedSnapshots
            throw OperationError(
                .conflict, "More than \(limit) snapshots need the right to delete them. Delete one first.")
        }
        guard count >= Self.maxSnapshots else { return }
        let kind = origin == .user ? "" : "scheduled "
        throw OperationError(.conflict, "A bucket has at most \(Self.maxSnapshots) \(kind)snapshots. Delete one first.")
    }
}
