import StorageWire

/// Commits a new version of a key: stores it as pending, points the key to it, and publishes it.
struct VersionCommit {
    /// A version that is stored, and not yet current.
    struct Version {
        let id: VersionID
        let head: ObjectHead
        let written: Timestamp
    }

    private let loop: ProxyLoop
    private let plan: WritePlan
    private let isShared: Bool
    private var key: ObjectTarget { plan.key }

    /// - Parameter isShared: whether other requests may commit the same version, such as those that complete the same
    ///   multipart upload.
    init(_ loop: ProxyLoop, _ plan: WritePlan, isShared: Bool = false) {
        self.loop = loop
        self.plan = plan
        self.isShared = isShared
    }

    /// Stores a body as a pending version. If another request has published the same one, that is returned.
    func store(
        _ upload: ObjectUpload, _ body: UploadedBody, _ metadata: ObjectMetadata, as id: VersionID, at time: CommitTime,
        for client: (any ConnectedClient)?
    ) async throws(OperationError) -> Version {
        let place = upload.target
        let type = metadata.storedType.asNewVersion(isPending: PendingVersion.isUsed(for: key))
        let head = ObjectHead(place, etag: body.etag, size: body.size, metadata: metadata.with(type: type))
        guard isShared else {
            return Version(
                id: id, head: head, written: try await loop.records.commit(upload, head, at: time, for: client))
        }
        // Another request's pending version is written again, so that the sweeper leaves it alone.
        var published: ObjectReply?
        let isFree: Precondition = { reply in
            published = reply.flatMap { PendingVersion(place, $0) == nil ? $0 : nil }
            return published == nil ? nil : .conditionFailed
        }
        do {
            let written = try await loop.records.commit(upload, head, if: isFree, at: time, for: client)
            return Version(id: id, head: head, written: written)
        } catch {
            guard error.isFailedCondition, let published, let head = ObjectHead(live: published, loop) else {
                throw error
            }
            return Version(id: id, head: head, written: head.modified(published.timestamp))
        }
    }

    /// Makes a stored version current. If the condition fails, the version is deleted, unless it is shared.
    ///
    /// - Parameter keyExpiry: see `VersionPointer`.
    func commit(_ version: Version, keyExpiry: Int64, if condition: Precondition?) async throws(OperationError) {
        let (head, written) = (version.head, version.written)
        let pointer = VersionPointer(version.id, head, modified: written, deleteAt: keyExpiry)
        let pending =
            head.isPending
            ? PendingVersion(place: key.version(version.id), head: head, written: written, changed: written) : nil
        do throws(OperationError) {
            let isCurrent = try await makeCurrent(pointer, pending: pending, if: condition)
            // Only the sweeper deletes a pending version. Any other was listed, and a client has deleted it.
            if !isCurrent, pending != nil { throw PendingVersion.swept }
        } catch {
            if error.isFailedCondition, !isShared { _ = try? await loop.records.delete(key.version(version.id)) }
            throw error
        }
    }

    /// Points the key to a version. For a pending version, that is its commit.
    ///
    /// - Returns: `false` if the version was deleted meanwhile. The key does not point to it then.
    @discardableResult
    func makeCurrent(_ pointer: VersionPointer, pending: PendingVersion? = nil, if condition: Precondition? = nil)
        async throws(OperationError) -> Bool
    {
        let reserved = try await reserveKey(if: condition)
        // A deletion holds the key's reservation too, so this read sees any that came before the pointer.
        let exists = loop.executor.start { await mayExist(pointer.id, isPending: pending != nil) }
        let expected = reserved.timestamp
        let time = try await reserved.replace(withEmpty: pointer.head(at: key), checksBucket: true)
        var isThere = await exists.value
        // A snapshot has had the key reserved again, and a deletion may have come in between.
        if isThere, time != expected, !key.isEventual {
            isThere = await mayExist(pointer.id, isPending: pending != nil)
        }
        guard isThere else {
            try await VersionStack(loop, plan).repair(deleted: pointer.id)
            return false
        }
        let replaced = loop.executor.start { await PendingVersion.publishReplaced(reserved.reply, of: key, loop) }
        // The id is the time when the upload began. A version that others have overtaken since needs its own order.
        let order = reserved.lastChange > pointer.id.timestamp ? time : nil
        var failure: OperationError?
        do { try await pending?.publish(loop, order: order, isWriter: true) } catch { failure = error }
        await replaced.value
        try failure.check()
        return true
    }

    /// An object from before versioning is copied to the versions first, so that the pointer destroys nothing.
    private func reserveKey(if condition: Precondition?) async throws(OperationError) -> ReservedObject {
        var preserved = Timestamp.never
        for _ in 0..<loop.limits.maximumWriteRounds {
            try await loop.records.checkAdmission(of: key)
            let result = try await loop.records.reserve(key) { [preserved] reply in
                guard condition?(reply) == nil else { return false }
                guard let reply, let head = ObjectHead(live: reply, loop) else { return true }
                return head.currentVersion != nil || reply.timestamp == preserved
            }
            switch result {
            case .held(let reserved): return reserved
            case .refused(let reply):
                if let refusal = condition?(reply) { throw refusal.caused(by: .condition) }
                preserved = try await NullVersion(loop, plan).preserve() ?? .never
            }
        }
        throw .contended
    }

    /// Where a version cannot be read, nobody can have deleted it either.
    private func mayExist(_ id: VersionID, isPending: Bool) async -> Bool {
        do { return try await loop.records.lookUp(key.version(id), showsPending: isPending).record != nil } catch {
            return true
        }
    }
}
