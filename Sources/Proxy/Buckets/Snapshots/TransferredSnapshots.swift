import Daemon
import StorageWire

/// A bucket's snapshots go with it to another account. Its forks stay.
struct TransferredSnapshots {
    let loop: ProxyLoop
    let table: TableTarget

    private var snapshots: BucketSnapshots { BucketSnapshots(loop, table) }

    /// Gives a transfer's copy the snapshots of the original. It comes before the records, which keep their labels.
    func adopt(from original: TableHead) async throws(OperationError) {
        let wanted = original.snapshots.withoutForks
        guard wanted.epoch > 0 else { return }
        let epoch = try await snapshots.fence(table, at: wanted.epoch)
        try await snapshots.amend { catalog, head in
            guard TransferMark(of: head) == .arriving(original.account) else { throw OperationError.contended }
            var deleted = catalog.snapshots.filter { wanted.snapshot(number: $0.number) == nil }
            for index in deleted.indices { deleted[index].isReleased = true }
            catalog.snapshots = (wanted.snapshots + deleted).sorted { $0.number < $1.number }
            catalog.epoch = max(catalog.epoch, epoch)
        }
    }

    /// Hides a transferred bucket that has forks. Workers fill those, and then delete it. Returns false if it has none.
    func retireForForks() async throws(OperationError) -> Bool {
        func hasForks(_ catalog: SnapshotCatalog) -> Bool { catalog.snapshots.contains { !$0.forks.isEmpty } }
        guard let head = try await loop.replicas.read(table).head, hasForks(head.snapshots) else { return false }
        let catalog = try await snapshots.amendWithItems { catalog, _ in
            guard hasForks(catalog) else { return [] }
            guard !catalog.snapshots.contains(where: { $0.isLocked(at: loop.timestamps.trustedSeconds) }) else {
                throw StorageFailure(.refused, "a snapshot is locked")
            }
            catalog.isRetired = true
            for index in catalog.snapshots.indices { catalog.snapshots[index].isReleased = true }
            // The mark would refuse the workers' writes too.
            return [TransferMark.removal]
        }
        guard catalog.isRetired else { return false }
        let account = TableTarget(cluster: loop.cluster, account: table.account)
        try await loop.replicas.putRow(
            of: table.container, policy: head.policy, in: account, at: loop.timestamps.next(), deleted: true)
        return true
    }
}

extension SnapshotCatalog {
    /// The snapshots that clients see, without their forks.
    var withoutForks: SnapshotCatalog {
        var catalog = SnapshotCatalog(epoch: epoch, snapshots: visible)
        for index in catalog.snapshots.indices { catalog.snapshots[index].forks = [] }
        return catalog
    }
}
