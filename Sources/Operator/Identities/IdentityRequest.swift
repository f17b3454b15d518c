package import Access
package import JSON
package import RemoteCalls

/// A request to the identity API that a node's command makes as an administrator, without a token.
package struct IdentityRequest: StoredValue {
    package let method: String
    /// Below `/v3`, and not encoded.
    package let path: [String]
    package let query: [String: String]
    package let body: JSONValue?
    /// The ids of the `CredentialChain` from which a new key pair descends.
    package let maker: [String]?

    package static let call = NodeCall<IdentityRequest, JSONValue>("identity.request", timeout: .seconds(30))

    package init(
        _ method: String, _ path: [String], query: [String: String] = [:], body: JSONValue? = nil,
        maker: CredentialChain? = nil
    ) {
        self.method = method
        self.path = path
        self.query = query
        self.body = body
        self.maker = maker?.ids
    }
}
