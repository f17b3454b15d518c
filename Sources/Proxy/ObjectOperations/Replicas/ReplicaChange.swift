import Ring
package import StorageWire

/// Follows a peer's change to a version that may be here: new attributes, or its deletion. Safe to repeat.
package struct ReplicaChange {
    private let loop: ProxyLoop
    private let key: ObjectTarget
    private let replica: IncomingReplica

    private var description: ReplicaDescription { replica.description }

    /// Whatever changes here is queued, also for the sender. That settles changes that crossed on the way, and it
    /// ends there, because the second time nothing changes.
    package init(_ loop: ProxyLoop, _ target: ObjectTarget, _ replica: IncomingReplica) {
        var key = target
        key.replicaOrigin = nil
        key.reserveAccess = max(key.reserveAccess, .limited)
        self.loop = loop
        self.key = key
        self.replica = replica
    }

    // MARK: Attributes

    /// Also completes a write of the version that was interrupted before it reached the key's pointer.
    ///
    /// - Parameter metadata: what S3's own headers say.
    package func merge(_ metadata: ObjectMetadata, then: @escaping StorageCallback<(ReplicaState, ObjectHead?)>) {
        let theirs = description.applied(to: ObjectHead(key, etag: [], size: 0, metadata: metadata))
        StoredVersion.find(loop, key, description.id) { result in
            result.orFail(then) { found in
                switch found {
                case .missing: then(.success((.missing, nil)))
                case .deleted: then(.success((replica.restoresDeleted ? .missing : .deleted, nil)))
                case .found(let version):
                    let now = loop.timestamps.trustedSeconds
                    let hasMarker = version.head.isMarker || theirs.isMarker
                    let merged = version.head.merging(
                        theirs, allowed: hasMarker ? replica.allowed.intersection([.pointer]) : replica.allowed,
                        winsTies: version.head.isReplica && !description.flags.contains(.replica), now: now)
                    let reply = (state(of: merged, theirs, now: now), Optional(merged))
                    store(merged, over: version) { result in
                        guard case .success = result, SegmentRetention.isNeeded(for: merged, loop) else {
                            return then(result.map { reply })
                        }
                        SegmentRetention.run(loop, key, version.id) { then($0.map { _ in reply }) }
                    }
                }
            }
        }
    }

    private func state(of merged: ObjectHead, _ theirs: ObjectHead, now: Int64) -> ReplicaState {
        let lacksHold = theirs.isHeld && !merged.isHeld && !replica.allowed.contains(.hold)
        if lacksHold || merged.lacksRetention(of: theirs, now: now) { return .unlocked }
        let dated: [ChangeTimes.Attribute] = [.tags, .metadata, .pointer] + (merged.isHeld ? [.hold] : [])
        return dated.contains { theirs.changeTimes[$0] > merged.changeTimes[$0] } ? .outdated : .stored
    }

    /// The pointer moves first. Otherwise the worker could take the old one for a change that was made here.
    private func store(_ merged: ObjectHead, over version: StoredVersion, then: @escaping StorageCallback<Void>) {
        KeyState.move(loop, key, to: { pointer($0, merged, version) }) { result in
            guard case .success = result, merged != version.head else { return then(result) }
            version.update(loop, to: merged) { result in
                result.orFail(then) {
                    key.queueForRemotes(loop) { failure in
                        guard failure == nil, merged.contentType != version.head.contentType else {
                            return then(Result(unless: failure))
                        }
                        KeyState.move(
                            loop, key, rewrites: true, to: { $0.pointer == version.pointer ? $0.pointer : nil },
                            then: then)
                    }
                }
            }
        }
    }

    private func pointer(_ state: KeyState, _ merged: ObjectHead, _ version: StoredVersion) -> KeyPointer? {
        let time = merged.changeTimes[.pointer]
        guard state.newest?.id == version.id else {
            // A one-way copy keeps newer versions that the sender has deleted, and does not point to them.
            guard !replica.sharesDeletes, state.newest?.origin?.bucket == description.sender,
                let current = state.pointer.id, current.timestamp <= version.id.timestamp,
                time > version.head.changeTimes[.pointer]
            else { return nil }
            return merged.recordedPointer
        }
        guard time > version.head.changeTimes[.pointer] else {
            let isInterrupted = state.isBehind && (version.head.isReplica || description.isImport)
            return isInterrupted || replica.restoresDeleted && replica.allowed.contains(.pointer) ? state.expected : nil
        }
        let hasLaterChange = state.pointer != state.expected && !state.isBehind && state.pointerTime > time
        return hasLaterChange ? nil : merged.recordedPointer ?? version.pointer
    }

    // MARK: Deletion

    /// Deletes the version if both sites share their deletes, and never if it is locked. One that stays ceases to be
    /// current. A delete marker has no data, so it goes, unless the sender has purged the versions below it too.
    package func delete(then: @escaping StorageCallback<ReplicaState>) {
        let isShared = replica.sharesDeletes && !description.flags.contains(.keep)
        StoredVersion.find(loop, key, description.id) { result in
            result.orFail(then) { found in
                guard let version = found.version else { return deleteAbsent(isShared: isShared, then: then) }
                guard !isPurged else { return followPurge(of: version, then: then) }
                guard version.head.isMarker || isShared && !ObjectRemoval.isLocked(version.head, loop)
                else {
                    return KeyState.move(loop, key, to: { $0.pointer == version.pointer ? description.pointer : nil }) {
                        then($0.map { .stored })
                    }
                }
                recordRemoval(of: version) { $0.orFail(then) { remove(version, isShared: isShared, then: then) } }
            }
        }
    }

    /// Notes a delete marker on the version below it, in case the sender goes on to purge the key.
    private func recordRemoval(of marker: StoredVersion, then: @escaping StorageCallback<Void>) {
        guard marker.head.isMarker, !marker.id.isNull, !replica.sharesDeletes else { return then(.success(())) }
        KeyState.read(loop, key, without: marker.id) { result in
            result.orFail(then) { state in
                guard let below = state.newest, below.head.isReplica, !below.head.isMarker,
                    below.id.timestamp < marker.id.timestamp
                else { return then(.success(())) }
                below.update(loop, to: below.head.with(S3Item.removedMarker, marker.id.text)) { result in
                    result.orFail(then) { key.queueForRemotes(loop) { then(Result(unless: $0)) } }
                }
            }
        }
    }

    private func remove(_ version: StoredVersion, isShared: Bool, then: @escaping StorageCallback<ReplicaState>) {
        // The successor first, so that readers never find the key missing.
        KeyState.move(loop, key, without: version.id, to: { successor(of: version, $0, isShared: isShared) }) {
            $0.orFail(then) { remove(then: then) }
        }
    }

    /// Whether the sender has nothing left of the key, while its versions stay here. A sender that replicates delete
    /// markers names a pointer in every other case.
    private var isPurged: Bool {
        !replica.sharesDeletes && !description.flags.contains(.keep) && description.pointer == nil
    }

    /// A key that was deleted before it was purged stays deleted here, in whichever order its marker and versions went.
    private func followPurge(of version: StoredVersion, then: @escaping StorageCallback<ReplicaState>) {
        KeyState.read(loop, key, without: version.head.isMarker ? version.id : nil) { result in
            result.orFail(then) { state in
                guard let newest = state.newest, newest.head.isReplica else {
                    return version.head.isMarker
                        ? remove(version, isShared: false, then: then) : then(.success(.stored))
                }
                guard !version.head.isMarker else { return then(.success(.stored)) }
                restoreMarker(above: newest) { result in
                    result.orFail(then) {
                        // An earlier attempt may have ended between the marker and the pointer.
                        KeyState.move(
                            loop, key, to: { $0.pointer == version.pointer && $0.expected == .nothing ? .nothing : nil }
                        ) { then($0.map { .stored }) }
                    }
                }
            }
        }
    }

    /// Writes the delete marker again that `recordRemoval` has noted.
    private func restoreMarker(above newest: StoredVersion, then: @escaping StorageCallback<Void>) {
        guard let id = newest.head.item(S3Item.removedMarker).flatMap({ VersionID(parsing: $0) }),
            id.timestamp > newest.id.timestamp
        else { return then(.success(())) }
        let marker = ReplicaDescription(sender: description.sender, id: id, flags: [.repair])
        var target = key.forDeletion
        target.replicaOrigin = marker.origin
        let request = IncomingReplica(marker, allowed: [], sharesDeletes: false)
        ReplicaWrite(loop: loop, target: target, replica: request, isMarker: true).writeMarker {
            then($0.map { _ in })
        }
    }

    /// The tombstone keeps out a transfer that is still under way.
    private func deleteAbsent(isShared: Bool, then: @escaping StorageCallback<ReplicaState>) {
        guard isShared else { return then(.success(.missing)) }
        // Dated back, so that a copy that arrives just now, perhaps locked, is newer and stays.
        let margin = 5 * 60 * SwiftTimestamp.ticksPerSecond
        let time = Timestamp(ticks: max(loop.timestamps.wallTicks(), margin) - margin)
        ObjectChanges.delete(loop, key.version(description.id), at: time) { outcome in
            if case .unavailable(let failure) = outcome { then(.failure(failure)) } else { then(.success(.deleted)) }
        }
    }

    private func successor(of version: StoredVersion, _ rest: KeyState, isShared: Bool) -> KeyPointer? {
        guard version.head.isMarker else { return rest.pointer == version.pointer ? rest.expected : nil }
        guard rest.pointer == .nothing, let newest = rest.newest else { return nil }
        // A one-way copy also has versions that the sender has deleted.
        if !isShared, newest.head.isReplica { return description.pointer }
        return newest.id.timestamp < version.id.timestamp ? rest.expected : nil
    }

    private func remove(then: @escaping StorageCallback<ReplicaState>) {
        ObjectRemoval.run(loop, key, description.id) { outcome, _ in
            switch outcome {
            case .removed, .missing: then(.success(.deleted))
            case .refused, .conditionFailed: then(.success(.stored))
            case .unavailable(let failure): then(.failure(failure))
            }
        }
    }
}
