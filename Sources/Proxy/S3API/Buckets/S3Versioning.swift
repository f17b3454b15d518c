import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// GetBucketVersioning and PutBucketVersioning.
enum S3Versioning {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let bucket = permit.facts else { throw OperationError(.notFound) }
        var xml = XMLWriter("VersioningConfiguration")
        if bucket.hasVersions { xml.add("Status", bucket.versioning == .kept ? "Enabled" : "Suspended") }
        // By this another Ringfort recognizes a peer, and whether it replicates back.
        let ids = [ReplicaOrigin.id(of: bucket.hash)] + bucket.peerIDs
        var headers = request.headers()
        headers.append("x-ringfort-buckets", bytes: Array(ids.joined(separator: " ").utf8))
        headers.append(S3Dialects.header, bytes: bucket.dialect.item.value)
        headers.append("x-ringfort-imports", "marked")
        headers.append("Content-Type", "application/xml")
        return ProxyResponse(.ok, headers, body: xml.finish())
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request).xml()
        let status = document?.child("Status")?.trimmedText ?? []
        let isEnabled = status.equals("Enabled")
        guard let document, document.has("VersioningConfiguration"), isEnabled || status.equals("Suspended") else {
            throw S3Error(.malformedXML)
        }
        guard document.child("MfaDelete")?.trimmedText.equals("Enabled") != true else {
            throw S3Error(.notImplemented, "Deletion with a second factor is not supported.")
        }
        let state = try await permit.readState()
        guard state.isLive else { throw OperationError(.notFound) }
        guard state.head.map({ Versioning($0).isArchive }) != true else {
            throw S3Error(.invalidBucketState, "The container keeps its versions in another one.")
        }
        guard state.head?.lock == nil || isEnabled else {
            throw S3Error(
                .invalidBucketState,
                "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed.")
        }
        guard isEnabled || state.head?.isLinked != true else {
            throw S3Error(.invalidBucketState, LinkedVersioning.refusal)
        }
        try await permit.update([item(isEnabled: isEnabled)], after: state)
        await permit.waitForCaches()
        return request.response(.ok)
    }

    /// The setting as it is stored, which the Swift API shares.
    static func item(isEnabled: Bool) -> ObjectHead.Header {
        ObjectHead.Header(name: Array("X-Versions-Enabled".utf8), value: Array((isEnabled ? "True" : "False").utf8))
    }
}
