import Cryptography
import Encoding
import PlatformKit

/// The dashboard's cookies. They are encrypted and hold all of a session, so no node keeps any.
struct Cookies: Sendable {
    enum Kind: String {
        /// The `Credentials`.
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

    func credentials(in request: WebRequest) -> Credentials? {
        guard let lines = read(.session, in: request)?.split(separator: "\n"), 2...3 ~= lines.count else { return nil }
        let account = lines.dropFirst(2).first.flatMap(Credentials.Account.init)
        guard lines.count == 2 || account != nil else { return nil }
        // Earlier versions wrote only the user's id on the first line, and read the whole line as that.
        let (words, token) = (lines[0].split(separator: " ").map(String.init), String(lines[1]))
        guard words.count == 3, let began = Int64(words[1]) else {
            return Credentials(
                user: String(lines[0]), token: token, began: nil, csrfToken: csrfToken(for: token, in: account),
                account: account)
        }
        return Credentials(user: words[0], token: token, began: began, csrfToken: words[2], account: account)
    }

    func header(_ credentials: Credentials, for request: WebRequest) throws -> (name: String, value: String) {
        let rest = credentials.began.map { " \($0) \(credentials.csrfToken)" } ?? ""
        let account = credentials.account.map { "\n" + $0.line } ?? ""
        return try header(.session, "\(credentials.user)\(rest)\n\(credentials.token)\(account)", for: request)
    }

    /// The header that sets a cookie, or removes it if `value` is `nil`.
    func header(_ kind: Kind, _ value: String?, for request: WebRequest) throws -> (name: String, value: String) {
        let sealed = try value.map { try box.seal(Array($0.utf8), context: Array(kind.rawValue.utf8)) } ?? []
        let text = String(decoding: ByteText.base64URL(sealed), as: UTF8.self)
        let lifetime = value == nil ? "; Max-Age=0" : kind == .settings ? "; Max-Age=31536000" : ""
        let attributes = lifetime + (request.isSecure ? "; Secure" : "")
        return ("Set-Cookie", "\(name(kind))=\(text); Path=\(Address.root); HttpOnly; SameSite=Lax\(attributes)")
    }

    func csrfToken(for token: String, in account: Credentials.Account?) -> String {
        digest(of: token + (account?.line ?? ""))
    }

    /// A code that only the nodes of this cluster can compute.
    func digest(of text: String) -> String { String(hex: authenticator.code(Array(text.utf8))) }

    private func name(_ kind: Kind) -> String { "ringfort-\(kind.rawValue)-\(suffix)" }
}

/// What the session's cookie holds.
struct Credentials: Sendable {
    /// The account of the store to which a session is confined.
    enum Account {
        /// That of a user of the store, with the time of their last request in seconds since 1970.
        case own(usedAt: Int64)
        /// One that an administrator has opened.
        case opened(String)

        fileprivate init?(line: Substring) {
            let words = line.split(separator: " ")
            guard words.count == 2 else { return nil }
            switch (words[0], Int64(words[1])) {
            case ("own", let time?): self = .own(usedAt: time)
            case ("opened", _): self = .opened(RequestTarget.decoded(words[1], plusIsBlank: false))
            default: return nil
            }
        }

        fileprivate var line: String {
            switch self {
            case .own(let time): "own \(time)"
            case .opened(let id): "opened \(RequestTarget.encoded(id))"
            }
        }
    }

    let user: String
    var token: String
    /// When the user signed in, in seconds since 1970. A session without it is not renewed.
    let began: Int64?
    /// What forms must send back. It outlasts renewals but not a switch, so a page of another project cannot act here.
    let csrfToken: String
    var account: Account?

    func accepts(csrfToken given: String) -> Bool {
        Array(given.utf8).withUnsafeBytes { given in
            Array(csrfToken.utf8).withUnsafeBytes { equalInConstantTime(given, $0) }
        }
    }
}

extension String {
    init(hex bytes: [UInt8]) { self.init(decoding: ByteText.hex(bytes), as: UTF8.self) }
}
