import HTTPClient
import JSON
import S3Protocol

/// The store that an import reads. Nothing is ever written there.
package struct ImportSource: Sendable {
    let store: any SourceStore
    /// Tells it from other stores: MinIO's deployment id if the key may read that, and otherwise the address.
    let identity: String
    let isMinIO, isAmazon, isRingfort: Bool
    /// `nil` if the key may not list them.
    let buckets: [ObjectEntry]?

    /// `nil` for drives.
    var client: S3Client? { store as? S3Client }
    var minIO: (any MinIOSource)? { isMinIO ? client.map(MinIOAdmin.init) ?? store as? any MinIOSource : nil }

    package init(_ other: S3Client) throws {
        let client = other.asSource
        store = client
        let response = try S3Failure.ignoring(400, 403, 404, 405, 501) { try client.send(S3Request("GET", nil)) }
        let listing = response.flatMap { S3ResponseBody($0.body).result("ListAllMyBucketsResult") }
        let owner = listing?.child("Owner")
        // At another store, a request to MinIO's admin API would read from whoever owns the bucket `minio`.
        let isMinIO = response?.header("Server")?.hasPrefix("MinIO") == true || owner?.string("ID") == Self.minIOOwner
        self.isMinIO = isMinIO
        isAmazon = response?.header("Server") == "AmazonS3" || client.endpoint.url.host.hasSuffix(".amazonaws.com")
        isRingfort = response?.header("X-Trans-Id") != nil
        buckets = listing == nil ? nil : try client.buckets()
        let info = isMinIO ? try MinIOAdmin(client).readIfAvailable("info") : nil
        identity = info?["deploymentID"]?.string ?? client.endpoint.url.authority
    }

    init(_ volume: any StoppedMinIO) {
        store = volume
        identity = volume.deploymentID
        isMinIO = true
        isAmazon = false
        isRingfort = false
        buckets = volume.buckets
    }

    func versioning(of bucket: S3Location) throws -> Bucket.Versioning {
        if let client { return try Bucket(bucket, client).versioning() }
        return Bucket.Versioning(try store.configuration("versioning", "VersioningConfiguration", of: bucket))
    }

    /// A key with fewer rights lists fewer buckets, so this asks for the bucket itself.
    func has(_ bucket: S3Location) throws -> Bool {
        guard let client else { return buckets?.contains { $0.location == bucket } == true }
        return try S3Failure.ignoring(404) { try client.send(S3Request("HEAD", bucket)) } != nil
    }

    /// `nil` for the default one, or if the key may not read it.
    func region(of bucket: S3Location) throws -> String? {
        let found = try S3Failure.ignoring(403) {
            try store.configuration("location", "LocationConstraint", of: bucket)
        }
        guard case let name?? = found?.map(\.trimmedText.text), S3Endpoint.isRegion(name) else { return nil }
        return name
    }

    /// The same for every MinIO. A proxy may replace the `Server` header.
    private static let minIOOwner = "02d6176db174dc93cb1b899f7c6078f08654445fe8cf1b6ce98d8855f66bdbf4"

    /// MinIO names the key `payroll` also `arn:aws:kms:payroll`. Both have to become one key here.
    static func keyName(_ id: [UInt8]) -> [UInt8] {
        let name = id.trimmingPrefix("arn:aws:kms:".utf8)
        return name.contains(UInt8(ascii: ":")) ? id : Array(name)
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
