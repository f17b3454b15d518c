import NIOCore
import StorageWire

/// One stored object of a `BucketTransfer`, whether it is a version, a part or what a key points to. Its bytes are
/// copied as they are stored, so encrypted ones need no key.
struct TransferredObject {
    let loop: ProxyLoop
    let source: ObjectTarget
    let reply: ObjectReply
    /// That of a kept record is as it is stored.
    let head: ObjectHead
    let label: RecordLabel

    /// `nil` if it is gone.
    init?(_ loop: ProxyLoop, _ source: ObjectTarget) async throws(OperationError) {
        guard let (record, label) = try await Self.find(loop, source) else { return nil }
        self.loop = loop
        self.source = source
        reply = record.reply
        head = record.head
        self.label = label
    }

    /// An expired pointer is still needed, because it says that its key has no current version.
    var isExpired: Bool { head.currentVersion == nil && head.isExpired(by: loop.timestamps) }

    /// Of a static large object or a multipart upload. In a fork, they have the fork's names.
    func segments() async throws(OperationError) -> [SegmentObject] {
        guard head.isStaticManifest else { return [] }
        guard let stored = try await loop.records.open(source, newest: true) else { return [] }
        let bytes = await stored.readAll()
        let text = bytes.map { head.meaning(ofManifest: Array($0.readableBytesView)) }
        guard let text, let segments = LeftSegments.objects(in: text) else {
            throw OperationError(StorageFailure(.corrupt, "a manifest cannot be read"))
        }
        return segments
    }

    /// Returns false if the copy was there already.
    ///
    /// - Parameter keepsTime: whether to try the original's timestamp, which an earlier deletion there may forbid.
    func copy(as wanted: ObjectHead, to target: ObjectTarget, keepsTime: Bool) async throws(OperationError) -> Bool {
        if let (present, presentLabel) = try await Self.find(loop, target), presentLabel == label,
            Self.timeless(present.head) == Self.timeless(wanted)
        {
            return false
        }
        if keepsTime, try await write(dated(wanted, isRedated: false), to: target, at: reply.timestamp) { return true }
        guard try await write(dated(wanted, isRedated: true), to: target, at: nil) else {
            throw .contended
        }
        return true
    }

    /// Notes the times that S3 shows, and from which the id of a `null` version follows.
    private func dated(_ wanted: ObjectHead, isRedated: Bool) -> ObjectHead {
        let original = wanted.storedType
        var type = original
        // The types of parts and of delete markers are compared as a whole.
        guard !head.object.starts(with: [0, 0]), !type.visible.starts(with: "application/x-deleted".utf8) else {
            return wanted
        }
        if head.object.first != 0, head.currentVersion == nil,
            isRedated || reply.dataTimestamp.ticks != reply.timestamp.ticks
        {
            type = type.with(written: type.written ?? reply.dataTimestamp)
        }
        if isRedated { type = type.unmodified(since: reply.timestamp) }
        return type == original ? wanted : wanted.with(type: type)
    }

    private static func timeless(_ head: ObjectHead) -> ObjectHead {
        head.with(type: head.storedType.with(modified: nil).with(written: nil))
    }

    /// Returns false if something newer than `time` is there.
    private func write(_ copy: ObjectHead, to target: ObjectTarget, at time: Timestamp?) async throws(OperationError)
        -> Bool
    {
        // The bytes of an object in another storage class are in a part, which has a row of its own.
        let hasBody = head.storedType.body == nil
        // If the object has changed, the next pass looks at it again.
        guard let stored = try await loop.records.open(source, wantsBody: hasBody, newest: true),
            stored.reply.timestamp == reply.timestamp
        else { return true }
        let size = hasBody ? head.size : 0
        let upload = ObjectUpload(loop, to: target.with(bodyPolicy: head.movedPolicy), length: size)
        if size > 0 { try await stored.copy(into: upload) }
        let body = try await upload.finish()
        // The ETag of an encrypted object is not that of its stored bytes.
        guard body.size == size, !hasBody || head.bodyLock != nil || body.etag == copy.etag else {
            throw OperationError(StorageFailure(.corrupt, "a copy has other bytes than its original"))
        }
        return try await loop.records.commit(upload, copy, labeled: label, at: time) != nil
    }

    private static func find(_ loop: ProxyLoop, _ target: ObjectTarget) async throws(OperationError) -> (
        ObjectRecord, RecordLabel
    )? {
        let read = try await loop.records.read(target, .head, newest: true, showsPending: false, nil)
        guard let reply = read.reply else { return nil }
        guard let record = ObjectRecord(reply, at: target) else { throw Records.invalidHead }
        return (record, KeptName.isOne(target.object) ? record.head.label : read.label)
    }
}
