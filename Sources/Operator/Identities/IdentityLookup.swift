package import Access
package import RemoteCalls

/// The identity service's ids for a name or an id.
package enum IdentityLookup {
    package static let users = NodeCall<String, [String]>("identity.users")
    package static let projects = NodeCall<String, [String]>("identity.projects")
    /// Everybody who can get a token.
    package static let holders = NodeCall<TokenHolders.Request, TokenHolders>("identity.holders", timeout: .seconds(30))
}
