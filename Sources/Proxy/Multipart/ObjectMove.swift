import Access
import Daemon
import NIOCore
import StorageWire

/// Moves the bytes of an object to another storage policy. Its name, its modification time and its metadata stay.
///
/// Each part moves under its name (`BodyMove`). Then the object is written again, right after its last change, with
/// its new storage class. A client's concurrent change either comes first and ends the move, or comes later and wins.
///
/// Until the upgrade from 1.0 is finished, or if the parts' names have a policy, the bytes are copied as the parts of a
/// new upload instead. Their names and contents follow from the object and the policy, so it does not matter whose write
/// takes effect, and a move that has failed never deletes its copies. `abandon` does once the object has been replaced,
/// and `UploadSweeper` once it is gone.
struct ObjectMove {
    private let upload: MultipartUpload
    private let object: ObjectRecord
    private let policy: UInt8

    private static let concurrentParts = 4

    private var loop: ProxyLoop { upload.loop }
    private var changed: Timestamp { object.reply.timestamp }

    /// - Parameters:
    ///   - plan: of any key in the bucket.
    ///   - object: an object or a version, as it was found.
    init(_ loop: ProxyLoop, _ plan: WritePlan, _ object: ObjectRecord, to policy: UInt8) {
        let name = object.target.object
        let id = ByteText.hex(BodyDigest.md5(Array("\(policy)/\(object.reply.timestamp.rawValue)/".utf8) + name))
        upload = MultipartUpload(loop, plan.beside(name), id)
        self.object = object
        self.policy = policy
    }

    /// Returns `false` if the object has changed meanwhile, or cannot be moved.
    func run() async throws(OperationError) -> Bool {
        guard try await canRewrite() else { return false }
        guard loop.cluster.formats >= .release1Point1 else { return try await moveToNewUpload() }
        if object.type.manifest != nil {
            guard let parts = try await PartsCopy(loop, upload.key, changed: changed).readManifest()?.parts,
                parts.allSatisfy({ $0.container == upload.key.container })
            else { return false }
            // The record of such a part would stay in its present class, which may survive less than the new one.
            if parts.contains(where: { UploadName.policy(of: $0.object) != nil }) { return try await moveToNewUpload() }
            guard try await move(parts) else { return false }
        }
        guard let source = try await loop.records.open(upload.key, newest: true) else { return false }
        defer { source.close() }
        guard source.reply.timestamp == changed else { return false }

        let place = upload.key.with(bodyPolicy: policy)
        let copy = ObjectUpload(loop, to: place, length: source.head.size)
        try await ObjectTransfer.send(source, as: source.head, to: copy, sharesBody: true, loop)
        let predecessor = source.record.predecessorOfRewrite(loop)
        let head = source.head.with(type: source.record.type(rewrittenAfter: predecessor).with(policy: policy))
        return try await loop.records.rewrite(with: copy, head, if: changed, after: predecessor)
    }

    private func move(_ parts: [SegmentObject]) async throws(OperationError) -> Bool {
        var isComplete = true
        try await loop.executor.forEach(parts.count, width: Self.concurrentParts) { index in
            let part = upload.key.beside(parts[index].object)
            try await loop.records.fill(part)
            let move = BodyMove(loop: loop, target: part.with(bodyPolicy: policy))
            if try await move.run(isTransition: true) == .postponed { isComplete = false }
        }
        return isComplete
    }

    private func moveToNewUpload() async throws(OperationError) -> Bool {
        let metadata = ObjectMetadata(contentType: StoredType.move(to: policy).bytes)
        try await loop.records.putEmpty(at: upload.record, metadata)

        var type = object.type.with(policy: policy)
        var body: [UInt8] = []
        if let manifest = type.manifest {
            guard let copied = try await copyParts(of: manifest) else { return false }
            body = copied
            type = type.with(upload: upload.id)
        } else {
            guard try await copyBody() else { return false }
            type = type.with(body: upload.id)
        }
        if type.written == nil, object.reply.dataTimestamp.ticks != changed.ticks {
            type = type.with(written: object.reply.dataTimestamp)
        }

        // Whoever takes the move for an interrupted one deletes the upload's record before the copies.
        guard try await upload.beginCompletion(metadata),
            try await loop.records.rewrite(upload.key, after: changed, as: object.head.with(type: type), body: body)
        else { return false }
        try await Self.finish(upload, object.head)
        return true
    }

    /// A conditional write that has failed may block a write right after the last change, until the replicas forget it.
    private func canRewrite() async throws(OperationError) -> Bool {
        // The record of a base gets another timestamp when it is copied in, so the next pass moves it.
        if try await loop.records.fill(upload.key) { return false }
        do {
            let reserved = try await loop.records.reserve(upload.key, .init(predecessor: changed))
            reserved.release()
            return reserved.reply?.timestamp == changed
        } catch {
            guard error.failure?.reason == .busy else { throw error }
            return false
        }
    }

    private func part(_ number: Int) -> WritePlan {
        upload.plan.beside(UploadName.part(number, of: upload.id, in: policy))
    }

    private func copyBody() async throws(OperationError) -> Bool {
        try await ObjectTransfer(loop, from: upload.key).copy(
            to: { $0.reply.timestamp == changed ? part(1) : nil },
            amend: { copy in
                // The object's own head keeps all of this, and its size must count only once.
                copy.size = 0
                copy.deleteAt = 0
                copy.headers = []
            })
    }

    /// Returns the new manifest, or `nil` if the object cannot be moved.
    private func copyParts(of manifest: ObjectKind.Manifest) async throws(OperationError) -> [UInt8]? {
        guard case .copied(let copied) = try await PartsCopy(loop, upload.key, changed: changed).run(to: part) else {
            return nil
        }
        // The old parts stay for a while, because somebody may be reading them.
        if let id = manifest.upload {
            let checksum = object.head.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }
            try await CompletedUpload(loop, upload.key.named, id)
                .write(etag: manifest.etag, checksum: checksum, hasGracePeriod: true)
        }
        return copied
    }

    /// Records that an object has its bytes from the upload, and closes that.
    private static func finish(_ upload: MultipartUpload, _ object: ObjectHead) async throws(OperationError) {
        try await CompletedUpload(upload.loop, upload.key.named, upload.id).write(etag: object.visibleETag)
        try await upload.close()
    }

    /// Gives a key the storage policy of its current version, because listings show the key's.
    static func updatePointer(_ loop: ProxyLoop, _ key: ObjectTarget) async throws(OperationError) {
        let place = key.beside(key.object)
        try await loop.records.fill(place)
        guard let pointer = try await loop.records.find(place), let id = pointer.head.currentVersion,
            let version = try await loop.records.find(key.version(id)), pointer.type.policy != version.type.policy
        else { return }
        let head = pointer.head.with(type: pointer.type.with(policy: version.type.policy))
        _ = try await loop.records.rewrite(place, after: pointer.reply.timestamp, as: head)
    }

    /// Ends a move that was interrupted long ago: either the object refers to the copies, or they are deleted.
    ///
    /// They are deleted only if the object is newer than the move. Until then, a replica that has been unreachable may
    /// bring back a record that needs them, and the move is repeated some day.
    ///
    /// - Parameters:
    ///   - plan: of what was moved.
    ///   - begun: when the move's upload was opened.
    ///   - now: seconds since 1970.
    static func abandon(_ loop: ProxyLoop, _ plan: WritePlan, _ id: [UInt8], begun: Timestamp, now: UInt64)
        async throws(OperationError)
    {
        let upload = MultipartUpload(loop, plan.beside(plan.key.object), id)
        let found = try await loop.records.lookUp(upload.key, newest: true)
        let isNewer: Bool
        if let object = found.stored {
            if (object.type.manifest?.upload ?? object.type.body) == id { return try await finish(upload, object.head) }
            isNewer = object.reply.dataTimestamp > begun
        } else {
            // A deletion that all replicas have confirmed leaves no tombstone.
            isNewer = found.reply == nil && (found.lastChange == .never || found.lastChange > begun)
        }
        // The abort checks that no version refers to the copies.
        if isNewer { _ = try await upload.abort(now: now) }
    }
}

extension Records {
    /// Writes a record again right after its last change, so that whatever a client does meanwhile wins.
    ///
    /// - Parameter body: if it is empty, the head keeps the ETag and the size of the bytes that it stands for.
    /// - Returns: `false` if the record has changed.
    fileprivate func rewrite(_ target: ObjectTarget, after changed: Timestamp, as head: ObjectHead, body: [UInt8] = [])
        async throws(OperationError) -> Bool
    {
        let upload = ObjectUpload(loop, to: target, length: Int64(body.count))
        upload.write(ByteBuffer(bytes: body))
        let uploaded = try await upload.finish()
        var head = head
        if !body.isEmpty {
            head.etag = uploaded.etag
            head.size = uploaded.size
        }
        return try await rewrite(with: upload, head, if: changed, after: changed)
    }

    fileprivate func rewrite(
        with upload: ObjectUpload, _ head: ObjectHead, if changed: Timestamp, after predecessor: Timestamp
    ) async throws(OperationError) -> Bool {
        do {
            let isUnchanged: Precondition = { $0?.timestamp == changed ? nil : .conditionFailed }
            try await commit(upload, head, if: isUnchanged, at: .rightAfter(predecessor))
            return true
        } catch {
            if error.isFailedCondition { return false }
            // If only a minority has the write, this read makes it count before a client changes what it replaces.
            upload.cancel()
            _ = try? await lookUp(upload.target, newest: true)
            throw error
        }
    }
}
