import JSON
import PlatformKit
import SQL

/// The users here of an identity provider. Each has an account, made when he comes for the first time, which roles can be given to.
struct FederatedUsers {
    let database: Database
    let way: FederatedSignIn.Way
    /// Seconds since 1970.
    let now: Int64

    private static let longestName = 255
    private static let longestProjectName = 64
    /// Some thousand years.
    private static let mostMinutes: Int64 = 1 << 32
    /// Ids of groups stand in each token.
    static let mostGroups = 100
    private static let mostProjects = 100

    /// A user of this service that somebody is said to be.
    func find(_ identity: MappedIdentity) throws -> String {
        let found = try database.read { rows -> String? in
            if let id = identity.id { return try rows.row("SELECT id FROM user WHERE id = ?", [.text(id)])?.text("id") }
            guard let name = identity.name, let domain = try identity.domain.flatMap({ try find(domain: $0, rows) })
            else { return nil }
            return try rows.row(
                "SELECT id FROM user WHERE name = ? AND domain_id = ?", [.text(name), .text(domain)])?.text("id")
        }
        guard let found else { throw Fault(401, "There is no such user here as the mapping names.") }
        return found
    }

    /// Brings somebody's account up to date, and makes it where there is none.
    ///
    /// - Returns: his id, and those of the groups that he was put into.
    func admit(_ identity: MappedIdentity) throws -> (user: String, groups: [String]) {
        guard let unique = identity.id ?? identity.name, let name = identity.name ?? identity.id else {
            throw Fault(401, "The mapping gives the user no name.")
        }
        guard [unique, name, identity.email ?? name].allSatisfy({ (1...Self.longestName).contains($0.count) }),
            name.contains(where: { !$0.isWhitespace })
        else { throw Fault(401, "The mapping gives the user a name that is empty or too long.") }
        return try database.write { rows in
            let domain = try identity.domain.map { try expect(domain: $0, rows) } ?? way.domain
            let user = try account(unique, name, identity.email, domain, rows)
            let groups = try groups(identity.groups, rows)
            try Delegations.removeUseless(of: user, rows, now: now)
            try join(user, groups, rows)
            try give(identity.projects, to: user, rows)
            try Delegations.removeUseless(of: user, rows, now: now)
            return (user, groups)
        }
    }

    private func find(domain: MappedIdentity.Reference, _ rows: SQLConnection) throws -> String? {
        let (column, value) =
            switch domain {
            case .id(let id): ("id", id)
            case .name(let name): ("name", name)
            }
        return try rows.row("SELECT id FROM project WHERE \(column) = ? AND is_domain = 1", [.text(value)])?.text("id")
    }

    private func expect(domain: MappedIdentity.Reference, _ rows: SQLConnection) throws -> String {
        guard let found = try find(domain: domain, rows) else {
            throw Fault(403, "The mapping names a domain that is not there.")
        }
        return found
    }

    private func account(
        _ unique: String, _ name: String, _ email: String?, _ domain: String, _ rows: SQLConnection
    ) throws -> String {
        let place: [SQLValue] = [.text(way.provider), .text(way.name), .text(unique)]
        let known = try rows.row(
            """
            SELECT id, name, email FROM user JOIN federated_user ON user_id = id
            WHERE idp_id = ? AND protocol_id = ? AND unique_id = ?
            """, place)
        let id = try Resources.makeID()
        do throws(SQLFailure) {
            if let known, let id = known.text("id") {
                guard known.text("name") != name || known.text("email") != email ?? known.text("email") else {
                    return id
                }
                try rows.run(
                    "UPDATE user SET name = ?, email = ? WHERE id = ?",
                    [.text(name), email.map { .text($0) } ?? known["email"], .text(id)])
                return id
            }
            try rows.run(
                "INSERT INTO user (id, name, domain_id, enabled, email, extra) VALUES (?, ?, ?, 1, ?, '{}')",
                [.text(id), .text(name), .text(domain), SQLValue(email)])
            try rows.run(
                "INSERT INTO federated_user (idp_id, protocol_id, unique_id, user_id) VALUES (?, ?, ?, ?)",
                place + [.text(id)])
            return id
        } catch {
            guard error.kind == .unique else { throw error }
            // Nobody becomes somebody else by his name.
            throw Fault.conflict("Another user of the domain \(domain) has the name \(name) already.")
        }
    }

    // MARK: Groups

    /// Throws for an id that is not there; names that are not there count for nothing, as in Keystone.
    private func groups(_ wanted: Set<MappedIdentity.Group>, _ rows: SQLConnection) throws -> [String] {
        guard wanted.count <= Self.mostGroups else {
            throw Fault(401, "The mapping names \(wanted.count) groups; \(Self.mostGroups) are possible.")
        }
        var groups: Set<String> = []
        for group in wanted {
            switch group.reference {
            case .id(let id):
                guard try rows.row("SELECT 1 FROM user_group WHERE id = ?", [.text(id)]) != nil else {
                    throw Fault(403, "The mapping names a group that is not there: \(id)")
                }
                groups.insert(id)
            case .name(let name):
                guard let domain = try group.domain.flatMap({ try find(domain: $0, rows) }) else { continue }
                let row = try rows.row(
                    "SELECT id FROM user_group WHERE name = ? AND domain_id = ?", [.text(name), .text(domain)])
                if let id = row?.text("id") { groups.insert(id) }
            }
        }
        return groups.sorted()
    }

    /// He is in them as long as his tokens are good, or longer where the provider's `authorization_ttl` says so, and in no others that this provider has named.
    private func join(_ user: String, _ groups: [String], _ rows: SQLConnection) throws {
        let until = now + max(min(way.groupMinutes, Self.mostMinutes) * 60, Authentication.lifetime + 1)
        let present = try rows.rows(
            "SELECT group_id FROM expiring_membership WHERE user_id = ? AND idp_id = ?",
            [.text(user), .text(way.provider)])
        for group in present.compactMap({ $0.text("group_id") }) where !groups.contains(group) {
            try rows.run(
                "DELETE FROM expiring_membership WHERE user_id = ? AND idp_id = ? AND group_id = ?",
                [.text(user), .text(way.provider), .text(group)])
        }
        for group in groups {
            try rows.run(
                """
                INSERT INTO expiring_membership (user_id, group_id, idp_id, until) VALUES (?, ?, ?, ?)
                ON CONFLICT (user_id, group_id, idp_id) DO UPDATE SET until = excluded.until
                """, [.text(user), .text(group), .text(way.provider), .integer(until)])
        }
    }

    // MARK: Projects

    /// Makes projects that are not there, and gives him the roles in them.
    private func give(_ projects: [MappedIdentity.Project], to user: String, _ rows: SQLConnection) throws {
        guard projects.count <= Self.mostProjects else {
            throw Fault(401, "The mapping names \(projects.count) projects; \(Self.mostProjects) are possible.")
        }
        var given: [(project: String, role: String)] = []
        for project in projects {
            let domain = try project.domain.map { try expect(domain: $0, rows) } ?? way.domain
            let id = try find(project.name, in: domain, rows)
            for name in project.roles {
                let role = try rows.row(
                    "SELECT id FROM role WHERE name = ? AND (domain_id IS NULL OR domain_id = ?) ORDER BY domain_id",
                    [.text(name), .text(domain)])
                guard let role = role?.text("id") else {
                    throw Fault(403, "The mapping names a role that is not there: \(name)")
                }
                given.append((id, role))
                try rows.run(
                    """
                    INSERT INTO assignment (actor_kind, actor_id, target_kind, target_id, is_inherited, role_id)
                    VALUES ('user', ?, 'project', ?, 0, ?) ON CONFLICT DO NOTHING
                    """, [.text(user), .text(id), .text(role)])
            }
        }
        guard way.takesAway else { return }
        let present = try rows.rows(
            """
            SELECT target_id, role_id FROM assignment
            WHERE actor_kind = 'user' AND actor_id = ? AND target_kind = 'project' AND is_inherited = 0
            """, [.text(user)])
        for row in present {
            let (project, role) = (row.text("target_id") ?? "", row.text("role_id") ?? "")
            guard !given.contains(where: { $0 == (project, role) }) else { continue }
            try rows.run(
                """
                DELETE FROM assignment WHERE actor_kind = 'user' AND actor_id = ? AND target_kind = 'project'
                AND is_inherited = 0 AND target_id = ? AND role_id = ?
                """, [.text(user), .text(project), .text(role)])
        }
    }

    private func find(_ name: String, in domain: String, _ rows: SQLConnection) throws -> String {
        let known = try rows.row(
            "SELECT id FROM project WHERE name = ? AND domain_id = ? AND is_domain = 0", [.text(name), .text(domain)])
        if let id = known?.text("id") { return id }
        guard (1...Self.longestProjectName).contains(name.count), name.contains(where: { !$0.isWhitespace }) else {
            throw Fault(401, "The mapping gives a project a name that is empty or too long.")
        }
        let id = try Resources.makeID()
        try rows.run(
            """
            INSERT INTO project (id, name, domain_id, parent_id, is_domain, enabled, description, extra)
            VALUES (?, ?, ?, ?, 0, 1, '', '{}')
            """, [.text(id), .text(name), .text(domain), .text(domain)])
        return id
    }
}
