import PlatformKit
import SQL

/// What the dashboard in this process may ask, and the API does not offer.
extension IdentityService {
    private static let maxSessionSeconds: Int64 = 86_400

    /// The same token with a new lifetime, for a user who signed in at `began`. `nil` if the token is invalid or
    /// delegated, or would not last longer.
    ///
    /// The audit id and the time of issue stay, so whatever ends one of the two tokens ends both.
    package func renew(_ text: String, since began: Int64) throws -> String? {
        guard let facts = try authentication.facts(text), facts.caller.program == nil else { return nil }
        var token = facts.token
        token.expires = min(authentication.now() + Authentication.lifetime, began + (try sessionSeconds(of: token)))
        return token.expires > facts.token.expires ? try token.sealed(by: authentication.keys) : nil
    }

    /// An identity provider does not report that it has locked a user out, so its word holds only for its
    /// `authorization_ttl`. The token of a local user names no provider; then the shortest one applies.
    private func sessionSeconds(of token: Token) throws -> Int64 {
        guard token.methods.contains(.mapped) else { return Self.maxSessionSeconds }
        let providers = try database.read {
            try $0.rows("SELECT id, authorization_ttl FROM identity_provider WHERE enabled = 1")
        }
        let possible = providers.filter { token.federation == nil || $0.text("id") == token.federation?.provider }
        let minutes = possible.map { $0.integer("authorization_ttl") ?? 0 }.min() ?? 0
        return min(max(minutes, 0), Self.maxSessionSeconds / 60) * 60
    }

    /// The name of a user who has a role in the project.
    package func name(ofUser id: String, in project: String) throws -> String? {
        try database.read { rows in
            guard try !Grants.roles(of: id, in: .project(project), rows, now: authentication.now()).isEmpty else {
                return nil
            }
            return try rows.row("SELECT name FROM user WHERE id = ?", [.text(id)])?.text("name")
        }
    }

    /// The first 20 enabled identity providers and protocols at which a browser can sign in.
    package func browserProviders() throws -> [(id: String, protocolID: String, description: String?)] {
        let rows = try database.read {
            try $0.rows(
                """
                SELECT idp_id, protocol_id, description FROM openid_client
                JOIN identity_provider ON identity_provider.id = idp_id
                WHERE enabled = 1 AND client_id IS NOT NULL AND client_secret IS NOT NULL
                ORDER BY idp_id, protocol_id LIMIT 20
                """)
        }
        return rows.compactMap { row in
            guard let id = row.text("idp_id"), let protocolID = row.text("protocol_id") else { return nil }
            return (id, protocolID, row.text("description"))
        }
    }
}
