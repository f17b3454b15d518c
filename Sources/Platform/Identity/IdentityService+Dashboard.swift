import PlatformKit
import SQL

/// What the dashboard in this process may ask, and the API does not offer.
extension IdentityService {
    /// The same token with a new lifetime, which ends at `limit` at the latest. `nil` if the token is invalid or
    /// delegated, or would not last longer.
    ///
    /// The audit id and the time of issue stay, so whatever ends one of the two tokens ends both.
    package func renew(_ text: String, until limit: Int64) throws -> String? {
        guard let facts = try authentication.facts(text), facts.caller.program == nil else { return nil }
        var token = facts.token
        token.expires = min(authentication.now() + Authentication.lifetime, limit)
        return token.expires > facts.token.expires ? try token.sealed(by: authentication.keys) : nil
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
