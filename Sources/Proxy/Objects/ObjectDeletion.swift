import S3Protocol
package import StorageWire

/// Deletes an object as a client asks for it: in the way that its bucket wants, and reporting whether it was there.
///
/// A refusal is `conditionFailed`, `locked`, or an error of the archive. See `OperationError.deletionFailure`.
package struct ObjectDeletion {
    let loop: ProxyLoop
    let plan: WritePlan

    init(_ loop: ProxyLoop, _ plan: WritePlan) {
        self.loop = loop
        self.plan = plan.forDeletion
    }

    private var audit: DestructionAudit { DestructionAudit(loop, plan) }

    /// - Parameters:
    ///   - deleteAt: the expiry that an object must have, if there is one.
    ///   - expected: where versions are archived, the last change of the only object that may be deleted.
    package func run(ifDeleteAt deleteAt: Int64? = nil, ifChanged expected: Timestamp? = nil)
        async throws(OperationError) -> Deletion
    {
        let keepsVersions = plan.versioning == .kept
        if keepsVersions, deleteAt == nil { return try await runReserved() }
        if audit.coversKey { try await audit.waitForBudget() }
        let found = try await findAdmitted()
        let record = found.record
        if let record {
            if let deleteAt, record.head.deleteAt != deleteAt { throw .conditionFailed }
            if !keepsVersions, record.head.isLocked(by: loop.timestamps) { throw .locked }
        }
        if let expected, record?.reply.timestamp != expected { throw .conditionFailed }
        if keepsVersions { return try await runReserved() }
        // Subscribers have to know which came last: this deletion, or an object that is written meanwhile.
        let time = plan.events != nil && !plan.key.isEventual ? loop.timestamps.next(after: found.lastChange) : nil
        let events = ObjectEvents(loop, plan)
        if events.isWanted { try await events.announceDeletion(of: record, at: time) }
        if case .archived(let container, let restores) = plan.versioning {
            return try await ArchivedVersions(loop, plan, container).delete(
                record, restores: restores, ifChanged: expected)
        }
        return try await writeTombstone(over: record, at: time)
    }

    /// Deletes one version permanently. A key that points to it is left without a current version.
    package func run(version id: VersionID) async throws(OperationError) -> Deletion {
        try await removal(of: .version(id), reason: .withoutPromotion).run()
    }

    /// For a caller that needs more of the deletion of a version than its result.
    package func removal(
        of subject: VersionRemoval.Subject, reason: VersionRemoval.Reason, if check: DeleteCheck? = nil
    )
        -> VersionRemoval
    {
        VersionRemoval(loop, plan, subject, reason: reason, if: check)
    }

    /// The object that is to be deleted. This read repairs it also on a full device.
    package func find() async throws(OperationError) -> ObjectRecord? { try await loop.records.find(plan.key) }

    package func mayHaveVersions() async throws(OperationError) -> Bool {
        try await VersionedKey(loop, plan).mayHaveVersions()
    }

    /// A slow request must not delete in a bucket that was recreated, or keeps versions by now.
    private func findAdmitted() async throws(OperationError) -> RecordLookup {
        let found: Result<RecordLookup, OperationError>
        do { found = .success(try await loop.records.lookUp(plan.key)) } catch { found = .failure(error) }
        if plan.key.expiredAdmission(on: loop) != nil { try await loop.records.checkAdmission(of: plan.key) }
        return try found.get()
    }

    /// Writes a tombstone also where nothing is, because an earlier deletion may have ended before the row was gone.
    ///
    /// - Parameter time: of the tombstone, so that what is newer stays. Without it, above everything that is there.
    func writeTombstone(over record: ObjectRecord?, at time: Timestamp? = nil) async throws(OperationError) -> Deletion
    {
        let stored = try await audit.destroying(record) { () async throws(OperationError) -> Timestamp? in
            let stored = try await loop.records.delete(plan.key, at: time)
            guard stored == nil, record != nil, time != nil else { return stored }
            // What is newer may be only metadata of the same object. So it is deleted again, above everything.
            try await ObjectEvents(loop, plan).announceDeletion(of: record)
            return try await loop.records.delete(plan.key)
        }
        guard let stored, record != nil else { return .missing() }
        return .removed(stored)
    }
}

// MARK: - Under a reservation

extension ObjectDeletion {
    /// Deletes the current object while its key is reserved, so that it is the one that was checked. In a bucket with
    /// versions, the key gets a delete marker.
    ///
    /// - Parameter check: what must hold of the object. With one, a key without an object gets no marker.
    package func runReserved(if check: DeleteCheck? = nil) async throws(OperationError) -> Deletion {
        let keepsVersions = plan.versioning == .kept
        let writesMarker = keepsVersions || plan.isSuspended
        var preserved: Timestamp?
        if audit.coversKey { try await audit.waitForBudget() }
        for _ in 0..<loop.limits.maximumWriteRounds {
            let key = try await loop.records.reserve(plan.key, needsMajority: check != nil)
            defer { key.release() }
            if let record = key.record {
                guard check?(record) ?? true else { throw .conditionFailed }
                guard keepsVersions || !record.head.isLocked(by: loop.timestamps) else { throw .locked }
                if keepsVersions, key.nullID != nil, preserved != record.reply.timestamp {
                    key.release()
                    preserved = try await NullVersion(loop, plan).preserve()
                    continue
                }
            } else if check != nil || !writesMarker {
                try await loop.records.checkAdmission(of: plan.key)
                return .missing()
            }
            if writesMarker {
                if let deletion = try await replaceWithMarker(key) { return deletion }
            } else {
                try await ObjectEvents(loop, plan).announceDeletion(of: key.record, at: key.timestamp)
                if let time = try await delete(key) { return .removed(time) }
            }
        }
        throw .contended
    }

    private func delete(_ key: ReservedObject) async throws(OperationError) -> Timestamp? {
        try await audit.destroying(key.record) { () async throws(OperationError) in try await key.delete() }
    }

    /// Returns `nil` if the reservation has lapsed and another write has come first. The marker is then deleted again.
    private func replaceWithMarker(_ key: ReservedObject) async throws(OperationError) -> Deletion? {
        let versions = VersionedKey(loop, plan)
        let id =
            plan.versioning == .kept
            ? try await versions.newMarkerID(at: key.timestamp, over: key.record?.head.currentVersion ?? key.nullID)
            : VersionID(nullAt: key.timestamp)
        try await versions.writeMarker(id, replacing: key.reply?.dataTimestamp ?? .never)
        guard try await delete(key) != nil else {
            guard try await loop.records.delete(plan.key.version(id)) != nil else { throw .contended }
            return nil
        }
        await PendingVersion.publishReplaced(key.reply, of: plan.key, loop)
        // The id can be ahead of the clock, and the event of the next write must come after this one.
        let time = min(id.timestamp, loop.timestamps.next())
        try await ObjectEvents(loop, plan).announce(.deletionMark, about: EventSource.Subject(version: id), at: time)
        if id.isNull { try await NullVersion(loop, plan).replace(before: id.timestamp) }
        return key.record == nil ? .missing(marker: id) : .removed(id.timestamp, marker: id)
    }
}
