/// Whose S3 a bucket follows where Amazon and MinIO differ. See "Dialects" in Documentation/reference/minio.md.
package enum BucketDialect: String, Sendable {
    case amazon = "s3"
    case minio
    /// For a bucket that may hold keys with a leading slash, because release 1.0 has served it or still may.
    case minioWithExactKeys = "minio-exact-keys"

    package init?(_ text: some Collection<UInt8>) { self.init(rawValue: String(decoding: text, as: UTF8.self)) }

    package var isMinIO: Bool { self != .amazon }

    /// Whether ACLs are accepted, need no right and grant nothing.
    package var ignoresACLs: Bool { isMinIO }

    /// The key of the object that a client means by `given`.
    package func key(_ given: [UInt8]) -> [UInt8] {
        hides(given) ? Array(given.drop { $0 == UInt8(ascii: "/") }) : given
    }

    /// Whether no request of the S3 API can name an object with this key.
    package func hides(_ key: [UInt8]) -> Bool { self == .minio && key.first == UInt8(ascii: "/") }
}
