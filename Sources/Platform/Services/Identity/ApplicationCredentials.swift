import Access
import JSON
import PlatformKit
import SQL

/// Secrets with which a program signs in for its owner, with some of his roles in one project.
struct ApplicationCredentials: Sendable {
    let database: Database
    let makers: CredentialMakers
    let hashes: PasswordHashes
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    private static let maxPerUser: Int64 = 1000
    private static let maxDescriptionSize = 65_535
    /// Characters in all of a user's descriptions, which one listing returns together.
    private static let maxDescriptionsPerUser: Int64 = 1 << 20

    var routes: [Route] {
        let isOwn: @Sendable (Caller, Call) -> Bool = { $0.user.id == $1["user"] }
        let all = "/v3/users/{user}/application_credentials"
        return [
            Route("GET", all, Rule("identity:list_application_credentials", or: isOwn), list),
            Route("POST", all, .anybody("identity:create_application_credential"), create),
            Route("GET", "\(all)/{id}", Rule("identity:get_application_credential", or: isOwn)) { call in
                Reply(200, ["application_credential": try database.read { try view(try find(call, $0), call, $0) }])
            },
            Route("DELETE", "\(all)/{id}", Rule("identity:delete_application_credential", or: isOwn)) { call in
                guard call.caller?.program != .restricted else {
                    throw Fault.forbidden("identity:delete_application_credential")
                }
                return try database.write(for: call, locking: ["user \(call["user"])"]) { rows in
                    _ = try find(call, rows)
                    try rows.run("DELETE FROM application_credential WHERE id = ?", [.text(call["id"])])
                    return .done
                }
            },
        ]
    }

    /// What a token that was made with one needs of it.
    struct Facts: Sendable {
        let id: String
        let name: String
        let user: String
        let project: String
        /// Ids, with those that they imply.
        let roles: Set<String>
        /// Seconds since 1970, if its time is limited.
        let expires: Int64?
        /// Whether its tokens may make others like it.
        let isUnrestricted: Bool
        /// What it is good for; `nil`: everything.
        let rules: [RequestRule]?

        /// `nil` when it is not there any more, or its time is over.
        init?(_ id: String, _ rows: SQLConnection, now: Int64) throws {
            guard let row = try rows.row("SELECT * FROM application_credential WHERE id = ?", [.text(id)]),
                row.integer("expires").map({ now < $0 }) ?? true
            else { return nil }
            self.id = id
            name = row.text("name") ?? ""
            user = row.text("user_id") ?? ""
            project = row.text("project_id") ?? ""
            isUnrestricted = row.bool("unrestricted")
            expires = row.integer("expires")
            let given = try rows.rows(
                """
                WITH RECURSIVE given(role_id) AS (
                    SELECT role_id FROM application_credential_role WHERE credential_id = ?
                    UNION SELECT implied FROM implied_role JOIN given ON prior = role_id)
                SELECT role_id FROM given
                """, [.text(id)])
            roles = Set(given.compactMap { $0.text("role_id") })
            rules = try AccessRules.rules(of: id, rows)
        }
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row("SELECT * FROM application_credential WHERE id = ?", [.text(call["id"])])
        guard let row else { throw Fault.missing("application credential", call["id"]) }
        guard row.text("user_id") == call["user"] else { throw Fault.forbidden("identity:get_application_credential") }
        return row
    }

    private func list(_ call: Call) throws -> Reply {
        let credentials = try database.read { rows in
            try rows.rows(
                "SELECT * FROM application_credential WHERE user_id = ?1 AND (?2 IS NULL OR name = ?2) ORDER BY id",
                [.text(call["user"]), SQLValue(call.query("name"))]
            ).map { try view($0, call, rows) }
        }
        let url = "\(call.base)/v3/users/\(call["user"])/application_credentials"
        return Reply(
            200,
            [
                "application_credentials": .array(credentials),
                "links": ["self": .string(url), "next": .null, "previous": .null],
            ])
    }

    private func create(_ call: Call) throws -> Reply {
        // Not even for administrators: it has the roles of whoever makes it.
        guard let caller = call.caller, caller.user.id == call["user"], let project = caller.project,
            caller.program != .restricted
        else { throw Fault.forbidden("identity:create_application_credential") }
        let wanted = try call.object("application_credential")
        guard let name = wanted["name"]?.string, (1...255).contains(name.unicodeScalars.count) else {
            throw Fault.invalid("Invalid input: 'name' is a required property")
        }
        guard wanted["description"]?.string?.utf8.count ?? 0 <= Self.maxDescriptionSize else {
            throw Fault.invalid("Invalid input: 'description' is limited to \(Self.maxDescriptionSize) bytes")
        }
        let expiry = try Self.expiry(wanted[nonEmpty: "expires_at"])
        guard expiry.map({ $0.seconds > now() }) ?? true else { throw Fault.invalid("expires_at is over already.") }
        let secret =
            try wanted[nonEmpty: "secret"]?.string
            ?? String(decoding: ByteText.base64URL(RandomBytes.make(64)), as: UTF8.self)
        guard (1...Password.longest).contains(secret.utf8.count) else {
            throw Fault.invalid("A secret has 1 to \(Password.longest) bytes.")
        }
        let hash = try hashes.make(secret)
        let id = try Resources.makeID()
        return try database.write(for: call, locking: ["user \(caller.user.id)"]) { rows in
            let existing = try rows.row(
                """
                SELECT count(*) AS count, sum(length(description)) AS size FROM application_credential
                WHERE user_id = ?
                """, [.text(caller.user.id)])
            guard existing?.integer("count") ?? 0 < Self.maxPerUser else {
                throw Fault(403, "A user can have at most \(Self.maxPerUser) application credentials.")
            }
            let size = Int64(wanted["description"]?.string?.unicodeScalars.count ?? 0)
            guard size == 0 || (existing?.integer("size") ?? 0) + size <= Self.maxDescriptionsPerUser else {
                throw Fault(
                    403, "A user's application credentials have at most \(Self.maxDescriptionsPerUser) characters of descriptions together.")
            }
            let roles = try roles(wanted["roles"], of: caller, in: project.id, rows)
            do throws(SQLFailure) {
                try rows.run(
                    """
                    INSERT INTO application_credential
                        (id, user_id, project_id, name, secret, description, expires_at, expires, unrestricted)
                    VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
                    """,
                    [
                        .text(id), .text(caller.user.id), .text(project.id), .text(name), .text(hash),
                        SQLValue(wanted["description"]?.string), SQLValue(expiry?.text),
                        expiry.map { .integer($0.seconds) } ?? .null, SQLValue(wanted["unrestricted"]?.bool ?? false),
                    ])
            } catch {
                guard error.kind == .unique else { throw error }
                throw Fault.conflict(
                    "Conflict occurred attempting to store application_credential - Duplicate entry found with name \(name)."
                )
            }
            for role in Set(roles) {
                try rows.run(
                    "INSERT OR IGNORE INTO application_credential_role VALUES (?, ?)", [.text(id), .text(role)])
            }
            try makers.add(id, user: caller.user.id, project: project.id, madeBy: caller.credential, rows)
            try AccessRules.set(wanted["access_rules"], of: id, caller.user.id, rows)
            let row = try rows.row("SELECT * FROM application_credential WHERE id = ?", [.text(id)])
            let credential = try row.map { try view($0, call, rows) } ?? [:]
            return Reply(201, ["application_credential": credential.with([JSONMember("secret", .string(secret))])])
        }
    }

    /// Those that the client names, or all that he has; he can give none that he has not.
    private func roles(
        _ json: JSONValue?, of caller: Caller, in project: String, _ rows: SQLConnection
    ) throws -> [String] {
        let own = try Grants.roles(of: caller.user.id, in: .project(project), rows, now: now()).filter {
            caller.roles.contains($0.name)
        }
        guard json?.array != nil || json ?? .null == .null else { throw Fault.invalid("roles is a list.") }
        guard let wanted = json?.array, !wanted.isEmpty else { return own.map(\.id) }
        return try wanted.map { role in
            let found = own.first { $0.id == role["id"]?.string || $0.name == role["name"]?.string }
            guard let found else {
                throw Fault.invalid("The user has no such role in this project: \(role.text.prefix(200))")
            }
            return found.id
        }
    }

    /// The text is in Keystone's one form, whatever was given: `2026-12-24T10:00:00.123456`, in UTC.
    private static func expiry(_ json: JSONValue?) throws(Fault) -> (text: String, seconds: Int64)? {
        guard let json, json != .null else { return nil }
        guard let text = json.string, let time = Moment.parse(text)
        else { throw .invalid("expires_at is a time such as 2026-12-24T10:00:00.000000Z") }
        return (Moment.textWithoutZone(time.seconds, microseconds: time.microseconds), time.seconds)
    }

    /// Earlier versions stored the client's own spelling, so only the fraction is taken from the stored text.
    private static func expiryText(_ row: SQLRow) -> String? {
        let microseconds = row.text("expires_at").flatMap { Moment.parse($0) }?.microseconds ?? 0
        return row.integer("expires").map { Moment.textWithoutZone($0, microseconds: microseconds) }
    }

    private func view(_ row: SQLRow, _ call: Call, _ rows: SQLConnection) throws -> JSONValue {
        let id = row.text("id") ?? ""
        let roles = try rows.rows(
            """
            SELECT role.id, role.name, role.domain_id FROM role JOIN application_credential_role ON role_id = role.id
            WHERE credential_id = ? ORDER BY role.name
            """, [.text(id)])
        let credential: JSONValue = [
            "id": .string(id), "name": JSONValue(row.text("name")), "description": JSONValue(row.text("description")),
            "project_id": JSONValue(row.text("project_id")), "user_id": JSONValue(row.text("user_id")), "system": .null,
            "expires_at": JSONValue(Self.expiryText(row)), "unrestricted": .bool(row.bool("unrestricted")),
            "roles": .array(
                roles.map {
                    [
                        "id": JSONValue($0.text("id")), "name": JSONValue($0.text("name")),
                        "domain_id": JSONValue($0.text("domain_id")),
                    ]
                }),
            "links": ["self": .string("\(call.base)/v3/users/\(call["user"])/application_credentials/\(id)")],
        ]
        return try AccessRules.view(of: id, rows).map { credential.with([JSONMember("access_rules", $0)]) }
            ?? credential
    }
}
