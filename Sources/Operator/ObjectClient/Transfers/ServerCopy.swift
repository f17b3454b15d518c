import HTTPClient
import S3Protocol

/// Has the endpoint copy an object, with its metadata and tags. No content passes through this machine.
struct ServerCopy: Sendable {
    let source: ObjectEntry
    let target: S3Location
    let context: TransferContext
    /// Of the source, if they are known already.
    var storageHeaders: [HTTPField]?
    /// See `StoredVersion`.
    var keepsStoredForm = false

    private static let defaultPartSize: Int64 = 512 << 20

    func run() throws {
        let client = context.client
        // A restored version keeps its storage class and encryption; other copies take the target bucket's defaults.
        let storage = source.location == target ? try storageHeaders ?? client.head(source).storageHeaders : []
        guard !keepsStoredForm, source.size > context.settings.partSize ?? TransferSettings.partSizes.upperBound else {
            var request = S3Request("PUT", target, headers: [sourceHeader] + storage)
            if keepsStoredForm { request.query[StoredVersion.parameter] = "" }
            _ = try client.document("CopyObjectResult", request)
            return context.progress.advance(bytes: Int(source.size))
        }
        let head = try client.head(source)
        let whole = 0..<head.entry.size
        let partSize = context.settings.partSize(for: head.entry.size, default: Self.defaultPartSize)
        try copy(
            head, parts: (0..<whole.pieceCount(of: partSize)).map { whole.piece($0, of: partSize) }, headers: storage)
    }

    /// Copies a multipart upload in the parts that it has, which keeps its ETag. False if the endpoint refuses that.
    func runKeepingParts(count: Int) throws -> Bool {
        let head = try context.client.head(source)
        guard let sizes = try context.partSizes(of: head.entry, count: count),
            sizes.allSatisfy({ $0 > 0 && $0 <= TransferSettings.partSizes.upperBound })
        else { return false }
        var parts: [Range<Int64>] = []
        for size in sizes {
            let start = parts.last?.upperBound ?? 0
            parts.append(start..<start + size)
        }
        let headers = head.storageHeaders + MultipartUpload.checksumHeaders
        return try S3Failure.ignoring(400, 403) { try copy(head, parts: parts, headers: headers) } != nil
    }

    private func copy(_ head: ObjectHead, parts: [Range<Int64>], headers: [HTTPField]) throws {
        let client = context.client
        let metadata = head.metadata.map { HTTPField($0.key, $0.value) }
        let tags = try client.tagHeader(of: source)
        let upload = try MultipartUpload.create(target, headers: metadata + headers + tags, client)
        try upload.completeOrAbort {
            try context.threads.map(count: parts.count, width: TransferSettings.maxParallelParts) { index in
                let range = parts[index]
                var request = upload.request(forPart: index)
                request.headers = [sourceHeader] + head.entry.condition("x-amz-copy-source-if-match")
                request.headers.append(
                    HTTPField("x-amz-copy-source-range", "bytes=\(range.lowerBound)-\(range.upperBound - 1)"))
                guard let part = try StoredPart(client.document("CopyPartResult", request)) else {
                    throw S3Failure.malformed("it lacks ETag")
                }
                context.progress.advance(bytes: range.count)
                return part
            }
        }
    }

    private var sourceHeader: HTTPField {
        let version = source.versionID == nil ? "" : "?" + S3Request("GET", source).encodedQuery
        return HTTPField("x-amz-copy-source", source.location.path + version)
    }
}

extension S3Client {
    /// The header that gives a new object the tags of this one, if it has any.
    func tagHeader(of source: ObjectEntry) throws -> [HTTPField] {
        var request = S3Request("GET", source)
        request.query["tagging"] = ""
        let document = try S3Failure.ignoring(501) { try self.document("Tagging", request) }
        let tags = (document?.child("TagSet")?.all("Tag") ?? []).map { tag in
            [tag.value(of: "Key"), tag.value(of: "Value")]
                .map { S3Escaping.component($0 ?? []) }.joined(separator: "=")
        }
        return tags.isEmpty ? [] : [HTTPField("x-amz-tagging", tags.sorted().joined(separator: "&"))]
    }
}
