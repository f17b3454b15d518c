import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

extension LifecycleRules {
    /// Tells when an object goes (`x-amz-expiration`), if it does.
    func announce(_ item: Item, tags: TagSet, in headers: inout ResponseHeaders) {
        guard let (date, rule) = expiration(of: item, tags: tags) else { return }
        let time = HTTPDate.text(Int(clamping: date))
        let value = Array("expiry-date=\"".utf8) + time + Array("\", rule-id=\"".utf8) + rule + [UInt8(ascii: "\"")]
        headers.append(MetadataItem(name: Array("x-amz-expiration".utf8), value: value))
    }

    /// Tells when an upload in parts is given up, if it is.
    func announce(uploadOf key: [UInt8], begun: Timestamp, in headers: inout ResponseHeaders) {
        guard let (date, rule) = abortion(of: key, begun: begun.seconds) else { return }
        let time = HTTPDate.text(Int(clamping: date))
        headers.append("x-amz-abort-date", bytes: time)
        headers.append(MetadataItem(name: Array("x-amz-abort-rule-id".utf8), value: rule))
    }
}

/// Whether rules move small objects too.
private enum SmallObjects {
    static let header: StaticString = "x-amz-transition-default-minimum-object-size"
    static let stay = Array("all_storage_classes_128K".utf8)
    static let move = Array("varies_by_storage_class".utf8)
}

/// GetBucketLifecycleConfiguration.
final class S3LifecycleGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let stored = bucket.item(S3Item.lifecycle) else {
                return fail(S3Error(.noSuchLifecycleConfiguration))
            }
            var headers = headers()
            headers.append("Content-Type", "application/xml")
            headers.append(SmallObjects.header, bytes: bucket.item(S3Item.smallObjectsStay) ?? SmallObjects.move)
            respond(.ok, headers, body: bucket.lifecycle?.document.written() ?? ByteBuffer(bytes: stored))
        }
    }
}

/// PutBucketLifecycleConfiguration.
final class S3LifecyclePut: S3DocumentRequest {
    override var longestBody: Int { 2 * CompressedItem.maxLength }

    override func received(_ document: XMLElement?) throws(S3Error) {
        let rules = try LifecycleRules(document)
        for name in rules.storageClasses where loop.cluster.policy(ofClass: name) == nil {
            let known = loop.cluster.policies.map {
                String(decoding: loop.cluster.storageClass($0.index), as: UTF8.self)
            }
            throw S3Error(
                .invalidStorageClass,
                "\(String(decoding: name, as: UTF8.self)) is not a storage policy that objects can transition to. Available: "
                    + known.joined(separator: ", "))
        }
        let small = head.value(of: SmallObjects.header) ?? SmallObjects.move
        guard small == SmallObjects.stay || small == SmallObjects.move else {
            throw S3Error(.invalidArgument, details: [S3Error.Detail("ArgumentName", "\(SmallObjects.header)".utf8)])
        }
        let item = ObjectHead.Header(name: S3Item.smallObjectsStay, value: small == SmallObjects.stay ? small : [])
        let author = try s3.authorsItem(.lifecycle, buckets: facts.map { [$0.head] } ?? [], of: self)
        change(S3Item.lifecycle, Array(rules.document.written().readableBytesView), beside: [item, author]) { [self] in
            var headers = headers()
            headers.append(SmallObjects.header, bytes: small)
            respond(.ok, headers)
        }
    }
}

/// DeleteBucketLifecycle.
final class S3LifecycleDelete: GatewayRequest {
    override func run() { change(S3Item.lifecycle, []) { [self] in respond(.noContent, headers()) } }
}
