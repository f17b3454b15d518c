import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// The metadata, tags, ACL and locks that a CopyObject request asks for.
struct CopyAttributes {
    /// With one of these, an object may be copied onto itself.
    private static let changes: [StaticString] = [
        "x-amz-server-side-encryption", "x-amz-storage-class", "x-amz-website-redirect-location",
        "x-amz-checksum-algorithm",
    ]

    private let requested: ObjectMetadata
    private let replacesMetadata: Bool
    private let accessItems: [MetadataItem]
    /// `nil` for those of the source.
    private let tags: TagSet?

    init(_ request: ProxyRequest, _ permit: ObjectPermit, _ source: CopySource) throws(S3Error) {
        let head = request.head
        requested = try ObjectMetadata(s3: head, in: permit.bucket, request.cluster)
        replacesMetadata = try Self.replaces("metadata", by: "x-amz-metadata-directive", in: head)
        let isOntoItself = source.isTarget(of: request) && source.version == nil
        let newTags = try Self.newTags(in: head)
        let replacesAny = replacesMetadata || newTags != nil && permit.bucket.dialect.isMinIO
        guard replacesAny || !isOntoItself || Self.changes.contains(where: { head.contains(prefix: $0) }) else {
            throw S3Error(
                .invalidRequest,
                "This copy request is illegal because it is trying to copy an object to itself without changing the "
                    + "object's metadata, storage class, website redirect location or encryption attributes.")
        }
        accessItems = try S3NewObject.accessItems(request, permit)
        tags = newTags
    }

    /// `nil` if the copy keeps the tags of its source.
    static func newTags(in head: RequestHead) throws(S3Error) -> TagSet? {
        guard try replaces("tagging", by: "x-amz-tagging-directive", in: head) else { return nil }
        return try TagSet(query: head.value(of: "x-amz-tagging") ?? [])
    }

    private static func replaces(_ subject: String, by header: StaticString, in head: RequestHead) throws(S3Error)
        -> Bool
    {
        let directive = head.value(of: header) ?? []
        guard directive.isEmpty || directive.equals("COPY") || directive.equals("REPLACE") else {
            throw S3Error(
                .invalidArgument, "Unknown \(subject) directive.",
                details: [S3Error.Detail("ArgumentName", header.description.utf8)])
        }
        return directive.equals("REPLACE")
    }

    /// The copy's tags in their stored form.
    func storedTags(copying source: ObjectHead) -> [UInt8] { tags?.query ?? source.item(S3Item.tags) ?? [] }

    /// The storage class, the redirect, the ACL and the locks never come from the source.
    func metadata(copying source: ObjectHead) -> ObjectMetadata {
        var metadata = requested
        if !replacesMetadata {
            let items = source.headers.map { MetadataItem(name: $0.name, value: $0.value) }.filter { $0.s3 != nil }
            metadata = ObjectMetadata(contentType: Array(StoredType(source.contentType).visible), items: items)
            metadata.policy = requested.policy
            metadata.label(StoredType(requested.contentType).storageClass)
        }
        metadata.items.removeAll { S3Item.isOne($0.name) }
        metadata.items += requested.items.filter { $0.name == S3Item.redirect }
        let tags = storedTags(copying: source)
        if !tags.isEmpty { metadata.items.append(MetadataItem(name: S3Item.tags, value: tags)) }
        metadata.items += accessItems
        return metadata
    }
}
