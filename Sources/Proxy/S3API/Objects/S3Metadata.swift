import HTTPServer
import Proxy
import S3Protocol

/// How metadata of objects goes by in the two APIs: it is one, under the names of the Swift API.
///
///     x-amz-meta-mtime: 1        X-Object-Meta-Mtime: 1
extension ObjectMetadata {
    private static let prefix: StaticString = "x-amz-meta-"
    /// MinIO's dialect keeps these as metadata too.
    fileprivate static let minioPrefix: StaticString = "x-minio-meta-"
    private static let defaultType = Array("binary/octet-stream".utf8)
    /// Names and values together, in bytes, as with Amazon.
    private static let longest = 2048
    /// Of any other header that is kept, in bytes.
    private static let longestHeader = 8192

    /// Headers that are stored and given back as they are.
    static let plain: [StaticString] = [
        "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Expires",
    ]

    /// The metadata of a new object.
    ///
    /// - Parameter policyOfClass: the storage policy that a storage class is, if any.
    /// - Throws: `MetadataTooLarge`, `InvalidStorageClass`, `InvalidArgument`.
    init(
        s3 headers: some HeaderFields, dialect: BucketDialect = .amazon,
        policyOfClass: (UnsafeRawBufferPointer) -> UInt8? = { _ in nil }
    ) throws(S3Error) {
        self.init(contentType: Self.defaultType)
        var failure: S3Error?
        var size = 0
        var isTagged = false
        var hasClass = false
        var nominalClass: NominalStorageClass?
        headers.forEachField { name, value in
            guard failure == nil, let first = name.first, Self.mayMatter(first) else { return }
            if name.hasPrefixIgnoringCase(Self.prefix) {
                let own = name.dropFirst(Self.prefix.utf8CodeUnitCount)
                let text = Self.text(of: Array(value), among: headers, dialect)
                size += own.count + text.count
                let stored = Array("X-Object-Meta-".utf8) + MetadataName.canonical(own)
                items.merge(MetadataItem(name: stored, value: text))
            } else if dialect.isMinIO, name.hasPrefixIgnoringCase(Self.minioPrefix) {
                size += name.count + value.count
                items.merge(MetadataItem(name: MetadataName.canonical(name[...]), value: Array(value)))
            } else if name.equalsIgnoringCase("Content-Type") {
                if !value.isEmpty { contentType = Array(value) }
            } else if let plain = Self.plain.first(where: { name.equalsIgnoringCase($0) }) {
                let value = plain.isContentEncoding ? Self.encoding(value) : Array(value)
                if !value.isEmpty { items.set(MetadataItem(name: Array("\(plain)".utf8), value: value)) }
            } else if name.equalsIgnoringCase("x-amz-website-redirect-location") {
                if value.isLocation {
                    items.set(MetadataItem(name: S3Item.redirect, value: Array(value)))
                } else {
                    failure = S3Error(
                        .invalidArgument,
                        "The website redirect location must have a prefix of 'http://' or 'https://' or '/'.")
                }
            } else if name.equalsIgnoringCase("x-amz-tagging") {
                do throws(S3Error) {
                    // Policies would look at other tags than those that are stored.
                    guard !isTagged else { throw S3Error(.invalidArgument, "x-amz-tagging is given more than once") }
                    isTagged = true
                    let tags = try TagSet(query: Array(value))
                    if !tags.tags.isEmpty { items.set(MetadataItem(name: S3Item.tags, value: tags.query)) }
                } catch {
                    failure = error
                }
            } else if name.equalsIgnoringCase("x-amz-storage-class"), !hasClass {
                // Policies look at the first one too.
                hasClass = true
                guard !value.equals("STANDARD") else { return }
                policy = policyOfClass(value)
                if policy == nil { nominalClass = NominalStorageClass(name: value) }
                if policy == nil, nominalClass == nil { failure = S3Error(.invalidStorageClass) }
            }
        }
        if let failure { throw failure }
        func check(_ size: Int, _ limit: Int) throws(S3Error) {
            guard size > limit else { return }
            throw S3Error(.metadataTooLarge, details: [S3Error.Detail("MaxSizeAllowed", "\(limit)".utf8)])
        }
        try check(size, Self.longest)
        try check(items.reduce(contentType.count) { max($0, $1.value.count) }, Self.longestHeader)
        guard contentType.isUTF8,
            !contentType.contains(UInt8(ascii: ";"))
                || !contentType.split(separator: UInt8(ascii: ";")).dropFirst().contains(where: {
                    $0.trimmed.hasPrefixIgnoringCase(StoredType.reserved)
                })
        else { throw S3Error(.invalidArgument, "Invalid Content-Type") }
        label(nominalClass)
    }

    /// MinIO's dialect keeps a value as it came, except what another site's replication has encoded.
    private static func text(of value: [UInt8], among headers: some HeaderFields, _ dialect: BucketDialect) -> [UInt8] {
        let decoded = EncodedWords.decoded(value)
        guard dialect.isMinIO, decoded != value else { return decoded }
        let isReplica = headers.value(of: "x-ringfort-origin") != nil && headers.value(of: "x-ringfort-import") == nil
        return isReplica && EncodedWords.encoded(decoded) == value ? decoded : value
    }

    /// All names that matter begin with one of these letters, and many others don't.
    private static func mayMatter(_ first: UInt8) -> Bool {
        switch ASCII.lower(first) {
        case UInt8(ascii: "c"), UInt8(ascii: "e"), UInt8(ascii: "x"): true
        default: false
        }
    }

    /// Without `aws-chunked`, which says how the body was sent.
    private static func encoding(_ value: UnsafeRawBufferPointer) -> [UInt8] {
        let codings = value.split(separator: UInt8(ascii: ",")).map { Array($0.trimmed) }
        let kept = codings.filter { !$0.equalsIgnoringCase("aws-chunked") }
        return kept.count == codings.count ? Array(value) : Array(kept.joined(separator: Array(", ".utf8)))
    }
}

extension ObjectMetadata {
    /// The metadata of a new object, which may name any storage class of the cluster that is not deprecated.
    init(s3 fields: some HeaderFields, in bucket: ContainerFacts, _ cluster: Cluster) throws(S3Error) {
        try self.init(s3: fields, dialect: bucket.dialect) { name in
            cluster.policy(ofClass: Array(name)).flatMap { $0.isDeprecated ? nil : $0.index }
        }
    }
}

extension UnsafeRawBufferPointer {
    /// Whether browsers can be sent there.
    fileprivate var isLocation: Bool {
        (first == UInt8(ascii: "/") || hasPrefixIgnoringCase("http://") || hasPrefixIgnoringCase("https://"))
            && allSatisfy { $0 > 32 && $0 < 127 }
    }
}

extension StaticString {
    fileprivate var isContentEncoding: Bool { utf8CodeUnitCount == 16 && "\(self)" == "Content-Encoding" }
}

extension MetadataItem {
    /// The header that the S3 API tells of an item by; `nil` for what only the Swift API has.
    var s3: MetadataItem? { s3(in: .amazon) }

    func s3(in dialect: BucketDialect) -> MetadataItem? {
        let prefix = MetadataTarget.object.prefix
        if name.hasPrefixIgnoringCase(prefix) {
            let own = name.dropFirst(prefix.utf8CodeUnitCount).map(ASCII.lower)
            let text = dialect.isMinIO ? value : EncodedWords.encoded(value)
            return MetadataItem(name: Array("x-amz-meta-".utf8) + own, value: text)
        }
        if name.hasPrefixIgnoringCase(ObjectMetadata.minioPrefix) { return self }
        return name.hasPrefixIgnoringCase("X-") || S3Item.isOne(name) ? nil : self
    }
}
