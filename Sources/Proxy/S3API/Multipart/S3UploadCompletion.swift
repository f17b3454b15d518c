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
        S3KeepAlive.start(request, pendingVersion: { assembly.write?.version }, addHeaders: assembly.addHeaders)
        if let response = try await assembly.run() { return response }
        return try await assembly.repeatResponse()
    }
}

/// Makes the object of a multipart upload. It is a class because an early response shows how far it has got.
private final class Assembly {
    private let permit: ObjectPermit
    private let parts: RequestedParts
    private let condition: WriteCondition?
    /// Of the manifest.
    private(set) var write: ObjectUpload?
    private var encryption: Encryption?
    private var customerKey: CustomerKey?

    private var request: ProxyRequest { permit.request }
    private var loop: ProxyLoop { permit.loop }
    private var target: ObjectTarget { permit.target }
    private var conditionError: OperationError { condition?.error ?? OperationError(.preconditionFailed) }

    init(_ permit: ObjectPermit, _ parts: RequestedParts) {
        self.permit = permit
        self.parts = parts
        condition = WriteCondition.ofHeaders(permit)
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
        if let check = target.quotaCheck?.value {
            try await request.wait { check.admitCompletion(in: permit.bucket, then: $0) }.check()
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
        guard let object = try await request.wait({ CompletedUpload.find(loop, target, id, then: $0) }).get(),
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
        var stream: SegmentStream?
        defer { stream.take()?.cancel() }
        let isWhole: Bool = try await request.waitWhileConnected { then in
            stream = SegmentStream(
                loop, manifest: manifest, of: target.account, places: { [target] in target.beside($0.object) },
                key: customerKey, onChunk: onChunk, onEnd: then)
            stream?.open { isThere in if isThere { stream?.resume() } else { then(false) } }
        }
        guard isWhole else { throw StorageFailure(.busy, "a part cannot be read: \(stream?.problem ?? "unknown")") }
    }

    /// Marks the upload as being completed, which keeps it from being aborted. `nil` if it has gone meanwhile.
    private func begin(_ upload: OpenUpload) async throws -> UploadCompletion.Attempt? {
        let attempt = UploadCompletion.Attempt(
            loop, target, upload.id, upload.head, choice: parts.choice, name: request.transactionID,
            condition: condition?.holds)
        guard try await request.wait(attempt.probe).get() else { throw conditionError }
        if case .archived(let archive, _) = target.versioning {
            try await request.wait { ArchivedVersions(loop, target, archive).keep(before: upload.id, then: $0) }.check()
            try request.checkConnected()
        }
        switch await request.wait({ attempt.begin(then: $0) }) {
        case .begun: break
        case .missing: return nil
        case .isCompleting: throw S3Error(.operationAborted, "The upload is being completed of other parts.")
        case .unavailable(let failure): throw failure
        }
        do {
            // It may have waited long for its turn.
            try await request.gate.confirmUnchanged()
            try request.checkConnected()
        } catch {
            throw await withdraw(attempt, because: error)
        }
        return attempt
    }

    /// For an attempt that has certainly made no object. Its client may abort the upload as soon as it gets the error.
    private func withdraw(_ attempt: UploadCompletion.Attempt, because error: any Error) async -> any Error {
        await request.wait(until: attempt.withdraw)
        return error
    }

    /// Commits the manifest and ends the upload. Returns the object as lifecycle rules see it.
    private func store(
        _ rows: [TableRow], _ checksum: ObjectChecksum?, of upload: OpenUpload, by attempt: UploadCompletion.Attempt
    ) async throws -> LifecycleRules.Item {
        guard let (manifest, sum) = StaticManifest.encode(rows.map(manifestEntry)) else {
            throw await withdraw(attempt, because: S3Error(.entityTooLarge))
        }
        encryption = upload.head.bodyLock?.method
        let metadata = metadata(of: upload, size: sum.size, checksum)
        // This has an effect only if the client disconnects.
        defer { write.take()?.cancel() }
        let outcome: ObjectUpload.Outcome = try await request.waitWhileConnected { [self] then in
            write = attempt.make(metadata, length: manifest.count) { [self] outcome, version in
                request.versionID = version?.text
                guard request.isGone else { return then(outcome) }
                // The client has disconnected too late to cancel the write.
                request.spawn { _ = try? await self.conclude(outcome, checksum, of: upload, by: attempt) }
            }
            write?.write(ByteBuffer(bytes: manifest))
            write?.finish()
        }
        let time = try await conclude(outcome, checksum, of: upload, by: attempt)
        return LifecycleRules.Item(key: permit.key, size: sum.size, modified: time.seconds)
    }

    /// What has to follow the write of the manifest. Returns the time of its commit.
    private func conclude(
        _ outcome: ObjectUpload.Outcome, _ checksum: ObjectChecksum?, of upload: OpenUpload,
        by attempt: UploadCompletion.Attempt
    ) async throws -> Timestamp {
        switch outcome {
        case .stored(let time, _, _):
            do { try await cleanUp(upload, checksum) } catch { request.log(error) }
            return time
        case .conditionFailed, .refused: throw await withdraw(attempt, because: conditionError)
        case .unavailable(let failure): throw failure
        }
    }

    private func manifestEntry(_ row: TableRow) -> StaticManifest.Entry {
        let part = SegmentObject(
            container: target.container, object: row.name, etag: row.etag, size: row.bytes, range: 0..<row.bytes,
            isManifest: false)
        var entry = StaticManifest.Entry(Segment(.object(part)))
        entry.checksum = row.checksum?.stored ?? []
        return entry
    }

    private func metadata(of upload: OpenUpload, size: Int64, _ checksum: ObjectChecksum?) -> ObjectMetadata {
        var metadata = upload.head.metadata
        let ofUpload = [S3Item.checksum, S3Item.initiator] + UploadCompletion.items
        metadata.items.removeAll { ofUpload.contains($0.name) }
        var type = StoredType(upload.head.contentType)
        (type.whole, type.uploader) = (StoredType.Whole(size: size, etag: parts.etag, upload: upload.id), nil)
        metadata.contentType = type.bytes
        request.s3.unversionedImport?.description.describeUnversioned(&metadata)
        if let checksum { metadata.set(checksum) }
        metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))
        return metadata
    }

    /// Records the completion, then removes the upload and its unused parts.
    ///
    /// If the record can't be written, the upload stays. It can then be completed again, but not aborted.
    private func cleanUp(_ upload: OpenUpload, _ checksum: ObjectChecksum?) async throws(StorageFailure) {
        try await request.wait {
            CompletedUpload.write(
                loop, target, upload.id, etag: parts.etag, checksum, version: request.versionID, choice: parts.choice,
                then: $0)
        }.check()
        let name = UploadName.upload(permit.key, upload.id)
        if let failure = await request.wait({ UploadAbort.remove([name], beside: target, loop, then: $0) }) {
            request.log(failure)
        }
        // Duplicates of the requested parts stay, because a concurrent completion may have chosen those.
        try await request.wait { upload.parts.remove(except: parts.contains, then: $0) }.check()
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
