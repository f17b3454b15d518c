import Access
import JSON
import PlatformKit
import SQL

/// Signs in users of an identity provider who come with a browser, for a dashboard: sends them to the provider, takes what it answers, and hands the dashboard a token.
///
/// Source: OpenID Connect Core 1.0 section 3.1, RFC 7636; the form is that of Keystone's `/auth/OS-FEDERATION/websso`.
struct BrowserSignIn: Sendable {
    let signIn: FederatedSignIn
    /// Seal what the browser carries to the provider and back.
    let keys: FernetKeys

    private static let place = "/v3/auth/OS-FEDERATION"
    private static let cookie = "ringfort-websso"

    private var now: Int64 { signIn.authentication.now() }

    var routes: [Route] {
        // Providers may take their time: not on the threads that prove passwords.
        [
            Route("GET", "\(Self.place)/websso/{protocol}", .open, isStreaming: true) { call in
                try begin(call, provider: try onlyProvider(with: call["protocol"]))
            },
            Route("GET", "\(Self.place)/identity_providers/{idp}/protocols/{protocol}/websso", .open, isStreaming: true)
            {
                try $0.query("state") == nil ? begin($0, provider: $0["idp"]) : end($0)
            },
        ]
    }

    /// What the browser takes with it. Only the cookie shows that it comes back to the browser that has left.
    private struct Journey {
        let provider: String
        let way: String
        let origin: String
        /// Of the cookie.
        let secret: String
        let expires: Int64

        /// Seconds that somebody has to sign in.
        static let lifetime: Int64 = 600
        /// No token begins so.
        private static let mark = MessagePack.string("websso")

        init(provider: String, way: String, origin: String, secret: String, expires: Int64) {
            self.provider = provider
            self.way = way
            self.origin = origin
            self.secret = secret
            self.expires = expires
        }

        init?(_ text: String, _ keys: FernetKeys, now: Int64) {
            guard let (message, _) = keys.open(text.utf8, now: now), case .array(let fields)? = MessagePack(message),
                fields.count == 6, fields[0] == Self.mark, case .string(let provider) = fields[1],
                case .string(let way) = fields[2], case .string(let origin) = fields[3],
                case .string(let digest) = fields[4], case .integer(let expires) = fields[5], now < expires
            else { return nil }
            self.init(provider: provider, way: way, origin: origin, secret: digest, expires: expires)
        }

        /// With the digest of the secret instead of it.
        func sealed(by keys: FernetKeys, now: Int64) throws -> String {
            let texts = [provider, way, origin, Credentials.digest(of: secret)].map { MessagePack.string($0) }
            return try keys.seal(MessagePack.array([Self.mark] + texts + [.integer(expires)]).encoded, now: now)
        }
    }

    /// Where there are several, the client has to say which one.
    private func onlyProvider(with way: String) throws -> String {
        let rows = try signIn.authentication.database.read {
            try $0.rows(
                """
                SELECT idp_id FROM openid_client JOIN identity_provider ON identity_provider.id = idp_id
                WHERE protocol_id = ? AND enabled = 1 AND client_id IS NOT NULL
                """, [.text(way)])
        }
        guard rows.count == 1, let provider = rows[0].text("idp_id") else {
            throw Fault(
                404,
                "\(rows.count) identity providers sign users in by \(way): name one, with /identity_providers/ID/protocols/\(way)/websso."
            )
        }
        return provider
    }

    // MARK: There

    private func begin(_ call: Call, provider: String) throws -> Reply {
        let way = try signIn.find(provider, call["protocol"])
        guard let origin = call.query("origin") else {
            throw Fault.invalid("Request must have an origin query parameter")
        }
        // The provider sends the browser back to this host, so its own dashboard needs no further trust.
        let host = call.base.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false).prefix(3)
        let ownDashboard = host.joined(separator: "/") + "/dashboard/sign-in"
        guard origin == ownDashboard || way.client.dashboards.contains(origin) else {
            throw Fault(401, "\(origin.prefix(200)) is not a trusted dashboard host")
        }
        let (client, issuer) = try identity(of: way)
        guard let address = try signIn.providers.description(of: issuer).authorization else {
            throw Fault(503, "The identity provider \(issuer) does not support browser sign-in.")
        }
        let secret = String(decoding: ByteText.base64URL(try RandomBytes.make(32)), as: UTF8.self)
        let journey = Journey(
            provider: provider, way: way.name, origin: origin, secret: secret, expires: now + Journey.lifetime)
        let parameters = [
            ("response_type", "code"), ("scope", "openid profile email"), ("client_id", client.id),
            ("redirect_uri", Self.address(of: way, call)), ("state", try journey.sealed(by: keys, now: now)),
            ("nonce", Self.digest(secret, "nonce")), ("code_challenge_method", "S256"),
            ("code_challenge", try Self.challenge(secret)),
        ].map { "\($0)=\(RequestTarget.encoded($1))" }.joined(separator: "&")
        return Reply(
            302,
            headers: [
                ("Location", address + (address.contains("?") ? "&" : "?") + parameters), ("Cache-Control", "no-store"),
                ("Set-Cookie", Self.cookie(secret, seconds: Journey.lifetime, call)),
            ])
    }

    private func identity(of way: FederatedSignIn.Way) throws(Fault) -> (client: (id: String, secret: String), String) {
        guard let id = way.client.id, let secret = way.client.secret, let issuer = way.remoteIDs.first else {
            throw Fault(
                403,
                "No client id is configured for \(way.provider): see `ringfort identity openid --client-id`.")
        }
        return ((id, secret), issuer)
    }

    /// Where the provider sends the browser back to. It has to know this address.
    private static func address(of way: FederatedSignIn.Way, _ call: Call) -> String {
        let names = [way.provider, way.name].map { RequestTarget.encoded($0) }
        return "\(call.base)\(place)/identity_providers/\(names[0])/protocols/\(names[1])/websso"
    }

    private static func cookie(_ value: String, seconds: Int64, _ call: Call) -> String {
        "\(cookie)=\(value); Path=/; Max-Age=\(seconds); HttpOnly; SameSite=Lax"
            + (call.base.hasPrefix("https:") ? "; Secure" : "")
    }

    /// Several secrets from one.
    private static func digest(_ secret: String, _ purpose: String) -> String {
        Credentials.digest(of: "\(purpose) \(secret)")
    }

    /// RFC 7636 4.2
    private static func challenge(_ secret: String) throws -> String {
        let digest = ByteText.bytes(hex: Credentials.digest(of: digest(secret, "code")).utf8) ?? []
        return String(decoding: ByteText.base64URL(digest), as: UTF8.self)
    }

    // MARK: And back

    private func end(_ call: Call) throws -> Reply {
        let cookies = (call.header("cookie") ?? "").split(separator: ";").map { $0.drop { $0 == " " } }
        let secret = cookies.first { $0.hasPrefix("\(Self.cookie)=") }.map {
            String($0.dropFirst(Self.cookie.count + 1))
        }
        guard let secret, let journey = Journey(call.query("state") ?? "", keys, now: now),
            journey.secret == Credentials.digest(of: secret), journey.provider == call["idp"],
            journey.way == call["protocol"]
        else {
            throw Fault(401, "This browser has not begun to sign in here, or too long ago. Begin at the dashboard.")
        }
        guard let code = call.query("code") else {
            throw Fault(401, "The identity provider did not authenticate the user: \((call.query("error") ?? "").prefix(200))")
        }
        let way = try signIn.find(journey.provider, journey.way)
        let (client, issuer) = try identity(of: way)
        guard let address = try signIn.providers.description(of: issuer).tokens else {
            throw Fault(503, "The identity provider \(issuer) gives no tokens.")
        }
        let question = WebQuestion(
            address, headers: [FederatedSignIn.credentials(client.id, client.secret)],
            form: [
                ("grant_type", "authorization_code"), ("code", code), ("redirect_uri", Self.address(of: way, call)),
                ("code_verifier", Self.digest(secret, "code")),
            ])
        let answer: JSONValue
        do { answer = try signIn.providers.document(question) } catch let fault as Fault where fault.status == 502 {
            throw Fault(
                401, "The identity provider did not accept the authorization code. Sign in again.", detail: fault.detail)
        }
        guard let token = answer["id_token"]?.string, JSONWebToken(token) != nil else {
            throw Fault(401, "The identity provider did not identify the user.")
        }
        // What says who he is is for the client, whoever else its tokens are for.
        let claims = try signIn.claims(of: token, way, for: client.id)
        guard claims["nonce"]?.string == Self.digest(secret, "nonce") else {
            throw JSONWebToken.refusal("it was made for another browser")
        }
        let reply = try signIn.admit(claims, by: way, call)
        guard reply.status == 201, let own = reply.headers.first(where: { $0.name == "X-Subject-Token" }) else {
            throw Fault(401, "This user must use additional authentication methods that browser sign-in does not support.")
        }
        return Self.page(Self.form(to: journey.origin, own.value), Self.cookie("", seconds: 0, call))
    }

    private static func form(to origin: String, _ token: String) -> String {
        """
        <!DOCTYPE html>
        <html>
        <head><title>Signing in</title></head>
        <body onload="document.forms[0].submit()">
        <form method="post" action="\(Markup.escaped(origin))">
        <input type="hidden" name="token" value="\(Markup.escaped(token))">
        <noscript><button type="submit">Continue</button></noscript>
        </form>
        </body>
        </html>

        """
    }

    private static func page(_ text: String, _ cookie: String) -> Reply {
        .text(
            200, text, type: "text/html; charset=utf-8",
            headers: [("Cache-Control", "no-store"), ("Referrer-Policy", "no-referrer"), ("Set-Cookie", cookie)])
    }
}
