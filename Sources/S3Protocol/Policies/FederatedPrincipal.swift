internal import Access

/// An OpenID Connect provider of an account: `arn:aws:iam::AUTH_photos:oidc-provider/login.example.org/realm`.
package struct FederatedPrincipal: Equatable, Sendable {
    /// The storage account, such as `AUTH_photos`.
    package let account: [UInt8]
    /// The provider's URL without its scheme.
    package let name: String

    private static let resourcePrefix = "oidc-provider/"

    package init(account: [UInt8], name: String) {
        self.account = account
        self.name = name
    }

    /// `nil` for any other ARN.
    package init?(arn: [UInt8]) {
        let parts = arn.split(separator: UInt8(ascii: ":"), maxSplits: 5, omittingEmptySubsequences: false)
        guard arn.starts(with: "arn:aws:iam::".utf8), parts.count == 6, !parts[4].isEmpty,
            parts[5].starts(with: Self.resourcePrefix.utf8), parts[5].count > Self.resourcePrefix.count
        else { return nil }
        account = ARNAccount.id(parts[4])
        name = String(decoding: parts[5].dropFirst(Self.resourcePrefix.count), as: UTF8.self)
    }

    package var arn: [UInt8] { Array("arn:aws:iam::".utf8) + account + Array(":\(Self.resourcePrefix)\(name)".utf8) }

    /// Returns the claim that a condition key in lower case names, if the key is one of this provider's.
    package func claim(in key: String) -> String? {
        let prefix = name.lowercased() + ":"
        return key.hasPrefix(prefix) && key != prefix ? String(key.dropFirst(prefix.count)) : nil
    }
}
