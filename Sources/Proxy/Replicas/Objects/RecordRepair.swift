import NIOCore
import Ring
import StorageWire

/// Brings all replicas to what a read has found. Records keep their timestamps, so they replace nothing newer.
struct RecordRepair {
    let loop: ReplicaLoop

    /// The result of sending a tombstone to all replicas again.
    enum SpreadDeletion {
        /// A majority has the tombstone, and no listing shows the name.
        case complete
        /// A replica has taken a later head meanwhile. A read has the deletion written above that.
        case superseded
        case incomplete
    }

    /// Has every primary fetch the record from a device.
    func spread(_ target: ObjectTarget, from source: UInt16) async {
        _ = await askPrimaries(of: target) { index in
            let fetch = FetchObjects(
                device: target.primaries[index], source: source, policy: target.policy, hashes: [target.hash])
            return .replication(.fetch(fetch))
        }
    }

    func spreadDeletion(of target: ObjectTarget, at timestamp: Timestamp) async -> SpreadDeletion {
        let replies = await askPrimaries(of: target) { index in
            .deleteObject(
                DeleteObject(
                    address: target.address(index), timestamp: timestamp, row: target.row(index), name: target.object))
        }
        if !target.isEventual {
            if replies.contains(where: { if case .superseded = $0 { true } else { false } }) { return .superseded }
            let stored = replies.count { if case .stored = $0 { true } else { false } }
            guard Quorum(replicas: replies.count).isMajority(stored) else { return .incomplete }
        }
        let isUnlisted = await removeRows(of: target, at: timestamp, besides: replies)
        return isUnlisted || target.isEventual ? .complete : .incomplete
    }

    /// Writes the extra rows of a deletion and, if too few replicas have written theirs, those of the replicas that
    /// have failed. Returns whether a majority of all rows is stored.
    private func removeRows(of target: ObjectTarget, at timestamp: Timestamp, besides replies: [StorageReply]) async
        -> Bool
    {
        let extra = replies.count..<replies.count + target.writeShape().extraRows
        let quorum = Quorum(replicas: extra.upperBound)
        var stored = replies.count { if case .stored(rowStored: true) = $0 { true } else { false } }
        let failed = replies.indices.filter { if case .failed = replies[$0] { true } else { false } }
        let rows = (Array(extra) + (quorum.isMajority(stored) ? [] : failed)).compactMap {
            target.putRow($0, nil, timestamp)
        }
        let rowReplies = await loop.replicas.ask(
            rows.map { (.putRow($0), $0.table.device) }, timeout: loop.limits.writeTimeout)
        for (index, reply) in rowReplies.enumerated() {
            if case .stored = reply { stored += 1 }
            // A newer write of the name is listed already. But a failed replica's row may be that of a refused head.
            if case .superseded = reply, index < extra.count { stored += 1 }
        }
        return quorum.isMajority(stored)
    }

    private func askPrimaries(of target: ObjectTarget, _ make: (Int) -> StorageRequest) async -> [StorageReply] {
        await loop.replicas.ask(
            target.primaries.indices.map { (make($0), target.primaries[$0]) }, timeout: loop.limits.writeTimeout)
    }
}
