import Daemon
import NIOCore
package import StorageWire

/// The cut: devices first refuse writes of the present epoch, and only then does the next epoch begin.
extension BucketSnapshots {
    /// Other cuts have come in between so often.
    private static let maxCuts = 12

    /// Takes a snapshot. Fails with `conflict` if its name is taken, or a limit is reached.
    ///
    /// - Parameters:
    ///   - name: `nil` for the time.
    ///   - renames: whether a name that is taken gets a number appended.
    ///   - spared: the number of a snapshot that must not make room for that of a restore.
    package func take(
        name: String? = nil, origin: Snapshot.Origin = .user, lockedUntil: Int64? = nil, renames: Bool = false,
        sparing spared: UInt64? = nil
    ) async throws(OperationError) -> Snapshot {
        guard name.map(SnapshotName.isValid) ?? true else { throw OperationError(.invalid, SnapshotName.rule) }
        if case .schedule(let id) = origin, !(1...SnapshotCatalog.maxScheduleLength ~= id.utf8.count) {
            throw OperationError(.invalid, "A schedule's id has 1 to \(SnapshotCatalog.maxScheduleLength) bytes.")
        }
        if let lockedUntil { try Snapshot.checkLock(lockedUntil, now: loop.timestamps.trustedSeconds) }
        return try await cut(origin) { snapshot, catalog throws(OperationError) in
            snapshot.lockedUntil = lockedUntil
            snapshot.name = name ?? SnapshotName.text(ofSecond: snapshot.time.seconds)
            if catalog.snapshot(named: snapshot.name) != nil, renames || name == nil {
                let suffix = "-\(snapshot.number)"
                let room = SnapshotName.maxLength - suffix.utf8.count
                snapshot.name = SnapshotName.closest(to: snapshot.name.utf8, maxLength: room) + suffix
            }
            guard catalog.snapshot(named: snapshot.name) == nil else {
                throw OperationError(.conflict, "The bucket already has a snapshot named \(snapshot.name).")
            }
            let ofRestores = catalog.visible.filter { $0.origin == .restore }
            if origin == .restore, ofRestores.count >= SnapshotCatalog.maxRestoreSnapshots,
                let oldest = ofRestores.first(where: { $0.number != spared }),
                let index = catalog.index(of: oldest.name)
            {
                catalog.snapshots[index].isReleased = true
            }
        }
    }

    typealias Completion = (inout Snapshot, inout SnapshotCatalog) throws(OperationError) -> Void

    /// - Parameter complete: names the snapshot, or refuses it. It is tried before writers have to wait.
    func cut(_ origin: Snapshot.Origin, _ complete: Completion) async throws(OperationError) -> Snapshot {
        let segments = segments
        let result = await Result(awaiting: { () async throws(OperationError) -> Snapshot in
            try await cut(origin, segments, complete)
        })
        await segments.releaseUnused()
        return try result.get()
    }

    private func cut(_ origin: Snapshot.Origin, _ segments: SegmentSnapshots, _ complete: Completion)
        async throws(OperationError) -> Snapshot
    {
        for attempt in 0..<Self.maxCuts {
            let state = try await BucketClosure(loop, table).awaitEnd()
            guard state.isLive, let head = state.head, !head.isRetired else { throw OperationError(.notFound) }
            try await requireSupport(head, origin)
            try await segments.prepare(for: origin)
            func adding(to catalog: SnapshotCatalog) throws(OperationError) -> SnapshotCatalog {
                var catalog = catalog
                let previous = Timestamp(ticks: (catalog.snapshots.last?.time.ticks ?? 0) + 1)
                var snapshot = Snapshot(
                    name: "", number: catalog.epoch, time: loop.timestamps.next(after: previous), origin: origin)
                (snapshot.objects, snapshot.bytes) = ((counted ?? state).count, (counted ?? state).bytes)
                if head.base?.isForeign == true { snapshot.bytes = Snapshot.unknownBytes }
                try catalog.requireRoom(for: origin, mayDelete: mayDelete)
                try complete(&snapshot, &catalog)
                catalog.snapshots.append(snapshot)
                catalog.epoch += 1
                return catalog
            }
            let lock = try adding(to: head.snapshots).snapshots.last?.lockedUntil
            let isFirst = attempt == 0 && head.snapshots.snapshots.isEmpty
            if let snapshot = try await close(head, isFirst: isFirst, segments, lockedUntil: lock, adding) {
                return snapshot
            }
            await loop.sleep(.milliseconds(Int64(1 + loop.timestamps.next().ticks % 50)))
        }
        throw OperationError(StorageFailure(.busy, "other snapshots kept coming in between"))
    }

    /// `nil` if the epoch has ended without the snapshot.
    ///
    /// - Parameter isFirst: whether a proxy may not know yet that the bucket has epochs.
    private func close(
        _ bucket: TableHead, isFirst: Bool, _ segments: SegmentSnapshots, lockedUntil: Int64?,
        _ adding: (SnapshotCatalog) throws(OperationError) -> SnapshotCatalog
    ) async throws(OperationError) -> Snapshot? {
        let epoch = bucket.snapshots.epoch
        let (fence, isOnAll) = try await FenceRaise(loop: loop, isHurried: callerWaitsForLeases).run(
            table.hash, epoch + 1)
        if isFirst, !isOnAll || loop.cluster.hasProxiesWithoutDevices {
            // A proxy that has missed `upgrade finish` stamps its writes only once it knows of an epoch.
            try await raiseEpoch(to: fence)
            await loop.outlastLeases()
            return nil
        }
        let numbers: SegmentSnapshots.Numbers
        do { numbers = try await segments.take(lockedUntil: lockedUntil, waitsForLeases: !isOnAll) } catch {
            _ = try? await raiseEpoch(to: fence)
            throw error
        }
        var proposed: [Timestamp] = []
        var refusal: OperationError?
        let decided = try await amend { catalog, head in
            guard head.generation == bucket.generation, !catalog.isRetired else { throw OperationError(.notFound) }
            // An earlier bucket of this name may have left a higher fence.
            if catalog.epoch == epoch, fence == epoch + 1 {
                do throws(OperationError) {
                    catalog = try adding(catalog)
                    catalog.snapshots[catalog.snapshots.count - 1].segments = numbers
                    proposed += catalog.snapshots.suffix(1).map(\.time)
                } catch {
                    refusal = error
                }
            }
            catalog.epoch = max(catalog.epoch, fence)
        }
        guard let snapshot = decided.snapshot(number: epoch), proposed.contains(snapshot.time) else {
            segments.abandon()
            try refusal.check()
            return nil
        }
        // A device without the fence would take the write of a proxy that still knows the old epoch.
        if !isOnAll, !callerWaitsForLeases { await loop.outlastLeases() }
        // A deletion that has closed the bucket meanwhile may not have seen the snapshot.
        let state = try await BucketClosure(loop, table).awaitEnd()
        guard state.isLive, state.head?.generation == bucket.generation, state.head?.isRetired == false else {
            throw OperationError(.notFound)
        }
        return snapshot
    }

    /// Returns the highest fence that a device has for the bucket.
    func fence(_ bucket: TableTarget, at epoch: UInt64) async throws(OperationError) -> UInt64 {
        max(epoch, try await loop.replicas.fence(container: bucket.hash, at: epoch))
    }

    func requireUpgrade() throws(OperationError) {
        guard loop.cluster.formats < .release1Point1 else { return }
        throw OperationError(.conflict, "Snapshots and forks need `ringfort upgrade finish`.")
    }

    func requireStrongConsistency(_ head: TableHead) throws(OperationError) {
        guard loop.cluster.isEventual(head.policy) else { return }
        throw OperationError(.conflict, "A bucket with eventual consistency can't have snapshots or forks.")
    }

    func requireSupport(_ head: TableHead, _ origin: Snapshot.Origin) async throws(OperationError) {
        try requireUpgrade()
        try requireStrongConsistency(head)
        guard TransferMark(of: head) == nil else { throw TransferMark.refusal }
        if origin != .restore, case .foreign(let id)? = head.base, loop.foreignSources?.isFrozen(id) != true {
            throw OperationError(
                .conflict,
                "The bucket is being filled from a store that can change. Take snapshots and forks after that.")
        }
        guard origin != .restore, origin != .segments, !head.snapshots.snapshots.isEmpty else { return }
        let account = try await loop.replicas.read(TableTarget(cluster: loop.cluster, account: head.account))
        try SnapshotSpace.refusal(of: head, account: account.head).check()
    }
}

extension ContainerFacts {
    package func canHaveSnapshots(in cluster: Cluster) -> Bool {
        cluster.formats >= .release1Point1 && !cluster.isEventual(head.policy)
    }

    /// The containers that may have segments or old versions of its objects.
    package var relatedContainers: [[UInt8]] {
        let segments = SegmentEncryption.containers(of: head.container)
        if case .archived(let name, _) = versioning { return segments + [name] }
        return segments
    }

    /// Whether its new snapshots include one of the `relatedContainers`.
    package func snapshotsInclude(_ other: TableHead, in cluster: Cluster) -> Bool {
        SegmentContainer.split(other.container)?.bucket == head.container && other.joinsSnapshots(in: cluster)
    }
}
