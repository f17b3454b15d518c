import Access
import JSON
import PlatformKit
import SQL
import Synchronization

/// Programs of others that users let work for them, without telling them a password (Keystone's `OS-OAUTH1`).
///
/// A program is a consumer. It asks for a request token, a user authorizes that for some of his roles in a project, and the program exchanges it for an access token.
final class OAuthTokens: Sendable {
    private let database: Database
    private let outbox: AddedOutbox
    /// Seal what is stored.
    private let secrets: FernetKeys
    /// Seconds since 1970.
    private let now: @Sendable () -> Int64
    private let trustedNow: @Sendable () -> Int64
    private let taken = Mutex(TakenSignatures())

    /// Seconds. As in Keystone, where nothing else is set.
    private static let (requestLifetime, accessLifetime): (Int64, Int64) = (28_800, 86_400)
    /// Of one consumer: none uses up what others need.
    private static let mostTokens: Int64 = 10_000
    private static let place = "/v3/OS-OAUTH1"

    init(
        database: Database, outbox: AddedOutbox, secrets: FernetKeys, trustedNow: @escaping @Sendable () -> Int64,
        now: @escaping @Sendable () -> Int64
    ) {
        self.trustedNow = trustedNow
        self.database = database
        self.outbox = outbox
        self.secrets = secrets
        self.now = now
    }

    var routes: [Route] {
        let consumers = consumers
        let mayRead: @Sendable (Caller, Call) -> Bool = { caller, _ in caller.mayRead }
        // Everybody sees and ends what he has allowed, but no program does.
        let isOwn: @Sendable (Caller, Call) -> Bool = { $0.user.id == $1["user"] && $0.program == nil }
        let tokens = "/v3/users/{user}/OS-OAUTH1/access_tokens"
        return [
            Route("GET", "\(Self.place)/consumers", Rule("identity:list_consumers", or: mayRead), consumers.list),
            Route("POST", "\(Self.place)/consumers", Rule("identity:create_consumer"), createConsumer),
            Route("GET", "\(Self.place)/consumers/{id}", Rule("identity:get_consumer", or: mayRead), consumers.show),
            Route("PATCH", "\(Self.place)/consumers/{id}", Rule("identity:update_consumer"), consumers.update),
            Route("DELETE", "\(Self.place)/consumers/{id}", Rule("identity:delete_consumer"), consumers.delete),
            Route("POST", "\(Self.place)/request_token", .open, request),
            Route("PUT", "\(Self.place)/authorize/{id}", .anybody("identity:authorize_request_token"), authorize),
            Route("POST", "\(Self.place)/access_token", .open, exchange),
            Route("GET", tokens, Rule("identity:list_access_tokens", or: isOwn), list),
            Route("GET", "\(tokens)/{id}", Rule("identity:get_access_token", or: isOwn)) { [self] call in
                Reply(200, ["access_token": view(try database.read { try findAccess(call, $0) }, call)])
            },
            Route("DELETE", "\(tokens)/{id}", Rule("identity:delete_access_token", or: isOwn)) { [self] call in
                try database.write(for: call) { rows in
                    let id = try findAccess(call, rows)["id"]
                    try rows.run("DELETE FROM oauth_token WHERE id = ?", [id])
                    return .done
                }
            },
            Route("GET", "\(tokens)/{id}/roles", Rule("identity:list_access_token_roles", or: isOwn)) { [self] call in
                Reply(
                    200,
                    [
                        "roles": .array(try listRoles(call)),
                        "links": ["self": .string(call.url()), "next": .null, "previous": .null],
                    ])
            },
            Route("GET", "\(tokens)/{id}/roles/{role}", Rule("identity:get_access_token_role", or: isOwn)) {
                [self] call in
                guard let role = try listRoles(call).first(where: { $0["id"]?.string == call["role"] }) else {
                    throw Fault.missing("role", call["role"])
                }
                return Reply(200, ["role": role])
            },
        ]
    }

    // MARK: Consumers

    private var consumers: Resources {
        var consumers = Resources(kind: .consumer, database: database)
        consumers.complete = { [secrets, now] columns, _, _ in
            columns["secret"] = .text(try secrets.seal(Array(try Resources.makeID().utf8), now: now()))
        }
        consumers.amend = { _, call, _ in
            guard call.body["consumer"]?["secret"] == nil else {
                throw Fault.invalid("Invalid input: the secret of a consumer is made here, and stays as it is")
            }
        }
        return consumers
    }

    /// The only answer with the secret.
    private func createConsumer(_ call: Call) throws -> Reply {
        let reply = try consumers.create(call)
        guard let consumer = reply.body?["consumer"], let id = consumer["id"]?.string else { return reply }
        let row = try database.read { try $0.row("SELECT secret FROM consumer WHERE id = ?", [.text(id)]) }
        return Reply(201, ["consumer": consumer.with([JSONMember("secret", .string(try open(row?.text("secret"))))])])
    }

    private func open(_ sealed: String?) throws -> String {
        guard let opened = secrets.open((sealed ?? "").utf8, now: now()) else {
            throw Fault(500, "A secret can't be read.", detail: "no key opens a secret of OAuth")
        }
        return String(decoding: opened.message, as: UTF8.self)
    }

    // MARK: Requests of consumers

    /// A signed request, its consumer, and its token as it is stored, if it has one.
    private func verify(_ call: Call, hasToken: Bool, isAccess: Bool = false) throws -> (OAuthRequest, SQLRow?, String)
    {
        guard let request = OAuthRequest(call), let consumer = request["oauth_consumer_key"] else {
            throw Fault.invalid("A request is expected that is signed by OAuth 1.0 with HMAC-SHA1.")
        }
        let (known, token) = try database.read { rows in
            (
                try rows.row("SELECT secret FROM consumer WHERE id = ?", [.text(consumer)]),
                try rows.row(
                    """
                    SELECT * FROM oauth_token WHERE id = ? AND consumer_id = ? AND is_access = ? AND expires > ?
                    """,
                    [.text(request["oauth_token"] ?? ""), .text(consumer), SQLValue(isAccess), .integer(now())])
            )
        }
        guard let known, !hasToken || token != nil,
            request.isSigned(
                consumer: try open(known.text("secret")),
                token: try hasToken ? open(token?.text("secret")) : "")
        else { throw Fault.unauthorized }
        try takeOnce(request, consumer)
        return (request, token, consumer)
    }

    private func takeOnce(_ request: OAuthRequest, _ consumer: String) throws {
        let now = now()
        let valid = now - OAuthRequest.longestAge...now + OAuthRequest.longestAge
        guard let time = request.time, valid.contains(time), let nonce = request["oauth_nonce"],
            nonce.utf8.count <= 255
        else { throw Fault(401, "The signature is too old, or the clock is wrong.") }
        let name = "\(time) \(request["oauth_token"] ?? "") \(nonce)"
        try taken.withLock { taken in
            try taken.take(name, of: consumer, until: time + OAuthRequest.longestAge, now: now)
        }
    }

    private func request(_ call: Call) throws -> Reply {
        guard let project = call.header("requested-project-id") else {
            throw Fault.invalid("The header Requested-Project-Id is required.")
        }
        let (_, _, consumer) = try verify(call, hasToken: false)
        return try make(in: project, for: consumer, isAccess: false, call) { _, _ in }
    }

    /// Stores a new token, and answers with it.
    private func make(
        in project: String, for consumer: String, isAccess: Bool, _ call: Call,
        _ complete: (_ id: String, SQLConnection) throws -> Void
    ) throws -> Reply {
        let (id, secret) = (try Resources.makeID(), try Resources.makeID())
        let expires = now() + (isAccess ? Self.accessLifetime : Self.requestLifetime)
        let sealed = try secrets.seal(Array(secret.utf8), now: now())
        let event = IdentityEvents(now: now).event(
            "OS-OAUTH1:\(isAccess ? "access" : "request")_token", "created", id, call)
        try database.write { rows in
            guard try rows.row("SELECT 1 FROM project WHERE id = ? AND is_domain = 0", [.text(project)]) != nil else {
                throw Fault.missing("project", project)
            }
            try rows.run("DELETE FROM oauth_token WHERE expires <= ?", [.integer(trustedNow())])
            let known = try rows.row(
                "SELECT count(*) AS count FROM oauth_token WHERE consumer_id = ?", [.text(consumer)])
            guard known?.integer("count") ?? 0 < Self.mostTokens else {
                throw Fault(403, "A consumer has \(Self.mostTokens) tokens at most.")
            }
            try rows.run(
                "INSERT INTO oauth_token (id, secret, consumer_id, project_id, is_access, expires) VALUES (?, ?, ?, ?, ?, ?)",
                [.text(id), .text(sealed), .text(consumer), .text(project), SQLValue(isAccess), .integer(expires)])
            try complete(id, rows)
            try outbox.add([event], in: rows)
        }
        let text = [
            "oauth_token=\(id)", "oauth_token_secret=\(secret)",
            "oauth_expires_at=\(Moment.text(expires, hasFraction: true))",
        ].joined(separator: "&")
        return .text(201, text, type: "application/x-www-form-urlencoded")
    }

    private func authorize(_ call: Call) throws -> Reply {
        guard let caller = call.caller, caller.program == nil else {
            throw Fault(403, "Cannot authorize a request token with a token issued via delegation.")
        }
        guard let wanted = call.body["roles"]?.array, !wanted.isEmpty else {
            throw Fault.invalid("Invalid input: 'roles' are required")
        }
        let verifier = try Resources.makeID()
        return try database.write { rows in
            let token = try rows.row(
                "SELECT project_id FROM oauth_token WHERE id = ? AND is_access = 0 AND user_id IS NULL AND expires > ?",
                [.text(call["id"]), .integer(now())])
            guard let token, let project = token.text("project_id") else {
                throw Fault.missing("request token", call["id"])
            }
            let own = try Grants.roles(of: caller.user.id, in: .project(project), rows, now: now())
            let roles = try wanted.map { role in
                let found = own.first { $0.id == role["id"]?.string || $0.name == role["name"]?.string }
                guard let found else { throw Fault(401, "authorizing user does not have role required") }
                return found.id
            }
            try rows.run(
                "UPDATE oauth_token SET user_id = ?, verifier = ? WHERE id = ?",
                [.text(caller.user.id), .text(verifier), .text(call["id"])])
            for role in Set(roles) {
                try rows.run("INSERT INTO oauth_token_role VALUES (?, ?)", [.text(call["id"]), .text(role)])
            }
            return Reply(200, ["token": ["oauth_verifier": .string(verifier)]])
        }
    }

    private func exchange(_ call: Call) throws -> Reply {
        let (request, token, consumer) = try verify(call, hasToken: true)
        let (verifier, expected) = (request["oauth_verifier"] ?? "", token?.text("verifier") ?? "")
        guard let token, let project = token.text("project_id"), token.text("user_id") != nil, !expected.isEmpty,
            Array(verifier.utf8).withUnsafeBytes({ verifier in
                Array(expected.utf8).withUnsafeBytes { equalInConstantTime(verifier, $0) }
            })
        else { throw Fault(401, "Provided verifier does not match stored verifier") }
        return try make(in: project, for: consumer, isAccess: true, call) { id, rows in
            try rows.run("UPDATE oauth_token SET user_id = ? WHERE id = ?", [token["user_id"], .text(id)])
            try rows.run(
                "INSERT INTO oauth_token_role SELECT ?, role_id FROM oauth_token_role WHERE token_id = ?",
                [.text(id), token["id"]])
            guard try rows.run("DELETE FROM oauth_token WHERE id = ?", [token["id"]]) == 1 else {
                throw Fault(401, "The request token was used before.")
            }
        }
    }

    // MARK: Access tokens

    /// What a token needs of the access token that it was made with.
    struct Facts: Sendable {
        let id: String
        let consumer: String
        let user: String
        let project: String
        let expires: Int64
        /// Ids, with those that they imply.
        let roles: Set<String>

        /// `nil` when it is not there any more, or its time is over.
        init?(_ id: String, _ rows: SQLConnection, now: Int64) throws {
            let row = try rows.row(
                "SELECT * FROM oauth_token WHERE id = ? AND is_access = 1 AND expires > ?", [.text(id), .integer(now)])
            guard let row else { return nil }
            self.id = id
            consumer = row.text("consumer_id") ?? ""
            user = row.text("user_id") ?? ""
            project = row.text("project_id") ?? ""
            expires = row.integer("expires") ?? 0
            let allowed = try rows.rows(
                """
                WITH RECURSIVE allowed(id) AS (
                    SELECT role_id FROM oauth_token_role WHERE token_id = ?
                    UNION SELECT implied FROM implied_role JOIN allowed ON prior = allowed.id)
                SELECT id FROM allowed
                """, [.text(id)])
            roles = Set(allowed.compactMap { $0.text("id") })
        }
    }

    /// Whom a signed request works for.
    func prove(_ call: Call) throws -> Facts {
        let (_, token, _) = try verify(call, hasToken: true, isAccess: true)
        let facts = try database.read { try Facts(token?.text("id") ?? "", $0, now: now()) }
        guard let facts else { throw Fault.unauthorized }
        return facts
    }

    private func findAccess(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row(
            "SELECT * FROM oauth_token WHERE id = ? AND user_id = ? AND is_access = 1 AND expires > ?",
            [.text(call["id"]), .text(call["user"]), .integer(now())])
        guard let row else { throw Fault.missing("access token", call["id"]) }
        return row
    }

    private func list(_ call: Call) throws -> Reply {
        let rows = try database.read {
            try $0.rows(
                "SELECT * FROM oauth_token WHERE user_id = ? AND is_access = 1 AND expires > ? ORDER BY id",
                [.text(call["user"]), .integer(now())])
        }
        return Reply(
            200,
            [
                "access_tokens": .array(rows.map { view($0, call) }),
                "links": ["self": .string(call.url()), "next": .null, "previous": .null],
            ])
    }

    private func view(_ row: SQLRow, _ call: Call) -> JSONValue {
        let (id, user) = (row.text("id") ?? "", row.text("user_id") ?? "")
        let url = "\(call.base)/v3/users/\(user)/OS-OAUTH1/access_tokens/\(id)"
        return [
            "id": .string(id), "consumer_id": JSONValue(row.text("consumer_id")),
            "project_id": JSONValue(row.text("project_id")), "authorizing_user_id": .string(user),
            "expires_at": JSONValue(row.integer("expires").map { Moment.text($0, hasFraction: true) }),
            "links": ["self": .string(url), "roles": .string("\(url)/roles")],
        ]
    }

    private func listRoles(_ call: Call) throws -> [JSONValue] {
        let roles = Resources(kind: .role, database: database)
        return try database.read { rows in
            let id = try findAccess(call, rows)["id"]
            return try rows.rows(
                "SELECT role.* FROM role JOIN oauth_token_role ON role_id = role.id WHERE token_id = ? ORDER BY role.name",
                [id]
            ).map { roles.view($0, call) }
        }
    }
}
