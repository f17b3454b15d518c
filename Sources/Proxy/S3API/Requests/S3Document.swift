import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol

/// The body of a request that is needed whole, such as a configuration.
struct S3Document {
    let text: [UInt8]
    /// Whether the client has protected it with a checksum.
    let hasChecksum: Bool
    private let subresource: StaticString?

    /// Reads the body, and verifies its signature and checksums.
    ///
    /// - Parameter describesBody: whether checksums in the headers are the document's, and not those of an object.
    init(of request: ProxyRequest, limit: Int = 1 << 20, describesBody: Bool = true) async throws {
        let body = try await request.readBody(
            limit: limit, tooLong: OperationError(.tooLarge, "The request body is longer than \(limit) bytes."))
        let payload = try S3Payload(request, describesBody: describesBody)
        var text: [UInt8] = []
        try payload.take(body) { text += $0.readableBytesView }
        try payload.finish()
        try payload.description.check(md5: BodyDigest.md5(text), isPost: request.head.method == .post)
        self.text = text
        hasChecksum = payload.hasChecksum
        subresource = S3Route.subresource(in: request.s3.parameters)
    }

    /// The document, checked against its subresource's schema; `nil` for an empty body.
    func xml() throws(S3Error) -> XMLElement? {
        guard !text.isEmpty else { return nil }
        let document = try XMLElement.parse(text)
        return try XMLSchema.request(for: subresource?.description ?? "")?.validate(document) ?? document
    }
}
