import HTTPClient
import JSON
import S3Protocol

extension S3Client: SourceStore {
    func keys(in bucket: S3Location, listsVersions: Bool) throws -> any KeyCursor {
        try HistoryCursor(bucket, at: self, listsVersions: listsVersions)
    }

    func smallObject(_ object: ObjectEntry, limit: Int64) throws -> (head: ObjectHead, bytes: [UInt8])? {
        struct TooLarge: Error {}
        var head: ObjectHead?
        var bytes: [UInt8] = []
        do {
            try read(object) { found in
                guard found.entry.size <= limit else { throw TooLarge() }
                head = found
                bytes.reserveCapacity(Int(found.entry.size))
            } receive: {
                bytes += $0
            }
        } catch is TooLarge { return nil }
        return head.map { ($0, bytes) }
    }

    func parts(of object: ObjectEntry, count: Int) throws -> [SourcePart]? {
        try (1...count).map { number in
            guard let response = try head(object, part: number) else { return SourcePart(size: 0) }
            let size = try response.header("Content-Length").map(ObjectEntry.size) ?? 0
            return SourcePart(size: size, ciphertext: VersionImport.ciphertext(in: response))
        }
    }

    func bytes(of object: ObjectEntry, in range: Range<Int64>) throws -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(range.count)
        try read(object, range: range, receive: { bytes += $0 })
        return bytes
    }

    func tagQuery(of entry: ObjectEntry) throws -> String {
        var request = S3Request("GET", entry)
        request.query["tagging"] = ""
        let tags = try S3Failure.ignoring(501) { try document("Tagging", request) }
        return (tags?.child("TagSet")?.all("Tag") ?? []).map { tag in
            [tag.value(of: "Key"), tag.value(of: "Value")].map { S3Escaping.component($0 ?? []) }.joined(separator: "=")
        }.sorted().joined(separator: "&")
    }

    func configuration(_ subresource: String, _ root: StaticString, of bucket: S3Location) throws -> XMLElement? {
        let request = S3Request("GET", bucket, query: [subresource: ""])
        let response = try S3Failure.ignoring(400, 404, 405, 501) { try send(request) }
        return response.flatMap { S3ResponseBody($0.body).result(root) }
    }

    func policy(of bucket: S3Location) throws -> JSONValue? {
        let request = S3Request("GET", bucket, query: ["policy": ""])
        let response = try S3Failure.ignoring(400, 404, 405, 501) { try send(request) }
        // A store without policies may respond with a listing.
        guard let body = response?.body, body.first != UInt8(ascii: "<"), !body.isEmpty else { return nil }
        return try JSONValue(parsing: body)
    }
}
