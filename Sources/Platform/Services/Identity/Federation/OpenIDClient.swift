import Access
package import JSON
import SQL

/// What a provider of OpenID Connect knows this service as, for one protocol of an identity provider.
package struct OpenIDClient: Sendable {
    /// Whom its tokens are for. Those for others are refused: whoever gets one could come here with it.
    package var audience: String
    /// With which this service asks the provider about tokens that it can't read itself, and signs users in who come with a browser.
    package var id: String?
    package var secret: String?
    /// JSON Web Keys instead of those that the provider publishes.
    package var keys: JSONValue?
    /// Where users come from who sign in with a browser: addresses that are given their tokens, letter for letter.
    package var dashboards: [String]

    package init(
        audience: String, id: String? = nil, secret: String? = nil, keys: JSONValue? = nil, dashboards: [String] = []
    ) {
        self.dashboards = dashboards
        self.audience = audience
        self.id = id
        self.secret = secret
        self.keys = keys
    }

    /// Why settings can't be stored.
    package struct Refusal: Error, CustomStringConvertible {
        package let description: String
    }

    init?(_ provider: String, _ way: String, _ rows: SQLConnection, secrets: FernetKeys, now: Int64) throws {
        let row = try rows.row(
            "SELECT * FROM openid_client WHERE idp_id = ? AND protocol_id = ?", [.text(provider), .text(way)])
        guard let row else { return nil }
        audience = row.text("audience") ?? ""
        id = row.text("client_id")
        dashboards = (row.text("dashboards") ?? "").split(separator: "\n").map { String($0) }
        if let sealed = row.text("client_secret") {
            guard let opened = secrets.open(sealed.utf8, now: now) else {
                throw Refusal(description: "no key opens the secret of \(provider)")
            }
            secret = String(decoding: opened.message, as: UTF8.self)
        }
        keys = try row.text("keys").map { try JSONValue(parsing: $0.utf8) }
    }

    private func store(
        _ provider: String, _ way: String, _ rows: SQLConnection, secrets: FernetKeys, now: Int64
    ) throws {
        let sealed = try secret.map { try secrets.seal(Array($0.utf8), now: now) }
        try rows.run(
            """
            INSERT INTO openid_client (idp_id, protocol_id, audience, client_id, client_secret, keys, dashboards)
            VALUES (?, ?, ?, ?, ?, ?, ?)
            ON CONFLICT (idp_id, protocol_id) DO UPDATE SET audience = excluded.audience,
                client_id = excluded.client_id, client_secret = excluded.client_secret, keys = excluded.keys,
                dashboards = excluded.dashboards
            """,
            [
                .text(provider), .text(way), .text(audience), SQLValue(id), SQLValue(sealed), SQLValue(keys?.text),
                .text(dashboards.joined(separator: "\n")),
            ])
    }

    /// Has `ringfort` look at the settings of a protocol, or change them.
    ///
    /// - Parameters:
    ///   - path: of the database of a service, which may be running.
    ///   - secrets: the directory of the keys that secrets are sealed with.
    ///   - now: seconds since 1970.
    ///   - change: is given what holds; `nil` when there is nothing.
    package static func use(
        path: String, secrets: KeyDirectory, provider: String, protocol way: String, now: Int64,
        change: (inout OpenIDClient?) throws -> Void
    ) throws -> OpenIDClient? {
        let database = try Database(path: path, migrations: Schema.migrations)
        let keys = try FernetKeys(directory: secrets)
        return try database.write { rows in
            let known = try rows.row(
                "SELECT 1 FROM federation_protocol WHERE idp_id = ? AND id = ?", [.text(provider), .text(way)])
            guard known != nil else {
                throw Refusal(
                    description: """
                        there is no protocol \(way) of an identity provider \(provider). Make it with \
                        `openstack federation protocol create --identity-provider \(provider) --mapping MAPPING \(way)`
                        """)
            }
            var client = try OpenIDClient(provider, way, rows, secrets: keys, now: now)
            try change(&client)
            if let keys = client?.keys, JSONWebKey.all(in: keys).isEmpty {
                throw Refusal(description: "the key set has no public key for RS256 or ES256")
            }
            if let client {
                try client.store(provider, way, rows, secrets: keys, now: now)
            } else {
                try rows.run(
                    "DELETE FROM openid_client WHERE idp_id = ? AND protocol_id = ?", [.text(provider), .text(way)])
            }
            return client
        }
    }
}
