import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's policy.
enum S3Policies {
    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let stored = try await permit.readHead().item(S3Item.policy) else { throw S3Error(.noSuchBucketPolicy) }
        return request.response(.ok, contentType: "application/json", body: ByteBuffer(bytes: stored))
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        var text = try await S3Document(of: request, limit: 256 << 10).text
        let bucket = try await permit.readHead()
        // MinIO's clients make a bucket private with such a policy.
        if bucket.dialect.isMinIO, MinIOPolicy.hasNoStatements(text) { return try await delete(request, permit) }
        // `mc` and all of MinIO's SDKs begin their user agent with this.
        if request.head.value(of: "user-agent")?.starts(with: "MinIO (".utf8) == true {
            // `mc anonymous` sends the present statements back, which must keep their meaning.
            let isStrict = bucket.dialect == .amazon || bucket.bucketPolicy?.deniesSignedRequests == true
            text = MinIOPolicy.translate(bucketPolicy: text, account: permit.account, isStrict ? .strict : .anonymous)
        }
        let policy = try BucketPolicy(text, bucket: permit.name)
        try await PolicyPrincipalCheck.run(policy.named, replacing: bucket.bucketPolicy?.named ?? [], request)
        guard !policy.isPublic || bucket.publicAccess?.blocksPolicy != true else {
            throw S3Error(.accessDenied, "Public policies are blocked by the BlockPublicPolicy setting")
        }
        let bindsOwner = request.head.value(of: "x-amz-confirm-remove-self-bucket-access")?.isTrueValue ?? false
        let consent = ObjectHead.Header(name: S3Item.policyBindsOwner, value: bindsOwner ? Array("True".utf8) : [])
        try await permit.setItem(S3Item.policy, BucketPolicy.storedText(text), beside: [consent])
        return request.response(.noContent)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.policy)
    }

    /// GetBucketPolicyStatus: whether the bucket's policy or its ACL makes it public.
    static func getStatus(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let bucket = try await permit.readHead()
        let acl = bucket.item(S3Item.accessControlList).map { bucket.counting(AccessControlList(stored: $0)) }
        var xml = XMLWriter("PolicyStatus")
        xml.add("IsPublic", bucket.bucketPolicy?.isPublic ?? false || acl?.isPublic ?? false)
        return request.response(xml: xml.finish())
    }
}
