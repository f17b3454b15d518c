import Access
import S3Protocol
import StorageWire

/// A client's write to a bucket that keeps versions: stores the version, and then commits it by pointing the key to it.
///
/// Its upload keeps it until it is done. Bound to its event loop.
final class NewVersion {
    private let loop: ProxyLoop
    private let key: ObjectTarget
    private let id: VersionID
    private let condition: ObjectUpload.Condition?
    /// Other requests may write the same version: those that complete the same multipart upload.
    private let isShared: Bool
    private let completion: (ObjectUpload.Outcome, VersionID?) -> Void
    private var head: ObjectHead?
    private var deleteAt: Int64 = 0
    private var hasLost = false
    /// The version, if another request has stored it for good.
    private var present: ObjectReply?

    /// See `ObjectUpload.make`.
    init(
        _ loop: ProxyLoop, _ key: ObjectTarget, shared: VersionID?, condition: ObjectUpload.Condition?,
        completion: @escaping (ObjectUpload.Outcome, VersionID?) -> Void
    ) {
        self.loop = loop
        self.key = key
        id = shared ?? key.newVersionID(at: loop.timestamps.next())
        isShared = shared != nil
        self.condition = condition
        self.completion = completion
    }

    func upload(
        _ metadata: ObjectMetadata, expectedLength: Int64, accepts: @escaping ([UInt8], Int64) -> Bool,
        amend: @escaping (ObjectMetadata) -> ObjectMetadata
    ) -> ObjectUpload {
        let place = key.version(id)
        deleteAt = Int64(clamping: metadata.deleteAt ?? 0)
        var lasting = metadata
        lasting.deleteAt = nil
        if let rule = key.lock?.retention, !lasting.items.contains(where: { $0.name == S3Item.retention }) {
            let now = Int64(clamping: loop.timestamps.datingTicks / SwiftTimestamp.ticksPerSecond)
            lasting.items.set(MetadataItem(name: S3Item.retention, value: rule.retention(from: now).stored))
        }
        // Another request's pending version is written again, so that the sweeper leaves it alone.
        let isFree: ObjectUpload.Condition = { [self] reply in
            present = reply.flatMap { PendingVersion(place, $0) == nil ? $0 : nil }
            return present == nil
        }
        let upload = ObjectUpload(
            loop, target: place, condition: isShared ? isFree : nil, expectedLength: expectedLength,
            seal: { [self, lasting] etag, size in
                guard accepts(etag, size) else { return nil }
                var metadata = amend(lasting)
                var type = StoredType(metadata.contentType)
                (type.isPending, type.order, type.written) = (PendingVersion.isUsed(for: key), nil, nil)
                metadata.contentType = type.bytes
                head = ObjectHead(place, etag: etag, size: size, metadata: metadata)
                return head
            },
            completion: { [self] in stored($0) })
        upload.version = id
        if condition != nil, !PendingVersion.isUsed(for: key) { upload.preparation = checkCondition }
        return upload
    }

    /// A version that cannot be pending counts as soon as it is stored, so one that has lost already must not be.
    private func checkCondition(then: @escaping (StorageFailure?) -> Void) {
        ObjectRemoval.find(loop, key) { [self] found in
            switch found {
            case .unavailable(let failure): return then(failure)
            case .missing: hasLost = condition?(nil) == false
            case .found(let reply, _): hasLost = condition?(reply) == false
            }
            then(hasLost ? .contended : nil)
        }
    }

    private func stored(_ outcome: ObjectUpload.Outcome) {
        guard !hasLost else { return completion(.conditionFailed, nil) }
        if case .conditionFailed = outcome, let present, let head = ObjectHead(live: present, loop) {
            return commit(head, written: head.modified(present.timestamp))
        }
        guard case .stored(let time, _, _) = outcome, let head else { return completion(outcome, nil) }
        commit(head, written: time)
    }

    private func commit(_ head: ObjectHead, written: Timestamp) {
        var version = CurrentVersion(id, head)
        (version.modified, version.deleteAt) = (written, deleteAt)
        let stored = ObjectUpload.Outcome.stored(written, etag: head.etag, size: head.size)
        let pending = head.isPending ? PendingVersion(key.version(id), head, written: written) : nil
        CurrentVersionWrite.run(loop, key, version, pending: pending, condition: condition) { [self] outcome in
            switch outcome {
            case .stored: completion(stored, id)
            // Only the sweeper deletes a pending version. Any other was listed, and a client has deleted it.
            case .gone where pending != nil: completion(.unavailable(PendingVersion.swept), nil)
            case .gone: completion(stored, id)
            case .unavailable(let failure): completion(.unavailable(failure), nil)
            case .conditionFailed where isShared: completion(.conditionFailed, nil)
            case .conditionFailed:
                ObjectChanges.delete(loop, key.version(id)) { [self] _ in completion(.conditionFailed, nil) }
            }
        }
    }
}
