import NIOCore
package import StorageWire

/// Reads and changes single records. It hides pending versions, and follows a body to another storage policy. It also
/// keeps what snapshots see, and reads through snapshots and bases, so every write of a record has to go through it.
///
/// It keeps no versions and sends no events: the features above it do.
package struct Records {
    let loop: ProxyLoop

    /// How often one read publishes a pending version before it takes that for missing.
    private static let maxPendingRounds = 3
    static let invalidHead = OperationError(StorageFailure(.corrupt, "the head of an object is invalid"))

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
        return RecordLookup(read.reply, at: target, deletion: read.deletion, now: loop.timestamps)
    }

    /// The newest record that any replica has, even if it has expired or is a pending version.
    ///
    /// For a target without a history it is as it is stored: it has its label, and may be a whiteout.
    func newestHead(_ target: ObjectTarget) async throws(OperationError) -> ObjectRecord? {
        let reply =
            target.containerHistory == nil
            ? try await loop.replicas.read(target, .head, newest: true).reply
            : try await read(target, .head, newest: true, showsPending: true, nil).reply
        guard let reply else { return nil }
        guard let record = ObjectRecord(reply, at: target) else { throw Self.invalidHead }
        return record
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
            var read = try await read(target, wantsBody ? .body : .head, newest: newest, showsPending: false, client)
            guard let reply = read.reply else { return .absent(read.deletion) }
            guard let record = ObjectRecord(reply, at: target) else { return .unreadable }
            let isMoved = reply.bodyLength == 0 && record.head.size > 0 && record.type.body != nil
            guard wantsBody, isMoved || read.needsOpening else { return .found(OpenRecord(record, read.body, loop)) }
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
                return .found(OpenRecord(ObjectRecord(read.reply ?? reply, record.head, at: target), read.body, loop))
            }
            // The body is no longer where the record said: it has moved on, or the object has been replaced.
            read.end()
            mayReadAgain = false
            await loop.sleep(ObjectRead.pause)
        }
    }

    /// Finds nothing in place of a pending version that is not committed.
    ///
    /// A pending version exists only if its key points to it. It is read again in any case, because its writer may
    /// have published it meanwhile.
    @inline(__always)
    func read(
        _ target: ObjectTarget, _ wanted: ReadObject.Wanted, newest: Bool, showsPending: Bool,
        _ client: (any ConnectedClient)?
    ) async throws(OperationError) -> RecordRead {
        var rounds = Self.maxPendingRounds
        while true {
            var read = try await locate(target, wanted, newest: newest, client)
            guard VersionName.isOne(target.object), !showsPending || target.history?.view != nil,
                let reply = read.reply, let pending = PendingVersion(target, reply)
            else { return read }
            if target.history?.view != nil {
                // A snapshot shows it as published, and stays as it is.
                guard let order = try await pending.commitTime(loop) else { return showsPending ? read : .nothing }
                read.changeHead { $0 = $0.with(type: $0.storedType.published(order: order)) }
                return read
            }
            read.end()
            guard rounds > 0 else { return .nothing }
            rounds = try await pending.resolve(loop) ? rounds - 1 : 0
        }
    }

    /// Finds what the bucket shows under a name: its own record, a kept one for a snapshot, or that of its base.
    @inline(__always)
    func locate(
        _ target: ObjectTarget, _ wanted: ReadObject.Wanted, newest: Bool = false,
        _ client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> RecordRead {
        if let history = target.frozenHistory, history.view != nil || history.hasSource {
            return try await LayeredRead(loop: loop, wanted: wanted, client: client).run(target, newest: newest)
        }
        let read = try await loop.replicas.read(target, wanted, newest: newest, whileConnected: client)
        return RecordRead(read, isRaw: !KeptName.isFrozen(target.object))
    }

    /// Leaves a tombstone and removes the record's row, or leaves a whiteout if the bucket's base has the name.
    ///
    /// - Returns: `nil` if something is newer than `timestamp`.
    @discardableResult
    package func delete(_ target: ObjectTarget, at timestamp: Timestamp? = nil) async throws(OperationError)
        -> Timestamp?
    {
        guard KeptName.isFrozen(target.object) else { return try await discard(target, at: timestamp) }
        var write = RecordWrite(loop, .deletion, of: target.forDeletion, at: timestamp)
        while true {
            do {
                guard try await write.prepare() else { return nil }
                let hidesBase = write.target.containerHistory == nil ? false : try await base.contains(write.target)
                guard hidesBase else {
                    return try await loop.replicas.delete(
                        write.target.with(reserveAccess: target.reserveAccess), at: write.time)
                }
                return try await ObjectUpload(loop, to: write.target, length: 0)
                    .commit(write.labeled(.whiteout(at: target)), at: write.time)
            } catch {
                try await write.recover(from: error)
            }
        }
    }
}

extension ProxyLoop {
    package var records: Records { Records(loop: self) }
}
