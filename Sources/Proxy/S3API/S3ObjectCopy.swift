import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// CopyObject: the bytes go from replicas to replicas, never to the client.
class S3ObjectCopy: ObjectCopy {
    private var given: ObjectMetadata?
    private var owner: [UInt8] = []
    private var grants: AccessControlList?
    /// `nil`: those of the source.
    private var newTags: TagSet?
    private var locks: [MetadataItem] = []
    private var sourceKey: CustomerKey?
    /// Of the checksum that is asked for.
    final var algorithm: ChecksumAlgorithm?
    private var running: RunningChecksum?
    /// Bytes of the copy, and its tags as they are stored.
    private var size: Int64 = 0
    private var storedTags: [UInt8] = []
    /// Of the copy; not to be asked for before its end.
    private(set) final lazy var checksum: ObjectChecksum? = algorithm.flatMap { algorithm in
        (running?.finish()).map { ObjectChecksum(Checksum(algorithm, $0)) }
    }
    /// The object that is replaced is not there, and has to be.
    private var isMissing = false
    /// An expiry deletes the object, so only a caller who may do that can restore one.
    private var mayExpire = false
    /// Set while a manifest or a symlink is restored. If it or its source is locked, it needs its own `SegmentCopies`.
    private var restoredPointer: (key: ObjectTarget, source: SegmentRetention.Source)?

    override func run() {
        do throws(S3Error) {
            requestedEncryption = try givenEncryption(head)
            algorithm = try ChecksumKind(head)?.algorithm
            start()
        } catch {
            fail(error)
        }
    }

    override var customerKey: CustomerKey? { sourceKey }

    override func place(_ target: ObjectTarget) -> ObjectTarget {
        var place = target
        place.isRestore = S3StoredVersion.isWanted(by: self)
        return place
    }

    final func start() {
        do throws(S3Error) {
            let source = try CopySource(head, constraints: gateway.constraints)
            if !isPart, let range = head.value(of: "range") {
                throw S3Error(
                    .invalidArgument, "RANGE is not supported in Copy!",
                    details: [S3Error.Detail("ArgumentName", "Range".utf8), S3Error.Detail("ArgumentValue", range)])
            }
            if s3.parameters.contains(S3StoredVersion.parameter) {
                guard !isPart, source.version != nil, source.bucket == s3.address.bucket, source.key == s3.address.key
                else { throw S3Error(.invalidRequest, "x-ringfort-stored only copies a version to its own key.") }
            }
            given = try metadata(source, s3.address)
            owner = newOwner(inBucketOf: destinationName.account)
            grants = try givenGrants(owner: owner, bucketOwner: destinationName.account)
            newTags = try tags()
            locks = try locks(head)
            sourceKey = try CustomerKey(
                algorithm: head.value(of: "x-amz-copy-source-server-side-encryption-customer-algorithm"),
                key: head.value(of: "x-amz-copy-source-server-side-encryption-customer-key"),
                digest: head.value(of: "x-amz-copy-source-server-side-encryption-customer-key-MD5"))
            s3.keepAlive = S3KeepAlive(self) { [weak self] in
                guard let self else { return nil }
                var early = earlyHeaders(pending: upload?.version)
                addCopyHeaders(to: &early.headers)
                return (early.headers, early.isComplete || isPart)
            }
            begin(source)
        } catch {
            fail(error)
        }
    }

    /// `nil`: that of the source.
    func metadata(_ source: CopySource, _ destination: S3Address) throws(S3Error) -> ObjectMetadata? {
        let metadata = try givenMetadata(head)
        let directive = head.value(of: "x-amz-metadata-directive") ?? []
        if directive.equals("REPLACE") { return metadata }
        guard directive.isEmpty || directive.equals("COPY") else {
            throw S3Error(
                .invalidArgument, "Unknown metadata directive.",
                details: [S3Error.Detail("ArgumentName", "x-amz-metadata-directive".utf8)])
        }
        let changes: [StaticString] = [
            "x-amz-server-side-encryption", "x-amz-storage-class", "x-amz-website-redirect-location",
            "x-amz-checksum-algorithm",
        ]
        guard !changes.contains(where: { head.contains(prefix: $0) }) else { return nil }
        let isItself = source.bucket == destination.bucket && source.key == destination.key && source.version == nil
        guard !isItself else {
            throw S3Error(
                .invalidRequest,
                "This copy request is illegal because it is trying to copy an object to itself without changing the "
                    + "object's metadata, storage class, website redirect location or encryption attributes.")
        }
        return nil
    }

    private func tags() throws(S3Error) -> TagSet? {
        let directive = head.value(of: "x-amz-tagging-directive") ?? []
        guard directive.equals("REPLACE") else {
            guard directive.isEmpty || directive.equals("COPY") else {
                throw S3Error(
                    .invalidArgument, "Unknown tagging directive.",
                    details: [S3Error.Detail("ArgumentName", "x-amz-tagging-directive".utf8)])
            }
            return nil
        }
        return try TagSet(query: head.value(of: "x-amz-tagging") ?? [])
    }

    private func begin(_ source: CopySource) {
        findBucket(source.bucket) { [self] result in
            guard !isGone else { return }
            switch result {
            case .failure(let error): fail(error)
            case .success(nil):
                fail(S3Error(.noSuchBucket, details: [S3Error.Detail("BucketName", source.bucket)]))
            case .success(let facts?):
                let expected = head.value(of: "x-amz-source-expected-bucket-owner")
                guard expected == nil || expected == facts.head.account else { return fail(S3Error(.accessDenied)) }
                let name = ObjectName(
                    account: facts.head.account, container: facts.head.container, object: source.key)
                resolve(source.version, of: source.key, in: facts) { [self] version in
                    s3.sourceVersion = version
                    askToExpire(source.key, in: facts) { [self] in if !isGone { open(name, to: destinationName) } }
                }
            }
        }
    }

    private func askToExpire(_ key: [UInt8], in facts: ContainerFacts, then: @escaping () -> Void) {
        guard S3StoredVersion.isWanted(by: self) else { return then() }
        consultPolicy("s3:DeleteObject", facts, key: key) { [self] verdict in
            mayExpire = verdict == .allowed || verdict == .silent && (owns(facts.head.account) || !s3.isLetIn)
            then()
        }
    }

    override func reachSource(_ source: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        reachReadable(source, then: then)
    }

    var destinationName: ObjectName {
        guard case .object(let account, let container, let object) = endpoint else {
            return ObjectName(account: [], container: [], object: [])
        }
        return ObjectName(account: account, container: container, object: object)
    }

    override func copy(_ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, to target: ObjectTarget) {
        s3.copiesManifest = S3StoredVersion.keepsManifest(of: object, lock: target.lock, loop)
        let copies = object.segmentCopies
        guard s3.copiesManifest || object.link?.hasFixedBytes == true, let lock = target.lock,
            S3StoredVersion.isWanted(by: self), lock.retention != nil || copies != nil || !locks.isEmpty
        else { return super.copy(object, reply, read, to: target) }
        restoredPointer = (target, .init(place: read.target, copies: copies))
        // Before the write, which replaces the current version and cannot be undone under a lock.
        SegmentRetention.reserveRoom(for: StoredType(object.contentType), in: target, loop) { [self] failure in
            guard self.read != nil else { return }
            if let failure { stop(error(for: failure)) } else { copyAdmitted(object, reply, read, to: target) }
        }
    }

    private func copyAdmitted(_ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead, to target: ObjectTarget) {
        super.copy(object, reply, read, to: target)
    }

    override func metadata(of object: ObjectHead, keepsManifest: Bool) throws(OperationError) -> ObjectMetadata {
        let kept = object.headers.filter { MetadataItem(name: $0.name, value: $0.value).s3 != nil }
        var metadata =
            given
            ?? ObjectMetadata(
                contentType: Array(StoredType(object.contentType).visible),
                items: kept.map { MetadataItem(name: $0.name, value: $0.value) })
        // These have to be said again for each copy.
        let said = try? givenMetadata(head)
        let redirect = said?.items.first { $0.name == S3Item.redirect }
        metadata.policy = said?.policy
        if given == nil, let said { metadata.label(StoredType(said.contentType).storageClass) }
        metadata.items.removeAll { S3Item.isOne($0.name) }
        if let redirect { metadata.items.append(redirect) }
        storedTags = newTags?.query ?? object.item(S3Item.tags) ?? []
        if !storedTags.isEmpty { metadata.items.append(MetadataItem(name: S3Item.tags, value: storedTags)) }
        if owner != destinationName.account { metadata.items.append(MetadataItem(name: S3Item.owner, value: owner)) }
        if let grants { metadata.items.append(MetadataItem(name: S3Item.accessControlList, value: grants.stored)) }
        metadata.items += locks
        let now = loop.timestamps.trustedSeconds
        let isPointer =
            S3StoredVersion.isWanted(by: self)
            && S3StoredVersion.restore(object, keepsManifest: keepsManifest, in: &metadata, now: now)
        if let (key, source) = restoredPointer, source.copies != nil {
            // Replication may come before the copies, and has to know that it needs them.
            var type = StoredType(metadata.contentType)
            type.segmentCopies = SegmentRetention.newID(for: key, loop)
            metadata.contentType = type.bytes
        }
        if S3StoredVersion.isWanted(by: self), !mayExpire { metadata.deleteAt = nil }
        // A pointer's own checksum is not that of the bytes that readers get.
        algorithm = isPointer ? nil : checksumAlgorithm(for: object)
        running = algorithm.map { RunningChecksum($0) }
        size = 0
        return metadata
    }

    /// Which checksum the copy gets.
    func checksumAlgorithm(for source: ObjectHead) -> ChecksumAlgorithm? {
        algorithm ?? source.item(S3Item.checksum).flatMap { ObjectChecksum(stored: $0) }?.algorithm ?? .crc64nvme
    }

    override func note(_ bytes: ByteBuffer) {
        size += Int64(bytes.readableBytes)
        bytes.withUnsafeReadableBytes { running?.update($0) }
    }

    override func adopt(_ object: ObjectHead) -> Bool {
        if let algorithm {
            let stored = object.object.starts(with: UploadName.parts) ? object.contentType : object.item(S3Item.checksum)
            guard let known = stored.flatMap({ ObjectChecksum(stored: $0) }), known.algorithm == algorithm, known.isFullObject
            else { return false }
            checksum = known
        }
        size = object.size
        return true
    }

    override func amended(_ metadata: ObjectMetadata) -> ObjectMetadata {
        var metadata = metadata
        if let checksum { metadata.set(checksum) }
        return metadata
    }

    override func contradicted() { fail(isMissing ? S3Error(.noSuchKey) : S3Error(.preconditionFailed)) }

    override var condition: ObjectUpload.Condition? {
        let conditions = Preconditions(head)
        guard conditions.hasTags else { return nil }
        return { [self] reply in
            let etag = reply.flatMap { live($0) }?.visibleETag
            isMissing = etag == nil
            return conditions.allowsWrite(over: etag)
        }
    }

    /// By the headers that speak of the source; those of the usual names are about the destination.
    override func allows(_ etag: [UInt8], _ timestamp: Timestamp) -> Bool {
        let prefix: StaticString = "x-amz-copy-source-"
        var conditions: [MetadataItem] = []
        head.forEachField { name, value in
            guard name.hasPrefixIgnoringCase(prefix) else { return }
            conditions.append(MetadataItem(name: Array(name.dropFirst(prefix.utf8CodeUnitCount)), value: Array(value)))
        }
        return Preconditions(conditions).evaluateInOrder(etag: etag, timestamp: timestamp.ticks) == .proceed
    }

    /// Whether the copy is a part of an upload, and no object.
    var isPart: Bool { false }

    override func created(_ timestamp: Timestamp, _ etag: [UInt8]) {
        if let (key, source) = restoredPointer.take(), let version = versionID.flatMap({ VersionID(parsing: $0) }) {
            return SegmentRetention.run(loop, key, version, source: source) { [self] result in
                if case .failure(let failure) = result { log(failure) }
                guard !isGone else { return }
                if case .success(.complete) = result { created(timestamp, etag) } else { fail(OperationError(.unavailable)) }
            }
        }
        var xml = XMLWriter(isPart ? "CopyPartResult" : "CopyObjectResult")
        xml.add("LastModified", SwiftTimestamp.s3(timestamp.ticks))
        xml.add("ETag", Preconditions.quoted(etag))
        if let checksum {
            xml.add(checksum)
            if !isPart { xml.add("ChecksumType", "FULL_OBJECT") }
        }
        var headers = headers()
        headers.append("Content-Type", "application/xml")
        addCopyHeaders(to: &headers)
        if !isPart, let rules = facts?.lifecycle, let tags = try? TagSet(query: storedTags) {
            let item = LifecycleRules.Item(key: destinationName.object, size: size, modified: timestamp.seconds)
            rules.announce(item, tags: tags, in: &headers)
        }
        respond(.ok, headers, body: xml.finish())
    }

    private func addCopyHeaders(to headers: inout ResponseHeaders) {
        headers.add(requestedEncryption ?? (isPart ? nil : encryption), nil)
        // A version is stored under a name that has its ID, whether or not the request named it.
        if let id = source.flatMap({ VersionName.decode($0.object.object)?.id }) {
            headers.append("x-amz-copy-source-version-id", bytes: id.s3Text)
        }
    }
}

/// Where a copy comes from: `x-amz-copy-source: bucket/key?versionId=…`, percent-encoded.
struct CopySource {
    var bucket: [UInt8]
    var key: [UInt8]
    var version: VersionChoice?

    init(_ head: RequestHead, constraints: Constraints) throws(S3Error) {
        let text = head.value(of: "x-amz-copy-source") ?? []
        let invalid = S3Error(
            .invalidArgument, "Copy Source must mention the source bucket and key: sourcebucket/sourcekey",
            details: [S3Error.Detail("ArgumentName", "x-amz-copy-source".utf8), S3Error.Detail("ArgumentValue", text)])
        var path = text[...]
        let query = Array("?versionId=".utf8)
        if let mark = text.firstIndex(of: UInt8(ascii: "?")) {
            guard text[mark...].starts(with: query) else {
                throw S3Error(.invalidArgument, "Unsupported copy source parameter.", details: invalid.details)
            }
            path = text[..<mark]
            let id = text[(mark + query.count)...]
            if id.equals("null") {
                version = .unversioned
            } else {
                guard let id = VersionID(parsing: id) else { throw invalid }
                version = .version(id)
            }
        }
        let slash = UInt8(ascii: "/")
        let decoded = Self.decoded(path)
        let names = (decoded.first == slash ? decoded.dropFirst() : decoded[...]).split(
            separator: slash, maxSplits: 1, omittingEmptySubsequences: false)
        guard names.count == 2, !names[0].isEmpty, !names[1].isEmpty, decoded.isUTF8, !decoded.contains(0) else {
            throw invalid
        }
        guard names[1].count <= constraints.maxObjectNameLength else { throw S3Error(.keyTooLongError) }
        bucket = Array(names[0])
        key = Array(names[1])
    }

    /// As at Amazon, and unlike in the path of a URL, a bare `+` is a space here.
    static func decoded(_ text: some Collection<UInt8>) -> [UInt8] {
        var decoded: [UInt8] = []
        PercentEncoding.decode(text, plusIsBlank: true, into: &decoded)
        return decoded
    }
}
