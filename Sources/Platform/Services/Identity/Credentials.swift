import Access
internal import CCrypto
import JSON
import PlatformKit
import SQL

/// Secrets that users keep here, among them the key pairs that sign requests of the S3 API (`ec2`).
struct Credentials: Sendable {
    let database: Database
    /// Seal what is stored.
    let keys: FernetKeys
    let makers: CredentialMakers
    /// Have the key pairs of a linked site.
    let storeUsers: UserDirectory?
    let now: @Sendable () -> Int64

    private static let ec2 = "ec2"
    /// See `CredentialMakers` for the other rows.
    private static let isShown = "blob <> ''"
    /// Of each user.
    private static let most: Int64 = 1000
    /// Of a user's encrypted blobs together, which one listing returns.
    private static let maxBytesPerUser: Int64 = 8 << 20

    /// A program has some of its owner's rights, and a pair has all: none of this is for programs.
    var routes: [Route] {
        all.map { route in
            Route(route.method, route.path, route.rule) { call in
                guard call.caller?.program == nil else { throw Fault.forbidden(route.rule.action) }
                return Self.noteSecrets(in: try route.handler(call), of: call)
            }
        }
    }

    private var all: [Route] {
        let isOwn: @Sendable (Caller, Call) -> Bool = { $0.user.id == $1["user"] }
        let pairs = "/v3/users/{user}/credentials/OS-EC2"
        return [
            Route("GET", "/v3/credentials", .anybody("identity:list_credentials"), list),
            Route("POST", "/v3/credentials", .anybody("identity:create_credential"), create),
            Route("GET", "/v3/credentials/{id}", .anybody("identity:get_credential")) { call in
                Reply(200, ["credential": try view(try database.read { try find(call, $0) }, call)])
            },
            Route("PATCH", "/v3/credentials/{id}", .anybody("identity:update_credential"), update),
            Route("DELETE", "/v3/credentials/{id}", .anybody("identity:delete_credential")) { call in
                try database.write(for: call, locking: [lock(call)]) { rows in
                    _ = try find(call, rows)
                    try rows.run("DELETE FROM credential WHERE id = ?", [.text(call["id"])])
                    return .done
                }
            },
            Route("GET", pairs, Rule("identity:ec2_list_credentials", or: isOwn), listPairs),
            Route("POST", pairs, Rule("identity:ec2_create_credential", or: isOwn), createPair),
            Route("GET", "\(pairs)/{access}", Rule("identity:ec2_get_credential", or: isOwn)) { call in
                Reply(200, ["credential": pair(try database.read { try findPair(call, $0) }, call)])
            },
            Route("DELETE", "\(pairs)/{access}", Rule("identity:ec2_delete_credential", or: isOwn)) { call in
                try database.write(for: call, locking: ["user \(call["user"])"]) { rows in
                    let id = try findPair(call, rows)["id"]
                    try rows.run("DELETE FROM credential WHERE id = ?", [id])
                    return .done
                }
            },
        ]
    }

    // MARK: Of any type

    /// Only administrators learn whether one exists that is not their own.
    private func find(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row("SELECT * FROM credential WHERE id = ? AND \(Self.isShown)", [.text(call["id"])])
        guard let caller = call.caller, caller.isAdmin || row?.text("user_id") == caller.user.id else {
            throw Fault.forbidden("identity:get_credential")
        }
        guard let row else { throw Fault.missing("credential", call["id"]) }
        return row
    }

    private func list(_ call: Call) throws -> Reply {
        var (conditions, values) = ([Self.isShown], [SQLValue]())
        if let caller = call.caller, !caller.isAdmin {
            conditions.append("user_id = ?")
            values.append(.text(caller.user.id))
        }
        for name in ["user_id", "type"] {
            guard let value = call.query(name) else { continue }
            conditions.append("\(name) = ?")
            values.append(.text(value))
        }
        let rows = try database.read {
            try $0.rows("SELECT * FROM credential WHERE \(conditions.joined(separator: " AND ")) ORDER BY id", values)
        }
        return Reply(
            200,
            [
                "credentials": .array(try rows.map { try view($0, call, blob: (try? open($0)) ?? "") }),
                "links": ["self": .string("\(call.base)/v3/credentials"), "next": .null, "previous": .null],
            ])
    }

    private func create(_ call: Call) throws -> Reply {
        let credential = try call.object("credential")
        guard let type = credential["type"]?.string, let blob = credential["blob"]?.string, blob.utf8.count <= 65_535
        else {
            throw Fault.invalid("Invalid input: 'type' and 'blob' are required, which are texts")
        }
        let user = credential[nonEmpty: "user_id"]?.string ?? call.caller?.user.id ?? ""
        guard let caller = call.caller, caller.isAdmin || user == caller.user.id else {
            throw Fault.forbidden("identity:create_credential")
        }
        let project = credential[nonEmpty: "project_id"]?.string
        try Self.checkLengths(type: type, project: project)
        var id = try Resources.makeID()
        if type == Self.ec2 {
            guard let access = Self.member("access", of: blob), project != nil else {
                throw Fault.invalid("A credential of type ec2 has a project, and a blob with access and secret")
            }
            id = Self.id(of: access)
        }
        return try database.write(for: call, locking: ["user \(user)"]) { rows in
            guard try rows.row("SELECT 1 FROM user WHERE id = ?", [.text(user)]) != nil else {
                throw Fault.missing("user", user)
            }
            try insert(id, user, project, type, blob, by: caller, rows)
            return Reply(201, ["credential": try view(try find(id, rows), call)])
        }
    }

    private static func checkLengths(type: String, project: String?) throws(Fault) {
        guard type.utf8.count <= 255, project?.utf8.count ?? 0 <= 64 else {
            throw .invalid("Invalid input: 'type' is limited to 255 bytes and 'project_id' to 64")
        }
    }

    private func find(_ id: String, _ rows: SQLConnection) throws -> SQLRow {
        guard let row = try rows.row("SELECT * FROM credential WHERE id = ?", [.text(id)]) else {
            throw Fault.missing("credential", id)
        }
        return row
    }

    private func insert(
        _ id: String, _ user: String, _ project: String?, _ type: String, _ blob: String, by caller: Caller?,
        _ rows: SQLConnection
    ) throws {
        let known = try rows.row(
            "SELECT count(*) AS count FROM credential WHERE user_id = ? AND \(Self.isShown)", [.text(user)])
        guard known?.integer("count") ?? 0 < Self.most else {
            throw Fault(403, "A user has \(Self.most) credentials at most.")
        }
        do throws(SQLFailure) {
            try rows.run(
                "INSERT INTO credential (id, user_id, project_id, type, blob, extra) VALUES (?, ?, ?, ?, ?, '{}')",
                [.text(id), .text(user), SQLValue(project), .text(type), .text(seal(blob))])
        } catch {
            guard error.kind == .unique else { throw error }
            throw Fault.conflict("Conflict occurred attempting to store credential - Duplicate entry.")
        }
        try expectRoom(for: user, rows)
        guard type == Self.ec2, let access = Self.member("access", of: blob) else { return }
        try expectFree(access, rows)
        let seconds = UInt64(clamping: now())
        guard storeUsers?.users(now: seconds, { SiteIdentities($0).signer(Array(access.utf8), now: seconds) }) == nil else {
            throw Fault.conflict("The linked site has a key pair with this access key.")
        }
        let key = CredentialChain.id(ofIdentityKey: Array(access.utf8))
        let extra = try makers.extra(of: key, user: user, project: project, madeBy: caller?.credential, rows)
        try rows.run("UPDATE credential SET extra = ? WHERE id = ?", [.text(extra), .text(id)])
    }

    /// With another credential's id as its access key, a pair would pass for that in the audit log.
    private func expectFree(_ access: String, _ rows: SQLConnection) throws {
        guard access.utf8.count == 32, !access.utf8.contains(0) else { return }
        for table in ["application_credential", "trust", "oauth_token"]
        where try rows.row("SELECT 1 FROM \(table) WHERE id = ?", [.text(access)]) != nil {
            throw Fault.conflict("Conflict occurred attempting to store credential - Duplicate entry.")
        }
    }

    /// Fails the transaction that has stored too much.
    private func expectRoom(for user: String, _ rows: SQLConnection) throws {
        let row = try rows.row("SELECT sum(length(blob)) AS size FROM credential WHERE user_id = ?", [.text(user)])
        guard row?.integer("size") ?? 0 <= Self.maxBytesPerUser else {
            throw Fault(403, "A user's credentials take at most \(Self.maxBytesPerUser >> 20) MiB together.")
        }
    }

    /// The lock of the user whose credential is in the path.
    private func lock(_ call: Call) throws -> String {
        "user \(try database.read { try find(call, $0).text("user_id") } ?? "")"
    }

    private func update(_ call: Call) throws -> Reply {
        let credential = try call.object("credential")
        return try database.write(for: call, locking: [lock(call)]) { rows in
            let present = try view(try find(call, rows), call)
            let wanted = present.with(credential.members ?? [])
            guard let type = wanted["type"]?.string, let blob = wanted["blob"]?.string, blob.utf8.count <= 65_535,
                wanted["user_id"] == present["user_id"]
            else { throw Fault.invalid("Invalid input: 'type' and 'blob' are texts, and 'user_id' stays as it is") }
            let project = wanted[nonEmpty: "project_id"]?.string
            try Self.checkLengths(type: type, project: project)
            guard type != Self.ec2 || project != nil && Self.member("access", of: blob) != nil else {
                throw Fault.invalid("A credential of type ec2 has a project, and a blob with access and secret")
            }
            try rows.run(
                "UPDATE credential SET type = ?, project_id = ?, blob = ? WHERE id = ?",
                [.text(type), SQLValue(project), .text(seal(blob)), .text(call["id"])])
            if blob.utf8.count > present["blob"]?.string?.utf8.count ?? 0, let user = present["user_id"]?.string {
                try expectRoom(for: user, rows)
            }
            return Reply(200, ["credential": try view(try find(call, rows), call)])
        }
    }

    private func view(_ row: SQLRow, _ call: Call, blob: String? = nil) throws -> JSONValue {
        let id = row.text("id") ?? ""
        return [
            "id": .string(id), "user_id": JSONValue(row.text("user_id")),
            "project_id": JSONValue(row.text("project_id")),
            "type": JSONValue(row.text("type")), "blob": .string(try blob ?? open(row)),
            "links": ["self": .string("\(call.base)/v3/credentials/\(id)")],
        ]
    }

    private func seal(_ blob: String) -> String { (try? keys.seal(Array(blob.utf8), now: now())) ?? "" }

    func open(_ row: SQLRow) throws -> String {
        guard let opened = keys.open((row.text("blob") ?? "").utf8, now: now()) else { throw Fault.undecryptable }
        return String(decoding: opened.message, as: UTF8.self)
    }

    // MARK: Key pairs

    /// As Keystone has it, so that a pair is found by its access key.
    private static func id(of access: String) -> String { digest(of: access) }

    /// SHA-256 in hexadecimal digits.
    static func digest(of text: String) -> String {
        var digest = [UInt8](repeating: 0, count: 32)
        SHA256(text, text.utf8.count, &digest)
        return String(decoding: ByteText.hex(digest), as: UTF8.self)
    }

    private static func member(_ name: String, of blob: String) -> String? {
        (try? JSONValue(parsing: blob.utf8))?[name]?.string
    }

    /// Of all pairs that can be read.
    func accessKeys() throws -> [[UInt8]] {
        let rows = try database.read { try $0.rows("SELECT blob FROM credential WHERE type = 'ec2' AND \(Self.isShown)") }
        return rows.compactMap { try? open($0) }.compactMap { Self.member("access", of: $0) }.map { Array($0.utf8) }
    }

    /// The id that its `CredentialChain` has.
    func id(ofPair row: SQLRow) -> String {
        let access = (try? open(row)).flatMap { Self.member("access", of: $0) } ?? row.text("id") ?? ""
        return CredentialChain.id(ofIdentityKey: Array(access.utf8))
    }

    private func findPair(_ call: Call, _ rows: SQLConnection) throws -> SQLRow {
        let row = try rows.row(
            "SELECT * FROM credential WHERE id = ? AND user_id = ? AND type = 'ec2'",
            [.text(Self.id(of: call["access"])), .text(call["user"])])
        guard let row else { throw Fault.missing("credential", call["access"]) }
        return row
    }

    /// Throws if the pair has another secret. Does nothing if the user has no such pair.
    func deletePair(_ access: String, of user: String, knowing secret: String, _ rows: SQLConnection) throws {
        let own = "FROM credential WHERE id = ? AND user_id = ? AND type = 'ec2'"
        let ids: [SQLValue] = [.text(Self.id(of: access)), .text(user)]
        guard let row = try rows.row("SELECT * \(own)", ids) else { return }
        // The time that comparing digests takes says nothing about the secret.
        guard try Self.member("secret", of: open(row)).map(Self.digest(of:)) == Self.digest(of: secret) else {
            throw Fault.forbidden("identity:ec2_delete_credential")
        }
        try rows.run("DELETE \(own)", ids)
    }

    private func createPair(_ call: Call) throws -> Reply {
        guard let project = call.body["tenant_id"]?.string else {
            throw Fault.invalid("'tenant_id' is a required property")
        }
        let (access, secret) = (try Resources.makeID(), try Resources.makeID())
        return try database.write(for: call, locking: ["user \(call["user"])"]) { rows in
            // The user needs no role yet: `signer` looks up the roles each time the pair is used.
            _ = try Resources(kind: .user, database: database).find(call["user"], rows)
            _ = try Resources(kind: .project, database: database).find(project, rows)
            let blob: JSONValue = ["access": .string(access), "secret": .string(secret), "trust_id": .null]
            let id = Self.id(of: access)
            try insert(id, call["user"], project, Self.ec2, blob.text, by: call.caller, rows)
            return Reply(201, ["credential": pair(try find(id, rows), call)])
        }
    }

    private func listPairs(_ call: Call) throws -> Reply {
        let rows = try database.read {
            try $0.rows(
                "SELECT * FROM credential WHERE user_id = ? AND type = 'ec2' ORDER BY id", [.text(call["user"])])
        }
        return Reply(
            200,
            [
                "credentials": .array(rows.map { pair($0, call) }),
                "links": [
                    "self": .string("\(call.base)/v3/users/\(call["user"])/credentials/OS-EC2"), "next": .null,
                    "previous": .null,
                ],
            ])
    }

    private func pair(_ row: SQLRow, _ call: Call) -> JSONValue {
        let blob = (try? open(row)) ?? ""
        let access = Self.member("access", of: blob) ?? ""
        let user = row.text("user_id") ?? ""
        return [
            "access": .string(access), "secret": JSONValue(Self.member("secret", of: blob)), "user_id": .string(user),
            "tenant_id": JSONValue(row.text("project_id")), "trust_id": .null,
            "links": ["self": .string("\(call.base)/v3/users/\(user)/credentials/OS-EC2/\(access)")],
        ]
    }

    /// Who signs with an access key, and with which secret. `nil` also when he may not do anything there any more. Until `end` that is so.
    func signer(_ access: String) throws -> (caller: Caller, secret: String, end: Int64)? {
        let now = now()
        return try database.lookUp { rows -> (caller: Caller, secret: String, end: Int64)? in
            guard
                let row = try rows.row(
                    "SELECT * FROM credential WHERE id = ? AND type = 'ec2'", [.text(Self.id(of: access))]),
                // One that was given another access key signs nothing.
                let blob = try? open(row), Self.member("access", of: blob) == access,
                let secret = Self.member("secret", of: blob), let user = row.text("user_id"),
                let project = row.text("project_id")
            else { return nil }
            let token = Token(
                user: user, methods: [], scope: .project(project), issued: .max, expires: .max, auditIDs: [])
            guard let facts = try TokenFacts(token, rows, now: now) else { return nil }
            var caller = facts.caller
            let id = CredentialChain.id(ofIdentityKey: Array(access.utf8))
            caller.credential = CredentialMakers.chain(of: id, user: user, extra: row.text("extra"))
            return (caller, secret, facts.end)
        }
    }
}
