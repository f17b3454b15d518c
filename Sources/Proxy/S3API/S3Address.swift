import S3Protocol

/// What a request of the S3 API names: all buckets of its sender, a bucket, or an object in it.
///
/// Names are decoded once and never normalised, as in the Swift API: an object has the same name on both sides.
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

    /// Whether a bucket may have this name.
    ///
    /// Source: Amazon S3 User Guide, "General purpose bucket naming rules".
    static func isBucketName(_ name: [UInt8]) -> Bool {
        guard (3...63).contains(name.count), let first = name.first, let last = name.last else { return false }
        let isAlphanumeric = { (byte: UInt8) in ASCII.isDigit(byte) || (UInt8(ascii: "a")...UInt8(ascii: "z")) ~= byte }
        guard isAlphanumeric(first), isAlphanumeric(last) else { return false }
        let dot = UInt8(ascii: ".")
        let dash = UInt8(ascii: "-")
        guard name.allSatisfy({ isAlphanumeric($0) || $0 == dot || $0 == dash }) else { return false }
        for (left, right) in zip(name, name.dropFirst()) where left == dot || right == dot {
            // No label is empty, or begins or ends with a dash.
            guard isAlphanumeric(left) || isAlphanumeric(right), left != dash, right != dash else { return false }
        }
        let labels = name.split(separator: dot, omittingEmptySubsequences: false)
        return !(labels.count == 4 && labels.allSatisfy { $0.allSatisfy(ASCII.isDigit) })
    }
}
