import Ring
package import StorageWire

/// Follows a peer's change to a version that may be here: new attributes, or its deletion. Safe to repeat.
package struct ReplicaChange {
    private let loop: ProxyLoop
    private let plan: WritePlan
    private let replica: IncomingReplica

    private var description: ReplicaDescription { replica.description }
    private var key: VersionedKey { VersionedKey(loop, plan) }

    /// Whatever changes here is queued, also for the sender. That settles changes that crossed on the way, and it ends
    /// there, because the second time nothing changes.
    init(_ loop: ProxyLoop, _ plan: WritePlan, _ replica: IncomingReplica) {
        self.loop = loop
        self.plan = plan.replicating(from: nil, as: plan.replica).with(
            reserveAccess: max(plan.key.reserveAccess, .limited))
        self.replica = replica
    }

    // MARK: Attributes

    /// Also completes a write of the version that was interrupted before it reached the key's pointer.
    ///
    /// - Parameter metadata: what S3's own headers say.
    package func merge(_ metadata: ObjectMetadata) async throws(OperationError) -> (ReplicaState, ObjectHead?) {
        let version: StoredVersion
        switch try await key.find(description.id) {
        case .missing: return (.missing, nil)
        case .deleted: return (replica.restoresDeleted ? .missing : .deleted, nil)
        case .found(let found): version = found
        }
        let theirs = description.applied(to: ObjectHead(plan.key, etag: [], size: 0, metadata: metadata))
        let now = loop.timestamps.trustedSeconds
        let hasMarker = version.head.isDeleteMarker || theirs.isDeleteMarker
        let merged = version.head.merging(
            theirs, allowed: hasMarker ? replica.allowed.intersection([.pointer]) : replica.allowed,
            winsTies: version.head.isReplica && !description.flags.contains(.replica), now: now)
        try await store(merged, over: version)
        let retention = SegmentRetention(loop, plan)
        if retention.isNeeded(for: merged) { _ = try await retention.run(version.id) }
        return (state(of: merged, theirs, now: now), merged)
    }

    private func state(of merged: ObjectHead, _ theirs: ObjectHead, now: Int64) -> ReplicaState {
        let lacksHold = theirs.isHeld && !merged.isHeld && !replica.allowed.contains(.hold)
        if lacksHold || merged.lacksRetention(of: theirs, now: now) { return .unlocked }
        let dated: [ChangeTimes.Attribute] = [.tags, .metadata, .pointer] + (merged.isHeld ? [.hold] : [])
        return dated.contains { theirs.changeTimes[$0] > merged.changeTimes[$0] } ? .outdated : .stored
    }

    /// The pointer moves first. Otherwise the worker could take the old one for a change that was made here.
    private func store(_ merged: ObjectHead, over version: StoredVersion) async throws(OperationError) {
        try await key.move { pointer(in: $0, merged, version) }
        guard merged != version.head else { return }
        try await version.update(loop, to: merged)
        try await ObjectEvents(loop, plan).queueForRemotes()
        guard merged.contentType != version.head.contentType else { return }
        try await key.move(rewrites: true) { $0.pointer == version.pointer ? $0.pointer : nil }
    }

    private func pointer(in state: KeyState, _ merged: ObjectHead, _ version: StoredVersion) -> KeyPointer? {
        let time = merged.changeTimes[.pointer]
        let isChanged = time > version.head.changeTimes[.pointer]
        guard state.newest?.id == version.id else {
            // A one-way copy keeps newer versions that the sender has deleted, and does not point to them.
            guard isChanged, !replica.sharesDeletes, state.newest?.origin?.bucket == description.sender,
                let current = state.pointer.id, current.timestamp <= version.id.timestamp
            else { return nil }
            return merged.recordedPointer
        }
        guard isChanged else {
            let isInterrupted = state.isBehind && (version.head.isReplica || description.isImport)
            return isInterrupted || replica.restoresDeleted && replica.allowed.contains(.pointer) ? state.expected : nil
        }
        let hasLaterChange = state.pointer != state.expected && !state.isBehind && state.pointerTime > time
        return hasLaterChange ? nil : merged.recordedPointer ?? version.pointer
    }

    // MARK: Deletion

    /// Deletes the version if both sites share their deletes, and never if it is locked. One that stays ceases to be
    /// current. A delete marker has no data, so it is deleted, unless the sender has purged the versions below it too.
    package func delete() async throws(OperationError) -> ReplicaState {
        let isShared = replica.sharesDeletes && !description.flags.contains(.keep)
        guard let version = try await key.find(description.id).version else {
            return isShared ? try await deleteAbsent() : .missing
        }
        guard !isPurged else { return try await followPurge(of: version) }
        guard version.head.isDeleteMarker || isShared && !version.head.isLocked(by: loop.timestamps) else {
            try await key.move { $0.pointer == version.pointer ? description.pointer : nil }
            return .stored
        }
        if version.head.isDeleteMarker, !version.id.isNull, !replica.sharesDeletes {
            try await recordRemoval(ofMarker: version.id)
        }
        return try await remove(version, isShared: isShared)
    }

    /// The tombstone keeps out a transfer that is still under way.
    private func deleteAbsent() async throws(OperationError) -> ReplicaState {
        // It is dated back, so that a copy that arrives just now, perhaps locked, is newer and stays.
        let margin = 5 * 60 * SwiftTimestamp.ticksPerSecond
        let time = Timestamp(ticks: max(loop.timestamps.wallTicks(), margin) - margin)
        try await loop.records.delete(plan.key.version(description.id), at: time)
        return .deleted
    }

    private func remove(_ version: StoredVersion, isShared: Bool) async throws(OperationError) -> ReplicaState {
        // The key gets the successor first, so that readers never find it missing.
        try await key.move(without: version.id) { successor(of: version, in: $0, isShared: isShared) }
        do {
            _ = try await ObjectDeletion(loop, plan).run(version: description.id)
            return .deleted
        } catch {
            guard error.failure == nil else { throw error }
            return .stored
        }
    }

    private func successor(of version: StoredVersion, in rest: KeyState, isShared: Bool) -> KeyPointer? {
        guard version.head.isDeleteMarker else { return rest.pointer == version.pointer ? rest.expected : nil }
        guard rest.pointer == .nothing, let newest = rest.newest else { return nil }
        // A one-way copy also has versions that the sender has deleted.
        if !isShared, newest.head.isReplica { return description.pointer }
        return newest.id.timestamp < version.id.timestamp ? rest.expected : nil
    }

    // MARK: Purged keys

    /// Whether the sender has nothing left of the key, while its versions stay here. A sender that replicates delete
    /// markers names a pointer in every other case.
    private var isPurged: Bool {
        !replica.sharesDeletes && !description.flags.contains(.keep) && description.pointer == nil
    }

    /// Notes a delete marker on the version below it, in case the sender goes on to purge the key.
    private func recordRemoval(ofMarker id: VersionID) async throws(OperationError) {
        guard let below = try await key.state(without: id).newest, below.head.isReplica, !below.head.isDeleteMarker,
            below.id.timestamp < id.timestamp
        else { return }
        try await below.update(loop, to: below.head.with(S3Item.removedMarker, id.text))
        try await ObjectEvents(loop, plan).queueForRemotes()
    }

    /// A key that was deleted before it was purged stays deleted here, in whichever order its marker and versions went.
    private func followPurge(of version: StoredVersion) async throws(OperationError) -> ReplicaState {
        let isMarker = version.head.isDeleteMarker
        guard let newest = try await key.state(without: isMarker ? version.id : nil).newest, newest.head.isReplica
        else {
            return isMarker ? try await remove(version, isShared: false) : .stored
        }
        guard !isMarker else { return .stored }
        try await restoreMarker(above: newest)
        // An earlier attempt may have ended between the marker and the pointer.
        try await key.move { $0.pointer == version.pointer && $0.expected == .nothing ? .nothing : nil }
        return .stored
    }

    /// Writes the delete marker again that `recordRemoval` has noted.
    private func restoreMarker(above newest: StoredVersion) async throws(OperationError) {
        guard let id = newest.head.item(S3Item.removedMarker).flatMap({ VersionID(parsing: $0) }),
            id.timestamp > newest.id.timestamp
        else { return }
        let marker = ReplicaDescription(sender: description.sender, id: id, flags: [.repair])
        let request = IncomingReplica(marker, allowed: [], sharesDeletes: false)
        let plan = plan.forDeletion.replicating(from: marker.origin, as: request)
        try await IncomingVersion(loop, plan, request).writeMarker()
    }
}
