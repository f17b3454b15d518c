import Daemon
import NIOCore
import S3Protocol
import StorageWire

/// Brings one key, or one of its versions, back from a snapshot.
///
/// Bodies are copied as they are stored, so no encryption key is needed, and large ones share their files.
struct KeyRestore {
    enum Outcome {
        case unchanged, restored, deleted
        /// A client has written the key since the restore began.
        case skipped
        /// Something has to change, and no snapshot has the present state yet.
        case needsUndo
    }

    private let loop: ProxyLoop
    private let plan: WritePlan
    /// The key in the snapshot that is restored, and in the one that undoes the restore.
    private let source: ObjectTarget
    private let undo: ObjectTarget?

    private var key: ObjectTarget { plan.key }

    /// What belongs to one version's place in a history, and not to a copy of it.
    private static let historyItems = [
        S3Item.changeTimes, S3Item.pointer, S3Item.removedMarker, S3Item.importMark, S3Item.expiry,
        ObjectHead.deletionIntentItem,
    ]

    init(_ loop: ProxyLoop, _ name: [UInt8], in bucket: ContainerFacts, from source: Snapshot, undo: Snapshot?)
        throws(OperationError)
    {
        guard let plan = bucket.ownPlan(for: name, in: loop.cluster) else { throw OperationError(.unknownPolicy) }
        self.loop = loop
        self.plan = plan.restoring.encrypting(with: nil).creating(.copy)
        self.source = try bucket.viewing(source).place(of: name, loop)
        self.undo = undo.flatMap { bucket.viewing($0).target(name, in: loop.cluster) }
    }

    // MARK: The key

    /// Makes the snapshot's object current, or deletes the key if it has none. Call it after the versions are back.
    ///
    /// - Parameter isListed: whether the snapshot has a row for it.
    func restore(isListed: Bool, keepsNew: Bool) async throws(OperationError) -> Outcome {
        let wanted = try await find(source, isListed: isListed)
        guard wanted != nil || !keepsNew else { return .unchanged }
        for _ in 0..<loop.limits.maximumWriteRounds {
            let named = try await loop.records.find(key)
            let present = try await ComparedObject.following(named, at: key, loop)
            guard !Self.isSame(present, wanted) else { return .unchanged }
            guard let undo else { return .needsUndo }
            if let present {
                let saved = try await ComparedObject.find(undo, loop)
                // The metadata of a version may have been restored since.
                let isSameVersion = present.version != nil && present.version == saved?.version
                let isSameRecord = present.named.reply.timestamp == saved?.named.reply.timestamp
                guard isSameRecord || isSameVersion || Self.isSame(present, saved) else { return .skipped }
            }
            do throws(OperationError) {
                if let wanted { try await replace(named, with: wanted) } else if let named { try await delete(named) }
                return wanted == nil ? .deleted : .restored
            } catch {
                guard error.isFailedCondition else { throw error }
            }
        }
        throw .contended
    }

    /// What the snapshot lists and cannot give must not pass for a deletion.
    private func find(_ target: ObjectTarget, isListed: Bool) async throws(OperationError) -> ComparedObject? {
        let found = try await loop.records.lookUp(target)
        let object = try await ComparedObject.following(found.record, at: target, loop)
        guard object != nil || !isListed || found.expired != nil else { throw Self.lost }
        return object
    }

    private static func isSame(_ one: ComparedObject?, _ other: ComparedObject?) -> Bool {
        guard let one, let other else { return one == nil && other == nil }
        return one.difference(to: other) == .none
    }

    /// The newest version, if it may become current without a new one. Other buckets follow only new versions.
    private func reusableVersion(over named: ObjectRecord?) async throws(OperationError) -> StoredVersion? {
        guard plan.hasVersions, named?.nullID == nil, plan.events?.isCopied(key.object) != true else { return nil }
        return try await VersionStack(loop, plan).top(without: .absent)
    }

    private func delete(_ named: ObjectRecord) async throws(OperationError) {
        guard let marker = try await reusableVersion(over: named), marker.head.isDeleteMarker else {
            _ = try await ObjectDeletion(loop, plan).runReserved { $0.reply.timestamp == named.reply.timestamp }
            return
        }
        guard try await VersionedKey(loop, plan.forDeletion).unlink(ifPointingTo: named.head.currentVersion) == nil
        else {
            throw .conditionFailed
        }
        try await ObjectEvents(loop, plan).announce(.deletionMark, about: EventSource.Subject(version: marker.id))
    }

    private func replace(_ named: ObjectRecord?, with wanted: ComparedObject) async throws(OperationError) {
        let isUnchanged: Precondition = { [loop] reply in
            let changed = reply.flatMap { ObjectHead(live: $0, loop) == nil ? nil : $0.timestamp }
            return changed == named?.reply.timestamp ? nil : .conditionFailed
        }
        guard let version = try await reusableVersion(over: named), version.id == wanted.version,
            wanted.hasContent(of: version.record), wanted.hasAttributes(of: version.record)
        else { return try await write(wanted, if: isUnchanged) }
        let pointer = VersionPointer(
            version.id, version.head, modified: version.modified, deleteAt: wanted.named.head.deleteAt)
        guard try await VersionCommit(loop, plan).makeCurrent(pointer, if: isUnchanged) else { throw .conditionFailed }
        try await ObjectEvents(loop, plan)
            .announce(.copy, about: EventSource.Subject(existing: version.head, version: version.id))
    }

    /// Writes a copy as a client would: a new version where versions are kept, with its events.
    private func write(_ wanted: ComparedObject, if condition: @escaping Precondition) async throws(OperationError) {
        let type = wanted.record.type.asNewVersion(isPending: false).with(modified: nil).with(segmentCopies: nil)
        var head = wanted.head.with(type: type.with(body: nil))
        head.deleteAt = wanted.named.head.deleteAt
        head.headers.removeAll { Self.historyItems.contains($0.name) }
        // A retention that has ended would keep the bucket's default away.
        if head.retention?.until ?? 0 <= loop.timestamps.trustedSeconds { head = head.with(S3Item.retention, nil) }
        head = head.with(head.metadata.recordingExpiry(in: plan.versioning))

        var stored: StoredObject?
        let hasParts = try await copyParts(of: wanted.record, as: head, at: plan) {
            manifest, metadata throws(OperationError) in
            stored = try await ObjectWrite.put(loop, manifest, plan, metadata, if: condition)
        }
        if !hasParts { stored = try await writeBody(of: wanted.record, as: head, if: condition) }
        guard let stored else { throw .conditionFailed }
        if let id = stored.version { try await retainSegments(of: id, from: wanted.record) }
    }

    private func writeBody(of record: ObjectRecord, as head: ObjectHead, if condition: @escaping Precondition)
        async throws(OperationError) -> StoredObject
    {
        guard let original = try await loop.records.open(source.beside(record.head.object)) else { throw Self.lost }
        defer { original.close() }
        let metadata = head.metadata.with(type: head.storedType.with(policy: nil))
        let write = try await ObjectWrite(loop, plan, metadata, length: head.size)
        try await ObjectTransfer.send(original, as: original.head, to: write.upload, sharesBody: true, loop)
        let body = UploadedBody(etag: original.head.etag, size: original.head.size)
        return try await write.commit(body, if: condition) { metadata in
            var metadata = metadata
            if let lock = original.head.item(S3Item.encryption) {
                metadata.items.set(MetadataItem(name: S3Item.encryption, value: lock))
            }
            return metadata
        }
    }

    // MARK: A version

    /// Brings back a version or delete marker with its id, or else its metadata. The key stays as it is.
    func restore(_ id: VersionID, isListed: Bool) async throws(OperationError) -> Outcome {
        guard let wanted = try await find(source.version(id), isListed: isListed) else { return .unchanged }
        let present = try await loop.records.find(key.version(id))
        if let present, restoringAttributes(of: wanted, in: present) == nil { return .unchanged }
        guard undo != nil else { return .needsUndo }
        if present == nil {
            try await recreate(id, wanted.record)
        } else {
            let changed = try await loop.records.update(key.version(id)) { restoringAttributes(of: wanted, in: $0) }
            guard changed != nil else { throw .contended }
            try await ObjectEvents(loop, plan).announce(.tags, about: EventSource.Subject(version: id))
        }
        try await retainSegments(of: id, from: wanted.record)
        return .restored
    }

    private func recreate(_ id: VersionID, _ record: ObjectRecord) async throws(OperationError) {
        func amend(_ head: inout ObjectHead) {
            guard !head.isDeleteMarker else { return }
            let type = head.storedType.published(order: nil).with(segmentCopies: nil)
                .with(written: record.type.written ?? record.reply.dataTimestamp)
            head = head.with(type: type).unmodified(since: record.reply.timestamp).with(
                ObjectHead.deletionIntentItem, nil)
        }
        let place = plan.version(id)
        let isFree: Precondition = { $0 == nil ? nil : .conditionFailed }
        var head = record.head
        amend(&head)
        let hasParts = try await copyParts(of: record, as: head, at: place) {
            manifest, metadata throws(OperationError) in
            try await loop.records.put(manifest, at: place.key, metadata, if: isFree)
        }
        guard !hasParts else { return }
        let transfer = ObjectTransfer(loop, from: source.version(id))
        guard try await transfer.copy(to: { _ in place }, amend: amend, if: isFree, sharesBody: true) else {
            throw Self.lost
        }
    }

    /// The head of a version with the snapshot's metadata; `nil` if it has that. A lock is never weakened.
    private func restoringAttributes(of wanted: ComparedObject, in present: ObjectRecord) -> ObjectHead? {
        let time = loop.timestamps.next()
        let now = loop.timestamps.trustedSeconds
        var head = present.head.unmodified(since: present.reply.timestamp)
        let unchanged = head
        if !wanted.hasAttributes(of: present) {
            head = head.with(
                type: head.storedType.showing(wanted.record.type.unmodified(since: wanted.record.reply.timestamp)))
            head.headers = head.headers.filter { !$0.isAttribute } + wanted.head.headers.filter(\.isAttribute)
            head = head.changed(.tags, at: time).changed(.metadata, at: time)
        }
        if wanted.head.isHeld, !head.isHeld {
            head = head.with(S3Item.legalHold, wanted.head.item(S3Item.legalHold)).changed(.hold, at: time)
        }
        if !head.isRetained(atLeastAs: wanted.head, now: now), wanted.head.isRetained(atLeastAs: head, now: now) {
            head = head.with(S3Item.retention, wanted.head.item(S3Item.retention)).changed(.retention, at: time)
        }
        return head == unchanged ? nil : head
    }

    // MARK: Parts and segments

    private static let lost = OperationError(StorageFailure(.corrupt, "a snapshot's object can't be read"))

    /// Gives a multipart object new parts, because `UploadSweeper` may be deleting its old ones at this moment.
    ///
    /// - Returns: `false` if the object has no parts of its own.
    private func copyParts(
        of record: ObjectRecord, as head: ObjectHead, at place: WritePlan,
        store: (ByteBuffer, ObjectMetadata) async throws(OperationError) -> Void
    ) async throws(OperationError) -> Bool {
        guard record.head.upload != nil else { return false }
        let copy = PartsCopy(
            loop, source.beside(record.head.object), changed: record.reply.timestamp, sharesBodies: true)
        let attempt = Array("\(loop.timestamps.next().rawValue)".utf8)
        switch try await copy.makeObject(as: head, at: place, attempt: attempt, in: record.type.policy, store: store) {
        case .copied: return true
        case .foreign: return false
        case .changed: throw Records.overtaken
        }
    }

    private func retainSegments(of id: VersionID, from record: ObjectRecord) async throws(OperationError) {
        guard record.type.hasNamedSegments else { return }
        let origin = SegmentRetention.Source(
            place: source.beside(record.head.object), copies: record.type.segmentCopies)
        if try await SegmentRetention(loop, plan).run(id, source: origin) == .overQuota {
            throw OperationError(.tooLarge, "It is restored, but the copies of its locked segments exceed a quota.")
        }
    }
}
