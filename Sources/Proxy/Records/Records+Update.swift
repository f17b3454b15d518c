import NIOCore
package import StorageWire

/// Changes of a record's head.
extension Records {
    private static let repairWindow = TimeAmount.seconds(2)
    private static let repairPause = TimeAmount.milliseconds(50)

    private enum Attempt {
        /// `nil` if nothing was changed.
        case ended(Timestamp?)
        /// A newer body or a deletion came between, or an interrupted write has left its body on a minority.
        case needsRepair
    }

    /// Replaces the head with one that `change` makes from the present record, which may have expired.
    ///
    /// - Parameters:
    ///   - target: for a key, that of its `WritePlan`.
    ///   - timestamp: of the change, so that what is newer stays. Without it, above everything that is there.
    /// - Returns: `nil` if there is no record, `change` returns `nil`, or something is newer than `timestamp`.
    @discardableResult
    package func update(_ target: ObjectTarget, at timestamp: Timestamp? = nil, _ change: (ObjectRecord) -> ObjectHead?)
        async throws(OperationError) -> Timestamp?
    {
        try await update(target, .head, at: timestamp, change)
    }

    private func update(
        _ target: ObjectTarget, _ kind: RecordWrite.Kind, at timestamp: Timestamp?,
        _ change: (ObjectRecord) -> ObjectHead?
    ) async throws(OperationError) -> Timestamp? {
        for round in 0..<loop.limits.maximumWriteRounds {
            // An earlier round may have left its head, and its row, on some replica.
            if round > 0, try await !repair(target) { return nil }
            let attempt = try await attempt(target, kind, at: timestamp, isFirst: round == 0, change)
            if case .ended(let time) = attempt { return time }
        }
        throw OperationError(StorageFailure(.busy, "newer writes kept arriving"))
    }

    /// Changes the status of replication within the tick of the last change, so that clients see no other time. It does
    /// nothing if a client has changed the record since it was read, and starts over if only its body has moved.
    func updateInTick(of record: ObjectRecord, at target: ObjectTarget, _ change: (ObjectHead) -> ObjectHead)
        async throws(OperationError)
    {
        var record = record
        for _ in 0..<loop.limits.maximumWriteRounds {
            let (changed, head) = (record.reply.timestamp, change(record.head))
            // The next moment is `ObjectMove`'s.
            let stored = try await update(target, .status, at: changed.next.next) {
                $0.reply.timestamp == changed ? head : nil
            }
            guard stored == nil, let moved = try await find(target), moved.reply.timestamp.ticks == changed.ticks,
                moved.reply.dataTimestamp != record.reply.dataTimestamp, moved.type.written != nil
            else { return }
            record = moved
        }
        throw .contended
    }

    private func attempt(
        _ target: ObjectTarget, _ kind: RecordWrite.Kind, at timestamp: Timestamp?, isFirst: Bool,
        _ change: (ObjectRecord) -> ObjectHead?
    ) async throws(OperationError) -> Attempt {
        // Under eventual consistency the first reply is enough, and it may have had a body that the others have lost.
        let found = try await lookUp(target, newest: !isFirst)
        guard found.reply != nil else { return isFirst ? .ended(nil) : .needsRepair }
        let mayBeVersion = target.guards.contains(.reservedUpdates) || VersionName.decode(target.object) != nil
        if mayBeVersion, timestamp == nil, !target.isEventual { return try await attemptReserved(target, change) }
        guard let record = found.stored, let head = change(record) else { return .ended(nil) }
        switch try await replaceHead(of: target, with: head, base: record.reply.dataTimestamp, at: timestamp, as: kind)
        {
        case .stored(let time): return .ended(time)
        case .superseded: return .ended(nil)
        case .bodyChanged: return .needsRepair
        }
    }

    /// Replaces the head of a record whose body was written at `base`, without reading or reserving it first.
    func replaceHead(
        of target: ObjectTarget, with head: ObjectHead, base: Timestamp, at timestamp: Timestamp?,
        as kind: RecordWrite.Kind = .head
    )
        async throws(OperationError) -> Replicas.HeadChange
    {
        var write = RecordWrite(loop, kind, of: target, at: timestamp)
        while true {
            do {
                guard try await write.prepare() else { return .superseded }
                guard write.isInherited else {
                    return try await loop.replicas.replaceHead(
                        of: write.target, with: write.labeled(head), base: base, at: write.time)
                }
                let time = try await self.base.copyUp(write.target, with: head, base: base, at: timestamp)
                return time.map { .stored($0) } ?? .bodyChanged
            } catch {
                try await write.recover(from: error)
            }
        }
    }

    /// A version's lock is a part of its head, so no change may be based on a head that another has replaced.
    private func attemptReserved(_ target: ObjectTarget, _ change: (ObjectRecord) -> ObjectHead?)
        async throws(OperationError) -> Attempt
    {
        // A deletion that has failed may be on a far replica alone, and its tombstone would outrank a new lock.
        let reserved = try await reserve(target, .init(needsAllReplicas: true))
        defer { reserved.release() }
        guard let reply = reserved.reply, let held = reserved.reservation?.held, !held.isOutranked else {
            return .needsRepair
        }
        guard let record = ObjectRecord(reply, at: target), let changed = change(record) else { return .ended(nil) }
        // For the same reason, a replica that has not responded may be the one with the tombstone.
        guard held.replicas.count == target.primaries.count || !record.head.hasDeletionIntent else {
            throw OperationError(StorageFailure(.busy, "a failed deletion of the version may yet take effect"))
        }
        let isStored = try await reserved.update(to: changed.with(ObjectHead.deletionIntentItem, nil))
        return isStored ? .ended(reserved.timestamp) : .needsRepair
    }

    /// Brings every replica to what a read finds. Returns `false` if that is nothing, and then no listing shows it.
    func repair(_ target: ObjectTarget) async throws(OperationError) -> Bool {
        var retries = RetryWindow(Self.repairWindow, from: loop.eventLoop.now)
        while true {
            let read = try await read(target, .head, newest: true, showsPending: false, nil)
            if read.reply != nil {
                // The read has brought it to a majority, unless its first reply was enough.
                if target.isEventual, !read.isInherited, case .stored(let found) = read.body {
                    await loop.replicas.repair.spread(target, from: found.sourceDevice)
                }
                return true
            }
            guard read.deletion != .never, !read.label.isWhiteout else { return false }
            let result = await loop.replicas.repair.spreadDeletion(of: target, at: read.deletion)
            if result == .complete { return false }
            guard retries.allowsAnother(at: loop.eventLoop.now) else {
                throw OperationError(StorageFailure(.busy, "the object was deleted, and a listing may still show it"))
            }
            await loop.sleep(result == .superseded ? .zero : Self.repairPause)
        }
    }
}
