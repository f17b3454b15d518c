import Access
import PlatformKit
import SQL

/// Finds the users, groups and projects that the store's policies name.
struct PolicyPrincipals {
    let rows: SQLConnection

    /// They travel between nodes with every identity.
    private static let maxGroups = 1000

    /// Returns every way to name a user and their groups.
    func all(of caller: Caller, now: Int64) throws -> Set<IdentityPrincipal> {
        let groups = try rows.rows(
            """
            \(Self.select(from: "user_group")) WHERE actor.id IN (
                SELECT group_id FROM membership WHERE user_id = ?1
                UNION SELECT group_id FROM expiring_membership WHERE user_id = ?1 AND until > ?2)
            LIMIT \(Self.maxGroups + 1)
            """, [.text(caller.user.id), .integer(now)])
        let own = IdentityPrincipal.spellings(
            .user, id: caller.user.id, name: caller.user.name, domain: (caller.domain.id, caller.domain.name))
        guard groups.count <= Self.maxGroups else { return Set(own + [.unlistedGroups]) }
        return Set(own + groups.flatMap { Self.spellings(.group, $0) })
    }

    /// See `IdentityProvider.has(_:now:)`.
    func has(_ principal: IdentityPrincipal) throws -> Bool {
        // PostgreSQL refuses such text.
        guard !principal.text.contains(0) else { return false }
        guard principal.kind != .project else {
            return try rows.row(
                """
                SELECT 1 FROM project JOIN project AS domain ON domain.id = project.domain_id
                WHERE project.id = ? AND project.is_domain = 0 AND project.enabled = 1 AND domain.enabled = 1
                """, [.text(principal.name)]) != nil
        }
        let select = Self.select(from: principal.kind == .user ? "user" : "user_group")
        guard !principal.domain.isEmpty else {
            return try rows.row("\(select) WHERE actor.id = ?", [.text(principal.name)]) != nil
        }
        let domains = try rows.rows("SELECT id, name FROM project WHERE is_domain = 1").filter { row in
            [row.text("id"), row.text("name")].contains { $0?.lowercased() == principal.domain }
        }
        // SQLite ignores the case of ASCII letters only.
        let isASCII = principal.name.utf8.allSatisfy { $0 < 128 }
        let candidates = try domains.compactMap { $0.text("id") }.flatMap { id in
            try rows.rows(
                "\(select) WHERE actor.domain_id = ?" + (isASCII ? " AND actor.name = ?" : ""),
                [.text(id)] + (isASCII ? [.text(principal.name)] : []))
        }
        return candidates.contains { Self.spellings(principal.kind, $0).contains(principal) }
    }

    private static func select(from table: String) -> String {
        """
        SELECT actor.id, actor.name, actor.domain_id, project.name AS domain FROM \(table) AS actor
        JOIN project ON project.id = actor.domain_id
        """
    }

    private static func spellings(_ kind: IdentityPrincipal.Kind, _ row: SQLRow) -> [IdentityPrincipal] {
        guard let id = row.text("id"), let name = row.text("name"), let domainID = row.text("domain_id"),
            let domain = row.text("domain")
        else { return [] }
        return IdentityPrincipal.spellings(kind, id: id, name: name, domain: (domainID, domain))
    }
}
