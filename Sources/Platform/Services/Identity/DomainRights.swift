import JSON
import PlatformKit
import SQL

/// What managers and readers of a domain may do in it, with a token for the domain: look after its users, groups and projects, and give the roles below their own.
///
/// An administrator of a domain is a manager who may also grant any role that stays within the domain.
///
/// Source: Keystone's default policy since 2023.2. Other than there, users and groups with rights beyond the domain are for administrators alone: whoever sets the password of one would get his rights.
struct DomainRights: Sendable {
    let database: Database

    /// What has to be in the domain: a place of the path, and its table.
    private typealias Target = (parameter: String, table: String)

    private enum Right {
        /// One that is there. For managers, unless it is only looked at.
        case use([Target], isReading: Bool)
        /// A new one of this kind.
        case create(String)
        /// All of a kind; the parameter of a query that confines them.
        case list(confinedBy: String)
        /// The members of a group, or the groups of a user, as far as they are in the domain.
        case listRelated(Target)
        /// Roles for somebody, somewhere.
        case grant(isReading: Bool)
        /// The roles themselves.
        case roles
    }

    private static let (manager, reader) = ("manager", "reader")
    /// Those that managers give and take.
    private static let managed: Set<String> = [manager, "member", reader]
    /// Those that open more than one domain, and those that imply them.
    private static let powerful = """
        WITH RECURSIVE powerful(id) AS (
            SELECT id FROM role WHERE name IN ('admin', 'ResellerAdmin', 'service')
            UNION SELECT prior FROM implied_role JOIN powerful ON implied = powerful.id)
        """

    private static let rights: [String: Right] = {
        let (user, group, project): (Target, Target, Target) = (("id", "user"), ("id", "user_group"), ("id", "project"))
        let member: Target = ("user", "user")
        return [
            "list_users": .list(confinedBy: "domain_id"), "list_groups": .list(confinedBy: "domain_id"),
            "list_projects": .list(confinedBy: "domain_id"), "list_domains": .list(confinedBy: "name"),
            "list_role_assignments": .list(confinedBy: ""), "create_user": .create("user"),
            "create_group": .create("group"), "create_project": .create("project"),
            "get_user": .use([user], isReading: true), "update_user": .use([user], isReading: false),
            "delete_user": .use([user], isReading: false), "list_groups_for_user": .listRelated(user),
            "list_user_projects": .use([user], isReading: true), "get_group": .use([group], isReading: true),
            "update_group": .use([group], isReading: false), "delete_group": .use([group], isReading: false),
            "list_users_in_group": .listRelated(group),
            "check_user_in_group": .use([group, member], isReading: true),
            "add_user_to_group": .use([group, member], isReading: false),
            "remove_user_from_group": .use([group, member], isReading: false),
            "get_project": .use([project], isReading: true), "update_project": .use([project], isReading: false),
            "delete_project": .use([project], isReading: false), "list_project_tags": .use([project], isReading: true),
            "get_project_tag": .use([project], isReading: true),
            "update_project_tags": .use([project], isReading: false),
            "create_project_tag": .use([project], isReading: false),
            "delete_project_tag": .use([project], isReading: false),
            "delete_project_tags": .use([project], isReading: false), "list_grants": .grant(isReading: true),
            "check_grant": .grant(isReading: true), "create_grant": .grant(isReading: false),
            "revoke_grant": .grant(isReading: false), "list_roles": .roles, "get_role": .roles,
        ]
    }()

    /// The same route, open to those as well who have such rights.
    func extend(_ route: Route) -> Route {
        guard let right = Self.rights[String(route.rule.action.dropFirst("identity:".count))],
            !route.path.hasPrefix("/v3/system/")
        else { return route }
        let rule = Rule(route.rule.action) { caller, call in
            route.rule.allows(caller, call) || (try? allows(right, caller, call, route)) ?? false
        }
        return Route(route.method, route.path, rule) { call in
            guard let caller = call.caller, case .domain(let own) = caller.scope else { return try route.handler(call) }
            let isConfined = !route.rule.allows(caller, call)
            switch right {
            case .list(let name) where isConfined && !name.isEmpty:
                let value = name == "name" ? own.name : own.id
                let isSaid = call.query.contains { $0 == (name, value) }
                return try route.handler(isSaid ? call : call.with(query: call.query + [(name, value)]))
            case .listRelated where isConfined:
                return try route.handler(call.with(query: call.query + [("domain_id", own.id)]))
            case .create(let kind): return try route.handler(Self.inDomain(own.id, call, kind))
            case .list, .listRelated, .use, .grant, .roles: return try route.handler(call)
            }
        }
    }

    /// Where nobody says it, a new thing is in the domain of the token.
    private static func inDomain(_ id: String, _ call: Call, _ kind: String) -> Call {
        guard let object = call.body[kind], object.members != nil, object[nonEmpty: "domain_id"] == nil,
            !(object["is_domain"]?.bool ?? false)
        else { return call }
        let complete = object.with([JSONMember("domain_id", .string(id))])
        return call.with(body: call.body.with([JSONMember(kind, complete)]))
    }

    private func allows(_ right: Right, _ caller: Caller, _ call: Call, _ route: Route) throws -> Bool {
        let isAdmin = caller.roles.contains("admin")
        guard case .domain(let own) = caller.scope, isAdmin || caller.roles.contains(Self.reader) else { return false }
        // Whom an identity provider means with a user is for administrators: he gets the groups of that person.
        let isManager = (isAdmin || caller.roles.contains(Self.manager)) && call.body["user"]?["federated"] == nil
        switch right {
        case .list:
            guard call.isWanted("include_subtree"), let top = call.query("scope.project.id") else { return true }
            return try isIn(own.id, ("id", "project"), call.with(parameters: ["id": top]))
        case .listRelated(let target): return try isIn(own.id, target, call)
        case .roles:
            guard isManager, call.query("domain_id") == nil else { return false }
            guard !call["id"].isEmpty else { return true }
            return try isAdmin ? isRole(call["id"], "domain_id IS NULL") : isManaged(role: call["id"])
        case .create(let kind):
            // As in Keystone, a manager has to name the domain of a new user.
            let object = (isAdmin || kind != "user" ? Self.inDomain(own.id, call, kind) : call).body[kind]
            return isManager && object?["domain_id"]?.string == own.id && !(object?["is_domain"]?.bool ?? false)
        case .use(let targets, let isReading):
            guard isReading || isManager, try targets.allSatisfy({ try isIn(own.id, $0, call) }) else { return false }
            guard !isReading else { return true }
            let id = call["id"]
            guard targets[0].table != "project" else { return try !isOfTheCloud(project: id) }
            return try !reaches(id, beyond: own.id, exceptDomainAdmins: isAdmin)
                && (call.body["user"]?["password"] == nil || !isFederated(id))
        case .grant(let isReading):
            let actor = route.path.contains("/groups/{actor}") ? "user_group" : "user"
            let isTarget =
                try route.path.contains("/domains/{target}")
                ? call["target"] == own.id : isIn(own.id, ("target", "project"), call)
            guard isTarget, try isIn(own.id, ("actor", actor), call) else { return false }
            let (role, isInherited) = (call["role"], route.path.hasPrefix("/v3/OS-INHERIT/"))
            guard try !isRole(role, "domain_id <> ?", [.text(own.id)]) else { return false }
            guard !isReading else { return true }
            guard isManager, try !isOfTheCloud(project: call["target"], orBelow: isInherited) else { return false }
            guard isAdmin else { return try isManaged(role: role) }
            let isOnDomain = route.path.hasPrefix("/v3/domains/")
            return try !isRole(role, "id IN (SELECT id FROM powerful)") || isOnDomain && isRole(role, "name = 'admin'")
        }
    }

    /// Whether the role exists and meets an SQL condition.
    private func isRole(_ id: String, _ condition: String, _ values: [SQLValue] = []) throws -> Bool {
        try database.read {
            try $0.row("\(Self.powerful) SELECT 1 FROM role WHERE id = ? AND \(condition)", [.text(id)] + values) != nil
        }
    }

    private func isIn(_ domain: String, _ target: Target, _ call: Call) throws -> Bool {
        try database.read {
            try $0.row(
                "SELECT 1 FROM \(target.table) WHERE id = ? AND domain_id = ?",
                [.text(call[target.parameter]), .text(domain)]) != nil
        }
    }

    private func isManaged(role: String) throws -> Bool {
        let row = try database.read {
            try $0.row("SELECT name FROM role WHERE id = ? AND domain_id IS NULL", [.text(role)])
        }
        return row?.text("name").map(Self.managed.contains) ?? false
    }

    /// Whether an identity provider may say what somebody is in: with a password of the manager's he would get that too.
    private func isFederated(_ user: String) throws -> Bool {
        try database.read { try $0.row("SELECT 1 FROM federated_user WHERE user_id = ?", [.text(user)]) } != nil
    }

    /// Whether a user or a group has rights that are not for one domain alone: its own, lent ones, or those from an identity provider, which gives them again.
    /// What is inherited is held in all projects below.
    ///
    /// - Parameter exceptDomainAdmins: roles on the domain itself do not count, since the caller has as much.
    private func reaches(_ actor: String, beyond domain: String, exceptDomainAdmins: Bool) throws -> Bool {
        let exception = exceptDomainAdmins ? " AND NOT (target_id = ?2 AND is_inherited = 0)" : ""
        return try database.read {
            try $0.row(
                """
                \(Self.powerful), held(target_id, role_id, is_inherited) AS (
                    SELECT target_id, role_id, is_inherited FROM assignment WHERE actor_id IN (
                        SELECT ?1 UNION SELECT group_id FROM membership WHERE user_id = ?1
                        UNION SELECT group_id FROM expiring_membership WHERE user_id = ?1)
                    UNION SELECT project_id, role_id, 0 FROM trust JOIN trust_role ON trust_id = trust.id WHERE trustee_user_id = ?1
                    UNION SELECT project.id, role_id, is_inherited FROM project JOIN held ON parent_id = target_id
                        WHERE is_inherited = 1)
                SELECT 1 FROM held WHERE role_id IN (SELECT id FROM powerful)\(exception)
                    OR target_id NOT IN (SELECT id FROM project WHERE id = ?2 OR domain_id = ?2)
                    OR target_id IN (SELECT target_id FROM assignment WHERE \(Self.isPowerfulInProject))
                """, [.text(actor), .text(domain)]) != nil
        }
    }

    private static let isPowerfulInProject = "target_kind = 'project' AND role_id IN (SELECT id FROM powerful)"

    /// Whether administrators or services work in a project: they would be shut out with it, and what they keep there is not the domain's.
    private func isOfTheCloud(project: String, orBelow: Bool = false) throws -> Bool {
        try database.read {
            try $0.row(
                """
                \(Self.powerful) SELECT 1 FROM assignment
                WHERE \(Self.isPowerfulInProject) AND (\(orBelow ? ProjectTree.isInTree : "target_id = ?"))
                """, Array(repeating: .text(project), count: orBelow ? 2 : 1)) != nil
        }
    }
}
