package import Cryptography
import Encoding
import HTTPClient
import LocalNode

/// The source that a bucket is served from while it fills. Encrypted, it is the id of the bucket's base.
///
/// Format: Documentation/formats/foreign-base.md.
package struct BucketSource: Codable, Equatable, Sendable {
    struct Endpoint: Codable, Equatable, Sendable {
        let url, accessKey, secretKey, region: String
        let sessionToken, caFile: String?
        let verifiesCertificates, isVirtualHosted: Bool
    }

    package let bucket: String
    /// See `ImportSource.identity`.
    let store: String
    package let isMinIO: Bool
    /// `nil` for drives.
    var endpoint: Endpoint?
    package var drives: [String] = []
    /// See `MinIOVolume.revision`.
    package var revision = ""
    /// Whether the source has versioning, and whether the bucket here has.
    let hasVersions: Bool
    package let keepsVersions: Bool
    /// Whether ETags that look like MD5s may be none.
    let hasRandomETags: Bool
    /// The default encryption of the bucket here: the algorithm, and the key's name if it has one.
    package let encryption: [String]
    /// Of all that the source has. It is `nil` until the source has been measured, and the fill waits for it.
    package var digest: String?
    /// Why the fill waits.
    package var obstacle: String?
    /// Whether the fill may end without the objects that cannot be read.
    package var acceptsLoss = false
    /// Whether the source is lost and given up, so that it counts as empty.
    package var isAbandoned = false

    package var isOnDrives: Bool { endpoint == nil }

    private static let format = JSONFile("a bucket's source", version: 1)
    private static let purpose = "bucket sources"

    func sealed(with key: ClusterKey) throws -> String {
        ByteText.base64(try key.box(Self.purpose).seal(Self.format.encode(self), context: [])).text
    }
}

extension BucketSource {
    package init(sealed id: String, with key: ClusterKey) throws {
        guard let bytes = ByteText.bytes(base64: Array(id.utf8)),
            let text = try? key.box(Self.purpose).open(bytes, context: [])
        else { throw CommandError("the description of its source cannot be decrypted") }
        self = try Self.format.decode(Self.self, from: text)
    }

    /// Unencrypted; `nil` for an endpoint, because of its keys.
    package var plainText: String? { isOnDrives ? String(decoding: Self.format.encode(self), as: UTF8.self) : nil }

    init(plainText: String) throws { self = try Self.format.decode(Self.self, from: Array(plainText.utf8)) }
}

extension BucketSource.Endpoint {
    init(_ endpoint: S3Endpoint) {
        self.init(
            url: endpoint.url.description, accessKey: endpoint.accessKey, secretKey: endpoint.secretKey,
            region: endpoint.region, sessionToken: endpoint.sessionToken, caFile: endpoint.caFile.map(absolutePath),
            verifiesCertificates: endpoint.verifiesCertificates, isVirtualHosted: endpoint.isVirtualHosted)
    }

    /// It gives up soon, because a client is waiting, and retries by itself.
    func client() throws -> S3Client {
        var settings = EndpointSettings()
        settings.url = url
        settings.accessKey = accessKey
        settings.secretKey = secretKey
        settings.region = region
        settings.sessionToken = sessionToken
        settings.caFile = caFile
        settings.verifiesCertificates = verifiesCertificates
        settings.addressingStyle = isVirtualHosted ? "virtual" : nil
        settings.maxAttempts = "3"
        return S3Client(try S3Endpoint(settings)).asSource
    }
}
