import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// Where a copy comes from: `x-amz-copy-source: bucket/key?versionId=…`, percent-encoded.
struct CopySource {
    var bucket: [UInt8]
    var key: [UInt8]
    var version: RequestedVersion?

    init(of request: ProxyRequest) throws(S3Error) {
        let text = request.head.value(of: "x-amz-copy-source") ?? []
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
            version = RequestedVersion(parsing: text[(mark + query.count)...])
            let isEmpty = mark + query.count == text.endIndex
            guard version != nil || isEmpty && request.bucket?.dialect.isMinIO == true else { throw invalid }
        }
        let slash = UInt8(ascii: "/")
        let decoded = Self.decoded(path, of: request)
        let names = (decoded.first == slash ? decoded.dropFirst() : decoded[...]).split(
            separator: slash, maxSplits: 1, omittingEmptySubsequences: false)
        guard names.count == 2, !names[0].isEmpty, !names[1].isEmpty, decoded.isUTF8, !decoded.contains(0) else {
            throw invalid
        }
        guard names[1].count <= request.constraints.maxObjectNameLength else { throw S3Error(.keyTooLongError) }
        bucket = Array(names[0])
        key = Array(names[1])
    }

    /// As at Amazon, and unlike in the path of a URL, a bare `+` is a space here. At MinIO it is not.
    static func decoded(_ text: some Collection<UInt8>, of request: ProxyRequest) -> [UInt8] {
        var decoded: [UInt8] = []
        PercentEncoding.decode(text, plusIsBlank: request.bucket?.dialect.isMinIO != true, into: &decoded)
        return decoded
    }
}

extension CopySource {
    /// Whether it is the object that the request writes.
    func isTarget(of request: ProxyRequest) -> Bool {
        bucket == request.s3.address.bucket && request.bucket?.dialect.key(key) == request.s3.address.key
    }

    /// The SSE-C key of the source, if the request has one.
    static func customerKey(in head: RequestHead) throws(S3Error) -> CustomerKey? {
        try CustomerKey(
            algorithm: head.value(of: "x-amz-copy-source-server-side-encryption-customer-algorithm"),
            key: head.value(of: "x-amz-copy-source-server-side-encryption-customer-key"),
            digest: head.value(of: "x-amz-copy-source-server-side-encryption-customer-key-MD5"))
    }

    /// Finds the source if the requester may read it, behind its pointer and its symlinks.
    func find(_ request: ProxyRequest, _ options: ReadOptions) async throws -> FoundObject {
        guard let facts = try await SnapshotAccess(request).bucket(named: bucket) else {
            throw S3Error(.noSuchBucket, details: [S3Error.Detail("BucketName", bucket)])
        }
        let found = facts.head
        let expected = request.head.value(of: "x-amz-source-expected-bucket-owner")
        guard expected == nil || expected == found.account else { throw S3Error(.accessDenied) }
        let name = ObjectName(
            account: found.account, container: facts.address, object: try found.dialect.requireKey(key))
        let resolved = try await version?.resolved(for: name.object, in: facts, request)
        let isInvalid = version != nil && resolved == nil
        let permit = try await request.gate.permit(
            .getObject, on: name, version: isInvalid ? .version(.absent) : resolved)
        // Only those who have access learn whether a UUID names a version.
        guard !isInvalid else { throw S3Error(.invalidArgument, "Invalid version id specified") }
        guard resolved != .version(.absent) else { throw S3Error(.noSuchVersion) }
        return try await permit.findSourceOfCopy(options)
    }

    /// Applies the `x-amz-copy-source-if-…` headers to the source.
    ///
    /// The conditional headers without that prefix are about the destination.
    static func checkConditions(of object: OpenObject) throws(S3Error) {
        let prefix: StaticString = "x-amz-copy-source-"
        var fields: [MetadataItem] = []
        object.request.head.forEachField { name, value in
            guard name.hasPrefixIgnoringCase(prefix) else { return }
            fields.append(MetadataItem(name: Array(name.dropFirst(prefix.utf8CodeUnitCount)), value: Array(value)))
        }
        let verdict = Preconditions(fields).evaluateInOrder(etag: object.view.etag, modified: object.date)
        guard verdict == .proceed else { throw S3Error(.preconditionFailed) }
    }
}
