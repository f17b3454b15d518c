import JSON

/// The secret of a site link, or of the token that allows one. It encrypts the sites' messages and signs their objects.
package struct SiteSecret: Equatable, Sendable {
    /// Names the secret in requests. That of a token begins with its expiry.
    package let id: String
    /// Hexadecimal.
    package let secret: String

    package static let path = "/ringfort/v1/site"
    /// Its value is `OPERATION ID`.
    package static let header = "x-ringfort-site"
    /// In seconds.
    package static let tokenLifetime: UInt64 = 3600
    private static let keyPrefix = Array(".site.".utf8)

    package init(id: String, secret: String) {
        self.id = id
        self.secret = secret
    }

    /// For a new link.
    package init() throws(CryptographyError) {
        self.init(id: try Self.random(12), secret: try Self.random(32))
    }

    private static func random(_ count: Int) throws(CryptographyError) -> String {
        ByteText.hex(try RandomBytes.make(count)).siteText
    }

    private func code(_ purpose: String, _ message: [UInt8] = []) -> [UInt8] {
        MessageAuthenticator(key: Array(secret.utf8)).code(Array(purpose.utf8) + [0] + message)
    }

    // MARK: Tokens

    /// The secret from which a cluster's tokens follow, so that it stores none of them.
    package init(issuingWith clusterKey: ClusterKey) {
        self.init(id: "", secret: ByteText.hex(clusterKey.derive("site tokens")).siteText)
    }

    /// - Parameter now: in seconds since 1970.
    package func issueToken(now: UInt64) throws(CryptographyError) -> SiteSecret {
        issued(id: "\(now + Self.tokenLifetime).\(try Self.random(8))")
    }

    /// The token with this id; `nil` if it has expired.
    package func token(id: String, now: UInt64) -> SiteSecret? {
        guard id.contains("."), let expiry = UInt64(id.prefix { $0 != "." }), now < expiry else { return nil }
        return issued(id: id)
    }

    private func issued(id: String) -> SiteSecret {
        SiteSecret(id: id, secret: ByteText.hex(code("token", Array(id.utf8))).siteText)
    }

    /// As an operator copies a token.
    package var text: String { "rfsite-\(id)-\(secret)" }

    package init?(text: String) {
        let words = text.split(separator: "-")
        guard words.count == 3, words[0] == "rfsite", (words[1] + words[2]).allSatisfy({ $0.isHexDigit || $0 == "." })
        else { return nil }
        self.init(id: String(words[1]), secret: String(words[2]))
    }

    // MARK: Messages

    /// - Parameter context: the operation of a request, or `context(ofResponseTo:)`.
    package func encrypt(_ message: some Encodable, context: [UInt8]) throws(CryptographyError) -> [UInt8] {
        try SealedBox(key: code("messages")).seal(ValueEncoder.encode(message).encoded, context: context)
    }

    /// Its errors do not repeat the message.
    package func decrypt<Message: Decodable>(_ body: [UInt8], context: [UInt8]) throws -> Message {
        try JSONValue(parsing: SealedBox(key: code("messages")).open(body, context: context)).read()
    }

    /// Binds a response to the nonce of its request, so that no earlier one can take its place.
    package static func context(ofResponseTo request: [UInt8]) -> [UInt8] { [0] + request.prefix(12) }

    // MARK: Objects

    /// The S3 key that opens one bucket at the other site, and no later one of its name.
    ///
    /// - Parameter account: with `AUTH_`.
    package func pair(account: [UInt8], bucketID: [UInt8]) -> (accessKey: [UInt8], secretKey: [UInt8]) {
        let accessKey = Self.keyPrefix + ByteText.hex(account) + [UInt8(ascii: ".")] + ByteText.hex(bucketID)
        return (accessKey, ByteText.hex(code("objects", accessKey)))
    }

    static func mayBeKey(_ accessKey: [UInt8]) -> Bool { accessKey.starts(with: keyPrefix) }

    /// `nil` for any other access key.
    func signer(_ accessKey: [UInt8]) -> Signer? {
        let words = accessKey.dropFirst(Self.keyPrefix.count).split(separator: UInt8(ascii: "."))
        guard Self.mayBeKey(accessKey), words.count == 2, let account = ByteText.bytes(hex: words[0]),
            let bucketID = ByteText.bytes(hex: words[1])
        else { return nil }
        var identity = Identity(
            user: Array("linked-site".utf8), ownedAccounts: [account], groups: [], memberships: [],
            isResellerAdmin: false, isService: false)
        identity.credential = CredentialChain(["linked-site"])
        let secret = pair(account: account, bucketID: bucketID).secretKey
        return Signer(identity, accessKey: accessKey, secret: secret, siteBucket: bucketID)
    }
}
