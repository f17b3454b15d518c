import Cryptography
import Encoding

/// The dashboard's cookies. They are encrypted and hold all of a session, so no node keeps any.
struct Cookies: Sendable {
    enum Kind: String {
        /// The user's id and token.
        case session
        /// A message for the next page.
        case message
        /// The user's settings, as JSON. Only this one outlives the browser's session.
        case settings
    }

    private let box: SealedBox
    private let authenticator: MessageAuthenticator
    /// Browsers ignore ports for cookies, so clusters on one host need different names.
    private let suffix: String

    init(key: [UInt8]) {
        let keys = ClusterKey(secret: key)
        box = SealedBox(key: keys.derive("cookies"))
        authenticator = MessageAuthenticator(key: keys.derive("forms"))
        suffix = String(hex: Array(keys.derive("name").prefix(4)))
    }

    /// `nil` also if there are several: a page on another port of this host may have planted one.
    func read(_ kind: Kind, in request: WebRequest) -> String? {
        let values = request.cookies(named: name(kind))
        guard values.count == 1, let sealed = ByteText.bytes(base64URL: values[0].utf8),
            let bytes = try? box.open(sealed, context: Array(kind.rawValue.utf8))
        else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    func credentials(in request: WebRequest) -> (user: String, token: String)? {
        guard let parts = read(.session, in: request)?.split(separator: "\n"), parts.count == 2 else { return nil }
        return (String(parts[0]), String(parts[1]))
    }

    /// The header that sets a cookie, or removes it if `value` is `nil`.
    func header(_ kind: Kind, _ value: String?, for request: WebRequest) throws -> (name: String, value: String) {
        let sealed = try value.map { try box.seal(Array($0.utf8), context: Array(kind.rawValue.utf8)) } ?? []
        let text = String(decoding: ByteText.base64URL(sealed), as: UTF8.self)
        let lifetime = value == nil ? "; Max-Age=0" : kind == .settings ? "; Max-Age=31536000" : ""
        let attributes = lifetime + (request.isSecure ? "; Secure" : "")
        return ("Set-Cookie", "\(name(kind))=\(text); Path=\(Address.root); HttpOnly; SameSite=Lax\(attributes)")
    }

    /// What forms must send back. It changes with the token, so a page of another project cannot act in this one.
    func csrfToken(for token: String) -> String { String(hex: authenticator.code(Array(token.utf8))) }

    func isCSRFToken(_ given: String, for token: String) -> Bool {
        Array(given.utf8).withUnsafeBytes { given in
            Array(csrfToken(for: token).utf8).withUnsafeBytes { equalInConstantTime(given, $0) }
        }
    }

    private func name(_ kind: Kind) -> String { "ringfort-\(kind.rawValue)-\(suffix)" }
}

extension String {
    init(hex bytes: [UInt8]) { self.init(decoding: ByteText.hex(bytes), as: UTF8.self) }
}
