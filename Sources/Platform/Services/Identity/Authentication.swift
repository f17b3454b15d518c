import Access
import Glibc
import JSON
import PlatformKit
import SQL
import Throttling

/// Makes tokens, tells what they say, and takes them back.
struct Authentication: Sendable {
    let database: Database
    let keys: FernetKeys
    let passwords: Passwords
    let oauth: OAuthTokens
    let directories: Directories
    let storeUsers: StoreUsers
    let ledger: CredentialLedger
    private let known = KnownTokens()
    let endpoints = LocalEndpoints()
    /// Seconds since 1970.
    let now: @Sendable () -> Int64
    /// The time by which expired rows are deleted.
    let trustedNow: @Sendable () -> Int64

    init(
        database: Database, keys: FernetKeys, passwords: Passwords, oauth: OAuthTokens, directories: Directories,
        storeUsers: StoreUsers, ledger: CredentialLedger, trustedNow: @escaping @Sendable () -> Int64
    ) {
        self.storeUsers = storeUsers
        self.ledger = ledger
        self.trustedNow = trustedNow
        self.database = database
        self.keys = keys
        self.passwords = passwords
        self.oauth = oauth
        self.directories = directories
        now = passwords.now
    }

    /// Seconds for which a token is good.
    static let lifetime: Int64 = 3600
    /// Seconds for which services can still ask about it behind that.
    static let window: Int64 = 172_800
    private static let maxMethods = 16

    var routes: [Route] {
        return [
            Route("POST", "/v3/auth/tokens", .open, signIn),
            Route("GET", "/v3/auth/tokens", .anybody("identity:validate_token"), validate),
            Route("HEAD", "/v3/auth/tokens", .anybody("identity:check_token"), validate),
            Route("DELETE", "/v3/auth/tokens", .anybody("identity:revoke_token"), revoke),
            Route("GET", "/v3/auth/catalog", .anybody("identity:get_auth_catalog"), catalog),
            Route("GET", "/v3/auth/projects", .anybody("identity:get_auth_projects")) { try reach($0, .project) },
            Route("GET", "/v3/auth/domains", .anybody("identity:get_auth_domains")) { try reach($0, .domain) },
            Route("GET", "/v3/auth/system", .anybody("identity:get_auth_system"), system),
            // As older clients ask for them.
            Route("GET", "/v3/OS-FEDERATION/projects", .anybody("identity:get_auth_projects")) { try reach($0, .project) },
            Route("GET", "/v3/OS-FEDERATION/domains", .anybody("identity:get_auth_domains")) {
                try reach($0, .domain)
            },
        ]
    }

    /// Whose token this is; `nil` when it is not good, or not any more.
    func caller(_ text: String) throws -> Caller? {
        let caller = try facts(text)?.caller
        if let caller { ledger.noteUse(by: caller, now: now()) }
        return caller
    }

    /// - Parameter isUrgent: whether an event loop waits for it.
    func facts(_ text: String, isUrgent: Bool = false) throws -> TokenFacts? {
        let now = now()
        guard let token = Token(text.utf8, keys, now: now) else { return nil }
        func facts(_ rows: SQLConnection) throws -> TokenFacts? { try TokenFacts(token, rows, now: now) }
        return try known.facts(of: text, revision: database.revision, now: now) {
            try isUrgent ? database.lookUp(facts) : database.read(facts)
        }
    }

    /// Of a token that has nothing wrong but its age: a service may go on with what somebody has asked for while it was good.
    func expired(_ text: String, isUrgent: Bool = false) throws -> TokenFacts? {
        guard let token = Token(text.utf8, keys, now: now()), token.expires <= now(),
            now() < token.expires + Self.window
        else { return nil }
        func facts(_ rows: SQLConnection) throws -> TokenFacts? { try TokenFacts(token, rows, now: token.expires - 1) }
        return try isUrgent ? database.lookUp(facts) : database.read(facts)
    }

    // MARK: Signing in

    /// Who has proved who he is.
    private struct Proof {
        var user: String
        var methods: Set<Token.Method>
        /// The password that was right, as it is stored.
        var password: String?
        /// The token that it was proved with.
        var source: Token?
        var sourceText: String?
        var applicationCredential: ApplicationCredentials.Facts?
        var accessToken: OAuthTokens.Facts?
    }

    /// Others hear of refusals too.
    private func signIn(_ call: Call) throws -> Reply {
        let events = IdentityEvents(now: now)
        // Only who is known: a name that nobody has may be a password that was typed in the wrong place.
        var claimant: String?
        do {
            let reply = try issue(call, &claimant)
            call.tell(events.authentication(reply.status == 201 ? "success" : "pending", of: claimant, call))
            return reply
        } catch let fault as Fault where fault.status == 401 || fault.status == 403 {
            call.tell(events.authentication("failure", of: claimant, call, fault))
            throw fault
        } catch let refusal as SignInThrottle.Refusal {
            // No event: a refusal is so cheap that a client could flood the broker.
            return Reply(refusal)
        }
    }

    /// - Parameter claimant: becomes the user whose secret was looked at last. With a trust the token may be in the name of another one.
    private func issue(_ call: Call, _ claimant: inout String?) throws -> Reply {
        guard let auth = call.body["auth"], let identity = auth["identity"], let names = identity["methods"]?.array
        else {
            throw Fault.invalid("Invalid input: 'auth' and its 'identity' with 'methods' are required")
        }
        guard names.count <= Self.maxMethods, names.allSatisfy({ $0.string?.utf8.count ?? .max <= 255 }) else {
            throw Fault.invalid("Invalid input: 'methods' is a list of at most \(Self.maxMethods) names")
        }
        var proof: Proof?
        // Each once: a password takes its time.
        for name in Set(names).sorted(by: { $0.text < $1.text }) {
            let next: Proof =
                switch name.string.flatMap({ Token.Method(rawValue: $0) }) {
                case .password: try provePassword(identity["password"] ?? .null, call, &claimant)
                case .token: try proveToken(identity["token"] ?? .null)
                case .applicationCredential:
                    try proveCredential(identity["application_credential"] ?? .null, call, &claimant)
                case .totp: try proveCode(identity["totp"] ?? .null, &claimant)
                case .oauth1: try proveAccess(call)
                case .external, .mapped, nil: throw Fault.unauthorized
                }
            claimant = next.user
            guard proof == nil || proof?.user == next.user else { throw Fault.unauthorized }
            proof = Proof(
                user: next.user, methods: next.methods.union(proof?.methods ?? []),
                password: next.password ?? proof?.password, source: next.source ?? proof?.source,
                sourceText: next.sourceText ?? proof?.sourceText,
                applicationCredential: next.applicationCredential ?? proof?.applicationCredential,
                accessToken: next.accessToken ?? proof?.accessToken)
        }
        guard var proof else { throw Fault.unauthorized }
        if let receipt = call.header("openstack-auth-receipt") {
            let row = try database.read {
                try $0.row("SELECT tokens_since FROM user WHERE id = ?", [.text(proof.user)])
            }
            guard let receipt = Receipt(receipt, keys, now: now()), receipt.user == proof.user,
                receipt.issued >= row?.integer("tokens_since") ?? 0
            else { throw Fault.unauthorized }
            proof.methods.formUnion(receipt.methods)
        }
        return try askForMore(proof) ?? issue(for: proof, auth, call)
    }

    /// The token of somebody who has shown all that he has to.
    private func issue(for proof: Proof, _ auth: JSONValue, _ call: Call) throws -> Reply {
        let credential = proof.applicationCredential
        let wanted = auth[nonEmpty: "scope"].flatMap {
            $0.members?.isEmpty == true ? Optional<JSONValue>.none : .some($0)
        }
        guard credential == nil || wanted == nil else {
            throw Fault.unauthorized
        }
        let access = proof.accessToken
        guard credential == nil || access == nil else { throw Fault.unauthorized }
        // An access token says itself what it is for.
        let trust = access == nil ? auth["scope"]?["OS-TRUST:trust"] : nil
        guard trust == nil || auth["scope"]?.members?.count == 1 else {
            throw Fault.invalid("Invalid input: one scope is expected")
        }
        let lent = try trust.flatMap { trust in
            try database.read { try Trusts.Facts(trust["id"]?.string ?? "", $0, now: now()) }
        }
        let place: Token.Scope =
            try (lent?.project ?? credential?.project ?? access?.project).map { .project($0) }
            ?? (trust == nil ? database.read { try scope(wanted, of: proof.user, $0) } : .nothing)
        for user in (lent?.people ?? []).union([proof.user]) { try waitForTokens(of: user, in: place) }
        let issued = now()
        func make(_ rows: SQLConnection, with trust: Trusts.Facts? = nil) throws -> (TokenFacts, String) {
            guard try isStillTrue(proof, rows, now: issued) else { throw Fault.unauthorized }
            let token = Token(
                user: trust?.user ?? proof.user, methods: proof.methods, scope: place, issued: issued,
                expires: min(
                    issued + Self.lifetime, proof.source?.expires ?? .max, credential?.expires ?? .max,
                    trust?.expires ?? .max, access?.expires ?? .max),
                auditIDs: [try RandomBytes.make(Token.auditIDLength)] + (proof.source?.auditIDs.suffix(1) ?? []),
                applicationCredential: credential?.id, trust: trust?.id, accessToken: access?.id,
                federation: proof.source?.federation)
            guard let facts = try TokenFacts(token, rows, now: issued) else { throw Fault.unauthorized }
            return (facts, try token.sealed(by: keys))
        }
        func makeLent(_ rows: SQLConnection) throws -> (TokenFacts, String) {
            try make(
                rows, with: try trust.map { try Trusts.use($0["id"]?.string ?? "", by: proof.user, rows, now: issued) })
        }
        let (facts, text) =
            try lent?.isCounted ?? false ? database.write(locking: [], makeLent) : database.read(makeLent)
        ledger.note(facts, text: text)
        return Reply(201, try document(facts, call), headers: [("X-Subject-Token", text)])
    }

    /// The answer to somebody of whom an identity provider has said who he is.
    ///
    /// - Parameter federation: `nil` for a user of this service.
    func issue(to user: String, from federation: Token.Federation?, _ call: Call) throws -> Reply {
        if let reply = try askForMore(Proof(user: user, methods: [.mapped])) { return reply }
        let (token, document) = try issue(to: user, by: [.mapped], in: .nothing, from: federation, call)
        return Reply(201, document, headers: [("X-Subject-Token", token)])
    }

    /// A token for somebody who has shown in another way who he is.
    func issue(
        to user: String, by methods: Set<Token.Method> = [], in scope: Token.Scope,
        from federation: Token.Federation? = nil, keyRow: [UInt8]? = nil, _ call: Call
    ) throws -> (token: String, JSONValue) {
        try waitForTokens(of: user, in: scope)
        let issued = now()
        let token = Token(
            user: user, methods: methods, scope: scope, issued: issued, expires: issued + Self.lifetime,
            auditIDs: [try RandomBytes.make(Token.auditIDLength)] + (keyRow.map { [$0] } ?? []), federation: federation)
        guard let facts = try database.read({ try TokenFacts(token, $0, now: issued) }) else {
            throw Fault.unauthorized
        }
        call.tell(IdentityEvents(now: now).authentication("success", of: user, call))
        let text = try token.sealed(by: keys)
        ledger.note(facts, text: text)
        return (text, try document(facts, call))
    }

    /// The answer to who has to show more of himself. Programs have credentials of their own, which nobody makes without a token.
    private func askForMore(_ proof: Proof) throws -> Reply? {
        guard proof.applicationCredential == nil, proof.accessToken == nil else { return nil }
        let row = try database.read { try $0.row("SELECT options FROM user WHERE id = ?", [.text(proof.user)]) }
        let factors = row.map { UserOptions($0).factors } ?? []
        let shown = Set(proof.methods.map(\.rawValue))
        // Any token can add the secret of a device: its codes would let a thief in after the password was changed.
        guard !factors.isEmpty || proof.methods != [.totp] else { throw Fault.unauthorized }
        guard !factors.isEmpty, !factors.contains(where: { shown.isSuperset(of: $0) }) else { return nil }
        // A receipt from the second in which the password was changed would be refused.
        try waitForTokens(of: proof.user, in: .nothing)
        guard try database.read({ try isStillTrue(proof, $0, now: now()) }) else { throw Fault.unauthorized }
        let receipt = Receipt(user: proof.user, methods: proof.methods, expires: now() + Receipt.lifetime)
        return Reply(
            401,
            [
                "receipt": [
                    "methods": .array(shown.sorted().map { .string($0) }), "user": ["id": .string(proof.user)],
                    "issued_at": .string(Moment.text(now(), hasFraction: true)),
                    "expires_at": .string(Moment.text(receipt.expires, hasFraction: true)),
                ],
                "required_auth_methods": .array(factors.map { .array($0.map { .string($0) }) }),
            ], headers: [("Openstack-Auth-Receipt", try receipt.sealed(by: keys, now: now()))])
    }

    private func provePassword(_ json: JSONValue, _ call: Call, _ claimant: inout String?) throws -> Proof {
        guard let user = json["user"], let password = user["password"]?.string, password.utf8.count <= Password.longest
        else { throw Fault.invalid("Invalid input: 'user' with its 'password' is required") }
        let known = try find(user)
        claimant = known?.text("id")
        if let (id, stored) = try storeUsers.authenticate(user, key: password, from: call.address) {
            return Proof(user: id, methods: [.password], password: stored)
        }
        if let (directory, login) = try directories.login(of: user) {
            let id = try directory.authenticate(login, password: password, from: call.address, passwords.throttle)
            guard let id else { throw Fault.unauthorized }
            return Proof(user: id, methods: [.password])
        }
        let name = known == nil ? try spelling(of: user) : []
        let isRight = try passwords.isRight(password, of: known, named: name, from: call.address)
        guard isRight, let known, let id = known.text("id") else { throw Fault.unauthorized }
        try passwords.expectCurrent(known)
        return Proof(user: id, methods: [.password], password: known.text("password"))
    }

    /// The same for all ways to name one user.
    private func spelling(of user: JSONValue) throws -> [String?] {
        if let id = user[nonEmpty: "id"]?.string { return [id] }
        return [try database.read { try Self.domain(user["domain"], $0) }, user["name"]?.string?.lowercased()]
    }

    private func proveCode(_ json: JSONValue, _ claimant: inout String?) throws -> Proof {
        guard let user = json["user"], let code = user["passcode"]?.string else {
            throw Fault.invalid("Invalid input: 'user' with its 'passcode' is required")
        }
        let known = try find(user)
        claimant = known?.text("id")
        guard try passwords.isRight(code: code, of: known), let id = known?.text("id") else { throw Fault.unauthorized }
        return Proof(user: id, methods: [.totp])
    }

    /// Who is meant, by his id or by his name in a domain.
    private func find(_ user: JSONValue) throws -> SQLRow? {
        try database.read { rows in
            if let id = user[nonEmpty: "id"]?.string {
                return try rows.row("SELECT \(Passwords.columns) FROM user WHERE id = ?", [.text(id)])
            }
            guard let name = user["name"]?.string, let domain = try Self.domain(of: user, "user", rows) else {
                return nil
            }
            return try rows.row(
                "SELECT \(Passwords.columns) FROM user WHERE name = ? AND domain_id = ?", [.text(name), .text(domain)])
        }
    }

    /// Somebody may have changed the password, or revoked the token, while it was looked at.
    private func isStillTrue(_ proof: Proof, _ rows: SQLConnection, now: Int64) throws -> Bool {
        if let password = proof.password, try passwords.hashes.user(proof.user, stillWith: password, rows) == nil {
            return false
        }
        guard let token = proof.source, let text = proof.sourceText else { return true }
        return try known.facts(of: text, revision: database.revision, now: now) {
            try TokenFacts(token, rows, now: now)
        } != nil
    }

    private func proveCredential(_ json: JSONValue, _ call: Call, _ claimant: inout String?) throws -> Proof {
        guard let secret = json["secret"]?.string, secret.utf8.count <= Password.longest else {
            throw Fault.invalid("Invalid input: 'secret' is required")
        }
        let (known, stored) = try database.read { rows -> (ApplicationCredentials.Facts?, String?) in
            var id = json[nonEmpty: "id"]?.string
            if id == nil, let name = json["name"]?.string, let user = json["user"] {
                var owner = user[nonEmpty: "id"]?.string
                if owner == nil, let name = user["name"]?.string, let domain = try Self.domain(of: user, "user", rows) {
                    owner = try rows.row(
                        "SELECT id FROM user WHERE name = ? AND domain_id = ?", [.text(name), .text(domain)])?.text(
                            "id")
                }
                id = try rows.row(
                    "SELECT id FROM application_credential WHERE name = ? AND user_id = ?",
                    [.text(name), SQLValue(owner)]
                )?.text("id")
            }
            guard let id else { return (nil, nil) }
            let row = try rows.row("SELECT secret FROM application_credential WHERE id = ?", [.text(id)])
            return (try ApplicationCredentials.Facts(id, rows, now: now()), row?.text("secret"))
        }
        claimant = known?.user
        let name = ["credential", known?.id ?? json[nonEmpty: "id"]?.string ?? json["name"]?.string]
        let proven = try passwords.throttle.attempt(user: name, password: secret, from: call.address) {
            passwords.hashes.isRight(secret, for: stored) ? known : nil
        }
        guard let known = proven else {
            throw Fault.unauthorized
        }
        return Proof(user: known.user, methods: [.applicationCredential], applicationCredential: known)
    }

    /// The whole request is signed.
    private func proveAccess(_ call: Call) throws -> Proof {
        let access = try oauth.prove(call)
        return Proof(user: access.user, methods: [.oauth1], accessToken: access)
    }

    private func proveToken(_ json: JSONValue) throws -> Proof {
        guard let text = json["id"]?.string else { throw Fault.invalid("Invalid input: 'id' is required") }
        // What was made for one project is not to reach others.
        guard let token = try facts(text)?.token, token.applicationCredential == nil, token.trust == nil,
            token.accessToken == nil, !token.methods.isEmpty
        else { throw Fault.unauthorized }
        return Proof(user: token.user, methods: token.methods.union([.token]), source: token, sourceText: text)
    }

    /// Tokens of this second may have just been made void with all before: those of the user, of his domain, or of what they are for.
    private func waitForTokens(of user: String, in scope: Token.Scope) throws {
        let place =
            switch scope {
            case .project(let id), .domain(let id): id
            case .nothing, .system: ""
            }
        let since = try database.read {
            try $0.row(
                """
                SELECT tokens_since FROM user WHERE id = ?1
                UNION ALL SELECT tokens_from FROM project WHERE enabled = 1 AND id IN (
                    ?2, (SELECT domain_id FROM user WHERE id = ?1), (SELECT domain_id FROM project WHERE id = ?2))
                ORDER BY 1 DESC LIMIT 1
                """, [.text(user), .text(place)])
        }
        guard let since = since?.integer("tokens_since"), since == now() + 1 else { return }
        while now() < since { usleep(20_000) }
    }

    /// The domain of a user or project that is given by its name, which means nothing without one.
    private static func domain(of named: JSONValue, _ kind: String, _ rows: SQLConnection) throws -> String? {
        guard let domain = named["domain"], domain["id"]?.string != nil || domain["name"]?.string != nil else {
            throw Fault.invalid("Expecting to find domain in \(kind): a \(kind)'s name needs its domain's id or name.")
        }
        return try Self.domain(domain, rows)
    }

    /// What a domain or project is called by: its id, or a name.
    static func domain(_ json: JSONValue?, _ rows: SQLConnection) throws -> String? {
        if let id = json?[nonEmpty: "id"]?.string { return id }
        guard let name = json?["name"]?.string else { return nil }
        return try rows.row("SELECT id FROM project WHERE name = ? AND is_domain = 1", [.text(name)])?.text("id")
    }

    private func scope(_ json: JSONValue?, of user: String, _ rows: SQLConnection) throws -> Token.Scope {
        guard let json, json != .null else { return try usualScope(of: user, rows) }
        if json.string == "unscoped" || json["unscoped"] != nil { return .nothing }
        guard json.members?.count == 1 else { throw Fault.invalid("Invalid input: one scope is expected") }
        if let project = json["project"] {
            if let id = project[nonEmpty: "id"]?.string { return .project(id) }
            guard let name = project["name"]?.string, let domain = try Self.domain(of: project, "project", rows),
                let row = try rows.row(
                    "SELECT id FROM project WHERE name = ? AND domain_id = ? AND is_domain = 0",
                    [.text(name), .text(domain)])
            else { throw Fault.unauthorized }
            return .project(row.text("id") ?? "")
        }
        if let domain = json["domain"] {
            guard let id = try Self.domain(domain, rows) else { throw Fault.unauthorized }
            return .domain(id)
        }
        guard json["system"]?["all"]?.bool ?? false else { throw Fault.unauthorized }
        return .system
    }

    /// That of the user's default project, if he has a role there.
    private func usualScope(of user: String, _ rows: SQLConnection) throws -> Token.Scope {
        let row = try rows.row("SELECT default_project_id FROM user WHERE id = ?", [.text(user)])
        guard let project = row?.text("default_project_id") else { return .nothing }
        let isThere = try rows.row("SELECT 1 FROM project WHERE id = ? AND enabled = 1", [.text(project)]) != nil
        let isUsable = try isThere && !Grants.roles(of: user, in: .project(project), rows, now: now()).isEmpty
        return isUsable ? .project(project) : .nothing
    }

    // MARK: Tokens that are there

    private func subject(_ call: Call) throws -> (facts: TokenFacts, text: String) {
        guard let text = call.header("x-subject-token"), let facts = try facts(text) ?? expired(text, call) else {
            throw Fault(404, "Could not find token.")
        }
        // Those of others are for administrators and services.
        guard let caller = call.caller,
            caller.isAdmin || caller.isService || caller.mayRead
                || caller.user.id == facts.caller.user.id
        else { throw Fault.forbidden("identity:validate_token") }
        return (facts, text)
    }

    private func expired(_ text: String, _ call: Call) throws -> TokenFacts? {
        guard call.isWanted("allow_expired"), let caller = call.caller, caller.isAdmin || caller.isService else {
            return nil
        }
        return try expired(text)
    }

    private func validate(_ call: Call) throws -> Reply {
        let revision = database.revision
        let (facts, text) = try subject(call)
        // Whoever does not know of them would let it do everything.
        guard facts.applicationCredential?.rules == nil || call.header("openstack-identity-access-rules") != nil else {
            throw Fault(404, "Could not find token.")
        }
        let hasCatalog = call.query("nocatalog") == nil
        let base = hasCatalog ? call.base : nil
        let document = try known.document(of: text, catalogFor: base, revision: revision, now: now()) {
            try self.document(facts, call)
        }
        return Reply(200, document, headers: [("X-Subject-Token", text)])
    }

    private func revoke(_ call: Call) throws -> Reply {
        let (facts, _) = try subject(call)
        // Services and readers look at tokens of others, and no more.
        guard let caller = call.caller, caller.isAdmin || caller.user.id == facts.caller.user.id else {
            throw Fault.forbidden("identity:revoke_token")
        }
        guard let id = facts.token.auditIDs.first else { return .done }
        return try database.write(locking: ["revocations"]) { rows in
            try rows.run("DELETE FROM revocation WHERE expires < ?", [.integer(trustedNow() - Self.window)])
            try rows.run(
                "INSERT OR IGNORE INTO revocation VALUES (?, ?)", [.blob(id), .integer(facts.token.expires)])
            return .done
        }
    }

    private func document(_ facts: TokenFacts, _ call: Call) throws -> JSONValue {
        let (token, caller) = (facts.token, facts.caller)
        func named(_ thing: Caller.Named) -> [JSONMember] {
            [JSONMember("id", .string(thing.id)), JSONMember("name", .string(thing.name))]
        }
        let more: JSONMember
        if let federation = token.federation {
            more = JSONMember(
                "OS-FEDERATION",
                [
                    "identity_provider": ["id": .string(federation.provider)],
                    "protocol": ["id": .string(federation.way)],
                    "groups": .array(federation.groups.map { ["id": .string($0)] }),
                ])
        } else {
            let expiry = try database.read { try Passwords.expiry(of: caller.user.id, $0) }
            more = JSONMember("password_expires_at", Passwords.text(expiry: expiry))
        }
        let methods = token.methods.isEmpty ? ["ec2credential"] : token.methods.map(\.rawValue).sorted()
        let auditIDs = token.auditIDs.filter { $0.count != Token.keyRowLength }
        var members = [
            JSONMember("methods", .array(methods.map { .string($0) })),
            JSONMember(
                "user",
                .object(named(caller.user) + [JSONMember("domain", .object(named(caller.domain))), more])),
            JSONMember(
                "audit_ids",
                .array(auditIDs.map { .string(String(decoding: ByteText.base64URL($0), as: UTF8.self)) })),
            JSONMember("expires_at", .string(Moment.text(token.expires, hasFraction: true))),
            JSONMember("issued_at", .string(Moment.text(token.issued, hasFraction: true))),
        ]
        if let trust = facts.trust {
            members.append(
                JSONMember(
                    "OS-TRUST:trust",
                    [
                        "id": .string(trust.id), "impersonation": .bool(trust.isImpersonation),
                        "trustor_user": ["id": .string(trust.trustor)], "trustee_user": ["id": .string(trust.trustee)],
                    ]))
        }
        switch caller.scope {
        case .nothing: return ["token": .object(members)]
        case .project(let project, let domain):
            members.append(
                JSONMember("project", .object(named(project) + [JSONMember("domain", .object(named(domain)))])))
            members.append(JSONMember("is_domain", false))
        case .domain(let domain): members.append(JSONMember("domain", .object(named(domain))))
        case .system: members.append(JSONMember("system", ["all": true]))
        }
        members.append(JSONMember("roles", .array(facts.roles.map { .object(named($0)) })))
        if let credential = facts.applicationCredential {
            let rules = try database.read { try AccessRules.view(of: credential.id, $0) }
            members.append(
                JSONMember(
                    "application_credential",
                    .object(
                        [
                            JSONMember("id", .string(credential.id)), JSONMember("name", .string(credential.name)),
                            JSONMember("restricted", .bool(!credential.isUnrestricted)),
                        ] + (rules.map { [JSONMember("access_rules", $0)] } ?? []))))
        }
        if let access = facts.accessToken {
            members.append(
                JSONMember(
                    "OS-OAUTH1", ["access_token_id": .string(access.id), "consumer_id": .string(access.consumer)]))
        }
        if call.query("nocatalog") == nil {
            let catalog = try database.read { try Catalog.document(for: caller, call, endpoints, $0) }
            members.append(JSONMember("catalog", catalog))
        }
        return ["token": .object(members)]
    }

    // MARK: What the caller can reach

    private func catalog(_ call: Call) throws -> Reply {
        guard let caller = call.caller, caller.project != nil else {
            throw Fault.forbidden("identity:get_auth_catalog")
        }
        return Reply(
            200,
            [
                "catalog": try database.read { try Catalog.document(for: caller, call, endpoints, $0) },
                "links": ["self": .string("\(call.base)/v3/auth/catalog"), "previous": .null, "next": .null],
            ])
    }

    private func reach(_ call: Call, _ target: Grants.Target) throws -> Reply {
        let kind = target == .project ? Kind.project : Kind.domain
        let own = Assignments.reachable(target, by: call.caller?.user.id ?? "", now: now())
        return try Resources(kind: kind, database: database).list(call, where: "enabled = 1 AND \(own.sql)", own.values)
    }

    private func system(_ call: Call) throws -> Reply {
        let roles = try database.read { try Grants.roles(of: call.caller?.user.id ?? "", in: .system, $0, now: now()) }
        return Reply(
            200,
            [
                "system": roles.isEmpty ? [] : [["all": true]],
                "links": ["self": .string("\(call.base)/v3/auth/system"), "previous": .null, "next": .null],
            ])
    }
}
