import StorageWire

/// What has to happen to a bucket's snapshots and base before its rows can be deleted.
extension AccountPurge {
    enum Release {
        case locked(Lock)
        /// For its forks to be filled or deleted.
        case waiting
        case done(Remains)
    }

    /// Deletes the rows of one page.
    struct Remains {
        var history: BucketHistory?
        var isLive = true

        /// Returns false if something newer is there. A snapshot that has been taken meanwhile keeps the record.
        func delete(_ row: TableRow, at target: ObjectTarget, _ loop: ProxyLoop) async throws(OperationError) -> Bool {
            guard isLive, !KeptName.isOne(row.name), !row.label.isWhiteout else {
                return try await loop.records.discard(target, at: row.timestamp.next) != nil
            }
            return try await loop.records.delete(target.with(history: history), at: row.timestamp.next) != nil
        }
    }

    func snapshotLock(in catalog: SnapshotCatalog?) -> Lock? {
        let locked = catalog?.snapshots.filter { $0.isLocked(at: loop.timestamps.trustedSeconds) }
        return locked?.max { $0.lockedUntil ?? 0 < $1.lockedUntil ?? 0 }.map {
            Lock(subject: "snapshot named \($0.name)", until: $0.lockedUntil)
        }
    }

    /// Deletes the snapshots, and then detaches the base. It follows the listing, so that no snapshot can need a kept
    /// record of that page.
    func releaseHistory(of bucket: TableTarget, _ page: TablePage) async throws(OperationError) -> Release {
        guard page.state.isLive, let head = page.state.head else { return .done(Remains(isLive: false)) }
        guard let history = BucketHistory(of: head) else { return .done(Remains()) }
        let hasSource = history.base != nil && history.base != .filled
        guard hasSource || !history.catalog.seesNothing || page.rows.contains(where: { KeptName.isOne($0.name) }) else {
            return .done(Remains(history: history))
        }
        let snapshots = BucketSnapshots(loop, bucket)
        let catalog = try await snapshots.amend { catalog, current in
            guard current.generation == head.generation else { throw OperationError.contended }
            guard snapshotLock(in: catalog) == nil else { return }
            for index in catalog.snapshots.indices { catalog.snapshots[index].isReleased = true }
        }
        if let lock = snapshotLock(in: catalog) { return .locked(lock) }
        guard catalog.seesNothing else { return .waiting }
        guard hasSource else { return .done(Remains(history: BucketHistory(catalog: catalog, base: history.base))) }
        try await snapshots.detach(head)
        return .done(Remains(history: try await loop.replicas.read(bucket).head.flatMap { BucketHistory(of: $0) }))
    }
}
