import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

extension XMLWriter {
    fileprivate static func tagging(_ stored: [UInt8]) -> ByteBuffer {
        var xml = XMLWriter("Tagging")
        if let tags = try? TagSet(query: stored, most: TagSet.mostOfBucket) { xml.add(tags) }
        return xml.finish()
    }
}

/// GetBucketTagging.
final class S3BucketTags: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let stored = bucket.item(S3Item.tags) else { return fail(S3Error(.noSuchTagSet)) }
            respond(XMLWriter.tagging(stored))
        }
    }
}

/// PutBucketTagging.
final class S3BucketTagsPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        let tags = try TagSet(document, most: TagSet.mostOfBucket)
        change(S3Item.tags, tags.query) { [self] in respond(.ok, headers()) }
    }
}

/// DeleteBucketTagging.
final class S3BucketTagsDelete: GatewayRequest {
    override func run() { change(S3Item.tags, []) { [self] in respond(.noContent, headers()) } }
}

/// GetObjectTagging.
final class S3ObjectTags: ObjectRequest {
    override func run() {
        readObject { [self] object in respond(XMLWriter.tagging(object.item(S3Item.tags) ?? [])) }
    }
}

/// PutObjectTagging.
final class S3ObjectTagsPut: S3DocumentRequest {
    override func received(_ document: XMLElement?) throws(S3Error) {
        let tags = try TagSet(document, most: TagSet.mostOfObject)
        // Policies may look at them.
        s3.newTags = tags
        consultPolicyAsOwner("PutObjectTagging") { [self] in set(tags) }
    }

    private func set(_ tags: TagSet) {
        changeObject(S3Item.tags, tags.tags.isEmpty ? nil : tags.query) { [self] in
            tell(.tags) { [self] in respond(.ok, headers()) }
        }
    }
}

/// DeleteObjectTagging.
final class S3ObjectTagsDelete: ObjectRequest {
    override func run() {
        changeObject(S3Item.tags, nil) { [self] in
            tell(.tagsRemoval) { [self] in respond(.noContent, headers()) }
        }
    }
}
