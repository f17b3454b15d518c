import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// A bucket's lifecycle configuration.
enum S3Lifecycle {
    /// Whether transitions apply to small objects too.
    private enum SmallObjects {
        static let header: StaticString = "x-amz-transition-default-minimum-object-size"
        static let stay = Array("all_storage_classes_128K".utf8)
        static let move = Array("varies_by_storage_class".utf8)
    }

    static func get(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let bucket = try await permit.readHead()
        guard let stored = bucket.item(S3Item.lifecycle) else { throw S3Error(.noSuchLifecycleConfiguration) }
        var response = request.response(xml: bucket.lifecycle?.document.written() ?? ByteBuffer(bytes: stored))
        response.headers.append(SmallObjects.header, bytes: bucket.item(S3Item.smallObjectsStay) ?? SmallObjects.move)
        return response
    }

    static func put(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let body = try await S3Document(of: request, limit: 2 * CompressedItem.maxLength)
        let isMinIO = request.bucket?.dialect.isMinIO == true
        let rules = try LifecycleRules(isMinIO ? translatedFromMinIO(XMLElement.parse(body.text)) : body.xml())
        try checkStorageClasses(of: rules, in: request.cluster)
        let small = request.head.value(of: SmallObjects.header) ?? SmallObjects.move
        guard small == SmallObjects.stay || small == SmallObjects.move else {
            throw S3Error(.invalidArgument, details: [S3Error.Detail("ArgumentName", "\(SmallObjects.header)".utf8)])
        }
        let others = [
            ObjectHead.Header(name: S3Item.smallObjectsStay, value: small == SmallObjects.stay ? small : []),
            try permit.authorsItem(.lifecycle),
        ]
        try await permit.setItem(S3Item.lifecycle, Array(rules.document.written().readableBytesView), beside: others)
        var headers = request.headers()
        headers.append(SmallObjects.header, bytes: small)
        return ProxyResponse(.ok, headers)
    }

    static func delete(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try await permit.deleteItem(S3Item.lifecycle)
    }

    /// At MinIO a rule needs no filter, can spell out what it does not want, and can remove all versions of a key.
    private static func translatedFromMinIO(_ given: XMLElement) throws(S3Error) -> XMLElement {
        var document = given
        if given.has("BucketLifecycleConfiguration") { document.name = Array("LifecycleConfiguration".utf8) }
        for index in document.children.indices where document.children[index].has("Rule") {
            var rule = document.children[index]
            let allVersions = rule.child("Expiration")?.child("ExpiredObjectAllVersions")?.trimmedText
            guard allVersions?.equalsIgnoringCase("true") != true, rule.child("DelMarkerExpiration") == nil else {
                throw S3Error(
                    .notImplemented,
                    "ExpiredObjectAllVersions and DelMarkerExpiration are not supported. "
                        + "Use NoncurrentVersionExpiration and ExpiredObjectDeleteMarker.")
            }
            for place in rule.children.indices {
                rule.children[place].children.removeAll {
                    $0.has("ExpiredObjectAllVersions") && $0.trimmedText.equalsIgnoringCase("false")
                        || $0.has("NewerNoncurrentVersions") && $0.trimmedText.equals("0")
                }
            }
            if rule.child("Filter") == nil, rule.child("Prefix") == nil {
                rule.children.append(XMLElement(Array("Filter".utf8)))
            }
            document.children[index] = rule
        }
        return document
    }

    private static func checkStorageClasses(of rules: LifecycleRules, in cluster: Cluster) throws(S3Error) {
        for name in rules.storageClasses where cluster.policy(ofClass: name) == nil {
            let known = cluster.policies.map { String(decoding: cluster.storageClass($0.index), as: UTF8.self) }
            throw S3Error(
                .invalidStorageClass,
                "\(String(decoding: name, as: UTF8.self)) is not a storage policy that objects can transition to. "
                    + "Available: \(known.joined(separator: ", "))")
        }
    }
}
