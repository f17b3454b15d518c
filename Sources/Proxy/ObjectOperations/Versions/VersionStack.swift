package import StorageWire

/// The versions of a key in the order of their commits, which decides what becomes current after a deletion.
package enum VersionStack {
    /// A version that more than so many others have overtaken during its upload takes the place of its id.
    private static let page = 100

    /// The last version or delete marker that was committed. The caller should have reserved the key.
    static func top(
        _ loop: ProxyLoop, _ key: ObjectTarget, without excluded: VersionID, after marker: [UInt8] = [],
        then: @escaping StorageCallback<StoredVersion?>
    ) {
        let table = TableTarget(cluster: loop.cluster, account: key.account, container: key.container)
        let query = ListTable(
            table: table.address(0), limit: page, marker: marker, prefix: VersionName.prefix(of: key.object))
        TablePage.read(loop, table, query) { result in
            result.orFail(then) { page in
                let listed = page.rows.compactMap { row in
                    VersionName.decode(row.name).map { (id: $0.id, order: row.storedType?.order ?? $0.id.timestamp) }
                }
                let ids = listed.filter { $0.id != excluded }.sorted { $0.order > $1.order }.map(\.id)
                firstStored(of: ids[...], loop, key) { result in
                    guard case .success(nil) = result, let next = page.next else { return then(result) }
                    top(loop, key, without: excluded, after: next, then: then)
                }
            }
        }
    }

    /// A row can outlast its version, or be that of a `PendingVersion`.
    private static func firstStored(
        of ids: ArraySlice<VersionID>, _ loop: ProxyLoop, _ key: ObjectTarget,
        then: @escaping StorageCallback<StoredVersion?>
    ) {
        guard let id = ids.first else { return then(.success(nil)) }
        let place = key.version(id)
        ObjectRemoval.find(loop, place) { found in
            switch found {
            case .unavailable(let failure): then(.failure(failure))
            case .missing: firstStored(of: ids.dropFirst(), loop, key, then: then)
            case .found(let reply, let head):
                then(.success(StoredVersion(id: id, place: place, reply: reply, head: head)))
            }
        }
    }

    /// Replaces a reserved key's current version with the one below it, in one write.
    static func pop(
        _ current: VersionID, _ key: ReservedObject, _ loop: ProxyLoop, then: @escaping (StorageFailure?) -> Void
    ) {
        top(loop, key.target, without: current) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let below): uncover(below, key, then: then)
            }
        }
    }

    /// The same for a caller who has found the version below.
    static func uncover(_ below: StoredVersion?, _ key: ReservedObject, then: @escaping (StorageFailure?) -> Void) {
        // A recorded `nothing` says that the key had expired, or was deleted while that version arrived.
        guard let below, !below.head.isMarker, below.head.recordedPointer != .nothing else {
            return key.delete { then($0.failure) }
        }
        key.point(to: below, then: then)
    }

    /// Moves a key on that points to a deleted version. Only writes that took effect after a 503 leave one.
    static func repair(
        _ loop: ProxyLoop, _ target: ObjectTarget, deleted id: VersionID, then: @escaping (StorageFailure?) -> Void
    ) {
        ReservedObject.reserve(loop, target.forDeletion) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let key):
                func end(_ failure: StorageFailure?) {
                    key.release()
                    if failure == nil { key.target.queueForRemotes(loop, then: then) } else { then(failure) }
                }
                if key.object?.currentVersion == id { pop(id, key, loop, then: end) } else { end(nil) }
            }
        }
    }

    /// Moves a version to the top, before a client makes it current again. Lifecycle rules would otherwise count its
    /// noncurrent days from the first time that it was replaced.
    package static func raise(_ loop: ProxyLoop, _ version: StoredVersion, then: @escaping (StorageFailure?) -> Void) {
        func raised(_ head: ObjectHead) -> ObjectHead {
            var (head, type) = (head, StoredType(head.contentType))
            type.order = loop.timestamps.next(after: max(type.order ?? .never, version.order))
            head.contentType = type.bytes
            return head
        }
        guard !version.place.isEventual else {
            let (head, reply) = (raised(version.head), version.reply)
            return ObjectChanges.write(
                loop, version.place, head, base: reply.dataTimestamp, at: reply.timestamp.next.next
            ) { then($0.map(\.failure) ?? .contended) }
        }
        // Without a reservation, a worker's change of the replication status could take the same timestamp.
        ReservedObject.reserve(loop, version.place) { result in
            switch result {
            case .failure(let failure): then(failure)
            case .success(let reserved):
                guard let reply = reserved.reply, let head = reserved.object else {
                    reserved.release()
                    return then(.contended)
                }
                reserved.update(to: raised(head.unmodified(since: reply.timestamp))) { result in
                    reserved.release()
                    switch result {
                    case .failure(let failure): then(failure)
                    case .success(let isStored): then(isStored ? nil : .contended)
                    }
                }
            }
        }
    }
}

extension StoredVersion {
    /// Its place in the `VersionStack`.
    var order: Timestamp { StoredType(head.contentType).order ?? id.timestamp }
}

extension ObjectChanges.Outcome {
    /// For a write that a newer one should not have overtaken.
    var failure: StorageFailure? {
        switch self {
        case .stored: nil
        case .missing: .contended
        case .unavailable(let failure): failure
        }
    }
}
