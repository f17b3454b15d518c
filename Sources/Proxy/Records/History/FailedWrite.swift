import NIOCore
import StorageWire

/// A write that only one device has, in a bucket that may have taken a snapshot without it.
struct FailedWrite {
    let loop: ProxyLoop
    let record: ObjectTarget
    let address: ObjectAddress

    /// Makes it a write of the present epoch, and brings it to the other replicas. What the majority has is kept first,
    /// so earlier snapshots go on showing that.
    func adopt(reaching fence: UInt64) async throws(OperationError) {
        let read = ReadObject(address: address, wanted: .head, isOwn: true)
        switch try await loop.replicas.reply(to: .readObject(read), from: address.device) {
        case .tombstone(let time):
            let target = try await loop.histories.target(record, reaching: fence)
            // A deletion in an earlier bucket of this name must not become a whiteout in a fork.
            if try await loop.histories.generation(of: target) >= time {
                try await loop.records.discard(target, at: time.next)
            } else {
                try await loop.records.delete(target, at: time.next)
            }
        case .object(let failed):
            guard let head = try? ObjectHead(decoding: failed.head), head.label.epoch < fence,
                let index = record.primaries.firstIndex(of: address.device)
            else { return }
            let target = try await loop.records.keepFirst(record, reaching: fence).routed(by: loop)
            let update = UpdateObject(
                address: address, timestamp: failed.timestamp.next, base: failed.dataTimestamp, row: target.row(index),
                head: target.labeled(head).encoded(), stamp: target.stamp)
            guard case .stored = try await loop.replicas.reply(to: .updateObject(update), from: address.device)
            else { return }
            await loop.replicas.repair.spread(target, from: address.device)
        default: return
        }
    }
}
