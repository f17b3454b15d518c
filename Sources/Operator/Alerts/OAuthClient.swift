import HTTPClient
import JSON
import LocalNode
import S3Protocol

/// An application that gets its tokens for a mail server with the client credentials grant (RFC 6749 4.4).
package struct OAuthClient: StoredValue {
    private let endpoint: String
    private let id: String
    private let scope: String

    package static let microsoftScope = "https://outlook.office365.com/.default"
    private static let maxBytes = 1000

    /// Throws if a value is invalid.
    package init(endpoint: String, id: String, scope: String) throws {
        guard endpoint.utf8.count <= Self.maxBytes, HTTPURL(endpoint)?.isConfidential == true else {
            throw CommandError("the token endpoint must be an https URL of up to \(Self.maxBytes) bytes")
        }
        guard [id, scope].allSatisfy({ 1...Self.maxBytes ~= $0.utf8.count }) else {
            throw CommandError("the client id and the scope each have 1 to \(Self.maxBytes) bytes")
        }
        self.endpoint = endpoint
        self.id = id
        self.scope = scope
    }

    /// Blocks. Alerts are rare, so no token is kept.
    func token(secret: String, deadline: ContinuousClock.Instant, client: HTTPClient) throws -> String {
        let headers = [(name: "Content-Type", value: "application/x-www-form-urlencoded"), ("Connection", "close")]
        var request = try HTTPClientRequest("POST", url: endpoint, headers: headers, deadline: deadline)
        request.maxResponseBytes = 64 << 10
        let response = try client.send(request, body: .bytes(Array(form(secret: secret).utf8)))
        return try Self.token(in: response.body, status: response.status, secret: secret)
    }

    func form(secret: String) -> String {
        [("grant_type", "client_credentials"), ("client_id", id), ("client_secret", secret), ("scope", scope)]
            .map { name, value in "\(name)=\(S3Escaping.component(Array(value.utf8)))" }.joined(separator: "&")
    }

    static func token(in body: [UInt8], status: Int, secret: String) throws -> String {
        let document = (try? JSONValue(parsing: body)) ?? .null
        if status == 200, let token = document["access_token"]?.string { return token }
        let reason = ["error", "error_description"].compactMap { document[$0]?.string }.map { ": \($0)" }.joined()
        let shown = reason.replacing(secret, with: "...")
        throw CommandError("the token endpoint has responded with \(status) and no token\(shown)")
    }
}
