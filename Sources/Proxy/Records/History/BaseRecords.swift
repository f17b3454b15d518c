import NIOCore
import Ring
import StorageWire

/// Writes that concern the record of a bucket's base: hiding it, and copying it in.
struct BaseRecords {
    let loop: ProxyLoop

    /// How often a copy tries to get the original's date, before it takes the present one.
    private static let datedAttempts = 3

    // MARK: Whiteouts

    /// True also for a record of a foreign base that cannot be read, so that clients can delete it.
    func contains(_ target: ObjectTarget) async throws(OperationError) -> Bool {
        if case .foreign(let id)? = target.frozenHistory?.base {
            return try await orDetached(target) { () async throws(OperationError) in
                try await ForeignBase(loop, id).contains(target.object)
            } ?? false
        }
        return try await head(of: target) != nil
    }

    /// The base's record, for a write.
    func head(of target: ObjectTarget) async throws(OperationError) -> RecordRead? {
        guard target.frozenHistory?.hasSource == true else { return nil }
        let read = try await orDetached(target) { () async throws(OperationError) in
            try await LayeredRead(loop: loop, wanted: .head).inherited(target)
        }
        read?.end()
        return read
    }

    /// A base may fail because it was detached. That has raised the epoch, so the write is refused and repeated.
    private func orDetached<Value>(_ target: ObjectTarget, _ read: () async throws(OperationError) -> Value?)
        async throws(OperationError) -> Value?
    {
        do { return try await read() } catch {
            guard let epoch = try await loop.histories.ifOutdated(target)?.history?.epoch,
                epoch > target.history?.epoch ?? 0
            else { throw error }
            return nil
        }
    }

    // MARK: Copying in

    /// See `Records.fill`.
    func fill(_ target: ObjectTarget) async throws(OperationError) -> Bool {
        var target = target
        for _ in 0..<loop.limits.maximumWriteRounds {
            do {
                guard try target.historyForWriting()?.hasSource == true, let copy = try await stageInherited(target)
                else { return false }
                let time = copy.original.reply.timestamp
                if try await adopt(copy, as: copy.head, label: 0, near: time) != nil { return true }
            } catch {
                target = try await loop.histories.target(target, after: error)
            }
        }
        throw .contended
    }

    /// Changes the head of the base's record, by copying it in with that head. It has been kept already.
    ///
    /// - Parameter base: when its body was written.
    /// - Returns: `nil` if the bucket shows another record by now.
    func copyUp(_ target: ObjectTarget, with changed: ObjectHead, base: Timestamp, at timestamp: Timestamp?)
        async throws(OperationError) -> Timestamp?
    {
        guard let history = target.frozenHistory, let copy = try await stageInherited(target),
            copy.original.reply.dataTimestamp == base
        else { return nil }
        var head = changed
        (head.etag, head.size) = (copy.head.etag, copy.head.size)
        // Each read of a foreign record encrypts it with a new key, also through a snapshot.
        if head.item(S3Item.encryption) != copy.head.item(S3Item.encryption) {
            head = head.with(S3Item.encryption, copy.head.item(S3Item.encryption))
        }
        return try await adopt(copy, as: head, label: history.epoch, near: timestamp)
    }

    private func stageInherited(_ target: ObjectTarget) async throws(OperationError) -> RecordCopy? {
        var read = try await loop.records.locate(target, .body)
        defer { read.end() }
        guard read.isInherited else { return nil }
        if read.needsOpening { read = try await loop.records.openStored(target) }
        guard read.isInherited else { return nil }
        guard let original = read.record(at: target, loop) else { throw Records.invalidHead }
        // A body must not take the room that deletions need.
        let place = target.with(reserveAccess: min(target.reserveAccess, .limited))
            .with(bodyPolicy: original.head.movedPolicy)
        return try await RecordCopy(loop, of: original, to: place)
    }

    /// Commits a copy of the base's record if the bucket has none.
    ///
    /// - Parameter time: the copy is dated in this tick if it can be, so that clients see the same date.
    private func adopt(_ copy: RecordCopy, as head: ObjectHead, label: UInt64, near time: Timestamp?)
        async throws(OperationError) -> Timestamp?
    {
        let reservation = try await reserveAbsent(copy.upload.target, near: time)
        defer { reservation.release() }
        guard reservation.held.meetsCondition else { return nil }
        var head = head
        let (stored, original) = (reservation.held.timestamp, copy.original)
        // The types of delete markers, parts and uploads' markers take no parameters.
        if !head.isDeleteMarker, !head.object.starts(with: [0, 0]) {
            if let time, time.ticks != stored.ticks { head = head.unmodified(since: time) }
            if original.reply.dataTimestamp.ticks != stored.ticks, head.storedType.written == nil {
                head = head.with(type: head.storedType.with(written: original.reply.dataTimestamp))
            }
        }
        return try await copy.upload.commit(head.with(label: RecordLabel(epoch: label)), under: reservation)
    }

    private func reserveAbsent(_ target: ObjectTarget, near time: Timestamp?) async throws(OperationError)
        -> Reservation
    {
        // A tombstone or a deleted row that an earlier bucket of this name has left would win over an older copy.
        if let time, try await loop.histories.generation(of: target).ticks < time.ticks {
            for _ in 0..<Self.datedAttempts {
                // Two copies must not have one timestamp, because their links differ. A key follows its version.
                let unique = loop.timestamps.next()
                let tieBreak = (unique.rawValue ^ unique.ticks) & 0x7FF | (target.isKey ? 0x1000 : 0)
                let predecessor = Timestamp(ticks: time.ticks, tieBreak: tieBreak)
                do {
                    return try await loop.replicas.reserve(target, after: predecessor, condition: { $0 == nil })
                } catch {
                    guard error.failure?.reason == .busy else { throw error }
                }
                await loop.sleep(ObjectRead.pause)
            }
        }
        return try await loop.replicas.reserve(target, condition: { $0 == nil })
    }
}

extension Records {
    var base: BaseRecords { BaseRecords(loop: loop) }

    /// Copies the base's record into the bucket, unless that has a record or a whiteout of this name. Clients and
    /// snapshots see no change.
    ///
    /// - Returns: `false` if nothing was copied, which is also so once the base is detached.
    @discardableResult
    func fill(_ target: ObjectTarget) async throws(OperationError) -> Bool { try await base.fill(target) }
}

extension ObjectHead {
    /// Without its label.
    static func whiteout(at target: ObjectTarget) -> ObjectHead {
        let metadata = ObjectMetadata(contentType: RecordLabel.whiteout)
        return ObjectHead(target, etag: BodyDigest.ofEmptyBody, size: 0, metadata: metadata)
    }
}
