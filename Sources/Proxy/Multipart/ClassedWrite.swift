import Access
import NIOCore
import StorageWire

/// Writes an object that arrives in one piece to another storage policy than its bucket's. It does so as a multipart
/// upload with one part, which the client never sees. It is used like an `ObjectWrite`.
///
/// 1. A marker lets `UploadSweeper` find the part if no object comes of it.
/// 2. The part is committed.
/// 3. The upload is claimed, and then completed. If the write is interrupted from here on, it stays as an upload that
///    can be aborted, so nobody else deletes bytes that an object may turn out to need.
final class ClassedWrite {
    private let multipart: MultipartUpload
    private let part: ObjectWrite
    private let partName: [UInt8]
    private let metadata: ObjectMetadata
    private let policy: UInt8
    private let began: NIODeadline
    private var isPrepared = false

    var upload: ObjectUpload { part.upload }
    private var loop: ProxyLoop { multipart.loop }
    private var plan: WritePlan { multipart.plan }

    init(
        _ loop: ProxyLoop, _ plan: WritePlan, _ metadata: ObjectMetadata, in policy: UInt8, length: Int64?,
        digest: (any RunningMD5)?
    ) async throws(OperationError) {
        let id = ByteText.hex((try? loop.makeUploadID()) ?? (0..<16).map { _ in UInt8.random(in: 0...255) })
        let multipart = MultipartUpload(loop, plan, id)
        let partName = UploadName.part(1, of: id, in: policy)
        began = loop.eventLoop.now
        do {
            part = try await ObjectWrite(
                loop, plan.beside(partName).encrypting(with: plan.encryption),
                ObjectMetadata(contentType: MultipartUpload.defaultContentType), length: length, digest: digest)
        } catch {
            await multipart.discard(part: partName)
            throw error
        }
        self.multipart = multipart
        self.partName = partName
        self.metadata = metadata
        self.policy = policy
    }

    /// Makes the checks that need the whole body, and writes the marker.
    func prepare(_ body: UploadedBody, for client: (any ConnectedClient)?) async throws(OperationError) {
        do {
            try await part.prepare(body, for: client)
            try client?.checkConnected()
            try await multipart.completed.announce()
        } catch {
            await abandon(after: error)
            throw error
        }
        isPrepared = true
    }

    /// Commits the part, and makes the object. Once the part has been sent, the client makes no difference.
    func commit(
        _ body: UploadedBody, if condition: Precondition?, for client: (any ConnectedClient)?,
        amend: (ObjectMetadata) -> ObjectMetadata
    ) async throws(OperationError) -> StoredObject {
        if !isPrepared { try await prepare(body, for: client) }
        var metadata = amend(metadata)
        metadata.policy = nil
        let (checksum, etag) = (metadata.checksum, ByteText.hex(body.etag))
        let manifest: ByteBuffer
        do {
            // Until the upload is claimed, a quota would take the part for a leftover.
            let ticket = part.quotaTicket
            defer { withExtendedLifetime(ticket) {} }
            // Like every part, it has its checksum for a content type.
            let partMetadata = ObjectMetadata(contentType: checksum?.stored ?? MultipartUpload.defaultContentType)
            _ = try await part.commit(body, for: client) { _ in partMetadata }
            if let lock = try await makeManifestLock() { metadata.items.set(lock) }
            try await claim(metadata)
            manifest = try encodeManifest(etag: etag, size: body.size, checksum)
        } catch {
            await abandon(after: error)
            throw error
        }

        let object = ObjectKind.Manifest(size: body.size, etag: etag, upload: multipart.id)
        let stored = try await store(manifest, of: object, metadata, if: condition)
        // The object exists, so a failure is not the client's. The upload then stays open, and cannot be aborted.
        if (try? await multipart.completed.write(etag: etag, checksum: checksum)) != nil {
            try? await multipart.close()
        }
        return StoredObject(timestamp: stored.timestamp, etag: body.etag, size: body.size, version: stored.version)
    }

    /// Removes what a write has left that has certainly made no object. After a disconnect, the sweeper does.
    func abandon(after error: OperationError) async {
        if error.cause != .disconnect { await multipart.discard(part: partName) }
    }

    /// The object says how its part is encrypted.
    private func makeManifestLock() async throws(OperationError) -> MetadataItem? {
        guard let method = plan.encryption else { return nil }
        do {
            return try await loop.keys.manifestLock(for: method, in: plan.key.account, by: plan.keyUser)
        } catch {
            throw OperationError(writingWith: error)
        }
    }

    private func claim(_ metadata: ObjectMetadata) async throws(OperationError) {
        let type = StoredType(visible: MultipartUpload.defaultContentType[...]).with(policy: policy)
        let items = metadata.items.filter { $0.name != S3Item.checksum }
        try await multipart.claim(parts: [partName], ObjectMetadata(contentType: type.bytes, items: items))
    }

    private func encodeManifest(etag: [UInt8], size: Int64, _ checksum: ObjectChecksum?) throws(OperationError)
        -> ByteBuffer
    {
        let entry = StaticManifest.Entry(
            part: partName, in: plan.key.container, etag: etag, size: size, checksum: checksum)
        guard let (text, _) = StaticManifest.encode([entry]) else { throw OperationError(.checksumMismatch) }
        return ByteBuffer(bytes: text)
    }

    private func store(
        _ manifest: ByteBuffer, of object: ObjectKind.Manifest, _ metadata: ObjectMetadata, if condition: Precondition?
    ) async throws(OperationError) -> StoredObject {
        var metadata = metadata.with(type: metadata.storedType.with(manifest: object).with(policy: policy))
        metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
        do {
            // The bucket may have begun to keep versions while the body arrived.
            return try await ObjectWrite.put(loop, manifest, plan, metadata, if: condition, since: began)
        } catch {
            // After any other failure the manifest may still arrive, and need its part.
            if error.isFailedCondition { await abandon(after: error) }
            throw error
        }
    }
}

extension MultipartUpload {
    /// The marker is deleted last, because the sweeper finds the part by it.
    fileprivate func discard(part: [UInt8]) async {
        guard (try? await delete([part, record.object])) != nil else { return }
        try? await delete([completed.place.object])
    }
}
