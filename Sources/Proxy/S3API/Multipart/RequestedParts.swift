import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// The parts that a CompleteMultipartUpload request lists, and the checks of the stored parts against the request.
struct RequestedParts {
    private struct Part {
        let number: Int
        let etag: [UInt8]
        /// Elements such as `ChecksumCRC32`.
        let checksums: [XMLElement]
    }

    /// The minimum size of every part but the last, in bytes.
    private static let minSize: Int64 = 5 << 20
    /// Older SDKs for JavaScript, Rust and PHP use the last two, and Amazon accepts them.
    private static let rootNames: [StaticString] = [
        "CompleteMultipartUpload", "CompletedMultipartUpload", "MultipartUpload",
    ]

    /// A digest of the parts' numbers and ETags.
    let choice: [UInt8]
    /// Of the object that the parts make.
    let etag: [UInt8]
    private let parts: [Part]
    private let etags: [Int: [UInt8]]

    init(_ document: XMLElement?) throws(S3Error) {
        guard let document, Self.rootNames.contains(where: document.has) else { throw S3Error(.malformedXML) }
        parts = try document.all("Part").map { part throws(S3Error) in
            guard let number = part.child("PartNumber")?.trimmedText.decimal, let etag = part.child("ETag")?.trimmedText
            else { throw S3Error(.malformedXML) }
            return Part(
                number: Int(clamping: number), etag: Preconditions.unquoted(etag).map(ASCII.lower),
                checksums: part.children.filter { $0.name.hasPrefixIgnoringCase("Checksum") })
        }
        guard 1...S3Call.maxParts ~= parts.count else { throw S3Error(.malformedXML) }
        guard zip(parts, parts.dropFirst()).allSatisfy({ $0.number < $1.number }) else {
            throw S3Error(.invalidPartOrder)
        }
        etags = Dictionary(uniqueKeysWithValues: parts.map { ($0.number, $0.etag) })
        choice = ByteText.hex(BodyDigest.md5(parts.flatMap { Array(" \($0.number) ".utf8) + $0.etag }))
        let digests = parts.flatMap { ByteText.bytes(hex: $0.etag) ?? [] }
        etag = ByteText.hex(BodyDigest.md5(digests)) + Array("-\(parts.count)".utf8)
    }

    /// Whether a stored part has the number and the bytes of a requested one.
    func contains(_ row: TableRow) -> Bool { UploadName.number(ofPart: row.name).flatMap { etags[$0] } == row.etag }

    /// The row of each requested part.
    ///
    /// - Throws: `InvalidPart` or `EntityTooSmall`.
    func select(from rows: [TableRow], of id: [UInt8]) throws(S3Error) -> [TableRow] {
        var stored: [Int: TableRow] = [:]
        for row in rows { if let number = UploadName.number(ofPart: row.name) { stored[number] = row } }
        return try parts.map { part throws(S3Error) in
            let details = [
                S3Error.Detail("UploadId", id), S3Error.Detail("PartNumber", "\(part.number)".utf8),
                S3Error.Detail("ETag", part.etag),
            ]
            guard let row = stored[part.number], row.etag == part.etag,
                row.checksum?.agrees(with: part.checksums) ?? true
            else { throw S3Error(.invalidPart, details: details) }
            guard part.number == parts.last?.number || row.bytes >= Self.minSize else {
                let sizes = [
                    S3Error.Detail("ProposedSize", "\(row.bytes)".utf8),
                    S3Error.Detail("MinSizeAllowed", "\(Self.minSize)".utf8),
                ]
                throw S3Error(.entityTooSmall, details: details + sizes)
            }
            return row
        }
    }

    /// Compares the size of the whole object with the request's header.
    static func verifySize(of rows: [TableRow], against head: RequestHead) throws(S3Error) {
        let size = UInt64(clamping: rows.reduce(0) { $0 + $1.bytes })
        if let expected = head.value(of: "x-amz-mp-object-size"), expected.decimal != size {
            throw S3Error(
                .invalidRequest, "The provided 'x-amz-mp-object-size' header does not match what was computed.")
        }
    }
}
