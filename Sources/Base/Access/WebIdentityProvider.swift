/// An OpenID Connect issuer that an account has registered, so that its roles can trust the issuer's tokens.
///
/// Source: AWS Identity and Access Management API Reference, "CreateOpenIDConnectProvider".
package struct WebIdentityProvider: Equatable, Sendable {
    /// Exactly what tokens have in `iss`.
    package let url: String
    /// The audiences whose tokens are accepted.
    package var clientIDs: [String]
    /// Stored for clients that read them back. Certificates are verified with the system's authorities.
    package var thumbprints: [String]

    package init(url: String, clientIDs: [String], thumbprints: [String]) {
        self.url = url
        self.clientIDs = clientIDs
        self.thumbprints = thumbprints
    }

    /// The URL without its scheme, as in ARNs and condition keys.
    package var name: String { Self.name(of: url) }

    package static func name(of url: String) -> String {
        String(decoding: url.utf8.drop { $0 != UInt8(ascii: ":") }.dropFirst("://".count), as: UTF8.self)
    }

    /// What a provider is called in the users file, where names have no slashes or colons.
    package static func entryName(_ name: String) -> [UInt8] {
        ByteText.hex(KeyedDigest.sha256.code(of: Array(name.utf8), key: Array("oidc-provider".utf8)))
    }

    /// `provider URL ID,ID THUMBPRINT,THUMBPRINT`, with each value in base64url.
    var text: [UInt8] {
        let fields = [[url], clientIDs, thumbprints].map { values in
            Array(values.map { ByteText.base64URL(Array($0.utf8)) }.joined(separator: [UInt8(ascii: ",")]))
        }
        return Array(([Array("provider".utf8)] + fields).joined(separator: [UInt8(ascii: " ")]))
    }

    /// `nil` for anything that `text` does not produce.
    init?(_ text: ArraySlice<UInt8>) {
        let fields = text.split(separator: UInt8(ascii: " "), omittingEmptySubsequences: false)
        guard fields.count == 4, fields[0].elementsEqual("provider".utf8) else { return nil }
        var lists: [[String]] = []
        for field in fields.dropFirst() {
            let encoded = field.split(separator: UInt8(ascii: ","))
            let values = encoded.compactMap { ByteText.bytes(base64URL: $0) }
            guard values.count == encoded.count else { return nil }
            lists.append(values.map { String(decoding: $0, as: UTF8.self) })
        }
        guard lists[0].count == 1 else { return nil }
        self.init(url: lists[0][0], clientIDs: lists[1], thumbprints: lists[2])
    }
}

extension UserFile {
    /// The entry of an account's provider, by the provider's URL without its scheme.
    package func provider(named name: String, of account: [UInt8]) -> User? {
        try? user(account, PrincipalKind.provider.name(WebIdentityProvider.entryName(name)))
    }
}
