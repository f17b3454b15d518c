import Access

/// How a version's bytes are divided into requests. No I/O.
struct PartLayout: Equatable {
    struct Part: Equatable {
        var range: Range<Int64>
        /// 16 bytes; `nil` if the part has to be read once more to find it.
        var md5: [UInt8]?
    }

    var parts: [Part]
    var isMultipart: Bool

    /// The limits of S3.
    static let maxObjectSize: Int64 = 5 << 40
    private static let partSizes: ClosedRange<Int64> = (5 << 20)...(5 << 30)
    private static let maxParts: Int64 = 10_000
    /// For a large object whose own segments cannot be parts.
    private static let standardPartSize: Int64 = 64 << 20

    /// Keeps the parts of a multipart upload, and an object that came whole in one piece, so that its ETag stays.
    init(segments: [Segment], wasMultipart: Bool) {
        var size: Int64 = 0
        parts = segments.map { segment in
            defer { size += segment.length }
            return Part(range: size..<size + segment.length, md5: Self.md5(of: segment))
        }
        isMultipart = wasMultipart
        let fits = parts.allSatisfy { Int64($0.range.count) <= Self.partSizes.upperBound }
        let areLarge = parts.dropLast().allSatisfy { Self.partSizes.contains(Int64($0.range.count)) }
        if fits, wasMultipart ? areLarge && (1...Self.maxParts).contains(Int64(parts.count)) : parts.count == 1 {
            return
        }
        let step = max(Self.standardPartSize, (size + Self.maxParts - 1) / Self.maxParts)
        parts = stride(from: 0, to: max(size, 1), by: Int(step)).map { Part(range: $0..<min($0 + step, size)) }
        isMultipart = parts.count > 1
    }

    private static func md5(of segment: Segment) -> [UInt8]? {
        guard case .object(let object) = segment.content, !object.isManifest, object.range == 0..<object.size else {
            return nil
        }
        return object.etag.flatMap { ByteText.bytes(hex: $0) }
    }
}
