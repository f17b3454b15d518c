internal import Access

/// What the headers of an upload say about its body, all of it well-formed.
package struct BodyDescription: Sendable {
    package let payload: PayloadPromise
    /// Bytes that will be there once the framing of chunks is gone.
    package let length: Int64
    /// `Content-MD5`: 16 bytes.
    package let md5: [UInt8]?
    /// The checksum to take of the body, and to keep with the object.
    package let algorithm: ChecksumAlgorithm?
    /// What it has to be; nil if the client tells at the end (`isInTrailer`), or does not know.
    package let checksum: Checksum?
    /// Whether the checksum comes behind the body.
    package let isInTrailer: Bool

    /// - Parameters:
    ///   - request: needs no other headers than `Content-MD5`, `x-amz-checksum-*`, `x-amz-sdk-checksum-algorithm`, `x-amz-trailer` and
    ///     `x-amz-decoded-content-length`.
    ///   - payload: of the signature; `.unsigned` without one.
    ///   - contentLength: of the HTTP message; nil if that comes in chunks of its own.
    /// - Throws: `MissingContentLength`, `InvalidDigest`, `InvalidRequest`, `MalformedTrailerError`, `IncompleteBody`, `InvalidArgument`.
    package init(
        _ request: SignableRequest, payload: PayloadPromise, contentLength: Int64?
    ) throws(S3Error) {
        self.payload = payload
        length = try Self.length(request, payload, contentLength)
        md5 = try request.first("content-md5").map(Self.md5)
        let header = try Self.checksum(request)
        let trailer = try Self.trailer(request)
        guard header == nil || trailer == nil else {
            throw S3Error(.invalidRequest, "Expecting a single x-amz-checksum- header")
        }
        checksum = header
        algorithm = header?.algorithm ?? trailer
        isInTrailer = trailer != nil
        try Self.check(algorithm, request.first("x-amz-sdk-checksum-algorithm"))
        if isInTrailer, !payload.isChunked { throw S3Error(.malformedTrailerError) }
    }

    /// Compares the MD5 of the body, which is computed for its ETag, with `Content-MD5`.
    /// - Parameter isPost: Amazon reports the expected digest in base64 for a POST, and in hexadecimal otherwise.
    /// - Throws: `BadDigest`
    package func check(md5 computed: [UInt8], isPost: Bool = false) throws(S3Error) {
        guard let md5, md5 != computed else { return }
        throw S3Error(
            .badDigest,
            details: [
                .init("ExpectedDigest", isPost ? ByteText.base64(md5) : ByteText.hex(md5)),
                .init("CalculatedDigest", ByteText.base64(computed)),
            ])
    }

    private static func length(
        _ request: SignableRequest, _ payload: PayloadPromise, _ contentLength: Int64?
    ) throws(S3Error) -> Int64 {
        guard payload.isChunked || payload.namesChunks else {
            guard let contentLength else { throw S3Error(.missingContentLength) }
            return contentLength
        }
        guard let text = request.first("x-amz-decoded-content-length"),
            let length = Int64(String(decoding: text, as: UTF8.self))
        else { throw S3Error(.missingContentLength) }
        guard length >= 0 else {
            throw S3Error(
                .invalidArgument,
                details: [
                    .init("ArgumentName", "x-amz-decoded-content-length".utf8), .init("ArgumentValue", text),
                ])
        }
        guard !payload.isChunked else { return length }
        // Nobody said how to check them, so they count as the body itself.
        guard let contentLength else { throw S3Error(.missingContentLength) }
        guard length >= contentLength else {
            throw ChunkedPayload.wrongLength(expected: length, provided: contentLength)
        }
        return contentLength
    }

    private static func md5(_ text: ArraySlice<UInt8>) throws(S3Error) -> [UInt8] {
        guard let value = Checksum.bytes(base64: text), value.count == 16 else {
            throw S3Error(.invalidDigest, details: [.init("Content-MD5", text)])
        }
        return value
    }

    /// Of the headers: one at most.
    private static func checksum(_ request: SignableRequest) throws(S3Error) -> Checksum? {
        var found: (ChecksumAlgorithm, ArraySlice<UInt8>)?
        var count = 0
        for field in request.fields {
            let name = request.bytes[field.name]
            guard name.starts(with: "x-amz-checksum-"), !others.contains(where: { name.elementsEqual($0) }) else {
                continue
            }
            guard let algorithm = ChecksumAlgorithm(header: name) else {
                throw S3Error(
                    .invalidRequest, "The algorithm type you specified in x-amz-checksum- header is invalid.")
            }
            found = (algorithm, request.bytes[field.value])
            count += 1
        }
        guard let (algorithm, value) = found else { return nil }
        guard count == 1 else { throw severalChecksums }
        guard let checksum = Checksum(algorithm, base64: value) else {
            throw S3Error(.invalidRequest, "Value for \(algorithm.header) header is invalid.")
        }
        return checksum
    }

    /// Headers that begin like a checksum and are none.
    private static let others: [StaticString] = [
        "x-amz-checksum-algorithm", "x-amz-checksum-type", "x-amz-checksum-mode",
    ]

    private static let severalChecksums = S3Error(
        .invalidRequest, "Expecting a single x-amz-checksum- header. Multiple checksum Types are not allowed.")

    /// `x-amz-trailer`: names of what comes behind the body. Nothing but a checksum may.
    private static func trailer(_ request: SignableRequest) throws(S3Error) -> ChecksumAlgorithm? {
        guard let text = request.first("x-amz-trailer")?.trimmed, !text.isEmpty else { return nil }
        let end = text.lastIndex { $0 != UInt8(ascii: ",") }.map { $0 + 1 } ?? text.startIndex
        var algorithms = [ChecksumAlgorithm]()
        for name in text[..<end].parts(separatedBy: UInt8(ascii: ",")) {
            guard let algorithm = ChecksumAlgorithm(header: name.trimmed.lowercased) else {
                throw S3Error(.invalidRequest, "The value specified in the x-amz-trailer header is not supported")
            }
            algorithms.append(algorithm)
        }
        guard algorithms.count == 1 else { throw severalChecksums }
        return algorithms.first
    }

    /// What an SDK says that it uses has to be what it uses.
    private static func check(_ algorithm: ChecksumAlgorithm?, _ name: ArraySlice<UInt8>?) throws(S3Error) {
        guard let name, !name.isEmpty else { return }
        guard let algorithm else {
            throw S3Error(
                .invalidRequest,
                "x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or x-amz-trailer "
                    + "headers were found.")
        }
        guard ChecksumAlgorithm(name: name) == algorithm else {
            throw S3Error(.invalidRequest, "Value for x-amz-sdk-checksum-algorithm header is invalid.")
        }
    }
}

extension PayloadPromise {
    /// Whether the body has chunks inside, to be taken apart by `ChunkedPayload`.
    package var isChunked: Bool {
        switch self {
        case .signedChunks, .unsignedChunks: true
        case .unsigned, .sha256: false
        }
    }

    /// Whether it talks of chunks where there are none.
    fileprivate var namesChunks: Bool {
        if case .sha256(let text) = self { text.starts(with: "STREAMING-") } else { false }
    }
}
