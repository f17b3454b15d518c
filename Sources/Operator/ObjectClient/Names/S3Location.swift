import LocalNode
import S3Protocol

/// A bucket and a key or prefix in it: `s3://BUCKET/KEY`. The key is literal, without wildcards or percent-encoding.
package struct S3Location: Hashable, Sendable, CustomStringConvertible {
    package let bucket: String
    package let key: ObjectKey

    package static let scheme = "s3://"
    /// Swift's limit for a container. The endpoint applies S3's stricter rules to new buckets.
    private static let maxBucketLength = 256

    init(bucket: String, key: ObjectKey = ObjectKey("")) {
        self.bucket = bucket
        self.key = key
    }

    package init(parsing text: String) throws {
        guard Self.hasScheme(text) else { throw CommandError("expected s3://BUCKET/KEY, but got '\(text)'") }
        let path = text.utf8.dropFirst(Self.scheme.count)
        let name = path.prefix { $0 != ObjectKey.slash }
        self.init(bucket: name.text, key: ObjectKey(bytes: path.dropFirst(name.count + 1)))
        guard (1...Self.maxBucketLength).contains(name.count), bucket != ".", bucket != ".." else {
            throw CommandError("'\(text)' has no valid bucket name")
        }
        guard key.bytes.count <= ObjectKey.maxLength else {
            throw CommandError("a key has at most \(ObjectKey.maxLength) bytes")
        }
    }

    /// Whether an argument begins with `s3://`, in any letter case.
    package static func hasScheme(_ text: String) -> Bool { text.utf8.prefix(scheme.count).text.lowercased() == scheme }

    package var description: String { "\(Self.scheme)\(bucket)/\(key.description)" }
    /// With a final slash, so that `logs` does not match `logs-old/`.
    package var asFolder: S3Location { S3Location(bucket: bucket, key: key.asFolder) }
    var root: S3Location { S3Location(bucket: bucket) }

    /// `/BUCKET/KEY`, percent-encoded.
    var path: String { ObjectKey(key.isEmpty ? "/" + bucket : "/" + bucket + "/").encodedPath + key.encodedPath }

    func appending(_ name: ObjectKey) -> S3Location { S3Location(bucket: bucket, key: key + name) }

    func overlaps(_ other: S3Location) -> Bool {
        bucket == other.bucket && (key.starts(with: other.key) || other.key.starts(with: key))
    }
}

extension ObjectKey {
    var encodedPath: String { S3Escaping.path(bytes) }
}
