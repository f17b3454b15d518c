import Ring
package import StorageWire

/// Reads and changes the records of the permit's key and of its versions. A `version` of `nil` stands for the key.
extension ObjectPermit {
    /// `nil` if there is no record, or it has expired.
    package func record(of version: VersionID? = nil) async throws(OperationError) -> ObjectRecord? {
        try await loop.records.find(version.map(target.version) ?? target)
    }

    /// Replaces a head with what `change` makes of the record, unless that has expired for this requester.
    ///
    /// - Parameter time: of the change, so that what is newer stays.
    /// - Returns: `false` if nothing was changed.
    package func updateHead(of version: VersionID?, at time: Timestamp? = nil, _ change: (ObjectRecord) -> ObjectHead?)
        async throws(OperationError) -> Bool
    {
        let stored = try await loop.records.update(version.map(target.version) ?? target, at: time) { record in
            !record.head.isExpired(by: loop.timestamps) || request.opensExpired ? change(record) : nil
        }
        return stored != nil
    }

    /// Makes a version the current one again. Returns `nil` if there is no such version.
    package func restore(_ id: VersionID) async throws(OperationError) -> ObjectRecord? {
        guard let record = try await record(of: id), !record.head.isDeleteMarker else { return nil }
        try await VersionStack(loop, plan).raise(StoredVersion(id: id, record: record))
        guard try await VersionCommit(loop, plan).makeCurrent(VersionPointer(id, record.head)) else { return nil }
        try await ObjectEvents(loop, plan).queueForRemotes()
        return record
    }

    /// Refuses an `X-Object-Manifest` whose segments would be less protected than the bucket's own objects.
    package func checkSegmentEncryption(of manifest: [UInt8]) async throws(OperationError) {
        guard bucket.encryption != nil else { return }
        try await SegmentEncryption.check(manifest: manifest, in: bucket, loop)
    }

    // MARK: Locks

    /// Returns when every proxy knows that the bucket has object lock.
    package func waitUntilLockIsKnown() async throws(OperationError) {
        try await loop.waitUntilLockIsKnown(of: bucket.head)
    }

    /// Has a changed lock replicated to other sites, also from a full device.
    package func queueLockForRemotes() async throws(OperationError) {
        try await ObjectEvents(loop, plan.with(reserveAccess: .limited)).queueForRemotes()
    }

    // MARK: Deletion

    package var deletion: ObjectDeletion { ObjectDeletion(loop, plan) }

    /// Whether the version with the highest id is a delete marker.
    package func endsWithDeleteMarker() async throws(OperationError) -> Bool {
        try await VersionedKey(loop, plan).page(limit: 1).rows.first?.isDeleteMarker == true
    }

    /// Deletes what is stored under the key itself: an object that is no version, or the pointer to the current one.
    /// Every version stays, and no delete marker is written.
    package func deleteKeyOnly() async throws(OperationError) -> Deletion {
        let key = VersionedKey(loop, plan)
        guard bucket.hasVersions, let record = try await record(), let current = record.head.currentVersion else {
            guard try await key.mayHaveVersions() else { return try await deletion.run() }
            return try await deletion.removal(of: .underKey, reason: .withoutPromotion).run()
        }
        let events = ObjectEvents(loop, plan)
        try await events.announceDeletion(of: record)
        try await key.unlink(ifPointingTo: current)
        let time = loop.timestamps.next(after: record.reply.timestamp)
        try await events.queueForRemotes()
        return .removed(time)
    }

    /// Repeats a deletion of another store, at its time. It restores no archived version, because that store has done
    /// so itself. Returns `nil` if something newer stays.
    package func delete(datedAt time: Timestamp) async throws(OperationError) -> Timestamp? {
        let found = try await loop.records.lookUp(target)
        guard found.record?.head.isLocked(by: loop.timestamps) != true else { throw .locked }
        if plan.events != nil, found.lastChange < time {
            try await ObjectEvents(loop, plan).announceDeletion(of: found.record, at: time)
        }
        return try await DestructionAudit(loop, plan).destroying(found.record) { () async throws(OperationError) in
            try await loop.records.delete(target, at: time)
        }
    }

    // MARK: Other sites

    package func change(by replica: IncomingReplica) -> ReplicaChange { ReplicaChange(loop, plan, replica) }

    /// Stores another site's delete marker, and returns whether that is new.
    package func writeMarker(of replica: IncomingReplica) async throws(OperationError) -> Bool {
        try await IncomingVersion(loop, plan.forDeletion, replica).writeMarker()
    }
}
