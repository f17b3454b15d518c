import StorageWire

/// Comparing and restoring snapshots for a request.
extension BucketPermit {
    /// A page of the changes since a snapshot. See `SnapshotDiff.page`.
    ///
    /// - Parameter later: `nil` for the live bucket.
    package func changes(
        from snapshot: Snapshot, to later: Snapshot?, prefix: [UInt8], ofVersions: Bool, after marker: [UInt8],
        limit: Int
    ) async throws -> (changes: [SnapshotDiff.Change], next: [UInt8]?) {
        let bucket = ContainerFacts(of: table.hash, head: try await readHead())
        // Whoever may restore a snapshot may see what that would change.
        let rights = [snapshot, later ?? snapshot].flatMap { rightsToRestore($0, in: bucket.head) }
        if try await !allows([.restoreSnapshot] + rights) { try await require([.listVersions, .listSnapshot]) }
        let diff = SnapshotDiff(
            loop: loop, before: bucket.viewing(snapshot), after: later.map(bucket.viewing) ?? bucket,
            selection: .prefix(prefix))
        return try await diff.page(ofVersions: ofVersions, after: marker, limit: limit)
    }

    /// The account's owner may remove a policy that is newer than the snapshot, even one that binds the owner.
    package func requireRightToRemoveLaterPolicy() async throws {
        if request.requester.policies == nil, request.requester.owns(account) { return }
        try await require([.deleteBucketPolicy])
    }

    /// Restores one page. See `SnapshotRestore`.
    package func restore(
        _ snapshot: Snapshot, _ selection: SnapshotDiff.Selection, keepsNew: Bool, undoName: String?,
        from position: SnapshotRestore.Position
    ) async throws -> SnapshotRestore.Page {
        var changed = [table.hash]
        defer { changed.forEach(request.gateway.facts.remove) }
        for container in snapshot.segments.keys.map({ $0.name(of: name) }) {
            guard try await request.gate.container(container, in: account) != nil else { continue }
            changed.append(try await request.gate.permit(.restoreSnapshot, onBucket: container, in: account).table.hash)
        }
        return try await SnapshotRestore(
            loop: loop, table: table, source: snapshot, selection: selection, keepsNew: keepsNew, undoName: undoName
        ).page(from: position)
    }
}
