package import Access

/// A URL that messages are posted to: bucket events, alerts, audit records and alarms.
///
///     let webhook = try Webhook("https://chat.example.com/hooks/KEY", token: nil)
///     let policy = Webhook.Policy(addresses: .all, timeout: .seconds(20), maxResponseBytes: 1 << 20)
///     let isDelivered = try webhook.post(json, policy, through: client).isDelivered
///
/// Redirects are never followed. The path, the query and the token are secrets: no description or error has them.
package struct Webhook: Hashable, Sendable, CustomStringConvertible {
    /// What differs between senders.
    package struct Policy: Sendable {
        let addresses: Addresses
        let timeout: Duration
        let maxResponseBytes: Int?
        let headers: [HTTPField]

        /// - Parameters:
        ///   - timeout: for the whole exchange.
        ///   - maxResponseBytes: a longer or incomplete body is a failure. With `nil`, `post` does not read the body.
        package init(
            addresses: Addresses, timeout: Duration, maxResponseBytes: Int?, contentType: String = "application/json",
            headers: [HTTPField] = []
        ) {
            self.addresses = addresses
            self.timeout = timeout
            self.maxResponseBytes = maxResponseBytes
            self.headers = [HTTPField("Content-Type", contentType)] + headers
        }
    }

    /// Which IP addresses may be connected to.
    package enum Addresses: Sendable {
        /// Only for a URL that an operator has chosen.
        case all
        /// For a tenant's URL: public addresses, and the internal networks that an operator has allowed.
        case publicOrIn([AddressRange])
    }

    /// The status of a receiver's response, and what it means.
    package struct Status: Sendable {
        package let code: Int

        package init(_ code: Int) { self.code = code }

        package var isDelivered: Bool { 200..<300 ~= code }

        /// The receiver is failing or overloaded, and may accept the same message later.
        package var isTemporary: Bool { code >= 500 || code == 429 }

        /// The receiver rejects this message, and may accept others. A redirect or a 408 is neither this nor temporary.
        package var isRefusal: Bool { 400..<500 ~= code && code != 408 && !isTemporary }
    }

    private let url: HTTPURL
    private let authorization: String?

    /// A webhook without a token.
    package init(_ url: HTTPURL) {
        self.url = url
        authorization = nil
    }

    /// Throws if the URL or the bearer token is invalid, or longer than `maxBytes`.
    package init(_ url: String, token: String?, maxBytes: Int = HTTPURL.maxLength) throws(HTTPClientError) {
        try self.init(url, authorization: token.map { "Bearer " + $0 }, maxBytes: maxBytes)
        if let token, token.utf8.count > maxBytes || token.utf8.contains(32) { throw Self.invalidToken(maxBytes) }
    }

    /// The same with the whole value of the `Authorization` header.
    package init(_ url: String, authorization: String?, maxBytes: Int = HTTPURL.maxLength) throws(HTTPClientError) {
        guard url.utf8.count <= maxBytes, let parsed = HTTPURL(url) else {
            throw HTTPClientError(
                .invalidRequest,
                "a webhook is an http or https URL of up to \(maxBytes) bytes, without a user or password")
        }
        guard authorization?.utf8.allSatisfy({ 32..<127 ~= $0 }) ?? true else { throw Self.invalidToken(maxBytes) }
        self.url = parsed
        self.authorization = authorization
    }

    private static func invalidToken(_ maxBytes: Int) -> HTTPClientError {
        HTTPClientError(.invalidRequest, "a token has up to \(maxBytes) ASCII characters, and no spaces")
    }

    /// Only the host and the port.
    package var description: String { url.authority }

    /// Posts `body` and blocks until the response. Throws `HTTPClientError` if there is none.
    package func post(_ body: [UInt8], _ policy: Policy, through client: HTTPClient) throws -> Status {
        guard policy.maxResponseBytes != nil else {
            return Status(try client.open(request(policy), body: .bytes(body)).head.status)
        }
        return Status(try client.send(request(policy), body: .bytes(body)).status)
    }

    /// The request of `post`, for a sender that must not block. Its timeout starts now.
    package func request(_ policy: Policy) -> HTTPClientRequest {
        var request = HTTPClientRequest("POST", url, headers: policy.headers, deadline: .now + policy.timeout)
        if let authorization { request.headers.append(HTTPField("Authorization", authorization)) }
        if let limit = policy.maxResponseBytes { request.maxResponseBytes = limit }
        switch policy.addresses {
        case .all: break
        case .publicOrIn(let networks): request.allowsAddress = { AddressRange.isPublic($0, orIn: networks) }
        }
        return request
    }
}
