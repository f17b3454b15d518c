import NIOCore
package import StorageWire

/// Reads and changes single records. It hides pending versions, and follows a body to another storage policy.
///
/// It keeps no versions and sends no events: the features above it do.
package struct Records {
    let loop: ProxyLoop

    /// How often one read publishes a pending version before it takes that for missing.
    private static let maxPendingRounds = 3

    /// The result of opening a name.
    package enum Opening {
        case found(OpenRecord)
        /// When it was deleted; `.never` if no replica remembers that.
        case absent(Timestamp)
        /// Its head cannot be decoded.
        case unreadable
    }

    /// `nil` if there is nothing, or it has expired.
    package func find(_ target: ObjectTarget) async throws(OperationError) -> ObjectRecord? {
        try await lookUp(target).record
    }

    /// - Parameters:
    ///   - newest: whether all replicas are asked.
    ///   - showsPending: whether a `PendingVersion` is returned as it is stored.
    package func lookUp(
        _ target: ObjectTarget, newest: Bool = false, showsPending: Bool = false,
        whileConnected client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> RecordLookup {
        let read = try await read(target, .head, newest: newest, showsPending: showsPending, client)
        return RecordLookup(read?.reply, at: target, deletion: read?.deletion ?? .never, now: loop.timestamps)
    }

    /// The newest record that any replica has, even if it has expired or is a pending version.
    func newestHead(_ target: ObjectTarget) async throws(OperationError) -> ObjectRecord? {
        let found = try await lookUp(target, newest: true, showsPending: true)
        guard found.stored != nil || found.reply == nil else {
            throw OperationError(StorageFailure(.corrupt, "the head of an object is invalid"))
        }
        return found.stored
    }

    /// Opens a record to read its body. It may have expired.
    @inline(__always)
    package func open(
        _ target: ObjectTarget, wantsBody: Bool = true, newest: Bool = false,
        whileConnected client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> OpenRecord? {
        let opening = try await opening(target, wantsBody: wantsBody, newest: newest, whileConnected: client)
        return if case .found(let open) = opening { open } else { nil }
    }

    /// The same for a caller that tells a deletion from other absences.
    package func opening(
        _ target: ObjectTarget, wantsBody: Bool = true, newest: Bool = false,
        whileConnected client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> Opening {
        var mayReadAgain = true
        while true {
            let read = try await read(target, wantsBody ? .body : .head, newest: newest, showsPending: false, client)
            guard let read, let reply = read.reply else { return .absent(read?.deletion ?? .never) }
            guard let record = ObjectRecord(reply, at: target) else { return .unreadable }
            let isMoved = reply.bodyLength == 0 && record.head.size > 0 && record.type.body != nil
            guard wantsBody, isMoved || read.needsOpening else { return .found(OpenRecord(record, read, loop)) }
            if isMoved, let policy = record.type.policy, let body = record.type.body {
                let place = target.beside(UploadName.part(1, of: body, in: policy))
                if let moved = try await open(place, newest: newest, whileConnected: client) {
                    return .found(try moved.standing(for: record))
                }
                guard mayReadAgain else {
                    throw OperationError(
                        StorageFailure(.corrupt, "the bytes are not in the policy that they were moved to"))
                }
            } else if try await read.openBody(mayReadAgain: mayReadAgain, whileConnected: client) {
                return .found(OpenRecord(ObjectRecord(read.reply ?? reply, record.head, at: target), read, loop))
            }
            // The body is no longer where the record said: it has moved on, or the object has been replaced.
            read.end()
            mayReadAgain = false
            await loop.sleep(ObjectRead.pause)
        }
    }

    /// Returns `nil` for a pending version that is not committed.
    ///
    /// A pending version exists only if its key points to it. It is read again in any case, because its writer may
    /// have published it meanwhile.
    @inline(__always)
    func read(
        _ target: ObjectTarget, _ wanted: ReadObject.Wanted, newest: Bool, showsPending: Bool,
        _ client: (any ConnectedClient)?
    ) async throws(OperationError) -> ObjectRead? {
        var rounds = Self.maxPendingRounds
        while true {
            let read = try await loop.replicas.read(target, wanted, newest: newest, whileConnected: client)
            guard !showsPending, VersionName.isOne(target.object), let reply = read.reply,
                let pending = PendingVersion(target, reply)
            else { return read }
            read.end()
            guard rounds > 0 else { return nil }
            rounds = try await pending.resolve(loop) ? rounds - 1 : 0
        }
    }

    /// Leaves a tombstone, and removes the record's row. Returns `nil` if something is newer than `timestamp`.
    @discardableResult
    @inline(__always)
    package func delete(_ target: ObjectTarget, at timestamp: Timestamp? = nil) async throws(OperationError)
        -> Timestamp?
    {
        try await loop.replicas.delete(target, at: timestamp)
    }
}

extension ProxyLoop {
    package var records: Records { Records(loop: self) }
}
