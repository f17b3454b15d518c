import HTTPClient
import S3Protocol

/// What the headers of a HEAD, or of a GET without a range, say about an object.
package struct ObjectHead: Sendable {
    package private(set) var entry: ObjectEntry
    let response: HTTPClientResponse

    private static let contentHeaders = [
        "cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires",
    ]

    init(_ response: HTTPClientResponse, of object: ObjectEntry) throws {
        self.response = response
        entry = object
        entry.size = try ObjectEntry.size(response.header("Content-Length") ?? String(object.size))
        entry.etag = response.header("ETag").map(ObjectEntry.unquoted)
        // A listing's time is the more exact one.
        if object.modified == nil || object.etag != entry.etag {
            let seconds = response.bytes(of: "Last-Modified").flatMap { InternetDate.seconds($0) }
            entry.modified = seconds.map(ObjectTime.init(seconds:))
        }
    }

    /// The content headers and user metadata, by their names in lower case.
    package var metadata: [String: String] {
        let fields = response.headers.map { (name: $0.name.text.lowercased(), value: $0.value.text) }
            .filter {
                ["x-amz-meta-", "x-minio-meta-"].contains(where: $0.name.hasPrefix)
                    || Self.contentHeaders.contains($0.name)
            }
        return Dictionary(fields.map { ($0.name, $0.value) }) { first, _ in first }
    }

    /// The storage class, encryption and redirect, which a copy does not inherit.
    var storageHeaders: [HTTPField] {
        let names = [
            "x-amz-storage-class", "x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id",
            "x-amz-website-redirect-location",
        ]
        return response.headers.filter { names.contains(where: $0.isNamed) }
    }
}
