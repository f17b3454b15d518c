import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// PutObject.
class S3ObjectPut: ObjectPut {
    private var payload: S3Payload?
    /// Its checksum as it is kept and told, once it is whole.
    private var shown: ObjectChecksum?
    /// How the body is encrypted.
    var encryption: Encryption?
    /// The object is not there, and has to be.
    private var isMissing = false

    /// Largest object that is sent in one piece, in bytes.
    static let largest: UInt64 = 5 << 30

    override func run() {
        guard var target = target() else { return }
        do throws(S3Error) {
            let length = try preparedPayload().length
            let metadata = try metadata(of: target)
            if s3.headerGroups.hasEncryption, let given = try givenEncryption(head) {
                target.encryption = given
            }
            encryption = target.encryption
            let conditions = Preconditions(head)
            guard conditions.hasTags else { return begin(target, length, metadata, condition: nil) }
            probe(target, length, metadata) { [self] in allows($0, conditions) }
        } catch {
            fail(error)
        }
    }

    /// Where the client names none, as with Amazon.
    var defaultAlgorithm: ChecksumAlgorithm? { call.replica?.description.ciphertext == nil ? .crc64nvme : nil }

    /// Pieces of the body may come before it is known whether there is a bucket for them.
    func preparedPayload() throws(S3Error) -> S3Payload {
        if let payload { return payload }
        guard head.isChunked || head.contentLength != nil else { throw S3Error(.missingContentLength) }
        let payload = try S3Payload(self, defaultAlgorithm: defaultAlgorithm)
        if case .known(let bytes) = payload.length, bytes > Self.largest {
            throw S3Error(
                .entityTooLarge,
                details: [
                    S3Error.Detail("ProposedSize", "\(bytes)".utf8),
                    S3Error.Detail("MaxSizeAllowed", "\(Self.largest)".utf8),
                ])
        }
        // Alone, a body is hashed sooner by two threads.
        if case .known(let bytes) = payload.length, bytes > loop.limits.inlineBody, loop.digestLanes.takesSHA256,
            loop.digestLanes.openBodies > 1, payload.deferHash()
        {
            digest = BodyDigest(withSHA256: true)
        }
        self.payload = payload
        return payload
    }

    private func allows(_ reply: ObjectReply?, _ conditions: Preconditions) -> Bool {
        let etag = reply.flatMap { live($0) }?.visibleETag
        isMissing = etag == nil
        return conditions.allowsWrite(over: etag)
    }

    override func contradicted() {
        fail(isMissing ? S3Error(.noSuchKey) : S3Error(.preconditionFailed))
    }

    // MARK: The body

    override func body(_ chunk: ByteBuffer) {
        guard !isAnswered else { return }
        do throws(S3Error) {
            if payload == nil { _ = try preparedPayload() }
            try payload?.take(chunk) { super.body($0) }
        } catch {
            giveUp { fail(error) }
        }
    }

    override func bodyEnded() {
        guard !isAnswered else { return }
        do throws(S3Error) {
            if payload == nil { _ = try preparedPayload() }
            try payload?.finish()
            shown = checksum.map(ObjectChecksum.init)
            super.bodyEnded()
        } catch {
            giveUp { fail(error) }
        }
    }

    override func accepts(_ etag: [UInt8]) -> Bool {
        do throws(S3Error) {
            if let digest { try payload?.check(sha256: digest.sha256 ?? []) }
            try payload?.description.check(md5: etag)
            return true
        } catch {
            refusal = error
            return false
        }
    }

    private var refusal: S3Error?

    override func refused() { fail(refusal ?? S3Error(.badDigest)) }

    override func amended(_ metadata: ObjectMetadata) -> ObjectMetadata {
        guard let shown else { return metadata }
        var metadata = metadata
        metadata.set(shown)
        return metadata
    }

    var checksum: Checksum? { payload?.checksum }

    override func stored(_ timestamp: Timestamp, _ etag: [UInt8], _ size: Int64) {
        objectSize = UInt64(clamping: size)
        var headers = headers()
        headers.append("ETag", bytes: Preconditions.quoted(ByteText.hex(etag)))
        if let encryption { headers.add(encryption, askedBy: head) }
        shown?.add(to: &headers)
        if let rules = facts?.lifecycle, let key = s3.address.key,
            let tags = try? TagSet(query: head.value(of: "x-amz-tagging") ?? [])
        {
            rules.announce(.init(key: key, size: size, modified: timestamp.seconds), tags: tags, in: &headers)
        }
        respond(.ok, headers)
    }
}

extension ObjectRequest {
    /// The metadata of a new object, with whom it is open to.
    func metadata(of target: ObjectTarget) throws(S3Error) -> ObjectMetadata {
        var metadata = try givenMetadata(head)
        let owner = newOwner(inBucketOf: target.account)
        if owner != target.account { metadata.items.set(MetadataItem(name: S3Item.owner, value: owner)) }
        if let list = try givenGrants(owner: owner, bucketOwner: target.account) {
            metadata.items.set(MetadataItem(name: S3Item.accessControlList, value: list.stored))
        }
        if s3.headerGroups.hasLock {
            for item in try locks(head) { metadata.items.set(item) }
        }
        return metadata
    }
}

/// A request whose body is a document, or one that has none.
class S3DocumentRequest: WholeBodyRequest {
    override var longestBody: Int { 1 << 20 }
    override var tooLong: OperationError {
        OperationError(.tooLarge, "The request body is longer than \(longestBody) bytes.")
    }

    /// Whether the body has to be protected by a checksum, as with everything that replaces or deletes much.
    var needsChecksum: Bool { false }

    /// Whether checksums in the headers are those of the document.
    var describesBody: Bool { true }

    override func run() { readBody() }

    final override func received(_ body: ByteBuffer) {
        do throws(S3Error) {
            let payload = try S3Payload(self, describesBody: describesBody)
            var document: [UInt8] = []
            try payload.take(body) { document += $0.readableBytesView }
            try payload.finish()
            try payload.description.check(md5: BodyDigest.md5(document), isPost: head.method == .post)
            guard !needsChecksum || payload.hasChecksum else {
                throw S3Error(
                    .invalidRequest, "Missing required header for this request: Content-MD5 OR x-amz-checksum-*")
            }
            try received(text: document)
        } catch {
            fail(error)
        }
    }

    func received(text: [UInt8]) throws(S3Error) {
        guard !text.isEmpty else { return try received(nil) }
        let document = try XMLElement.parse(text)
        let subresource = S3Operation.part(s3.parameters).map { "\($0)" } ?? ""
        try received(try XMLSchema.request(for: subresource)?.validate(document) ?? document)
    }

    func received(_ document: XMLElement?) throws(S3Error) {}
}
