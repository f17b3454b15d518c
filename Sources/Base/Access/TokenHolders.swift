/// A page of everybody who can get a token from the identity service, once for each scope and each delegation.
package struct TokenHolders: Codable, Sendable {
    package struct Holder: Codable, Sendable {
        /// `identity user`, `application credential`, `trust` or `OAuth token`.
        package let kind: String
        package let name: String
        /// An `IdentityAnswer` in its `IdentityEnvelope`.
        package let identity: [UInt8]
        /// Whether they administer the cloud, and so can open every account.
        package let isAdministrator: Bool
        /// Whether they can have a key pair for the S3 API with this identity.
        package let hasKeyPairs: Bool

        package init(kind: String, name: String, identity: [UInt8], isAdministrator: Bool, hasKeyPairs: Bool) {
            self.kind = kind
            self.name = name
            self.identity = identity
            self.isAdministrator = isAdministrator
            self.hasKeyPairs = hasKeyPairs
        }
    }

    package struct Request: Codable, Sendable {
        /// The storage account that `acceptsNames` is about.
        package let account: [UInt8]
        /// The id of the page's first user, and how many of their tokens the pages before have had.
        package var user = ""
        package var skipped = 0

        package init(account: [UInt8]) { self.account = account }
    }

    package var holders: [Holder] = []
    /// `nil` on the last page.
    package var next: Request?
    /// See `IdentityProvider.acceptsNames(in:now:)`.
    package let acceptsNames: Bool

    package init(acceptsNames: Bool) { self.acceptsNames = acceptsNames }
}
