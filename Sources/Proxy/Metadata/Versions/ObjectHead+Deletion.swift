package import StorageWire

/// What a head says about whether, and how far, it may be deleted.
extension ObjectHead {
    /// In a bucket with object lock, a version gets this item before its tombstone is sent. A tombstone outranks all
    /// metadata, so one that a failed deletion has left on a single replica could otherwise beat a later lock.
    ///
    /// A version that leaves its key to a delete marker gets it too. After a crash, the item distinguishes it from a
    /// version whose key has expired.
    static let deletionIntentItem = Array("s3-deleting".utf8)

    var hasDeletionIntent: Bool { item(Self.deletionIntentItem) != nil }

    /// A version's lock binds whatever its bucket's settings say, because they may be cached, or have been lost.
    package func isLocked(bypassing: Bool = false, by timestamps: TimestampSource) -> Bool {
        (isHeld || item(S3Item.retention) != nil) && isLocked(bypassing: bypassing, now: timestamps.trustedSeconds)
    }
}
