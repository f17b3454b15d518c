import NIOCore
import Ring
package import StorageWire

/// Keeping a record for the snapshots that see it, before it is replaced.
extension Records {
    /// Keeps what the bucket shows under this name, if a snapshot sees it.
    func keep(_ target: ObjectTarget) async throws(OperationError) {
        guard target.frozenHistory?.catalog.seesNothing == false else { return }
        let shown = try await locate(target, .head)
        shown.end()
        try await keep(shown, at: target)
    }

    /// The same in an epoch that has reached a fence. Returns the target for writing in that epoch.
    func keepFirst(_ target: ObjectTarget, reaching fence: UInt64) async throws(OperationError) -> ObjectTarget {
        let current = try await loop.histories.target(target, reaching: fence)
        try await keep(current)
        return current
    }

    /// A kept record is written again even if it exists, because a failed write may have left it without its row.
    ///
    /// - Parameter shown: what a read or a reservation has just found, without its body.
    func keep(_ shown: RecordRead, at target: ObjectTarget) async throws(OperationError) {
        guard let history = target.frozenHistory, history.sees(shown) else { return }
        guard shown.stored?.bodyLength != 0 else { return try await store(shown, of: target, until: history.epoch) }
        var isFirst = true
        while true {
            // A rival may replace the record at any time. It has kept it then.
            let read = try await openStored(target)
            guard history.sees(read) else { return read.end() }
            do { return try await store(read, of: target, until: history.epoch) } catch {
                guard isFirst, error.failure?.reason == .unreachable else { throw error }
            }
            isFirst = false
        }
    }

    private func store(_ read: RecordRead, of target: ObjectTarget, until epoch: UInt64) async throws(OperationError) {
        guard let original = read.record(at: target, loop) else { return }
        // A deletion that frees nothing must not take the room that the deletion of a snapshot needs.
        let place = target.beside(KeptName.encode(target.object, until: epoch)).admitted(by: nil)
            .with(reserveAccess: min(target.reserveAccess, .limited)).with(bodyPolicy: original.sources.first?.policy)
        let copy = try await RecordCopy(loop, of: original, to: place, mayChangeSize: true)
        var head = copy.head
        let reply = original.reply
        let kept = RecordLabel.Kept(
            size: head.size, timestamp: reply.timestamp, dataTimestamp: reply.dataTimestamp, deleteAt: head.deleteAt)
        head.size = max(head.size, reply.bodyLength)
        head.deleteAt = 0
        guard try await copy.upload.commit(head.with(label: RecordLabel(epoch: read.label.epoch, kept: kept))) != nil
        else { throw Self.overtaken }
    }

    /// Leaves a tombstone without keeping anything, and without a whiteout. For records that no snapshot sees.
    @discardableResult
    package func discard(_ target: ObjectTarget, at timestamp: Timestamp? = nil) async throws(OperationError)
        -> Timestamp?
    {
        try await loop.replicas.delete(target.unstamped(), at: timestamp)
    }
}

extension BucketHistory {
    /// Whether a write in the present epoch has to keep this record.
    func sees(_ read: RecordRead) -> Bool { read.stored != nil && catalog.sees(label: read.label.epoch, until: epoch) }
}
