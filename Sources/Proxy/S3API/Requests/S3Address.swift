import Access
import Proxy
import S3Protocol

/// What a request of the S3 API names: all buckets of its sender, a bucket, or an object in it.
///
/// Names are decoded once, as in the Swift API, so an object has the same name in both. Only the bucket's dialect may
/// change a key later.
struct S3Address: Equatable {
    var bucket: [UInt8]?
    var key: [UInt8]?

    /// All buckets.
    init() {}

    /// - Parameter path: as it came, without the query.
    /// - Throws: `InvalidURI` for what is no text, `KeyTooLongError`.
    init(path: some Collection<UInt8>, constraints: Constraints) throws(S3Error) {
        guard path.first == UInt8(ascii: "/") else { throw S3Error(.invalidURI) }
        let rest = path.dropFirst()
        guard !rest.isEmpty else { return }
        let slash = rest.firstIndex(of: UInt8(ascii: "/")) ?? rest.endIndex
        let bucket = PercentEncoding.decoded(rest[..<slash])
        let key = slash == rest.endIndex ? [] : PercentEncoding.decoded(rest[rest.index(after: slash)...])
        guard !bucket.isEmpty, bucket.isUTF8, key.isUTF8, !bucket.contains(0), !key.contains(0) else {
            throw S3Error(.invalidURI)
        }
        guard key.count <= constraints.maxObjectNameLength else { throw S3Error(.keyTooLongError) }
        self.bucket = bucket
        self.key = key.isEmpty ? nil : key
    }

    /// Whether clients would take a new bucket of this name for something else.
    static func isReserved(_ name: [UInt8]) -> Bool {
        let text = String(decoding: name, as: UTF8.self)
        return ["xn--", "sthree-"].contains { text.hasPrefix($0) }
            || ["-s3alias", "--ol-s3"].contains { text.hasSuffix($0) }
    }

    /// Whether the store's own pages would hide a bucket of this name from unsigned requests.
    static func isPage(_ name: [UInt8]) -> Bool { pages.contains { name.equals($0) } }

    private static let pages: [StaticString] = ["endpoints", "healthcheck", "info", "recon", "ringfort", "v1.0"]
}
