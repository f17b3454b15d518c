import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// CopyObject and UploadPartCopy. The route's permit is for the destination.
enum S3Copy {
    private static let misplacedRestore = S3Error(
        .invalidRequest, "x-ringfort-stored only copies a version to its own key.")

    static func copyObject(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let reply = CopyReply(request, encryption: try Encryption.requested(by: request.head, permit), isPart: false)
        let algorithm = try ChecksumKind(request.head)?.algorithm
        let source = try wholeSource(of: request)
        let attributes = try CopyAttributes(request, permit, source)
        var options = ReadOptions.forCopy
        options.customerKey = try CopySource.customerKey(in: request.head)
        let isRestore = S3StoredVersion.isWanted(by: request)
        (options.wantsLink, options.keepsPointer, permit.target.isRestore) = (isRestore, isRestore, isRestore)
        reply.keepAlive()

        let object = try await source.open(request, options)
        let copy = reply.makeCopy(of: object, to: permit)
        copy.condition = WriteCondition.ofHeaders(permit)
        copy.algorithm =
            algorithm ?? object.head.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }?.algorithm
            ?? .crc64nvme
        let metadata = attributes.metadata(copying: object.head)
        let stored: StoredObject
        if isRestore {
            stored = try await restore(object, metadata, by: copy, permit)
        } else {
            try await CopySource.prepare(object)
            stored = try await copy.run(metadata)
            request.versionID = stored.version?.text
        }

        var response = reply.response(stored)
        if let rules = permit.bucket.lifecycle,
            let tags = try? TagSet(query: attributes.storedTags(copying: object.head))
        {
            let item = LifecycleRules.Item(key: permit.key, size: stored.size, modified: stored.timestamp.seconds)
            rules.announce(item, tags: tags, in: &response.headers)
        }
        return response
    }

    private static func wholeSource(of request: ProxyRequest) throws(S3Error) -> CopySource {
        let source = try CopySource(request.head, constraints: request.constraints)
        if let range = request.head.value(of: "range") {
            throw S3Error(
                .invalidArgument, "RANGE is not supported in Copy!",
                details: [S3Error.Detail("ArgumentName", "Range".utf8), S3Error.Detail("ArgumentValue", range)])
        }
        guard !S3StoredVersion.isWanted(by: request) || source.version != nil && source.isTarget(of: request) else {
            throw misplacedRestore
        }
        return source
    }

    // MARK: Stored versions

    /// Copies a version with its expiry, and a manifest or a symlink as such; see `S3StoredVersion`.
    private static func restore(
        _ object: OpenObject, _ metadata: ObjectMetadata, by copy: ObjectCopy, _ permit: ObjectPermit
    ) async throws -> StoredObject {
        let (request, loop, key, head) = (permit.request, permit.loop, permit.target, object.head)
        // An expiry deletes the object, so only a requester who may do that can restore one.
        let mayExpire = try await permit.allows(.createWithExpiry)
        let keepsManifest = S3StoredVersion.keepsManifest(of: head, lock: key.lock)
        object.options.wantsManifest = keepsManifest
        // A pointer needs its own `SegmentCopies` if it or its source is locked.
        let hasLock = metadata.items.contains { $0.name == S3Item.retention || $0.name == S3Item.legalHold }
        let isLocked = key.lock != nil && (key.lock?.retention != nil || head.segmentCopies != nil || hasLock)
        let retainsSegments = isLocked && (keepsManifest || head.link?.hasFixedBytes == true)
        if retainsSegments {
            // Before the write, which replaces the current version and cannot be undone under a lock.
            let type = StoredType(head.contentType)
            try await request.wait { SegmentRetention.reserveRoom(for: type, in: key, loop, then: $0) }.check()
        }
        try await CopySource.prepare(object)

        var metadata = metadata
        if S3StoredVersion.restore(
            head, keepsManifest: keepsManifest, in: &metadata, now: request.timestamps.trustedSeconds)
        {
            // A pointer's own checksum is not that of the bytes that readers get.
            copy.algorithm = nil
        }
        if !mayExpire { metadata.deleteAt = nil }
        if retainsSegments, head.segmentCopies != nil {
            // Replication may come before the copies, and has to know that it needs them.
            var type = StoredType(metadata.contentType)
            type.segmentCopies = SegmentRetention.newID(for: key, loop)
            metadata.contentType = type.bytes
        }
        let stored = try await copy.run(metadata)
        request.versionID = stored.version?.text
        if retainsSegments, let version = stored.version { try await retainSegments(of: object, for: version, permit) }
        return stored
    }

    private static func retainSegments(of object: OpenObject, for version: VersionID, _ permit: ObjectPermit)
        async throws
    {
        let source = SegmentRetention.Source(place: object.read.target, copies: object.head.segmentCopies)
        let result = await permit.request.wait {
            SegmentRetention.run(permit.loop, permit.target, version, source: source, then: $0)
        }
        if case .failure(let failure) = result { permit.request.log(failure) }
        guard case .success(.complete) = result else { throw OperationError(.unavailable) }
    }

    // MARK: Parts

    static func copyPart(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let number = try request.s3.partNumber
        let range = try sourceRange(in: request.head)
        let requested = try Encryption.requested(by: request.head, permit)
        let upload = try await OpenUpload.require(permit)
        let reply = CopyReply(request, encryption: try upload.partEncryption(requested: requested), isPart: true)
        let name = try upload.newPartName(number)
        let source = try CopySource(request.head, constraints: request.constraints)
        guard !S3StoredVersion.isWanted(by: request) else { throw misplacedRestore }
        // A part has no ACL, lock or tags, but invalid ones are refused.
        _ = try (S3NewObject.accessItems(request, permit), CopyAttributes.newTags(in: request.head))
        var options = ReadOptions.forCopy
        options.customerKey = try CopySource.customerKey(in: request.head)
        reply.keepAlive()

        let object = try await source.open(request, options)
        let copy = reply.makeCopy(of: object, to: permit)
        (copy.part, copy.algorithm) = (name, upload.head.checksumKind?.algorithm)
        try await CopySource.prepare(object)
        if let range {
            guard let size = object.view.size, range.upperBound < size else { throw S3Error(.invalidRange) }
            copy.range = Range(range)
        }
        return reply.response(try await copy.run(S3Parts.metadata))
    }

    /// Unlike in a `Range` header, both ends are required.
    private static func sourceRange(in head: RequestHead) throws(S3Error) -> ClosedRange<UInt64>? {
        guard let text = head.value(of: "x-amz-copy-source-range") else { return nil }
        let ends = text.dropFirst(6).split(separator: UInt8(ascii: "-"), omittingEmptySubsequences: false)
        guard text.hasPrefixIgnoringCase("bytes="), ends.count == 2, let first = ends[0].decimal,
            let last = ends[1].decimal, first <= last
        else {
            throw S3Error(
                .invalidArgument, "The x-amz-copy-source-range value must be of the form bytes=first-last",
                details: [S3Error.Detail("ArgumentName", "x-amz-copy-source-range".utf8)])
        }
        return first...last
    }
}

/// The response to a copy. If the copy is slow, the headers that are known by then go out early.
private final class CopyReply {
    private let request: ProxyRequest
    private let encryption: Encryption?
    private let isPart: Bool
    private var copy: ObjectCopy?
    private var sourceVersion: VersionID?

    /// - Parameter encryption: that of the request, or of the multipart upload.
    init(_ request: ProxyRequest, encryption: Encryption?, isPart: Bool) {
        self.request = request
        self.encryption = encryption
        self.isPart = isPart
    }

    func keepAlive() {
        S3KeepAlive.start(
            request, pendingVersion: isPart ? nil : { self.copy?.announceVersion() }, addHeaders: addHeaders)
    }

    func makeCopy(of source: OpenObject, to permit: ObjectPermit) -> ObjectCopy {
        let copy = ObjectCopy(source, to: permit)
        copy.requestedEncryption = encryption
        self.copy = copy
        // A version is stored under a name that has its ID, whether or not the request named it.
        sourceVersion = VersionName.decode(source.head.object)?.id
        return copy
    }

    func response(_ stored: StoredObject) -> ProxyResponse {
        var xml = XMLWriter(isPart ? "CopyPartResult" : "CopyObjectResult")
        xml.add("LastModified", request.date(of: stored.timestamp).s3)
        xml.add("ETag", Preconditions.quoted(ByteText.hex(stored.etag)))
        if let checksum = copy?.checksum {
            xml.add(checksum)
            if !isPart { xml.add("ChecksumType", "FULL_OBJECT") }
        }
        var response = request.response(xml: xml.finish())
        addHeaders(to: &response.headers)
        return response
    }

    private func addHeaders(to headers: inout ResponseHeaders) {
        headers.add(encryption ?? (isPart ? nil : copy?.encryption), nil)
        if let sourceVersion { headers.append("x-amz-copy-source-version-id", bytes: sourceVersion.s3Text) }
    }
}
