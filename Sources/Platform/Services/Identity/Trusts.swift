import JSON
import PlatformKit
import SQL

/// Rights that a user has lent to another one: some of his roles in a project, for a while. Services go on working for somebody with them.
///
/// Whoever was lent them can pass them on where the trust says so (`Redelegation`). What is passed on ends with the trust that it came from.
struct Trusts: Sendable {
    let database: Database
    let makers: CredentialMakers
    /// Seconds since 1970.
    let trustedNow: @Sendable () -> Int64
    let now: @Sendable () -> Int64

    private static let path = "/v3/OS-TRUST/trusts"

    var routes: [Route] {
        let one = "\(Self.path)/{id}"
        // Whose trusts they are, the query says.
        let isOwn: @Sendable (Caller, Call) -> Bool = { caller, call in
            caller.mayRead || ["trustor_user_id", "trustee_user_id"].contains { call.query($0) == caller.user.id }
        }
        return [
            Route("GET", Self.path, Rule("identity:list_trusts", or: isOwn), list),
            Route("POST", Self.path, .anybody("identity:create_trust"), create),
            Route("GET", one, .anybody("identity:get_trust")) { call in
                let trust = try database.read { rows in try view(try find(call, rows), call, rows) }
                return Reply(200, ["trust": trust])
            },
            Route("DELETE", one, .anybody("identity:delete_trust"), delete),
            Route("GET", "\(one)/roles", .anybody("identity:list_roles_for_trust")) { call in
                Reply(200, ["roles": .array(try listRoles(call))])
            },
            Route("GET", "\(one)/roles/{role}", .anybody("identity:get_role_for_trust")) { call in
                guard let role = try listRoles(call).first(where: { $0["id"]?.string == call["role"] }) else {
                    throw Fault.missing("role", call["role"])
                }
                return Reply(200, ["role": role])
            },
        ]
    }

    /// What a token needs of the trust that it was made with.
    struct Facts: Sendable {
        let id: String
        let trustor: String
        let trustee: String
        /// Whose roles they are: the trustor of the first trust, where they were passed on.
        let lender: String
        /// All who have lent and borrowed on the way. Each of them ends it by being locked out.
        let people: Set<String>
        /// `nil`: no roles are lent, and its tokens have no scope.
        let project: String?
        /// Whether its tokens are the trustor's, for all who look at them.
        let isImpersonation: Bool
        /// Ids.
        let roles: Set<String>
        /// Seconds since 1970, if its time is limited.
        let expires: Int64?
        /// Whether it makes a number of tokens only.
        let isCounted: Bool
        /// How often it can be passed on.
        let depth: Int64

        /// Whose its tokens are.
        var user: String { isImpersonation ? trustor : trustee }

        /// `nil` when it is not there any more, or its time is over.
        init?(_ id: String, _ rows: SQLConnection, now: Int64) throws {
            guard let row = try rows.row("SELECT * FROM trust WHERE id = ?", [.text(id)]),
                row.integer("expires").map({ now < $0 }) ?? true
            else { return nil }
            self.id = id
            trustor = row.text("trustor_user_id") ?? ""
            trustee = row.text("trustee_user_id") ?? ""
            project = row.text("project_id")
            isImpersonation = row.bool("impersonation")
            expires = row.integer("expires")
            isCounted = row.integer("remaining_uses") != nil
            depth = row.integer("redelegation_count") ?? 0
            // The first one is that of nobody else.
            let chain = try rows.rows(
                """
                WITH RECURSIVE chain(id, lender, borrower, above) AS (
                    SELECT id, trustor_user_id, trustee_user_id, redelegated_trust_id FROM trust WHERE id = ?
                    UNION SELECT trust.id, trustor_user_id, trustee_user_id, redelegated_trust_id FROM trust
                        JOIN chain ON trust.id = chain.above)
                SELECT lender, borrower, above FROM chain
                """, [.text(id)])
            lender = chain.first { $0.text("above") == nil }?.text("lender") ?? ""
            people = Set(chain.flatMap { [$0.text("lender") ?? "", $0.text("borrower") ?? ""] })
            // With those that they imply.
            let lent = try rows.rows(
                """
                WITH RECURSIVE lent(id) AS (
                    SELECT role_id FROM trust_role WHERE trust_id = ?
                    UNION SELECT implied FROM implied_role JOIN lent ON prior = lent.id)
                SELECT lent.id FROM lent JOIN role ON role.id = lent.id WHERE role.domain_id IS NULL
                """, [.text(id)])
            roles = Set(lent.compactMap { $0.text("id") })
        }
    }

    /// Has a trust make one more token, for whoever it trusts. Writes only where they are counted.
    static func use(_ id: String, by user: String, _ rows: SQLConnection, now: Int64) throws -> Facts {
        guard let trust = try Facts(id, rows, now: now), trust.trustee == user else {
            throw Fault(403, "There is no such trust for this user, or its time is over.")
        }
        guard trust.isCounted else { return trust }
        let used = try rows.run(
            "UPDATE trust SET remaining_uses = remaining_uses - 1 WHERE id = ? AND remaining_uses > 0", [.text(id)])
        guard used == 1 else { throw Fault(403, "The trust was used as often as it may be.") }
        return trust
    }

    // MARK: The API

    /// Only both sides see one, and administrators. What is used up is not there, except to be deleted: its last token may be good still.
    private func find(_ call: Call, _ rows: SQLConnection, isUsedUp: Bool = false) throws -> SQLRow {
        let row = try rows.row(
            "SELECT * FROM trust WHERE id = ? AND (? OR \(Self.isUsable))", [.text(call["id"]), SQLValue(isUsedUp)])
        guard let row else { throw Fault.missing("trust", call["id"]) }
        guard let caller = call.caller,
            caller.mayRead || [row.text("trustor_user_id"), row.text("trustee_user_id")].contains(caller.user.id)
        else { throw Fault.forbidden("identity:get_trust") }
        return row
    }

    private static let listing = Page.Listing("trust", isNewestFirst: false, limits: (10_000, 10_000))
    /// That one user has given.
    private static let most: Int64 = 1000
    /// With those that are used up.
    private static let mostKept = 10 * most
    private static let isUsable = "remaining_uses IS NULL OR remaining_uses > 0"

    private func list(_ call: Call) throws -> Reply {
        let page = try Page(call, Self.listing)
        var filter = Page.Filter()
        filter.add(Self.isUsable)
        for side in ["trustor_user_id", "trustee_user_id"] {
            if let user = call.query(side) { filter.add("\(side) = ?", [.text(user)]) }
        }
        return try database.read { rows in
            let found = try page.rows(where: filter, in: rows)
            let trusts = try found.map { try view($0, call, rows) }
            return Reply(200, ["trusts": .array(trusts), "links": page.links(next: page.marker(after: found))])
        }
    }

    /// Those that have expired make room when it is needed. Those that are used up don't count, and end with their last token.
    private func expectRoom(for trustor: String, _ rows: SQLConnection) throws {
        func count(_ condition: String = "1 = 1") throws -> Int64 {
            try rows.row(
                "SELECT count(*) AS count FROM trust WHERE trustor_user_id = ? AND (\(condition))", [.text(trustor)]
            )?.integer("count") ?? 0
        }
        guard try count() >= Self.most else { return }
        try rows.run(
            """
            UPDATE trust SET expires = ?2
            WHERE trustor_user_id = ?1 AND remaining_uses = 0 AND (expires IS NULL OR expires > ?2)
            """, [.text(trustor), .integer(now() + Authentication.lifetime)])
        try rows.run(
            "DELETE FROM trust WHERE trustor_user_id = ? AND expires <= ?", [.text(trustor), .integer(trustedNow())])
        guard try count(Self.isUsable) < Self.most else {
            throw Fault(403, "A user gives \(Self.most) trusts at most: delete some.")
        }
        guard try count() < Self.mostKept else {
            throw Fault(403, "Too many trusts were used up in the last hour. Try again later.")
        }
    }

    private func create(_ call: Call) throws -> Reply {
        let wanted = try call.object("trust")
        // Whoever was lent something may pass it on; other programs lend nothing.
        guard let caller = call.caller, wanted["trustor_user_id"]?.string == caller.user.id,
            caller.program != .restricted || caller.trust != nil
        else {
            throw Fault.forbidden("identity:create_trust")
        }
        guard let trustee = wanted["trustee_user_id"]?.string,
            let isImpersonation = wanted["impersonation"]?.bool
        else { throw Fault.invalid("Invalid input: 'trustee_user_id' and 'impersonation' are required") }
        let project = wanted[nonEmpty: "project_id"]?.string
        guard project != nil || wanted[nonEmpty: "project_id"] == nil else {
            throw Fault.invalid("project_id is a text")
        }
        let uses = wanted["remaining_uses"] ?? .null
        guard uses == .null || uses.integer.map({ $0 > 0 }) ?? false else {
            throw Fault.invalid("remaining_uses is a number above 0, or null")
        }
        var expires = try expiry(wanted[nonEmpty: "expires_at"])
        // A service chooses the id, so that it can record it first.
        let chosen = call.isByService ? wanted["id"]?.string : nil
        guard chosen.map({ $0.utf8.count == 32 && $0.allSatisfy(\.isHexDigit) }) ?? true else {
            throw Fault.invalid("id must be 32 hexadecimal digits")
        }
        let id = try chosen ?? Resources.makeID()
        return try database.write(expecting: ["user \(caller.user.id)"]) { rows, locks in
            // A redelegated trust depends on a chain of other users' trusts.
            if caller.trust != nil { try locks.requireWholeService() }
            guard try rows.row("SELECT 1 FROM user WHERE id = ?", [.text(trustee)]) != nil else {
                throw Fault.missing("user", trustee)
            }
            try expectRoom(for: caller.user.id, rows)
            let source = try caller.trust.map { id in
                guard let source = try Facts(id, rows, now: now()) else { throw Fault.missing("trust", id) }
                return source
            }
            let roles = try roles(wanted["roles"], of: caller, in: project, passedOn: source, rows)
            let depth = try Redelegation.depth(wanted, isCounted: uses != .null, from: source)
            if let source {
                try Redelegation.check(source, project: project, isImpersonation: isImpersonation, expires: expires)
                expires = expires ?? source.expires
            }
            try rows.run(
                """
                INSERT INTO trust (id, trustor_user_id, trustee_user_id, project_id, impersonation, expires,
                    remaining_uses, redelegated_trust_id, redelegation_count)
                VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)
                """,
                [
                    .text(id), .text(caller.user.id), .text(trustee), SQLValue(project), SQLValue(isImpersonation),
                    expires.map { .integer($0) } ?? .null, uses.integer.map { .integer(Int64($0)) } ?? .null,
                    SQLValue(source?.id), .integer(depth),
                ])
            try makers.add(id, user: caller.user.id, project: project, madeBy: caller.credential, rows)
            for role in roles { try rows.run("INSERT INTO trust_role VALUES (?, ?)", [.text(id), .text(role)]) }
            let row = try rows.row("SELECT * FROM trust WHERE id = ?", [.text(id)])
            let reply = Reply(201, ["trust": try row.map { try view($0, call, rows) } ?? .null])
            try call.recordEvents(reply, rows)
            return reply
        }
    }

    private func expiry(_ json: JSONValue?) throws(Fault) -> Int64? {
        guard let json, json != .null else { return nil }
        guard let expires = json.string.flatMap({ Moment.seconds($0) }), expires > now() else {
            throw .invalid("expires_at is a time to come, such as 2026-12-24T10:00:00.000000Z")
        }
        return expires
    }

    /// The ids of those that are lent: each is the lender's own, or one that was lent to him.
    private func roles(
        _ json: JSONValue?, of caller: Caller, in project: String?, passedOn source: Facts?, _ rows: SQLConnection
    ) throws -> Set<String> {
        guard let project else {
            guard json ?? .null == .null || json?.array?.isEmpty == true else {
                throw Fault.invalid("Roles are lent in a project.")
            }
            return []
        }
        var own = try Grants.roles(of: source?.lender ?? caller.user.id, in: .project(project), rows, now: now())
        // A program lends what it has itself.
        if caller.program != nil {
            own = own.filter { caller.project?.id == project && caller.roles.contains($0.name) }
        }
        let roles = try (json?.array ?? []).map { role in
            let found = own.first { $0.id == role["id"]?.string || $0.name == role["name"]?.string }
            guard let found else { throw Fault(403, "The trustor has no such role: \(role.text.prefix(200))") }
            return found.id
        }
        guard !roles.isEmpty else { throw Fault(403, "At least one role should be specified.") }
        return Set(roles)
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write(for: call, locking: ["trust \(call["id"])"]) { rows in
            let trust = try find(call, rows, isUsedUp: true)
            // Services give back what they no longer need, with the trust itself, and take back what they have passed on of it.
            let known = [call["id"], trust.text("redelegated_trust_id")]
            guard let caller = call.caller, caller.isAdmin || caller.user.id == trust.text("trustor_user_id"),
                caller.program != .restricted || caller.trust != nil && known.contains(caller.trust)
            else { throw Fault.forbidden("identity:delete_trust") }
            try rows.run("DELETE FROM trust WHERE id = ?", [.text(call["id"])])
            return .done
        }
    }

    private func listRoles(_ call: Call) throws -> [JSONValue] {
        try database.read { rows in try roles(of: try find(call, rows), call, rows) }
    }

    private func roles(of trust: SQLRow, _ call: Call, _ rows: SQLConnection) throws -> [JSONValue] {
        try rows.rows(
            """
            SELECT role.id, role.name FROM role JOIN trust_role ON role_id = role.id WHERE trust_id = ? ORDER BY role.name
            """, [trust["id"]]
        ).map { role in
            let id = role.text("id") ?? ""
            return [
                "id": .string(id), "name": JSONValue(role.text("name")),
                "links": ["self": .string("\(call.base)/v3/roles/\(id)")],
            ]
        }
    }

    private func view(_ row: SQLRow, _ call: Call, _ rows: SQLConnection) throws -> JSONValue {
        let url = "\(call.base)\(Self.path)/\(row.text("id") ?? "")"
        return [
            "id": JSONValue(row.text("id")), "trustor_user_id": JSONValue(row.text("trustor_user_id")),
            "trustee_user_id": JSONValue(row.text("trustee_user_id")), "project_id": JSONValue(row.text("project_id")),
            "impersonation": .bool(row.bool("impersonation")),
            "expires_at": JSONValue(row.integer("expires").map { Moment.text($0, hasFraction: true) }),
            "remaining_uses": row.integer("remaining_uses").map { .integer(Int($0)) } ?? .null, "deleted_at": .null,
            "redelegation_count": .integer(Int(row.integer("redelegation_count") ?? 0)),
            "allow_redelegation": .bool(row.integer("redelegation_count") ?? 0 > 0),
            "redelegated_trust_id": JSONValue(row.text("redelegated_trust_id")),
            "roles": .array(try roles(of: row, call, rows)),
            "roles_links": ["self": .string("\(url)/roles"), "next": .null, "previous": .null],
            "links": ["self": .string(url)],
        ]
    }
}
