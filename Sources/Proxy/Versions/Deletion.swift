import S3Protocol
package import StorageWire

/// What a deletion has found. `marker` is the delete marker that it has written, if any.
package enum Deletion {
    case removed(Timestamp, marker: VersionID? = nil)
    case missing(marker: VersionID? = nil)
}

/// What must hold of an object or version for it to be deleted.
package typealias DeleteCheck = (ObjectRecord) -> Bool

extension ObjectEvents {
    /// Records the deletion of an object before it happens. After a failure, a client's retry may find nothing left to
    /// delete, so an event that came after the deletion could be lost.
    func announceDeletion(of record: ObjectRecord?, version: VersionID? = nil, at time: Timestamp? = nil)
        async throws(OperationError)
    {
        guard let record, isWanted else { return }
        try await announce(.deletion, about: EventSource.Subject(version: version), at: time)
        try await queueDeletion(of: version ?? record.head.nullID(record.reply))
    }
}

extension OperationError {
    /// Why a deletion has failed; `nil` if it was refused. One that copies an object can also fail for lack of a key.
    package var deletionFailure: StorageFailure? { problem == nil ? failure : asFailure }
}
