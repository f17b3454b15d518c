import HTTPClient
import LocalNode
import S3Protocol

/// An S3 endpoint and the keys for it.
package struct S3Endpoint: Sendable {
    let url: HTTPURL
    let accessKey: String
    let secretKey: String
    let sessionToken: String?
    let renewalAdvice: String?
    let region: String
    let caFile: String?
    let verifiesCertificates, waitsForServer: Bool
    let maxAttempts: Int
    /// False for endpoints that refuse `x-amz-checksum-*`. Uploads then carry only `Content-MD5`.
    let acceptsChecksums: Bool
    /// Where the keys are also a Swift user and password. Always on this endpoint.
    let swiftAuthURL: HTTPURL?
    let swiftSignIn: EndpointSettings.SwiftSignIn?
    let operatorHeaders: [HTTPField]
    /// See `EndpointSettings`.
    package let dataDirectory: String?
    let isVirtualHosted: Bool

    /// Signature Version 4 allows a week at most.
    package static let linkLifetimes = 1...604_800
    static let defaultRegion = "us-east-1"
    /// Cloudflare R2 has no CRC32C of a whole multipart upload, and Backblaze B2 has long refused all such headers.
    private static let domainsWithoutCRC = [".r2.cloudflarestorage.com", ".backblazeb2.com"]

    /// Throws if the URL or a key is missing: there is no default for either.
    package init(_ settings: EndpointSettings) throws {
        guard let text = settings.url else {
            throw CommandError(
                "no S3 endpoint. Run `ringfort login URL`, pass --data DIR or --endpoint URL, set AWS_ENDPOINT_URL, "
                    + "or add endpoint_url to the AWS profile.")
        }
        guard let url = HTTPURL(text), url.query == nil, url.path == "/" else {
            throw CommandError("the endpoint must be an http or https URL without credentials, a path or a query")
        }
        guard let accessKey = settings.accessKey, let secretKey = settings.secretKey else {
            throw CommandError(
                "no keys for \(url.authority). Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a profile "
                    + "with aws_access_key_id and aws_secret_access_key.")
        }
        guard let maxAttempts = Int(settings.maxAttempts ?? "8"), (1...100).contains(maxAttempts) else {
            throw CommandError("AWS_MAX_ATTEMPTS, or the profile's max_attempts, must be a number from 1 to 100")
        }
        region = settings.region ?? Self.defaultRegion
        guard region.isEmpty || Self.isRegion(region) else {
            throw CommandError("a region's name has only letters, digits, dots, dashes and underscores")
        }
        self.url = url
        self.accessKey = accessKey
        self.secretKey = secretKey
        self.maxAttempts = maxAttempts
        sessionToken = settings.sessionToken
        renewalAdvice = settings.renewalAdvice
        caFile = settings.caFile
        dataDirectory = settings.dataDirectory
        verifiesCertificates = settings.verifiesCertificates
        waitsForServer = settings.waitsForServer
        swiftSignIn = settings.swiftSignIn
        operatorHeaders = settings.operatorHeaders.map { HTTPField($0.name, $0.value) }
        acceptsChecksums =
            settings.checksumCalculation?.lowercased() != "when_required"
            && !Self.domainsWithoutCRC.contains { url.host.lowercased().hasSuffix($0) }
        isVirtualHosted = settings.addressingStyle?.lowercased() == "virtual"
        let authURL = settings.swiftAuthURL.flatMap { HTTPURL($0) }
        swiftAuthURL = authURL?.description.hasPrefix(url.description) == true ? authURL : nil
    }

    static func isRegion(_ name: String) -> Bool {
        1...64 ~= name.utf8.count && name.utf8.allSatisfy { $0.isLetterOrDigit || "._-".utf8.contains($0) }
    }

    var scheme: String { url.isTLS ? "https://" : "http://" }

    /// The host and encoded path of a bucket or object, or of the service for `nil`.
    func address(of location: S3Location?) -> (host: String, path: String) {
        guard let location else { return (url.authority, "/") }
        guard isVirtualHosted, location.bucket.utf8.allSatisfy({ $0.isLetterOrDigit || $0 == UInt8(ascii: "-") }) else {
            return (url.authority, location.path)
        }
        return (location.bucket + "." + url.authority, "/" + location.key.encodedPath)
    }

    /// A presigned URL with which anyone can download an object, or upload it, for `lifetime` seconds.
    package func link(to location: S3Location, versionID: String? = nil, isUpload: Bool = false, lifetime: Int)
        -> (url: String, expires: ObjectTime)
    {
        let now = ObjectTime.now
        let (host, path) = address(of: location)
        let signer = RequestSigner(accessKey: Array(accessKey.utf8), secretKey: Array(secretKey.utf8), region: region)
        let version: [S3Parameter] = versionID.map { [("versionId", Array($0.utf8))] } ?? []
        let query = signer.presignedQuery(
            method: isUpload ? "PUT" : "GET", host: host, path: path, parameters: version, sessionToken: sessionToken,
            lifetime: lifetime, now: now.seconds)
        let url = "\(scheme)\(host)\(path)?\(query)"
        return (url, ObjectTime(seconds: now.seconds + Int64(lifetime)))
    }
}
