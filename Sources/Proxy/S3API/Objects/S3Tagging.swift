import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// The tags of buckets and objects.
enum S3Tagging {
    /// GetBucketTagging.
    static func getOfBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        guard let stored = try await permit.readHead().item(S3Item.tags) else { throw S3Error(.noSuchTagSet) }
        return request.response(xml: document(stored))
    }

    /// PutBucketTagging.
    static func putOfBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let tags = try await TagSet(S3Document(of: request).xml(), most: TagSet.mostOfBucket)
        try await permit.setItem(S3Item.tags, tags.query)
        return request.response(.ok)
    }

    /// DeleteBucketTagging.
    static func deleteOfBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.setItem(S3Item.tags, [])
        return request.response(.noContent)
    }

    /// GetObjectTagging.
    static func getOfObject(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let object = try await permit.readObject()
        return request.response(xml: document(object.item(S3Item.tags) ?? []))
    }

    /// PutObjectTagging. The conditions of policies can look at the new tags.
    static func putOfObject(_ request: ProxyRequest, _ pending: PendingPermit) async throws -> ProxyResponse {
        let tags = try await TagSet(S3Document(of: request).xml(), most: TagSet.mostOfObject)
        request.s3.newTags = tags
        let permit = try await pending.admit(.putObjectTagging, version: request.s3.version)
        try await permit.setItem(S3Item.tags, tags.tags.isEmpty ? nil : tags.query)
        try await permit.notify(.tags)
        return request.response(.ok)
    }

    /// DeleteObjectTagging.
    static func deleteOfObject(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        try await permit.setItem(S3Item.tags, nil)
        try await permit.notify(.tagsRemoval)
        return request.response(.noContent)
    }

    private static func document(_ stored: [UInt8]) -> ByteBuffer {
        var xml = XMLWriter("Tagging")
        if let tags = try? TagSet(query: stored, most: TagSet.mostOfBucket) { xml.add(tags) }
        return xml.finish()
    }
}
