import JSON
import PlatformKit
import SQL

/// Who else may say who somebody is: identity providers, the protocols that they speak, and what their claims stand for here.
struct IdentityProviders: Sendable {
    let database: Database
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    private static let place = "/v3/OS-FEDERATION"
    private static let longestID = 64
    /// Characters. Issuers of OpenID Connect are addresses.
    private static let longestRemoteID = 255

    var routes: [Route] {
        let protocols = "\(Self.place)/identity_providers/{idp}/protocols"
        let mayRead: @Sendable (Caller, Call) -> Bool = { caller, _ in caller.mayRead }
        return managed(providers) + managed(mappings) + managed(serviceProviders) + [
            Route("GET", protocols, Rule("identity:list_protocols", or: mayRead), listProtocols),
            Route("GET", "\(protocols)/{id}", Rule("identity:get_protocol", or: mayRead)) { call in
                Reply(200, ["protocol": Self.view(try database.read { try findProtocol(call, $0) }, call)])
            },
            Route("PUT", "\(protocols)/{id}", Rule("identity:create_protocol"), createProtocol),
            Route("PATCH", "\(protocols)/{id}", Rule("identity:update_protocol"), updateProtocol),
            Route("DELETE", "\(protocols)/{id}", Rule("identity:delete_protocol")) { call in
                try database.write(for: call) { rows in
                    _ = try findProtocol(call, rows)
                    try removeUsers(of: call["idp"], protocol: call["id"], rows)
                    try rows.run(
                        "DELETE FROM federation_protocol WHERE idp_id = ? AND id = ?",
                        [.text(call["idp"]), .text(call["id"])])
                    return .done
                }
            },
        ]
    }

    /// Clients choose the ids of these things.
    private func managed(_ resources: Resources) -> [Route] {
        let (one, all) = (resources.kind.singular, resources.kind.plural)
        let path = "\(Self.place)/\(all)/{id}"
        let mayRead: @Sendable (Caller, Call) -> Bool = { caller, _ in caller.mayRead }
        return [
            Route("GET", "\(Self.place)/\(all)", Rule("identity:list_\(all)", or: mayRead)) { call in
                guard let id = call.query("id") else { return try resources.list(call) }
                return try resources.list(call, where: "id = ?", [.text(id)])
            },
            Route("GET", path, Rule("identity:get_\(one)", or: mayRead), resources.show),
            Route("PUT", path, Rule("identity:create_\(one)"), resources.create),
            Route("PATCH", path, Rule("identity:update_\(one)"), resources.update),
            Route("DELETE", path, Rule("identity:delete_\(one)"), resources.delete),
        ]
    }

    private static func checkID(_ id: String) throws(Fault) {
        guard (1...longestID).contains(id.count) else {
            throw .invalid("Invalid input: an id has \(longestID) characters at most")
        }
    }

    // MARK: Providers

    /// Other clouds. They are kept for whoever asks: no assertions are made for them.
    private var serviceProviders: Resources {
        var providers = Resources(kind: .serviceProvider, database: database)
        providers.complete = { columns, call, _ in
            try Self.checkID(call["id"])
            columns["id"] = .text(call["id"])
        }
        providers.amend = { columns, _, _ in
            for name in ["auth_url", "sp_url"] {
                guard let url = columns[name]?.text?.lowercased() else { continue }
                guard ["http://", "https://"].contains(where: { url.hasPrefix($0) && url != $0 }) else {
                    throw Fault.invalid("Invalid input: '\(name)' must be an http or https URL")
                }
            }
        }
        return providers
    }

    private var providers: Resources {
        var providers = Resources(kind: .identityProvider, database: database)
        providers.complete = { columns, call, rows in
            let id = call["id"]
            try Self.checkID(id)
            columns["id"] = .text(id)
            guard columns["domain_id"]?.text == nil else {
                return
            }
            // Its users have a domain of their own.
            let domain = try Resources.makeID()
            try rows.run(
                """
                INSERT INTO project (id, name, domain_id, parent_id, is_domain, enabled, description, extra)
                VALUES (?, ?, NULL, NULL, 1, 1, ?, '{}')
                """,
                [
                    .text(domain), .text(domain),
                    .text("Auto generated federated domain for Identity Provider: \(id)"),
                ])
            columns["domain_id"] = .text(domain)
        }
        providers.amend = { columns, call, rows in
            let provider = call.body["identity_provider"] ?? .null
            try provider.expectOnly(
                Kind.identityProvider.fields.map(\.name) + ["remote_ids", "id", "links"], in: "'identity_provider'")
            if columns["enabled"] == 0 { try endTokens(of: call["id"], rows) }
            guard provider["remote_ids"] != nil || columns["id"] != nil else { return }
            let ids = try Self.remoteIDs(provider["remote_ids"] ?? .null)
            let others = try rows.rows("SELECT remote_ids FROM identity_provider WHERE id <> ?", [.text(call["id"])])
            if let taken = others.flatMap({ Self.remoteIDs($0) }).first(where: ids.contains) {
                throw Fault.conflict("Duplicate remote ID: \(taken)")
            }
            columns["remote_ids"] = .text(JSONValue.array(ids.map { .string($0) }).text)
        }
        providers.details = { row in
            [JSONMember("remote_ids", .array(Self.remoteIDs(row).map { .string($0) }))]
        }
        providers.release = { id, _, rows in try removeUsers(of: id, rows) }
        return providers
    }

    private static func remoteIDs(_ json: JSONValue) throws(Fault) -> [String] {
        guard json != .null else { return [] }
        let ids = json.array?.compactMap { $0.string } ?? []
        guard ids.count == json.array?.count, Set(ids).count == ids.count,
            ids.allSatisfy({ (1...longestRemoteID).contains($0.count) })
        else {
            throw .invalid("Invalid input: 'remote_ids' are different texts of \(longestRemoteID) characters at most")
        }
        return ids
    }

    /// What a provider calls itself.
    static func remoteIDs(_ row: SQLRow) -> [String] {
        ((try? JSONValue(parsing: (row.text("remote_ids") ?? "").utf8))?.array ?? []).compactMap(\.string)
    }

    /// Whoever has come this way has to come again.
    private func endTokens(of provider: String, protocol: String? = nil, _ rows: SQLConnection) throws {
        try rows.run(
            """
            UPDATE user SET tokens_since = ? WHERE id IN (
                SELECT user_id FROM federated_user WHERE idp_id = ? AND (protocol_id = ? OR ? = 1))
            """, [.integer(now() + 1), .text(provider), .text(`protocol` ?? ""), SQLValue(`protocol` == nil)])
    }

    /// Accounts that nobody can use any more go with what they were made for: others may come by the same names later.
    private func removeUsers(of provider: String, protocol: String? = nil, _ rows: SQLConnection) throws {
        try endTokens(of: provider, protocol: `protocol`, rows)
        let place: [SQLValue] = [.text(provider), .text(`protocol` ?? ""), SQLValue(`protocol` == nil)]
        let links = try rows.rows(
            """
            SELECT DISTINCT user_id FROM federated_user JOIN user ON user.id = user_id
            WHERE idp_id = ? AND (protocol_id = ? OR ? = 1) AND password IS NULL AND NOT EXISTS (
                SELECT 1 FROM federated_user AS other WHERE other.user_id = user.id
                AND NOT (other.idp_id = ? AND (other.protocol_id = ? OR ? = 1)))
            """, place + place)
        for user in links.map({ $0["user_id"] }) {
            try rows.run("DELETE FROM assignment WHERE actor_kind = 'user' AND actor_id = ?", [user])
            try rows.run("DELETE FROM user WHERE id = ?", [user])
        }
    }

    // MARK: Mappings

    private var mappings: Resources {
        var mappings = Resources(kind: .mapping, database: database)
        mappings.complete = { columns, call, _ in
            try Self.checkID(call["id"])
            columns["id"] = .text(call["id"])
        }
        mappings.amend = { columns, call, rows in
            let mapping = call.body["mapping"] ?? .null
            try mapping.expectOnly(["rules", "schema_version", "id", "links"], in: "'mapping'")
            guard let rules = mapping["rules"] else { throw Fault.invalid("'rules' is a required property") }
            var version = columns["schema_version"]?.text
            if version == nil {
                version = try rows.row("SELECT schema_version FROM mapping WHERE id = ?", [.text(call["id"])])?.text(
                    "schema_version")
            }
            _ = try MappingRules(rules, version: version ?? "")
            columns["rules"] = .text(rules.text)
        }
        mappings.details = { row in
            [JSONMember("rules", (try? JSONValue(parsing: (row.text("rules") ?? "").utf8)) ?? .null)]
        }
        return mappings
    }

    // MARK: Protocols

    private func findProtocol(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row(
            "SELECT * FROM federation_protocol WHERE idp_id = ? AND id = ?", [.text(call["idp"]), .text(call["id"])])
        guard let row else { throw Fault.missing("federated protocol", "\(call["id"]) of \(call["idp"])") }
        return row
    }

    private func listProtocols(_ call: Call) throws -> Reply {
        let rows = try database.read { rows in
            _ = try providers.find(call["idp"], rows)
            return try rows.rows("SELECT * FROM federation_protocol WHERE idp_id = ? ORDER BY id", [.text(call["idp"])])
        }
        return Reply(
            200,
            [
                "protocols": .array(rows.map { Self.view($0, call) }),
                "links": ["self": .string(call.url()), "next": .null, "previous": .null],
            ])
    }

    /// What a client says of a protocol, checked.
    private func columns(_ call: Call, _ rows: SQLConnection) throws -> [SQLValue] {
        let wanted = try call.object("protocol")
        try wanted.expectOnly(["mapping_id", "remote_id_attribute", "id", "links"], in: "'protocol'")
        guard let mapping = wanted["mapping_id"]?.string else {
            throw Fault.invalid("'mapping_id' is a required property")
        }
        guard try rows.row("SELECT 1 FROM mapping WHERE id = ?", [.text(mapping)]) != nil else {
            throw Fault.invalid("Invalid mapping id: \(mapping)")
        }
        let attribute = wanted["remote_id_attribute"] ?? .null
        guard attribute == .null || attribute.string?.count ?? .max <= Self.longestID else {
            throw Fault.invalid("Invalid input: 'remote_id_attribute' has \(Self.longestID) characters at most")
        }
        return [.text(mapping), SQLValue(attribute.string)]
    }

    private func createProtocol(_ call: Call) throws -> Reply {
        try Self.checkID(call["id"])
        return try database.write(for: call) { rows in
            _ = try providers.find(call["idp"], rows)
            let columns = try columns(call, rows)
            do throws(SQLFailure) {
                try rows.run(
                    "INSERT INTO federation_protocol (idp_id, id, mapping_id, remote_id_attribute) VALUES (?, ?, ?, ?)",
                    [.text(call["idp"]), .text(call["id"])] + columns)
            } catch {
                guard error.kind == .unique else { throw error }
                throw Fault.conflict(
                    "Conflict occurred attempting to store federation_protocol - Duplicate entry found with ID \(call["id"])."
                )
            }
            return Reply(201, ["protocol": Self.view(try findProtocol(call, rows), call)])
        }
    }

    private func updateProtocol(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            let present = try findProtocol(call, rows)
            var columns = try columns(call, rows)
            if call.body["protocol"]?["remote_id_attribute"] == nil { columns[1] = present["remote_id_attribute"] }
            try rows.run(
                "UPDATE federation_protocol SET mapping_id = ?, remote_id_attribute = ? WHERE idp_id = ? AND id = ?",
                columns + [.text(call["idp"]), .text(call["id"])])
            return Reply(200, ["protocol": Self.view(try findProtocol(call, rows), call)])
        }
    }

    private static func view(_ row: SQLRow, _ call: Call) -> JSONValue {
        let id = row.text("id") ?? ""
        let provider = "\(call.base)\(place)/identity_providers/\(row.text("idp_id") ?? "")"
        return [
            "id": .string(id), "mapping_id": JSONValue(row.text("mapping_id")),
            "remote_id_attribute": JSONValue(row.text("remote_id_attribute")),
            "links": ["self": .string("\(provider)/protocols/\(id)"), "identity_provider": .string(provider)],
        ]
    }
}
