import Access
import S3Protocol
import StorageWire

/// The headers with which a version is sent, and whether it is sent at all. No I/O.
struct ReplicaHeaders {
    /// Content type, standard headers and user metadata.
    private let metadata: [MetadataItem]
    /// As a query string.
    let tags: [UInt8]
    private let encryption: Encryption?
    private let sourceKey: [UInt8]?
    private let sourceVersion: SourceVersion?
    private let isReplica: Bool

    private static let userPrefix = "x-amz-meta-"
    /// The limit of S3 for the names and values of user metadata together.
    private static let maxUserBytes = 2048
    private static let notes = [ReplicaOrigin.metadataHeader, ReplicaOrigin.keyHeader, ReplicaOrigin.versionHeader]
    private static let standard: [StaticString] = [
        "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Expires",
    ]

    init(_ object: ObjectHead) {
        let type = MetadataItem(name: Array("Content-Type".utf8), value: Array(object.storedType.visible))
        metadata = [type] + object.headers.compactMap(Self.header).sorted { $0.name.lexicographicallyPrecedes($1.name) }
        tags = object.item(S3Item.tags) ?? []
        encryption = object.bodyLock?.method
        isReplica = object.isReplica
        sourceKey = Self.sourceKey(of: object)
        sourceVersion = object.sourceVersion
    }

    /// See `S3Item.sourceKey`. By this a version returns under its key after its site was lost.
    static func sourceKey(of object: ObjectHead) -> [UInt8]? {
        guard !object.isReplica else { return object.item(S3Item.sourceKey) }
        guard case .named(let name)? = object.bodyLock?.method, !name.isEmpty else { return nil }
        return PercentEncoding.encoded(name)
    }

    private static func header(_ item: ObjectHead.Header) -> MetadataItem? {
        if item.name == S3Item.redirect {
            return MetadataItem(name: Array("x-amz-website-redirect-location".utf8), value: item.value)
        }
        if standard.contains(where: { item.name.equalsIgnoringCase($0) })
            || item.name.hasPrefixIgnoringCase("x-minio-meta-")
        {
            return MetadataItem(name: item.name, value: item.value)
        }
        let prefix = MetadataTarget.object.prefix
        // Names outside ASCII exist only in the Swift API.
        guard item.name.hasPrefixIgnoringCase(prefix), item.name.allSatisfy({ $0 < 128 }) else { return nil }
        let name = Array(userPrefix.utf8) + item.name.dropFirst(prefix.utf8CodeUnitCount).map(ASCII.lower)
        guard !notes.contains(where: { name.elementsEqual($0.utf8) }) else { return nil }
        return MetadataItem(name: name, value: EncodedWords.encoded(item.value))
    }

    /// Whether an item is among the standard headers and user metadata.
    static func carries(_ item: ObjectHead.Header) -> Bool { header(item) != nil }

    /// The metadata and the tags.
    var attributes: [MetadataItem] {
        metadata + (tags.isEmpty ? [] : [MetadataItem(name: Array("x-amz-tagging".utf8), value: tags)])
    }

    var metadataDigest: String {
        var bytes: [UInt8] = []
        for part in metadata.flatMap({ [$0.name, $0.value] }) { bytes += part + [0] }
        return Receipt.digest(bytes)
    }

    var tagsDigest: String { Receipt.digest(tags) }
    var isEncrypted: Bool { encryption != nil }

    /// The rule under which a version is replicated; `nil` if it is a replica or the rules exclude it.
    static func rule(for object: ObjectHead, among rules: [ReplicationRules.Rule]) -> ReplicationRules.Rule? {
        guard object.replicationStatus != .replica else { return nil }
        guard !object.isDeleteMarker else { return rules.first }
        let tags = object.tagSet?.tags ?? []
        let rule = rules.first { rule in
            rule.tags.allSatisfy { wanted in tags.contains { $0.key == wanted.key && $0.value == wanted.value } }
        }
        if case .named? = object.bodyLock?.method, rule?.copiesKMSObjects == false { return nil }
        return rule
    }

    /// Why a version can never be replicated to a remote that is not a peer.
    static func obstacle(in object: ObjectHead) -> String? {
        if case .customer? = object.bodyLock?.method { return "it is encrypted with the client's key (SSE-C)" }
        return object.link == nil ? nil : "it is a symlink"
    }

    /// The headers of `PutObject` or `CreateMultipartUpload`.
    func all(origin: String, encryption: [MetadataItem]) -> [MetadataItem] {
        var headers = attributes + [MetadataItem(ReplicaOrigin.header, origin)]
        let key = sourceKey.map { MetadataItem(name: Array(ReplicaOrigin.keyHeader.utf8), value: $0) }
        let version = sourceVersion.map { MetadataItem(name: Array(ReplicaOrigin.versionHeader.utf8), value: $0.text) }
        for case let note? in [MetadataItem(ReplicaOrigin.metadataHeader, origin), key, version] {
            let user = (headers + [note]).filter { $0.name.starts(with: Self.userPrefix.utf8) }
            if user.reduce(0, { $0 + $1.name.count + $1.value.count }) <= Self.maxUserBytes { headers.append(note) }
        }
        return headers + encryption
    }

    /// For a replica that a repair sends back: asks for the SSE-KMS key that its original had.
    var originalEncryption: [MetadataItem]? {
        guard isReplica, let sourceKey else { return nil }
        return RemoteEncryption(method: "aws:kms", keyID: PercentEncoding.decoded(sourceKey)).headers
    }

    /// Asks the remote to encrypt a version that is encrypted here.
    ///
    /// - Parameter bucketDefault: of the remote bucket. Any other request would override it.
    func encryptionHeaders(keyID: [UInt8]?, bucketDefault: RemoteEncryption?) -> [MetadataItem] {
        guard let encryption else { return [] }
        if case .named(let name) = encryption, let keyID {
            let own = name.isEmpty || name == Encryption.ownKeyName ? nil : name
            return RemoteEncryption(method: "aws:kms", keyID: keyID.isEmpty ? own : keyID).headers
        }
        // `aws:kms` without a key is no stronger at a Ringfort, and at Amazon it locks out readers of other accounts.
        return (bucketDefault ?? RemoteEncryption(method: "AES256")).headers
    }

    /// Whether the version is under a key of its owner, and these `encryptionHeaders` ask for none.
    func losesKey(with requested: [MetadataItem]) -> Bool {
        guard case .named(let name)? = encryption, name != Encryption.ownKeyName else { return false }
        return requested.first?.value.starts(with: "aws:kms".utf8) != true
    }
}

/// Server-side encryption at a remote.
struct RemoteEncryption: Equatable {
    var method: String
    var keyID: [UInt8]?

    private static let maxKeyIDLength = 2048

    var headers: [MetadataItem] {
        let name = "x-amz-server-side-encryption"
        let key = keyID.map { MetadataItem(name: Array("\(name)-aws-kms-key-id".utf8), value: $0) }
        return [MetadataItem(name, method)] + (key.map { [$0] } ?? [])
    }

    /// The SSE-KMS default in a response of `GetBucketEncryption`; `nil` if there is none.
    static func kmsDefault(in document: XMLElement) -> RemoteEncryption? {
        guard let rule = document.child("Rule")?.child("ApplyServerSideEncryptionByDefault"),
            let method = rule.child("SSEAlgorithm").map({ String(decoding: $0.trimmedText, as: UTF8.self) }),
            ["aws:kms", "aws:kms:dsse"].contains(method)
        else { return nil }
        let keyID = rule.child("KMSMasterKeyID")?.trimmedText ?? []
        return RemoteEncryption(method: method, keyID: (1...maxKeyIDLength).contains(keyID.count) ? keyID : nil)
    }
}
