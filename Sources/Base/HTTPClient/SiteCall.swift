package import Access

/// One encrypted request to another site, and the reading of its response. No I/O.
package struct SiteCall: Sendable {
    /// The other site has refused it. The text holds no secret.
    package struct Refusal: Error, CustomStringConvertible {
        package let status: Int
        package let description: String
    }

    package private(set) var request: HTTPClientRequest
    package let body: [UInt8]
    private let secret: SiteSecret

    private static let maxResponseBytes = 64 << 20
    private static let maxReasonLength = 200

    /// - Parameter url: of the site's S3 API.
    package init(_ operation: String, _ message: some Encodable, to url: String, secret: SiteSecret, timeout: Duration)
        throws
    {
        self.secret = secret
        body = try secret.encrypt(message, context: Array(operation.utf8))
        request = try HTTPClientRequest(
            "POST", url: url + SiteSecret.path, headers: [(SiteSecret.header, "\(operation) \(secret.id)")],
            deadline: .now + timeout)
        request.maxResponseBytes = Self.maxResponseBytes
        request.expectsContinue = false
    }

    package func read<Message: Decodable>(_ response: HTTPClientResponse) throws -> Message {
        guard response.isSuccess else {
            let reason = response.body.prefix(Self.maxReasonLength).filter { 32..<127 ~= $0 }
            throw Refusal(
                status: response.status,
                description: response.header(SiteSecret.header) == nil
                    ? "the other site responded with \(response.status). It may be down, or no Ringfort of this release"
                    : "the other site says: \(String(decoding: reason, as: UTF8.self))")
        }
        do { return try secret.decrypt(response.body, context: SiteSecret.context(ofResponseTo: body)) } catch {
            throw Refusal(status: response.status, description: "the response is not from the other site")
        }
    }
}
