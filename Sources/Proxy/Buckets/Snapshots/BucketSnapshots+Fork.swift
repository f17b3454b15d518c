import Daemon
import StorageWire

/// A fork is noted in its parent's catalog before it is created, so that its base outlasts it.
extension BucketSnapshots {
    struct PreparedFork {
        /// Of the snapshot; empty if it is the fork's own.
        let name: String
        let base: BucketBase.Parent
        let note: Snapshot.Fork
        /// The snapshots from which the containers of segments are to be forked.
        let segments: SegmentSnapshots.Numbers
        /// What the fork is to be created with.
        let items: [ObjectHead.Header]
    }

    /// - Parameters:
    ///   - parent: this bucket, a moment ago.
    ///   - name: of the snapshot; `nil` takes one that only the fork sees.
    func prepareFork(_ fork: TableTarget, of parent: TableHead, snapshot name: String?) async throws(OperationError)
        -> PreparedFork
    {
        try requireUpgrade()
        let depth = try await depth(below: parent) + 1
        guard depth <= BucketBase.maxDepth else {
            throw OperationError(.conflict, "Forks of forks go at most \(BucketBase.maxDepth) levels deep.")
        }
        let note = Snapshot.Fork(container: fork.container, time: loop.timestamps.next())
        let snapshot =
            if let name { try await add(note, to: name, of: parent) } else {
                try await cut(.fork) { snapshot, _ in snapshot.forks = [note] }
            }
        // Writers that do not know of the base are refused by the fence, and so leave their whiteouts too.
        var epoch: UInt64 = 1
        while case let highest = try await self.fence(fork, at: epoch), highest > epoch { epoch = highest }
        let base = BucketBase.Parent(
            account: parent.account, container: parent.container, generation: parent.generation,
            number: snapshot.number, time: snapshot.time, depth: depth,
            segments: SegmentContainer.allCases.filter { snapshot.segments[$0] != nil })
        let items = [BucketBase.snapshot(base).header, SnapshotCatalog(epoch: epoch).header]
        return PreparedFork(name: snapshot.name, base: base, note: note, segments: snapshot.segments, items: items)
    }

    /// Fails if the creation took so long that a worker may take the note for stale.
    func confirm(_ fork: PreparedFork) async throws(OperationError) {
        try await amend { catalog, head in
            guard head.generation == fork.base.generation,
                loop.timestamps.trustedSeconds - fork.note.time.seconds < Self.forkCreationSeconds / 2,
                catalog.snapshot(number: fork.base.number)?.forks.contains(fork.note) == true
            else { throw OperationError(.conflict, "The fork has lost its parent. Delete it, and create it again.") }
        }
    }

    private func add(_ note: Snapshot.Fork, to name: String, of parent: TableHead) async throws(OperationError)
        -> Snapshot
    {
        guard let snapshot = parent.snapshots.snapshot(addressedAs: name) else { throw Self.missing }
        try await amend { catalog, head in
            guard catalog.snapshot(number: snapshot.number)?.forks.contains(note) != true else { return }
            guard head.generation == parent.generation, let index = catalog.index(of: "-\(snapshot.number)") else {
                throw Self.missing
            }
            try catalog.requireRoom(for: .fork)
            catalog.snapshots[index].forks.append(note)
        }
        return snapshot
    }

    /// Its ancestors may have been filled since a fork was created.
    private func depth(below bucket: TableHead) async throws(OperationError) -> UInt8 {
        var (base, depth) = (bucket.base, UInt8(0))
        while depth < BucketBase.maxDepth, let current = base, current != .filled {
            depth += 1
            guard let parent = current.parent else { break }
            let table = TableTarget(cluster: loop.cluster, account: parent.account, container: parent.container)
            base = try await loop.replicas.read(table).head?.base
        }
        return depth
    }
}
