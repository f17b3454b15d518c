import Access
import JSON
import PlatformKit
import SQL

/// Signs in whom a provider of OpenID Connect knows: looks at the token that he brings, and finds out who he is here.
struct FederatedSignIn: Sendable {
    let authentication: Authentication
    /// Seal the secrets with which providers are asked.
    let secrets: FernetKeys
    let providers: OpenIDProviders

    private var database: Database { authentication.database }
    private var now: Int64 { authentication.now() }

    var routes: [Route] {
        let path = "/v3/OS-FEDERATION/identity_providers/{idp}/protocols/{protocol}/auth"
        // Providers may take their time: not on the threads that prove passwords.
        return ["GET", "POST"].map { Route($0, path, .open, isStreaming: true, signIn) }
    }

    private func signIn(_ call: Call) throws -> Reply {
        let way = try find(call["idp"], call["protocol"])
        let scheme = "bearer "
        guard let header = call.header("authorization"), header.lowercased().hasPrefix(scheme) else {
            throw Fault(401, "A token of the identity provider is expected: Authorization: Bearer TOKEN")
        }
        let text = header.dropFirst(scheme.count).drop { $0 == " " }
        return try admit(try claims(of: String(text), way), by: way, call)
    }

    // MARK: Who speaks

    /// A protocol of an identity provider, with what it takes to look at its tokens.
    struct Way: Sendable {
        let provider: String
        let name: String
        /// Where its users are.
        let domain: String
        /// Minutes for which they stay in their groups.
        let groupMinutes: Int64
        let remoteIDs: [String]
        let remoteIDAttribute: String?
        let mapping: MappingRules
        /// Whether projects that are not named any more are taken away.
        let takesAway: Bool
        let client: OpenIDClient
    }

    func find(_ provider: String, _ name: String) throws -> Way {
        try database.read { rows in
            guard let idp = try rows.row("SELECT * FROM identity_provider WHERE id = ?", [.text(provider)]) else {
                throw Fault.missing("Identity Provider", provider)
            }
            let row = try rows.row(
                """
                SELECT remote_id_attribute, rules, schema_version FROM federation_protocol
                JOIN mapping ON mapping.id = mapping_id WHERE idp_id = ? AND federation_protocol.id = ?
                """, [.text(provider), .text(name)])
            guard let row else { throw Fault.missing("federated protocol", "\(name) of \(provider)") }
            guard idp.bool("enabled") else { throw Fault(403, "Identity Provider \(provider) is disabled") }
            guard let client = try OpenIDClient(provider, name, rows, secrets: secrets, now: now) else {
                throw Fault(
                    403, "No token audience is configured for \(provider): see `ringfort identity openid`.")
            }
            let version = row.text("schema_version") ?? ""
            return Way(
                provider: provider, name: name, domain: idp.text("domain_id") ?? "",
                groupMinutes: idp.integer("authorization_ttl") ?? 0, remoteIDs: IdentityProviders.remoteIDs(idp),
                remoteIDAttribute: row.text("remote_id_attribute"),
                mapping: try MappingRules(try JSONValue(parsing: (row.text("rules") ?? "").utf8), version: version),
                takesAway: version == MappingRules.versions.last, client: client)
        }
    }

    // MARK: What he says

    /// The claims of a token, once it is known that they are true.
    ///
    /// - Parameter audience: `nil`: whom tokens are for that users bring.
    func claims(of text: String, _ way: Way, for audience: String? = nil) throws -> JSONValue {
        guard let token = JSONWebToken(text) else { return try introspect(text, way) }
        // Only issuers that an administrator has named are asked for keys.
        guard let issuer = token.claims["iss"]?.string, way.remoteIDs.contains(issuer) else {
            throw JSONWebToken.refusal("it is none of \(way.provider)'s remote ids that has issued it")
        }
        let keys = try way.client.keys.map { JSONWebKey.all(in: $0) } ?? providers.keys(of: issuer, with: token.keyID)
        guard token.isSigned(by: keys) else { throw JSONWebToken.refusal("no key of the issuer has signed it") }
        try JSONWebToken.check(token.claims, audience: audience ?? way.client.audience, now: now)
        return token.claims
    }

    /// Asks the provider about a token that only he can read (RFC 7662).
    private func introspect(_ text: String, _ way: Way) throws -> JSONValue {
        guard text.utf8.count <= JSONWebToken.longest, !text.isEmpty, let id = way.client.id,
            let secret = way.client.secret, let issuer = way.remoteIDs.first
        else { throw JSONWebToken.refusal("it is not a JSON Web Token signed with RS256 or ES256") }
        guard let address = try providers.description(of: issuer).introspection else {
            throw JSONWebToken.refusal("it is not a JSON Web Token, and its issuer does not support token introspection")
        }
        let claims = try providers.document(
            WebQuestion(address, headers: [Self.credentials(id, secret)], form: [("token", text)]))
        guard claims["active"]?.bool ?? false else {
            throw JSONWebToken.refusal("its issuer does not know it, or not any more")
        }
        guard claims["iss"] == nil || claims["iss"]?.string == issuer else {
            throw JSONWebToken.refusal("another issuer has made it")
        }
        try JSONWebToken.check(claims, audience: way.client.audience, now: now, mayBeTimeless: true)
        return claims
    }

    /// RFC 6749 2.3.1
    static func credentials(_ id: String, _ secret: String) -> (name: String, value: String) {
        let text = [id, secret].map { RequestTarget.encoded($0) }.joined(separator: ":")
        return ("Authorization", "Basic " + String(decoding: ByteText.base64(Array(text.utf8)), as: UTF8.self))
    }

    // MARK: Who he is here

    /// The answer with his token.
    func admit(_ claims: JSONValue, by way: Way, _ call: Call) throws -> Reply {
        let facts = Claims(claims)
        if let attribute = way.remoteIDAttribute, !attribute.isEmpty {
            guard facts[attribute].contains(where: way.remoteIDs.contains) else {
                throw Fault(403, "Incoming identity provider identifier not included among the accepted identifiers.")
            }
        }
        var identity = try way.mapping.apply(to: facts)
        // As Apache tells Keystone who has come.
        if identity.id == nil, identity.name == nil { identity.name = claims["sub"]?.string }
        let people = FederatedUsers(database: database, way: way, now: now)
        guard !identity.isLocal else {
            return try authentication.issue(to: try people.find(identity), from: nil, call)
        }
        let (user, groups) = try people.admit(identity)
        return try authentication.issue(
            to: user, from: Token.Federation(provider: way.provider, way: way.name, groups: groups), call)
    }
}
