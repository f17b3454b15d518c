import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// PutObject.
enum S3ObjectWrite {
    /// The largest object that is sent in one request, in bytes.
    static let largest: UInt64 = 5 << 30

    static func put(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        // As at Amazon, an object has a checksum even if the client names none.
        let isCiphertext = permit.plan.replica?.description.ciphertext != nil
        let body = try S3ObjectBody(request, defaultAlgorithm: isCiphertext ? nil : .crc64nvme)
        var metadata = try S3NewObject.metadata(request, permit)
        request.s3.unversionedImport?.description.describeUnversioned(&metadata)
        let requested = request.s3.headerGroups.hasEncryption ? try Encryption.requested(by: request.head, permit) : nil
        let condition = WriteCondition.ofHeaders(permit)
        try await condition?.probe()

        let writer = try await ObjectWriter(
            permit, plan: requested.map { permit.plan.encrypting(with: $0) }, metadata,
            length: body.payload.length.bytes,
            condition: condition, filter: body, digest: body.makeDigest(permit, encryption: requested))
        let stored = try await writer.receiveBody()

        request.versionID = stored.version?.text
        var headers = body.headers(for: stored, encryption: requested ?? permit.plan.encryption, request)
        if let rules = permit.bucket.lifecycle,
            let tags = try? TagSet(query: request.head.value(of: "x-amz-tagging") ?? [])
        {
            rules.announce(
                .init(key: permit.key, size: stored.size, modified: stored.timestamp.seconds), tags: tags, in: &headers)
        }
        return ProxyResponse(.ok, headers)
    }
}

/// The body of PutObject or UploadPart: verifies its signatures and checksums, and stores the checksum with it.
final class S3ObjectBody: BodyFilter {
    let payload: S3Payload
    /// Set if the SHA-256 of the body is computed together with its ETag.
    private var digest: BodyDigest?
    private let isPart: Bool
    private var checksum: ObjectChecksum?

    init(_ request: ProxyRequest, defaultAlgorithm: ChecksumAlgorithm?, isPart: Bool = false) throws(S3Error) {
        guard request.head.isChunked || request.head.contentLength != nil else { throw S3Error(.missingContentLength) }
        self.isPart = isPart
        payload = try S3Payload(request, defaultAlgorithm: defaultAlgorithm)
        let length = UInt64(clamping: payload.length.bytes ?? 0)
        guard length <= S3ObjectWrite.largest else {
            throw S3Error(
                .entityTooLarge,
                details: [
                    S3Error.Detail("ProposedSize", "\(length)".utf8),
                    S3Error.Detail("MaxSizeAllowed", "\(S3ObjectWrite.largest)".utf8),
                ])
        }
    }

    /// Returns what makes the ETag, or `nil` for the usual MD5. Call it once, before the first bytes.
    func makeDigest(_ permit: ObjectPermit, encryption: Encryption?) -> (any RunningMD5)? {
        // As at Amazon, the ETag of an SSE-C body is not its MD5, so only `Content-MD5` needs that.
        if case .customer? = encryption, payload.description.md5 == nil, let etag = permit.makeOpaqueETag() {
            return etag
        }
        let request = permit.request
        guard payload.length.bytes ?? 0 > request.limits.inlineBody, request.hashesInLanes, payload.deferHash() else {
            return nil
        }
        digest = BodyDigest(withSHA256: true)
        return digest
    }

    func take(_ chunk: ByteBuffer, _ bytes: (ByteBuffer) -> Void) throws { try payload.take(chunk, bytes) }

    func finish() throws {
        try payload.finish()
        checksum = payload.checksum.map(ObjectChecksum.init)
    }

    func check(md5: [UInt8]) throws {
        if let digest { try payload.check(sha256: digest.sha256 ?? []) }
        try payload.description.check(md5: md5)
    }

    func amend(_ metadata: ObjectMetadata) -> ObjectMetadata {
        var metadata = metadata
        if let checksum { metadata.set(checksum, isPart: isPart) }
        return metadata
    }

    /// The headers of the response.
    func headers(for stored: StoredObject, encryption: Encryption?, _ request: ProxyRequest) -> ResponseHeaders {
        request.objectSize = UInt64(clamping: stored.size)
        var headers = request.headers()
        headers.append("ETag", bytes: Preconditions.quoted(ByteText.hex(stored.etag)))
        if let encryption { headers.add(encryption, askedBy: request.head) }
        checksum?.add(to: &headers)
        return headers
    }
}
