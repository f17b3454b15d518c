import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// The ACLs of buckets and objects.
enum S3ACLs {
    /// GetBucketAcl.
    static func getOfBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let bucket = try await readBucket(permit, needing: .readACL)
        return request.response(xml: document(bucket.item(S3Item.accessControlList), bucket.account, in: bucket))
    }

    /// PutBucketAcl.
    static func putOfBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request).xml()
        let list = try RequestedACL(request, bucket: permit.facts?.head)
            .inDocument(document, owner: permit.account, bucketOwner: permit.account)
        _ = try await readBucket(permit, needing: .writeACL)
        try await permit.setItem(S3Item.accessControlList, list.stored)
        return request.response(.ok)
    }

    /// GetObjectAcl.
    static func getOfObject(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let object = try await permit.readObject()
        let stored = object.item(S3Item.accessControlList)
        return request.response(xml: document(stored, object.owner, in: permit.bucket.head))
    }

    /// PutObjectAcl.
    static func putOfObject(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let document = try await S3Document(of: request).xml()
        let object = try await permit.readObject()
        let list = try RequestedACL(request, bucket: permit.bucket.head)
            .inDocument(document, owner: object.owner, bucketOwner: object.account)
        try await permit.setItem(S3Item.accessControlList, list.stored)
        try await permit.notify(.accessControlList)
        return request.response(.ok)
    }

    /// The gate may have seen a cached ACL, with which a removed grantee could add themselves again.
    private static func readBucket(_ permit: BucketPermit, needing permission: AccessControlList.Permission)
        async throws -> TableHead
    {
        let bucket = try await permit.readHead()
        let stored = bucket.item(S3Item.accessControlList)
        guard permit.isOwner || permit.request.requester.isGranted(permission, by: stored, in: bucket) else {
            throw S3Error(.accessDenied)
        }
        return bucket
    }

    private static func document(_ stored: [UInt8]?, _ owner: [UInt8], in bucket: TableHead) -> ByteBuffer {
        let stored = bucket.dialect.ignoresACLs ? nil : stored
        var xml = XMLWriter("AccessControlPolicy")
        xml.add(stored.map { AccessControlList(stored: $0) } ?? .owned(by: owner), owner: owner)
        return xml.finish()
    }
}
