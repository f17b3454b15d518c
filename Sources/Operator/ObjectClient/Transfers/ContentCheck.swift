import Encoding
import HTTPClient
import LocalNode
import S3Protocol

/// Compares bytes with the checksum that an endpoint has for an object, or with its ETag where that is an MD5.
struct ContentCheck {
    let expected: Checksum
    /// Whether `expected` is the checksum of the parts' checksums.
    let isComposite: Bool
    /// The bytes still to come of each part but the last.
    private var partSizes: ArraySlice<Int64>
    private var finishedParts: [UInt8] = []
    private var running: RunningChecksum

    static var mismatch: any Error { CommandError("the received bytes do not match the object's checksum") }

    /// `nil` if the object has nothing to compare with.
    init?(_ head: ObjectHead, _ context: TransferContext) throws {
        try self.init(head.checksum, partSizes: { try context.partSizes(of: head.entry, count: $0) })
    }

    init?(_ sum: (value: Checksum, partCount: Int?)?, partSizes findSizes: (_ count: Int) throws -> [Int64]?) rethrows {
        guard let (checksum, partCount) = sum else { return nil }
        var sizes: [Int64] = []
        if let partCount {
            guard let found = try findSizes(partCount) else { return nil }
            sizes = found
        }
        expected = checksum
        isComposite = partCount != nil
        partSizes = sizes.dropLast()
        running = RunningChecksum(checksum.algorithm)
    }

    /// Whether the checksums of ranges can be combined into the expected one.
    var isCombinable: Bool { !isComposite && [.crc32, .crc32c, .crc64nvme].contains(expected.algorithm) }

    mutating func update(_ bytes: [UInt8]) {
        var rest = bytes[...]
        while let size = partSizes.first, size <= rest.count {
            rest.prefix(Int(size)).withUnsafeBytes { running.update($0) }
            finishedParts += running.finish()
            running = RunningChecksum(expected.algorithm)
            rest = rest.dropFirst(Int(size))
            partSizes.removeFirst()
        }
        rest.withUnsafeBytes { running.update($0) }
        if !partSizes.isEmpty { partSizes[partSizes.startIndex] -= Int64(rest.count) }
    }

    /// Whether the bytes match. Call it once, after the last of them.
    func finish() -> Bool {
        let last = running.finish()
        return expected.value == (isComposite ? Checksum(expected.algorithm, of: finishedParts + last).value : last)
    }

    /// Whether a mismatch means nothing. It takes requests, so ask only after one.
    func isMisleading(about object: ObjectEntry, _ client: S3Client) throws -> Bool {
        try expected.hex == object.etag && client.isSwiftManifest(object)
    }

    mutating func matches(_ file: OpenFile, size: Int64) throws -> Bool {
        try file.scan(0..<size) { update($0) }
        return finish()
    }
}

extension ObjectHead {
    /// A value with a suffix such as `-3` is the checksum of that many parts' checksums.
    var checksum: (value: Checksum, partCount: Int?)? {
        checksum(ChecksumAlgorithm.allCases.first { response.bytes(of: $0.header.description) != nil })
    }

    /// The same of the ETag alone.
    var etagDigest: (value: Checksum, partCount: Int?)? { checksum(nil) }

    /// Without those of encrypted parts, which MinIO computes from the ciphertext.
    var certainETagDigest: (value: Checksum, partCount: Int?)? {
        hasMD5ETag || response.header("x-amz-server-side-encryption") == nil ? etagDigest : nil
    }

    /// Whether the ETag is the MD5 of the whole content.
    var hasMD5ETag: Bool { etagDigest.map { $0.partCount == nil } ?? false }

    private func checksum(_ stored: ChecksumAlgorithm?) -> (value: Checksum, partCount: Int?)? {
        let text = stored.flatMap { response.header($0.header.description) } ?? plainETag
        guard let fields = text?.utf8.split(separator: UInt8(ascii: "-"), maxSplits: 1), let digits = fields.first,
            let value = stored == nil ? ByteText.bytes(hex: digits) : ByteText.bytes(base64: digits),
            value.count == (stored ?? .md5).length
        else { return nil }
        let checksum = Checksum(stored ?? .md5, value)
        guard fields.count > 1 else {
            return response.header("x-amz-checksum-type") == "COMPOSITE" ? nil : (checksum, nil)
        }
        // MinIO marks a random ETag with "-1".
        let counts = (stored == nil ? 2 : 1)...TransferSettings.maxParts
        guard let count = Int(fields[1].text), counts.contains(count) else { return nil }
        return (checksum, count)
    }

    /// SSE-S3, which Amazon applies to every object, leaves the ETag an MD5. SSE-KMS does not.
    private var plainETag: String? {
        [nil, "AES256"].contains(response.header("x-amz-server-side-encryption")) ? entry.etag : nil
    }
}

extension TransferContext {
    /// `nil` if the endpoint does not tell where the parts end.
    func partSizes(of object: ObjectEntry, count: Int) throws -> [Int64]? {
        let sizes = try threads.map(count: count, width: TransferSettings.maxParallelParts) { index in
            try client.head(object, part: index + 1)?.header("Content-Length").map(ObjectEntry.size) ?? 0
        }
        return sizes.reduce(0, &+) == object.size ? sizes : nil
    }
}

extension S3Client {
    /// Whether this is a large object of the Swift API, whose ETag only looks like the MD5 of its content.
    func isSwiftManifest(_ object: ObjectEntry) throws -> Bool {
        guard object.etag?.contains("-") == false, object.size > 0 else { return false }
        // A dynamic one is listed as empty, and a static one has parts.
        let listed = try S3Failure.ignoring(403) { try firstEntries(in: object.location, count: 1) }?.first
        guard let part = try head(object, part: 1) else { return false }
        let isDynamic = object.versionID == nil && listed?.location == object.location && listed?.size == 0
        return isDynamic || part.header("x-amz-mp-parts-count") != nil
    }

    func head(_ object: ObjectEntry, part number: Int) throws -> HTTPClientResponse? {
        var request = S3Request("HEAD", object)
        request.query["partNumber"] = String(number)
        request.headers = object.sameContent
        return try S3Failure.ignoring(400, 416, 501) { try send(request) }
    }
}
