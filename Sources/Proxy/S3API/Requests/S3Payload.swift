import HTTPServer
import NIOCore
import Proxy
import S3Protocol

/// The body of a request as the S3 API sends it: taken out of its chunks, and compared with what the headers say of it.
final class S3Payload {
    let description: BodyDescription
    private var chunks: ChunkedPayload?
    private var check: BodyCheck
    /// Of the body, once it is whole; `nil` when the client wants none.
    private(set) var checksum: Checksum?

    /// - Parameters:
    ///   - defaultAlgorithm: of the checksum, where the client names none.
    ///   - describesBody: whether checksums in the headers are the body's, and not those of an object that the request makes of others.
    init(_ request: ProxyRequest, defaultAlgorithm: ChecksumAlgorithm? = nil, describesBody: Bool = true)
        throws(S3Error)
    {
        let signed = request.requester.signature
        let payload = signed?.payload ?? .unsigned
        // A body in chunks of HTTP ends where it ends, unless there are others inside.
        isEndless = request.head.isChunked && !payload.isChunked
        description = try BodyDescription(
            SignableRequest(describingBodyOf: request.head, withChecksums: describesBody), payload: payload,
            contentLength: request.head.contentLength ?? 0)
        if description.payload.isChunked, let whole = signed?.whole {
            chunks = try ChunkedPayload(
                description, of: whole.signature, secret: whole.secret, keys: request.gateway.signingKeys)
        }
        check = BodyCheck(description, defaultAlgorithm: defaultAlgorithm)
    }

    /// Bytes of what is in the body.
    var length: BodyLength { isEndless ? .chunked : .known(UInt64(clamping: description.length)) }

    private let isEndless: Bool

    /// Whether the sender has said what the body is.
    var hasChecksum: Bool { description.md5 != nil || description.algorithm != nil }

    /// See `BodyCheck.deferHash`.
    func deferHash() -> Bool { check.deferHash() }

    func check(sha256: [UInt8]) throws(S3Error) { try check.check(sha256: sha256) }

    /// Takes a piece of the body as it came.
    ///
    /// - Parameter body: is given what is in it.
    func take(_ piece: ByteBuffer, _ body: (ByteBuffer) -> Void) throws(S3Error) {
        guard chunks != nil else {
            if check.isNeeded { check.update(piece) }
            return body(piece)
        }
        var piece = piece
        while let bytes = try chunks?.next(from: &piece) {
            if check.isNeeded { check.update(bytes) }
            body(bytes)
        }
    }

    /// The body is whole.
    ///
    /// - Throws: when it is not what it was said to be.
    func finish() throws(S3Error) {
        let trailer = try chunks?.finish()
        checksum = try check.finish(trailer: trailer)
    }
}

extension SignableRequest {
    /// No more than the headers that say something of the body.
    fileprivate init(describingBodyOf head: RequestHead, withChecksums: Bool) {
        let nothing = UnsafeRawBufferPointer(start: nil, count: 0)
        self.init(method: nothing, target: nothing, room: 128)
        head.forEachField { name, value in
            guard
                withChecksums && name.hasPrefixIgnoringCase("x-amz-checksum-")
                    || name.equalsIgnoringCase("x-amz-sdk-checksum-algorithm") || name.equalsIgnoringCase("content-md5")
                    || name.equalsIgnoringCase("x-amz-trailer")
                    || name.equalsIgnoringCase("x-amz-decoded-content-length")
            else { return }
            append(name: name, value: value)
        }
    }
}
