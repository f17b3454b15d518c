import HTTPClient
import JSON
import S3Protocol

/// The store that an import reads. Nothing is ever written there.
package struct ImportSource: Sendable {
    let client: S3Client
    /// Tells it from other stores: MinIO's deployment id if the key may read that, and otherwise the address.
    let identity: String
    let isMinIO, isAmazon: Bool
    /// `nil` if the key may not list them.
    let buckets: [ObjectEntry]?

    package init(_ client: S3Client) throws {
        self.client = client
        let response = try S3Failure.ignoring(400, 403, 404, 405, 501) { try client.send(S3Request("GET", nil)) }
        let listing = response.flatMap { S3ResponseBody($0.body).result("ListAllMyBucketsResult") }
        let owner = listing?.child("Owner")
        // At another store, a request to MinIO's admin API would read from whoever owns the bucket `minio`.
        let isMinIO = response?.header("Server")?.hasPrefix("MinIO") == true || owner?.string("ID") == Self.minIOOwner
        self.isMinIO = isMinIO
        isAmazon = response?.header("Server") == "AmazonS3" || client.endpoint.url.host.hasSuffix(".amazonaws.com")
        buckets = listing == nil ? nil : try client.buckets()
        let info = isMinIO ? try MinIOAdmin(client).readIfAvailable("info") : nil
        identity = info?["deploymentID"]?.string ?? client.endpoint.url.authority
    }

    /// The same for every MinIO. A proxy may replace the `Server` header.
    private static let minIOOwner = "02d6176db174dc93cb1b899f7c6078f08654445fe8cf1b6ce98d8855f66bdbf4"

    /// MinIO names the key `payroll` also `arn:aws:kms:payroll`. Both have to become one key here.
    static func keyName(_ id: [UInt8]) -> [UInt8] {
        let name = id.trimmingPrefix("arn:aws:kms:".utf8)
        return name.contains(UInt8(ascii: ":")) ? id : Array(name)
    }
}

extension S3Client {
    /// An object's tags as the value of `x-amz-tagging`, in a fixed order.
    func tagQuery(of entry: ObjectEntry) throws -> String {
        var request = S3Request("GET", entry)
        request.query["tagging"] = ""
        let tags = try S3Failure.ignoring(501) { try document("Tagging", request) }
        return (tags?.child("TagSet")?.all("Tag") ?? []).map { tag in
            [tag.value(of: "Key"), tag.value(of: "Value")].map { S3Escaping.component($0 ?? []) }.joined(separator: "=")
        }.sorted().joined(separator: "&")
    }

    /// A bucket's configuration, or `nil` if it has none or the store lacks the feature.
    func configuration(_ subresource: String, _ root: StaticString, of bucket: S3Location) throws -> XMLElement? {
        let request = S3Request("GET", bucket, query: [subresource: ""])
        let response = try S3Failure.ignoring(400, 404, 405, 501) { try send(request) }
        return response.flatMap { S3ResponseBody($0.body).result(root) }
    }
}

extension ObjectHead {
    var isHeld: Bool { response.header("x-amz-object-lock-legal-hold") == "ON" }

    /// Whether this can be deleted while `other` cannot because of its retention.
    func lacksRetention(of other: ObjectHead) -> Bool {
        guard let wanted = other.importedRetention, wanted.until > .now else { return false }
        guard let own = importedRetention else { return true }
        return own.until < wanted.until || wanted.mode == "COMPLIANCE" && own.mode != wanted.mode
    }

    private var importedRetention: (mode: String, until: ObjectTime)? {
        guard let mode = response.header("x-amz-object-lock-mode"), !mode.isEmpty,
            let until = response.bytes(of: "x-amz-object-lock-retain-until-date").flatMap(ObjectTime.init(listed:))
        else { return nil }
        return (mode, until)
    }
}
