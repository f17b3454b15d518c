import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// CompleteMultipartUpload: the parts become one object, whose body is a manifest that names them. Nothing is copied.
enum S3UploadCompletion {
    /// A part with a SHA-512 checksum takes 220 bytes; the rest is for indentation and escapes.
    private static let maxBody = S3Call.maxParts * 512

    static func complete(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request, limit: maxBody, describesBody: false)
        let assembly = Assembly(permit, try RequestedParts(document.xml()))
        S3KeepAlive.start(
            request, pendingVersion: { assembly.attempt?.pendingVersion }, addHeaders: assembly.addHeaders)
        if let response = try await assembly.run() { return response }
        return try await assembly.repeatResponse()
    }
}

/// Makes the object of a multipart upload. It is a class because an early response shows how far it has got.
private final class Assembly {
    private let permit: ObjectPermit
    private let parts: RequestedParts
    private(set) var attempt: UploadCompletion?
    private var encryption: Encryption?
    private var customerKey: CustomerKey?

    private var request: ProxyRequest { permit.request }
    private var target: ObjectTarget { permit.target }

    init(_ permit: ObjectPermit, _ parts: RequestedParts) {
        self.permit = permit
        self.parts = parts
    }

    /// `nil` if the upload is gone, perhaps because another request has completed it.
    func run() async throws -> ProxyResponse? {
        guard let upload = try await OpenUpload.find(permit), let rows = try await findParts(of: upload) else {
            return nil
        }
        try upload.checkRequiredEncryption()
        try RequestedParts.verifySize(of: rows, against: request.head)
        try await CompletionChecksum(request.head)?.verify(rows, kind: upload.head.checksumKind) { part, onChunk in
            try await read(part, of: upload, onChunk)
        }
        let checksum = ObjectChecksum(of: rows, upload.head.checksumKind)
        if let check = permit.plan.quotaCheck {
            try await check.admitCompletion(in: permit.bucket)
            try request.checkConnected()
        }
        guard let attempt = try await begin(upload) else { return nil }
        let object = try await store(rows, checksum, of: upload, by: attempt)

        var response = response(checksum)
        if let rules = permit.bucket.lifecycle, let tags = upload.head.tagSet {
            rules.announce(object, tags: tags, in: &response.headers)
        }
        return response
    }

    /// The client may have missed the response to an earlier request. Only the same list of parts succeeds again.
    func repeatResponse() async throws -> ProxyResponse {
        let id = OpenUpload.id(in: request)
        guard let object = try await permit.multipartUpload(id).completed.find(),
            object.etag == parts.etag, object.choice ?? parts.choice == parts.choice
        else { throw OpenUpload.missing(request) }
        request.versionID = object.version
        return response(object.checksum)
    }

    // MARK: Steps

    /// `nil` if the upload has gone meanwhile.
    private func findParts(of upload: OpenUpload) async throws -> [TableRow]? {
        let rows = try await upload.listParts { [parts] row, _ in parts.contains(row) }
        try checkCustomerKey(of: upload)
        do throws(S3Error) {
            return try parts.select(from: rows, of: upload.id)
        } catch {
            // Missing parts may have gone with the upload.
            if error.code == .invalidPart, try await OpenUpload.find(permit) == nil { return nil }
            throw error
        }
    }

    /// An SSE-C key is required again only if the upload was created with a checksum algorithm.
    private func checkCustomerKey(of upload: OpenUpload) throws(S3Error) {
        guard case .customer? = upload.head.bodyLock?.method else { return }
        let requested = try Encryption(request.head)
        guard requested != nil || upload.head.checksumKind != nil else { return }
        if case .customer(let key)? = try upload.partEncryption(requested: requested) { customerKey = key }
    }

    private func read(_ part: TableRow, of upload: OpenUpload, _ onChunk: @escaping (ByteBuffer) -> Void) async throws {
        if case .customer? = upload.head.bodyLock?.method, customerKey == nil { throw S3Error(.needsKey) }
        guard part.bytes > 0 else { return }
        guard let (manifest, _) = StaticManifest.encode([manifestEntry(part)]) else { throw S3Error(.entityTooLarge) }
        try await permit.readParts(of: manifest, key: customerKey, onChunk)
    }

    /// Marks the upload as being completed, which keeps it from being aborted. `nil` if it has gone meanwhile.
    private func begin(_ upload: OpenUpload) async throws -> UploadCompletion? {
        let attempt = UploadCompletion(
            of: upload.stored, upload.head, choice: parts.choice, name: request.transactionID,
            if: WriteCondition.ofHeaders(permit)?.refusal)
        try await attempt.probe()
        try await permit.archiveObject(before: upload.id)
        switch try await attempt.begin() {
        case .begun: break
        case .missing: return nil
        case .isCompleting: throw S3Error(.operationAborted, "The upload is being completed of other parts.")
        }
        do {
            // It may have waited long for its turn.
            try await request.gate.confirmUnchanged()
            try request.checkConnected()
        } catch {
            // The client may abort the upload as soon as it gets the error.
            await attempt.withdraw()
            throw error
        }
        return attempt
    }

    /// Commits the manifest and ends the upload. Returns the object as lifecycle rules see it.
    private func store(
        _ rows: [TableRow], _ checksum: ObjectChecksum?, of upload: OpenUpload, by attempt: UploadCompletion
    ) async throws -> LifecycleRules.Item {
        guard let (manifest, sum) = StaticManifest.encode(rows.map(manifestEntry)) else {
            await attempt.withdraw()
            throw S3Error(.entityTooLarge)
        }
        encryption = upload.head.bodyLock?.method
        self.attempt = attempt
        let metadata = metadata(of: upload, size: sum.size, checksum)
        let object = try await attempt.commit(ByteBuffer(bytes: manifest), metadata, for: request)
        request.versionID = object.version?.text
        // This follows the commit even if the client has disconnected.
        do { try await cleanUp(upload.stored, checksum) } catch { request.log(error.asFailure) }
        try request.checkConnected()
        return LifecycleRules.Item(key: permit.key, size: sum.size, modified: object.timestamp.seconds)
    }

    private func manifestEntry(_ row: TableRow) -> StaticManifest.Entry {
        StaticManifest.Entry(
            part: row.name, in: target.container, etag: row.etag, size: row.bytes, checksum: row.checksum)
    }

    private func metadata(of upload: OpenUpload, size: Int64, _ checksum: ObjectChecksum?) -> ObjectMetadata {
        var metadata = upload.head.metadata
        let ofUpload = [S3Item.checksum, S3Item.initiator] + UploadCompletion.items
        metadata.items.removeAll { ofUpload.contains($0.name) }
        let manifest = ObjectKind.Manifest(size: size, etag: parts.etag, upload: upload.id)
        metadata.contentType = upload.head.storedType.with(manifest: manifest).with(uploader: nil).bytes
        request.s3.unversionedImport?.description.describeUnversioned(&metadata)
        if let checksum { metadata.set(checksum) }
        metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
        return metadata
    }

    /// Records the completion, then removes the upload and its unused parts.
    ///
    /// If the record can't be written, the upload stays. It can then be completed again, but not aborted.
    private func cleanUp(_ upload: MultipartUpload, _ checksum: ObjectChecksum?) async throws(OperationError) {
        try await upload.completed.write(
            etag: parts.etag, checksum: checksum, version: request.versionID, choice: parts.choice)
        do { try await upload.close() } catch { request.log(error.asFailure) }
        // Duplicates of the requested parts stay, because a concurrent completion may have chosen those.
        try await upload.parts.remove(except: parts.contains)
    }

    // MARK: The response

    func addHeaders(to headers: inout ResponseHeaders) { headers.add(encryption, customerKey) }

    private func response(_ checksum: ObjectChecksum?) -> ProxyResponse {
        var xml = XMLWriter("CompleteMultipartUploadResult")
        xml.add("Location", request.url(ofBucket: target.container, key: permit.key))
        xml.add("Bucket", target.container)
        xml.add("Key", permit.key)
        xml.add("ETag", Preconditions.quoted(parts.etag))
        if let checksum {
            xml.add(checksum)
            xml.add("ChecksumType", checksum.kind.type)
        }
        var response = request.response(xml: xml.finish())
        addHeaders(to: &response.headers)
        return response
    }
}
