import StorageWire

/// A version or delete marker, as it was just read.
struct StoredVersion {
    enum Lookup {
        case found(StoredVersion)
        case missing
        /// Its tombstone is still there.
        case deleted

        var version: StoredVersion? { if case .found(let version) = self { version } else { nil } }
    }

    let id: VersionID
    let record: ObjectRecord

    var place: ObjectTarget { record.target }
    var reply: ObjectReply { record.reply }
    var head: ObjectHead { record.head }

    /// What its key points to when it is current.
    var pointer: KeyPointer { head.isDeleteMarker ? .nothing : .version(id) }

    /// Its position in the `VersionStack`.
    var order: Timestamp { record.type.order ?? id.timestamp }

    /// When its metadata was last changed by a client.
    var modified: Timestamp { head.modified(reply.timestamp) }

    /// Where a replicated version came from. One that an earlier release has sent or received has another id there.
    var origin: (bucket: String, version: VersionID)? { head.item(S3Item.replicaOrigin).flatMap(ReplicaOrigin.parse) }

    /// Replaces its metadata one tick after the last change, so that a client's change meanwhile wins and this fails.
    func update(_ loop: ProxyLoop, to changed: ObjectHead) async throws(OperationError) {
        let last = reply.timestamp
        let body = reply.dataTimestamp
        let time = Timestamp(ticks: last.ticks + 1, tieBreak: loop.timestamps.next().rawValue)
        let head = changed.unmodified(since: last)
        let stored = try await loop.records.update(place, at: time) { present in
            // A transition stays in the tick too. It replaces the body, which this head would no longer lead to.
            present.reply.timestamp.ticks == last.ticks && present.reply.dataTimestamp == body ? head : nil
        }
        guard stored != nil else { throw OperationError(StorageFailure(.busy, "the version has changed meanwhile")) }
    }
}

extension ReservedObject {
    /// Deletes the object, and fails if the reservation has lapsed and another write has come first.
    func deleteOrFail() async throws(OperationError) {
        guard try await delete() != nil else { throw .contended }
    }

    /// Points a key to a version that was read during the reservation, or deletes the key if there is none.
    func point(to version: StoredVersion?) async throws(OperationError) {
        guard let version else { return try await deleteOrFail() }
        try await replace(
            withEmpty: VersionPointer(version.id, version.head, modified: version.modified).head(at: target))
    }
}
