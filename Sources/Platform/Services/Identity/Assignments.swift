import JSON
import PlatformKit
import SQL

/// Roles that users and groups have for projects, domains and the system.
struct Assignments: Sendable {
    let database: Database
    /// Seconds since 1970.
    let now: @Sendable () -> Int64

    /// `/v3/projects/{target}/users/{actor}/roles/{role}` and its eleven sisters.
    var routes: [Route] {
        let places: [(path: String, kind: Grants.Target)] = [
            ("/v3/projects/{target}", .project), ("/v3/domains/{target}", .domain), ("/v3/system", .system),
        ]
        return places.flatMap { place in
            ["user", "group"].flatMap { actor -> [Route] in
                let grants = "\(place.path)/\(actor)s/{actor}/roles"
                let direct = Grant(actor: actor, target: place.kind)
                guard place.kind != .system else { return routes(of: direct, all: grants, one: "\(grants)/{role}") }
                let inherited = "/v3/OS-INHERIT\(grants.dropFirst(3))"
                return routes(of: direct, all: grants, one: "\(grants)/{role}")
                    + routes(
                        of: Grant(actor: actor, target: place.kind, isInherited: true),
                        all: "\(inherited)/inherited_to_projects", one: "\(inherited)/{role}/inherited_to_projects")
            }
        } + [
            Route(
                "GET", "/v3/role_assignments", Rule("identity:list_role_assignments") { caller, _ in caller.mayRead },
                assignments),
            Route("GET", "/v3/role_inferences", Rule("identity:list_role_inference_rules"), inferences),
            Route("GET", "/v3/roles/{prior}/implies", Rule("identity:list_implied_roles"), implied),
            Route("PUT", "/v3/roles/{prior}/implies/{implied}", Rule("identity:create_implied_role"), imply),
            Route("GET", "/v3/roles/{prior}/implies/{implied}", Rule("identity:get_implied_role"), inference),
            Route("HEAD", "/v3/roles/{prior}/implies/{implied}", Rule("identity:check_implied_role")) {
                _ = try inference($0)
                return .done
            },
            Route("DELETE", "/v3/roles/{prior}/implies/{implied}", Rule("identity:delete_implied_role"), unimply),
        ]
    }

    private func routes(of grant: Grant, all: String, one: String) -> [Route] {
        let mayRead: @Sendable (Caller, Call) -> Bool = { caller, _ in caller.mayRead }
        return [
            Route("GET", all, Rule("identity:list_grants", or: mayRead)) { try list($0, grant) },
            Route("PUT", one, Rule("identity:create_grant")) { try add($0, grant) },
            Route("HEAD", one, Rule("identity:check_grant", or: mayRead)) { try check($0, grant) },
            Route("GET", one, Rule("identity:check_grant", or: mayRead)) { try check($0, grant) },
            Route("DELETE", one, Rule("identity:revoke_grant")) { try remove($0, grant) },
        ]
    }

    // MARK: One actor, one target

    /// Which kind of assignment a route is for.
    private struct Grant {
        /// `user` or `group`
        var actor: String
        var target: Grants.Target
        /// For the projects below.
        var isInherited = false

        func values(_ call: Call) -> [SQLValue] {
            [.text(actor), .text(call["actor"]), .text(target.rawValue), .text(call["target"]), SQLValue(isInherited)]
        }
    }

    private static let isGrant =
        "actor_kind = ? AND actor_id = ? AND target_kind = ? AND target_id = ? AND is_inherited = ?"

    /// Throws for an actor or a target that is not there.
    private func expect(_ call: Call, _ grant: Grant, _ rows: SQLConnection) throws {
        var expected = [(grant.actor, call["actor"])]
        if grant.target != .system { expected.append((grant.target.rawValue, call["target"])) }
        if !call["role"].isEmpty { expected.append(("role", call["role"])) }
        for (name, id) in expected {
            guard let kind = Kind.names[name] else { continue }
            let row = try rows.row("SELECT 1 FROM \(kind.table) WHERE id = ? AND \(kind.condition)", [.text(id)])
            guard row != nil else { throw Fault.missing(name, id) }
        }
    }

    private func list(_ call: Call, _ grant: Grant) throws -> Reply {
        let roles = try database.read { rows in
            try expect(call, grant, rows)
            return try rows.rows(
                "SELECT role.* FROM role JOIN assignment ON role_id = role.id WHERE \(Self.isGrant) ORDER BY role.name",
                grant.values(call))
        }
        let resources = Resources(kind: .role, database: database)
        return Reply(
            200,
            [
                "links": ["self": .string(call.base), "previous": .null, "next": .null],
                "roles": .array(roles.map { resources.view($0, call) }),
            ])
    }

    private func add(_ call: Call, _ grant: Grant) throws -> Reply {
        try database.write(for: call) { rows in
            try expect(call, grant, rows)
            let isForeign = """
                SELECT 1 FROM role WHERE id = ? AND domain_id IS NOT NULL
                    AND domain_id NOT IN (SELECT ifnull(project.domain_id, project.id) FROM project WHERE project.id = ?)
                """
            guard try rows.row(isForeign, [.text(call["role"]), .text(call["target"])]) == nil else {
                throw Fault(403, "A role of a domain is given in that domain alone.")
            }
            try removeUselessDelegations(call, grant, rows)
            try rows.run(
                """
                INSERT OR IGNORE INTO assignment (actor_kind, actor_id, target_kind, target_id, is_inherited, role_id)
                VALUES (?, ?, ?, ?, ?, ?)
                """, grant.values(call) + [.text(call["role"])])
            return .done
        }
    }

    private func check(_ call: Call, _ grant: Grant) throws -> Reply {
        try database.read { rows in
            try expect(call, grant, rows)
            let row = try rows.row(
                "SELECT 1 FROM assignment WHERE \(Self.isGrant) AND role_id = ?",
                grant.values(call) + [.text(call["role"])])
            guard row != nil else { throw Fault.missing("role assignment", call["role"]) }
            return .done
        }
    }

    private func remove(_ call: Call, _ grant: Grant) throws -> Reply {
        try database.write(for: call) { rows in
            let removed = try rows.run(
                "DELETE FROM assignment WHERE \(Self.isGrant) AND role_id = ?",
                grant.values(call) + [.text(call["role"])])
            guard removed > 0 else { throw Fault.missing("role assignment", call["role"]) }
            try removeUselessDelegations(call, grant, rows)
            return .done
        }
    }

    private func removeUselessDelegations(_ call: Call, _ grant: Grant, _ rows: SQLConnection) throws {
        if grant.actor == "user" {
            try Delegations.removeUseless(of: call["actor"], rows, now: now())
        } else {
            try Delegations.removeUseless(ofMembersOf: call["actor"], rows, now: now())
        }
    }

    // MARK: All of them

    private static let filters = [
        ("user.id", "actor_kind = 'user' AND actor_id = ?"), ("group.id", "actor_kind = 'group' AND actor_id = ?"),
        ("role.id", "role_id = ?"), ("scope.domain.id", "target_kind = 'domain' AND target_id = ?"),
    ]

    /// The path of a row of `assignment`.
    private static let path = """
        CASE WHEN is_inherited = 1 THEN 'OS-INHERIT/' ELSE '' END
        || CASE WHEN target_kind = 'system' THEN 'system' ELSE target_kind || 's/' || target_id END
        || '/' || actor_kind || 's/' || actor_id || '/roles/' || role_id
        || CASE WHEN is_inherited = 1 THEN '/inherited_to_projects' ELSE '' END
        """

    /// What tokens would say: of users instead of their groups, in the projects below, with the roles that others imply. Roles of a domain are only there for what
    /// they imply. The time is to be given.
    ///
    /// - Parameter path: what is kept of a row of `assignment` that each comes from.
    private static func effective(origin path: String = "0") -> String {
        """
        WITH RECURSIVE
        member(user_id, group_id) AS (
            SELECT user_id, group_id FROM membership
            UNION SELECT user_id, group_id FROM expiring_membership WHERE until > ?),
        below(top, id) AS (
            SELECT parent_id, id FROM project WHERE parent_id IS NOT NULL
            UNION SELECT below.top, project.id FROM project JOIN below ON project.parent_id = below.id),
        given(user_id, target_kind, target_id, role_id, origin) AS (
            SELECT ifnull(member.user_id, actor_id), target_kind, target_id, role_id, \(path) FROM assignment
                LEFT JOIN member ON actor_kind = 'group' AND group_id = actor_id
                WHERE is_inherited = 0 AND (actor_kind = 'user' OR member.user_id IS NOT NULL)
            UNION SELECT ifnull(member.user_id, actor_id), 'project', below.id, role_id, \(path) FROM assignment
                JOIN below ON below.top = target_id LEFT JOIN member ON actor_kind = 'group' AND group_id = actor_id
                WHERE is_inherited = 1 AND (actor_kind = 'user' OR member.user_id IS NOT NULL)
            UNION SELECT user_id, target_kind, target_id, implied, origin FROM implied_role JOIN given ON prior = role_id)
        SELECT 'user' AS actor_kind, user_id AS actor_id, target_kind, target_id, role_id, 0 AS is_inherited,
            min(origin) AS origin
        FROM given JOIN role AS shown ON shown.id = role_id WHERE shown.domain_id IS NULL
        GROUP BY user_id, target_kind, target_id, role_id
        """
    }

    /// The SQL condition for the projects, or the domains, in which a user has a role.
    ///
    /// It starts from the assignments of that user and their groups, so its cost does not depend on anybody else's.
    static func reachable(
        _ target: Grants.Target, by user: String, now: Int64
    ) -> (sql: String, values: [SQLValue]) {
        let inherited = target == .project ? " UNION SELECT id FROM below" : ""
        let sql = """
            id IN (WITH RECURSIVE
                given(target_kind, target_id, is_inherited, role_id) AS (
                    SELECT target_kind, target_id, is_inherited, role_id FROM assignment WHERE actor_id IN (
                        SELECT ? UNION SELECT group_id FROM membership WHERE user_id = ?
                        UNION SELECT group_id FROM expiring_membership WHERE user_id = ? AND until > ?)
                    UNION SELECT target_kind, target_id, is_inherited, implied
                        FROM implied_role JOIN given ON prior = role_id),
                held(target_kind, target_id, is_inherited) AS (
                    SELECT target_kind, target_id, is_inherited FROM given JOIN role ON role.id = role_id
                    WHERE role.domain_id IS NULL),
                below(id) AS (
                    SELECT id FROM project WHERE parent_id IN (SELECT target_id FROM held WHERE is_inherited = 1)
                    UNION SELECT project.id FROM project JOIN below ON project.parent_id = below.id)
                SELECT target_id FROM held WHERE is_inherited = 0 AND target_kind = ?\(inherited))
            """
        return (sql, [.text(user), .text(user), .text(user), .integer(now), .text(target.rawValue)])
    }

    private func assignments(_ call: Call) throws -> Reply {
        let isEffective = call.isWanted("effective")
        guard call.query("group.id") == nil || !isEffective && call.query("user.id") == nil else {
            throw Fault.invalid("With user.id or effective, group.id finds nothing: those assignments are of users.")
        }
        let source =
            isEffective
            ? "(\(Self.effective(origin: Self.path)))" : "(SELECT *, \(Self.path) AS origin FROM assignment)"
        var (conditions, values) = (["1 = 1"], isEffective ? [SQLValue.integer(now())] : [])
        for (name, condition) in Self.filters {
            guard let value = call.query(name) else { continue }
            conditions.append(condition)
            values.append(.text(value))
        }
        if let project = call.query("scope.project.id") {
            let isTree = call.isWanted("include_subtree")
            conditions.append("target_kind = 'project' AND (\(isTree ? ProjectTree.isInTree : "target_id = ?"))")
            values += Array(repeating: .text(project), count: isTree ? 2 : 1)
        } else if call.isWanted("include_subtree") {
            throw Fault.invalid("scope.project.id must be specified if include_subtree is also specified")
        }
        if call.isWanted("scope.system") { conditions.append("target_kind = 'system'") }
        if call.query("scope.OS-INHERIT:inherited_to") == "projects" { conditions.append("is_inherited = 1") }
        // Whoever looks after a domain sees what is in it.
        if let caller = call.caller, !caller.mayRead, case .domain(let own) = caller.scope {
            conditions.append("target_id IN (SELECT id FROM project WHERE id = ? OR domain_id = ?)")
            values += [.text(own.id), .text(own.id)]
        }
        let rows = try database.read {
            try $0.rows(
                """
                SELECT assignment.*, role.name AS role, actor.name AS actor, actor_domain.id AS actor_domain_id,
                    actor_domain.name AS actor_domain, target.name AS target, target_domain.id AS target_domain_id,
                    target_domain.name AS target_domain, role_domain.id AS role_domain_id, role_domain.name AS role_domain
                FROM \(source) AS assignment JOIN role ON role.id = role_id
                LEFT JOIN (SELECT id, name, domain_id FROM user UNION ALL SELECT id, name, domain_id FROM user_group) AS actor
                    ON actor.id = actor_id
                LEFT JOIN project AS actor_domain ON actor_domain.id = actor.domain_id
                LEFT JOIN project AS role_domain ON role_domain.id = role.domain_id
                LEFT JOIN project AS target ON target.id = target_id
                LEFT JOIN project AS target_domain ON target_domain.id = target.domain_id
                WHERE \(conditions.joined(separator: " AND ")) ORDER BY actor_id, target_id, role_id
                """, values)
        }
        let isNamed = call.isWanted("include_names")
        return Reply(
            200,
            [
                "links": ["self": .string("\(call.base)/v3/role_assignments"), "previous": .null, "next": .null],
                "role_assignments": .array(rows.map { Self.view($0, isNamed: isNamed, call) }),
            ])
    }

    private static func view(_ row: SQLRow, isNamed: Bool, _ call: Call) -> JSONValue {
        func thing(_ id: String, _ name: String, _ domain: String?) -> JSONValue {
            var members = [JSONMember("id", JSONValue(row.text(id)))]
            if isNamed {
                members.append(JSONMember("name", JSONValue(row.text(name))))
                if let domain, let id = row.text("\(domain)_id") {
                    members.append(JSONMember("domain", ["id": .string(id), "name": JSONValue(row.text(domain))]))
                }
            }
            return .object(members)
        }
        let kind = row.text("target_kind") ?? ""
        let actor = row.text("actor_kind") ?? ""
        var scope: JSONValue =
            kind == "system"
            ? ["system": ["all": true]]
            : .object([JSONMember(kind, thing("target_id", "target", kind == "project" ? "target_domain" : nil))])
        if row.bool("is_inherited") { scope = scope.with([JSONMember("OS-INHERIT:inherited_to", "projects")]) }
        let origin = row.text("origin") ?? ""
        let holder = origin.split(separator: "/").dropLast(origin.hasPrefix("OS-") ? 3 : 2).suffix(2)
        var links = [JSONMember("assignment", .string("\(call.base)/v3/\(origin)"))]
        if actor == "user", holder.first == "groups", let group = holder.last {
            links.append(
                JSONMember("membership", .string("\(call.base)/v3/groups/\(group)/users/\(row.text("actor_id") ?? "")"))
            )
        }
        return [
            "role": thing("role_id", "role", "role_domain"), actor: thing("actor_id", "actor", "actor_domain"),
            "scope": scope,
            "links": .object(links),
        ]
    }

    // MARK: Roles that come with others

    private func expectRoles(_ call: Call, _ rows: SQLConnection) throws -> (prior: JSONValue, implied: JSONValue) {
        func role(_ id: String) throws -> JSONValue {
            guard let row = try rows.row("SELECT name FROM role WHERE id = ?", [.text(id)]) else {
                throw Fault.missing("role", id)
            }
            return Self.role(id, row.text("name"), call)
        }
        return (try role(call["prior"]), try role(call["implied"]))
    }

    private static func role(_ id: String?, _ name: String?, _ call: Call) -> JSONValue {
        ["id": JSONValue(id), "name": JSONValue(name), "links": ["self": .string("\(call.base)/v3/roles/\(id ?? "")")]]
    }

    private func imply(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            let (prior, implied) = try expectRoles(call, rows)
            guard call["prior"] != call["implied"] else { throw Fault.invalid("A role can't imply itself.") }
            let domains = try ["prior", "implied"].map {
                try rows.row("SELECT domain_id FROM role WHERE id = ?", [.text(call[$0])])?.text("domain_id")
            }
            // Whoever has the other one would have the whole cloud.
            guard domains[1] != nil || implied["name"]?.string?.lowercased() != "admin" else {
                throw Fault(403, "The role admin cannot be an implied role.")
            }
            guard domains[0] != nil || domains[1] == nil else {
                throw Fault(403, "A role of a domain can't be implied by one that is in none.")
            }
            try Delegations.removeAllUseless(rows, now: now())
            try rows.run(
                "INSERT OR IGNORE INTO implied_role VALUES (?, ?)", [.text(call["prior"]), .text(call["implied"])])
            return Reply(201, ["role_inference": ["prior_role": prior, "implies": implied]])
        }
    }

    private func unimply(_ call: Call) throws -> Reply {
        try database.write(for: call) { rows in
            let removed = try rows.run(
                "DELETE FROM implied_role WHERE prior = ? AND implied = ?",
                [.text(call["prior"]), .text(call["implied"])])
            guard removed > 0 else { throw Fault.missing("implied role", call["implied"]) }
            try Delegations.removeAllUseless(rows, now: now())
            return .done
        }
    }

    private func inference(_ call: Call) throws -> Reply {
        try database.read { rows in
            let (prior, implied) = try expectRoles(call, rows)
            let row = try rows.row(
                "SELECT 1 FROM implied_role WHERE prior = ? AND implied = ?",
                [.text(call["prior"]), .text(call["implied"])])
            guard row != nil else { throw Fault.missing("implied role", call["implied"]) }
            return Reply(200, ["role_inference": ["prior_role": prior, "implies": implied]])
        }
    }

    private func implied(_ call: Call) throws -> Reply {
        let all = try inferences(of: call["prior"], call)
        guard let inference = all.first else {
            let name = try database.read { try $0.row("SELECT name FROM role WHERE id = ?", [.text(call["prior"])]) }
            guard let name else { throw Fault.missing("role", call["prior"]) }
            let prior = Self.role(call["prior"], name.text("name"), call)
            return Reply(200, ["role_inference": ["prior_role": prior, "implies": []]])
        }
        return Reply(200, ["role_inference": inference])
    }

    private func inferences(_ call: Call) throws -> Reply {
        Reply(200, ["role_inferences": .array(try inferences(of: nil, call))])
    }

    private func inferences(of prior: String?, _ call: Call) throws -> [JSONValue] {
        let rows = try database.read {
            try $0.rows(
                """
                SELECT prior, first.name AS prior_name, implied, second.name AS implied_name FROM implied_role
                JOIN role AS first ON first.id = prior JOIN role AS second ON second.id = implied
                WHERE ?1 IS NULL OR prior = ?1 ORDER BY prior_name, implied_name
                """, [SQLValue(prior)])
        }
        return Dictionary(grouping: rows) { $0.text("prior") ?? "" }.sorted { $0.key < $1.key }.map { prior, rows in
            [
                "prior_role": Self.role(prior, rows.first?.text("prior_name"), call),
                "implies": .array(rows.map { Self.role($0.text("implied"), $0.text("implied_name"), call) }),
            ]
        }
    }
}
