import StorageWire

extension ObjectHead {
    /// A fork has none of its parent's locks, grants, expiry times or state of replication.
    private static let notInherited = [
        S3Item.retention, S3Item.legalHold, deletionIntentItem, S3Item.accessControlList, S3Item.owner, S3Item.expiry,
        S3Item.replication, S3Item.replicaOrigin, S3Item.sourceKey, S3Item.removedMarker, S3Item.arrival,
    ]

    /// The head of a snapshot's record, as that of a fork. What had expired at the snapshot's time stays expired.
    func forked(into fork: ObjectTarget, at time: Timestamp) -> ObjectHead {
        var head = moved(to: fork)
        head.headers.removeAll { Self.notInherited.contains($0.name) }
        if deleteAt > time.seconds { head.deleteAt = 0 }
        return head
    }

    /// The same head under another name.
    func moved(to target: ObjectTarget) -> ObjectHead {
        var head = self
        (head.account, head.container, head.object) = (target.account, target.container, target.object)
        return head
    }
}
