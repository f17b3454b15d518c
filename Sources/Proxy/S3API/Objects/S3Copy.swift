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
        options.wantsLink = isRestore
        options.keepsPointer = isRestore
        reply.keepAlive()

        let object = try await reply.find(source, options)
        let sourceAlgorithm = object.head.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }?.algorithm
        let metadata = attributes.metadata(copying: object.head)
        let checksum = algorithm ?? sourceAlgorithm ?? .crc64nvme
        let result: ObjectCopy.Result
        if isRestore {
            result = try await restore(object, metadata, checksum, permit, reply)
        } else {
            let copy = ObjectCopy.Request(
                metadata, encryption: reply.encryption, condition: .ofHeaders(permit), algorithm: checksum)
            result = try await reply.run(copy, from: open(object), to: permit)
            request.versionID = result.stored.version?.text
        }

        var response = reply.response(result)
        let stored = result.stored
        if let rules = permit.bucket.lifecycle,
            let tags = try? TagSet(query: attributes.storedTags(copying: object.head))
        {
            let item = LifecycleRules.Item(key: permit.key, size: stored.size, modified: stored.timestamp.seconds)
            rules.announce(item, tags: tags, in: &response.headers)
        }
        return response
    }

    private static func open(_ source: FoundObject, wantsManifest: Bool = false) async throws -> OpenObject {
        let object = try await source.open(wantsManifest: wantsManifest)
        try CopySource.checkConditions(of: object)
        return object
    }

    private static func wholeSource(of request: ProxyRequest) throws(S3Error) -> CopySource {
        let source = try CopySource(of: request)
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
        _ source: FoundObject, _ metadata: ObjectMetadata, _ algorithm: ChecksumAlgorithm, _ permit: ObjectPermit,
        _ reply: CopyReply
    ) async throws -> ObjectCopy.Result {
        let (request, lock, head) = (permit.request, permit.plan.lock, source.head)
        // An expiry deletes the object, so only a requester who may do that can restore one.
        let mayExpire = try await permit.allows(.createWithExpiry)
        let keepsManifest = S3StoredVersion.keepsManifest(of: head, lock: lock)
        // A pointer needs its own `SegmentCopies` if it or its source is locked.
        let hasLock = metadata.items.contains { $0.name == S3Item.retention || $0.name == S3Item.legalHold }
        let isLocked = lock != nil && (lock?.retention != nil || head.segmentCopies != nil || hasLock)
        let retention = isLocked && (keepsManifest || head.link?.hasFixedBytes == true) ? permit.segmentRetention : nil
        // Before the write, which replaces the current version and cannot be undone under a lock.
        try await retention?.reserveRoom(for: head.storedType)
        let object = try await open(source, wantsManifest: keepsManifest)

        var metadata = metadata
        let isPointer = S3StoredVersion.restore(
            head, keepsManifest: keepsManifest, in: &metadata, now: request.timestamps.trustedSeconds)
        if !mayExpire { metadata.deleteAt = nil }
        if let retention, head.segmentCopies != nil {
            // Replication may come before the copies, and has to know that it needs them.
            metadata.contentType = metadata.storedType.with(segmentCopies: retention.newID()).bytes
        }
        // A pointer's own checksum is not that of the bytes that readers get.
        let copy = ObjectCopy.Request(
            metadata, encryption: reply.encryption, condition: .ofHeaders(permit),
            algorithm: isPointer ? nil : algorithm, isRestore: true)
        let result = try await reply.run(copy, from: object, to: permit)
        request.versionID = result.stored.version?.text
        guard let retention, let version = result.stored.version else { return result }
        do throws(OperationError) {
            if case .complete = try await retention.run(version, source: source.retentionSource) { return result }
        } catch {
            request.log(error.asFailure)
            throw error.asOutage
        }
        throw OperationError(.unavailable, "The version is locked, but its segments could not be copied.")
    }

    // MARK: Parts

    static func copyPart(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let number = try request.s3.partNumber
        let range = try sourceRange(in: request.head)
        let requested = try Encryption.requested(by: request.head, permit)
        let upload = try await OpenUpload.require(permit)
        let reply = CopyReply(request, encryption: try upload.partEncryption(requested: requested), isPart: true)
        let name = try upload.newPartName(number)
        let source = try CopySource(of: request)
        guard !S3StoredVersion.isWanted(by: request) else { throw misplacedRestore }
        // A part has no ACL, lock or tags, but invalid ones are refused.
        _ = try (S3NewObject.accessItems(request, permit), CopyAttributes.newTags(in: request.head))
        var options = ReadOptions.forCopy
        options.customerKey = try CopySource.customerKey(in: request.head)
        reply.keepAlive()

        let object = try await open(reply.find(source, options))
        if let range, object.view.size.map({ range.upperBound < $0 }) != true { throw S3Error(.invalidRange) }
        let copy = ObjectCopy.Request(
            S3Parts.metadata, range: range.map { Range($0) }, part: name, encryption: reply.encryption,
            algorithm: upload.head.checksumKind?.algorithm)
        return reply.response(try await reply.run(copy, from: object, to: permit))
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
    let encryption: Encryption?
    private let isPart: Bool
    private var copy: ObjectCopy?
    private var sourceVersion: [UInt8]?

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

    func find(_ source: CopySource, _ options: ReadOptions) async throws -> FoundObject {
        let object = try await source.find(request, options)
        // A version is stored under a name that has its ID, whether or not the request named it.
        sourceVersion = VersionName.decode(object.head.object)?.id.s3Text
        if case .source(let named)? = source.version { sourceVersion = named.text }
        return object
    }

    func run(_ wanted: ObjectCopy.Request, from source: OpenObject, to permit: ObjectPermit) async throws
        -> ObjectCopy.Result
    {
        let copy = ObjectCopy(wanted, from: source, to: permit)
        self.copy = copy
        return try await copy.run()
    }

    func response(_ result: ObjectCopy.Result) -> ProxyResponse {
        let stored = result.stored
        var xml = XMLWriter(isPart ? "CopyPartResult" : "CopyObjectResult")
        xml.add("LastModified", request.date(of: stored.timestamp).s3)
        xml.add("ETag", Preconditions.quoted(ByteText.hex(stored.etag)))
        if let checksum = result.checksum {
            xml.add(checksum)
            if !isPart { xml.add("ChecksumType", "FULL_OBJECT") }
        }
        var response = request.response(xml: xml.finish())
        addHeaders(to: &response.headers)
        return response
    }

    private func addHeaders(to headers: inout ResponseHeaders) {
        headers.add(encryption ?? (isPart ? nil : copy?.encryption), nil)
        if let sourceVersion { headers.append("x-amz-copy-source-version-id", bytes: sourceVersion) }
    }
}
