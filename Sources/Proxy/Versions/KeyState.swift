import StorageWire

/// What a key points to, and what it should point to by its versions.
///
/// Sites with the same versions agree on the latter: it is the version with the highest id, unless that one has a
/// `recordedPointer`.
struct KeyState {
    let pointer: KeyPointer
    /// When the pointer was written or removed; `never` also once its tombstone is purged.
    let pointerTime: Timestamp
    let newest: StoredVersion?
    let expected: KeyPointer
    /// The pointer, or the `null` version that is stored in its place.
    fileprivate let record: ObjectRecord?

    fileprivate init(_ key: RecordLookup, newest: StoredVersion?, expected: KeyPointer) {
        record = key.record
        pointer = (record?.head.currentVersion ?? record?.nullID).map(KeyPointer.version) ?? .nothing
        pointerTime = record?.reply.dataTimestamp ?? key.lastChange
        self.newest = newest
        self.expected = expected
    }

    /// Whether the write of the newest version has yet to reach the pointer: it is under way, or was interrupted.
    var isBehind: Bool {
        guard let newest else { return false }
        // Two replicated versions can arrive through nodes whose clocks differ.
        if followsArrival, newest.head.isReplica, let current = pointer.id, current.timestamp < newest.id.timestamp,
            newest.head.recordedPointer == nil
        {
            return true
        }
        // A later write through a node whose clock is behind can be dated before the marker.
        if let replaced = newest.head.item(S3Item.replaces)?.decimal {
            return pointer != .nothing && pointerTime.rawValue == replaced
        }
        return pointerTime < newest.record.type.written ?? newest.reply.dataTimestamp
    }

    fileprivate var followsArrival: Bool { record?.head.item(S3Item.arrival) != nil }

    /// What to point to after a move that was based on `earlier`. A client's write moves the pointer itself, and its
    /// condition may yet fail, so only delete markers and replicated versions are followed.
    fileprivate func correction(since earlier: KeyState) -> KeyPointer? {
        guard let newest, newest.id != earlier.newest?.id else { return nil }
        return newest.head.isDeleteMarker || newest.head.isReplica ? expected : nil
    }
}

/// Keeps a key's pointer in line with versions that other sites write and delete.
extension VersionedKey {
    /// - Parameter excluded: a version that is about to be deleted.
    func state(without excluded: VersionID? = nil) async throws(OperationError) -> KeyState {
        let key = try await loop.records.lookUp(plan.key)
        let ids = try await newestIDs() + [key.record?.nullID].compactMap { $0 }
        for id in ids.filter({ $0 != excluded }).sorted(by: { $0.timestamp > $1.timestamp }) {
            guard let newest = try await find(id).version else { continue }
            var recorded = newest.head.recordedPointer
            if let other = recorded?.id { recorded = other == excluded ? nil : try await find(other).version?.pointer }
            return KeyState(key, newest: newest, expected: recorded ?? newest.pointer)
        }
        return KeyState(key, newest: nil, expected: .nothing)
    }

    /// Points the key to what `choose` returns; `nil` leaves it. It is asked again if the key changes meanwhile.
    ///
    /// - Parameters:
    ///   - rewrites: whether to write an unchanged pointer too, because it repeats its version's metadata.
    ///   - isArrival: whether the arrival of another site's version moves the pointer, and not a client.
    func move(
        without excluded: VersionID? = nil, rewrites: Bool = false, isArrival: Bool = false,
        to choose: (KeyState) -> KeyPointer?
    ) async throws(OperationError) {
        var outdated: KeyState?
        for _ in 0..<loop.limits.maximumWriteRounds {
            let state = try await state(without: excluded)
            let choice = if let outdated { state.correction(since: outdated) } else { choose(state) }
            guard let wanted = choice, wanted != state.pointer || rewrites && state.record?.nullID == nil else {
                return
            }
            let followsArrival =
                wanted == state.pointer ? state.followsArrival : isArrival && wanted == state.newest?.pointer
            guard try await point(from: state, to: wanted, followsArrival: followsArrival) else { continue }
            // A condition cannot distinguish one tombstone from the next, so a deletion may have come in between.
            guard try await newestIDs().first(where: { $0 != excluded }) != state.newest?.id else { return }
            outdated = state
        }
        throw .contended
    }

    /// Returns `false` if the key is no longer as it was read. A version that is not here leaves the key alone.
    private func point(from state: KeyState, to wanted: KeyPointer, followsArrival: Bool) async throws(OperationError)
        -> Bool
    {
        guard let id = wanted.id else {
            return try await unlink(ifPointingTo: state.pointer.id, orHolding: true) == nil
        }
        let version = state.newest?.pointer == wanted ? state.newest : try await find(id).version
        guard let version, !version.head.isDeleteMarker else { return true }
        let pointer = VersionPointer(
            version.id, version.head, modified: version.modified,
            deleteAt: state.pointer == wanted ? state.record?.head.deleteAt ?? 0 : 0, followsArrival: followsArrival)
        let isUnchanged: Precondition = { [loop] reply in
            guard let reply, ObjectHead(live: reply, loop) != nil else {
                return state.pointer == .nothing ? nil : .conditionFailed
            }
            return reply.dataTimestamp == state.pointerTime ? nil : .conditionFailed
        }
        do {
            return try await VersionCommit(loop, plan).makeCurrent(pointer, if: isUnchanged)
        } catch {
            guard error.isFailedCondition else { throw error }
            return false
        }
    }
}
