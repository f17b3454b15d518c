import NIOCore
import StorageWire

/// Deletes the failed writes that have reached a bucket after its deletion, such as those of a node that had crashed.
///
/// Bound to its event loop.
struct LateWriteSweep {
    let walk: ContainerWalk
    let bucket: TableTarget

    /// In one pass.
    private static let maxRows = 1_000
    private static let width = 8
    /// How far the clock of a write may have been ahead of the deletion's.
    private static let skewSeconds: Int64 = 5
    private static let doubt = StorageFailure(.refused, "the deleted bucket has objects: create it again to see them")

    private var loop: ProxyLoop { walk.loop }

    func run() -> EventLoopFuture<Void> {
        let promise = walk.eventLoop.makePromise(of: Void.self)
        walk.list(bucket, ListTable(table: bucket.address(0), limit: Self.maxRows)) { page in
            guard let rows = page?.rows, !rows.isEmpty else { return promise.succeed() }
            // After the listing, so that no row can be that of a bucket which was created again.
            TableRead.run(loop, bucket) { outcome in
                guard case .state(let state) = outcome, let head = state.head, head.isDeletionFinal else {
                    return promise.succeed()
                }
                let facts = ContainerFacts(of: bucket.hash, head: head)
                promise.completeWith(
                    BoundedTasks.run(rows.count, width: Self.width, on: walk.eventLoop) { delete(rows[$0], facts) })
            }
        }
        return promise.futureResult
    }

    /// Anything newer may belong to a later bucket whose head was lost. The workers' notes are nobody's data.
    private func mayBeLateWrite(_ row: TableRow, deleted: Timestamp) -> Bool {
        let isNote = row.name.lexicographicallyPrecedes(UploadName.end) && !row.name.starts(with: UploadName.parts)
        return isNote || row.timestamp.seconds <= deleted.seconds + Self.skewSeconds
    }

    private func delete(_ row: TableRow, _ facts: ContainerFacts) -> EventLoopFuture<Void> {
        guard let target = facts.target(row.name, in: loop.cluster), target.policy == row.policy,
            mayBeLateWrite(row, deleted: facts.head.deleted)
        else {
            walk.note(Self.doubt, bucket)
            return walk.eventLoop.makeSucceededVoidFuture()
        }
        let promise = walk.eventLoop.makePromise(of: Void.self)
        ObjectRemoval.find(loop, target) { found in
            switch found {
            case .unavailable(let failure):
                walk.note(failure, bucket)
                promise.succeed()
            // It can only be missing from the deletion's listing because disks were lost.
            case .found(_, let object) where object.isLocked(bypassing: false, now: loop.timestamps.trustedSeconds):
                walk.note(Self.doubt, bucket)
                promise.succeed()
            case .found, .missing:
                // A write to a new bucket of this name is later, and stays.
                ObjectChanges.delete(loop, target.forDeletion, at: row.timestamp.next) { outcome in
                    if case .unavailable(let failure) = outcome { walk.note(failure, bucket) }
                    promise.succeed()
                }
            }
        }
        return promise.futureResult
    }
}
