import NIOCore
import StorageWire

/// Deletes the failed writes that have reached a bucket after its deletion, such as those of a node that had crashed.
struct LateWriteSweep {
    let walk: ContainerWalk
    let bucket: TableTarget

    /// In one pass.
    private static let maxRows = 1_000
    private static let width = 8
    /// How far the clock of a write may have been ahead of the deletion's.
    private static let skewSeconds: Int64 = 5
    private static let doubt = OperationError(
        StorageFailure(.refused, "the deleted bucket has objects: create it again to see them"))

    private var loop: ProxyLoop { walk.loop }

    func run() async throws(OperationError) {
        let query = ListTable(table: bucket.address(0), limit: Self.maxRows)
        guard let rows = await walk.list(bucket, query)?.rows, !rows.isEmpty else { return }
        // The head is read after the listing, so that no row can be that of a bucket which was created again.
        guard let head = try await loop.replicas.read(bucket).head, head.isDeletionFinal else { return }
        let facts = ContainerFacts(of: bucket.hash, head: head)
        await loop.runSteps(rows.count, width: Self.width) { index in
            do throws(OperationError) { try await delete(rows[index], facts) } catch { walk.note(error, bucket) }
        }
    }

    private func delete(_ row: TableRow, _ facts: ContainerFacts) async throws(OperationError) {
        guard let target = facts.target(row.name, in: loop.cluster), target.policy == row.policy,
            mayBeLateWrite(row, deleted: facts.head.deleted)
        else { throw Self.doubt }
        // A locked version can only have been missing from the deletion's listing because disks were lost.
        if !KeptName.isOne(row.name), let object = try await loop.records.find(target)?.head,
            object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds)
        {
            throw Self.doubt
        }
        // A write to a new bucket of this name is later, and stays.
        try await loop.records.discard(target.forDeletion, at: row.timestamp.next)
    }

    /// Anything newer may belong to a later bucket whose head was lost. The workers' notes are nobody's data.
    private func mayBeLateWrite(_ row: TableRow, deleted: Timestamp) -> Bool {
        let isData = row.name.starts(with: UploadName.parts) || KeptName.isOne(row.name)
        let isNote = row.name.lexicographicallyPrecedes(UploadName.end) && !isData
        return isNote || row.timestamp.seconds <= deleted.seconds + Self.skewSeconds
    }
}
