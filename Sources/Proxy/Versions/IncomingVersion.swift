import S3Protocol
import StorageWire

/// Stores a peer's version under its own id, and makes it current only if nothing here is newer.
///
/// It never replaces a version, so it cannot change the bytes of a locked one.
struct IncomingVersion {
    private let loop: ProxyLoop
    /// Of the key; or of a part or a multipart upload, which have no versions.
    private let plan: WritePlan
    private let replica: IncomingReplica

    init(_ loop: ProxyLoop, _ plan: WritePlan, _ replica: IncomingReplica) {
        self.loop = loop
        self.plan = plan
        self.replica = replica
    }

    /// `nil` for a part or a multipart upload.
    var version: VersionID? { plan.versioning == .kept ? id : nil }
    /// Where its body goes.
    var place: ObjectTarget { version.map(plan.key.version) ?? plan.key }

    private var id: VersionID { replica.description.id }

    /// `false` if the version is here already, or was deleted here. To be asked after the body, which can take hours.
    func isWanted() async throws(OperationError) -> Bool {
        guard let version else { return true }
        switch try await VersionedKey(loop, plan).find(version) {
        case .found: return false
        case .deleted: return replica.restoresDeleted
        case .missing: return true
        }
    }

    /// Fails with `conditionFailed` unless the version is wanted.
    ///
    /// - Parameter isWanted: the result of `isWanted()`, if the caller has asked already.
    func commit(
        _ upload: ObjectUpload, _ body: UploadedBody, _ metadata: ObjectMetadata, isWanted: Bool? = nil,
        for client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> StoredObject {
        let ciphertext = replica.description.ciphertext
        var head = ObjectHead(place, etag: ciphertext?.etag ?? body.etag, size: body.size, metadata: metadata)
        if let ciphertext { head = head.with(S3Item.encryption, ciphertext.lock) }
        let time: Timestamp
        if version == nil {
            time = try await loop.records.commit(upload, head, for: client)
        } else {
            head = described(head)
            let isWanted = if let isWanted { isWanted } else { try await self.isWanted() }
            let isFree: Precondition = { isWanted && $0 == nil ? nil : .conditionFailed }
            time = try await loop.records.commit(upload, head, if: isFree, for: client)
            try await VersionedKey(loop, plan).move(isArrival: true) { pointer(in: $0, isMarker: head.isDeleteMarker) }
        }
        return StoredObject(timestamp: time, etag: head.etag, size: body.size, version: version)
    }

    /// Stores the version as a delete marker, and returns whether that is new.
    @discardableResult
    func writeMarker() async throws(OperationError) -> Bool {
        let upload = ObjectUpload(loop, to: place, length: 0)
        do {
            _ = try await commit(upload, upload.finish(), VersionedKey(loop, plan).markerMetadata())
        } catch {
            guard error.isFailedCondition else { throw error }
            return false
        }
        try await ObjectEvents(loop, plan).announce(.deletionMark, about: EventSource.Subject(version: id))
        return true
    }

    /// Adds those of the sender's attributes that its credential may set.
    private func described(_ head: ObjectHead) -> ObjectHead {
        var description = replica.description
        if head.isDeleteMarker || !replica.allowed.contains(.retention) { description.retention = nil }
        if head.isDeleteMarker || !replica.allowed.contains(.hold) {
            description.legalHold = nil
            description.changes[.hold] = .never
        }
        if !replica.allowed.contains(.pointer) {
            description.pointer = nil
            description.changes[.pointer] = .never
        }
        // The default counts from now, so that an early date cannot shorten it.
        let now = Timestamp(ticks: loop.timestamps.datingTicks).seconds
        if !head.isDeleteMarker, !description.isRecovery, !replica.skipsDefaultRetention,
            description.retention?.until ?? 0 <= now, let rule = plan.lock?.retention
        {
            description.retention = rule.retention(from: now)
        }
        return description.applied(to: head)
            .with(S3Item.sourceKey, description.isImport ? nil : description.sourceKey)
            .with(S3Item.sourceVersion, description.sourceVersion?.text)
            .with(S3Item.importMark, description.isImport ? description.importMark : nil)
    }

    /// What the key is to point to, now that the version is here.
    private func pointer(in key: KeyState, isMarker: Bool) -> KeyPointer? {
        guard let newest = key.newest else { return nil }
        if newest.id == id || key.expected == .version(id) { return key.expected }
        // An earlier release dated replicated versions by their arrival.
        guard let origin = newest.origin, origin.version.timestamp < id.timestamp else { return nil }
        return isMarker ? .nothing : .version(id)
    }
}
