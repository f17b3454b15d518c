import PlatformKit
import SQL

/// What a recovery leaves out: later revocations, other projects' users, and in a drill the servers that know users.
extension IdentityRecovery {
    private static let isAdmin = "(name = 'admin' AND domain_id = 'default')"

    // MARK: Later revocations

    /// `present` is a later copy. Deleting a project revokes nothing, and a deleted user comes back disabled.
    static func applyLaterRevocations(_ merge: TableMerge, _ recovery: Recovery) throws {
        func change(
            _ table: String, as kind: String, _ fact: String, where condition: String, set columns: String,
            effect: String? = nil
        ) throws {
            let name = table == "identity_provider" ? "''" : "name"
            try recovery.revoke(
                kind, each: "SELECT id, \(name) AS name, '\(fact)' AS fact FROM main.\(table) WHERE \(condition)",
                in: merge, by: "UPDATE main.\(table) SET \(columns) WHERE \(condition)", effect: effect)
        }
        func isOff(_ table: String) -> String {
            "enabled = 1 AND id NOT IN (SELECT id FROM present.\(table) WHERE enabled = 1)"
        }
        try change(
            "user", as: "user", "was disabled or deleted",
            where: "\(isOff("user")) AND NOT \(isAdmin) AND NOT (\(StoreUserCopy.isCopy))", set: "enabled = 0",
            effect: "and comes back disabled")
        // The new password may be an intruder's, so neither is valid.
        try change(
            "user", as: "user", "got a new password",
            where: """
                directory_id IS NULL AND password IS NOT NULL AND NOT \(isAdmin) AND id IN (SELECT id FROM present.user)
                AND (id, password) NOT IN (SELECT id, password FROM present.user WHERE password IS NOT NULL)
                AND id NOT IN (\(PasswordHashes.onlyEncrypted))
                """, set: "password = NULL", effect: "and has none until an administrator sets one")
        try change(
            "project", as: "project", "was disabled",
            where: "\(isOff("project")) AND id IN (SELECT id FROM present.project)", set: "enabled = 0")
        try change(
            "identity_provider", as: "identity provider", "was disabled or deleted", where: isOff("identity_provider"),
            set: "enabled = 0")
        try removeLostGrants(merge, recovery)
    }

    /// Rows that give a user or a group something. The expressions call such a row `old`.
    private struct Grant {
        let table: String
        var key = "id"
        var holder = "user_id"
        /// The project or domain in which it is valid.
        var scope = "project_id"
        let title: String
    }

    private static let grants = [
        Grant(table: "credential", title: "'the ' || old.type || ' credential ' || old.id"),
        Grant(table: "application_credential", title: "'the application credential ' || old.name"),
        Grant(table: "oauth_token", title: "'an OAuth token'"),
        Grant(table: "trust", holder: "trustor_user_id", title: "'the trust ' || old.id"),
        Grant(
            table: "membership", key: "user_id, group_id", scope: "NULL",
            title: "'their place in the group ' || (SELECT name FROM main.user_group WHERE id = old.group_id)"),
        Grant(
            table: "assignment", key: "actor_id, target_id, role_id, is_inherited", holder: "actor_id",
            scope: "target_id",
            title: """
                'the role ' || (SELECT name FROM main.role WHERE id = old.role_id) || ' in '
                || ifnull((SELECT name FROM main.project WHERE id = old.target_id), 'the system')
                """),
    ]

    private static func removeLostGrants(_ merge: TableMerge, _ recovery: Recovery) throws {
        for grant in grants {
            for (kind, holders) in [("user", "user"), ("group", "user_group")] {
                let isLost = """
                    (\(grant.key)) NOT IN (SELECT \(grant.key) FROM present.\(grant.table))
                    AND \(grant.holder) IN (SELECT id FROM present.\(holders))
                    AND ifnull(\(grant.scope), '') NOT IN
                        (SELECT id FROM main.project EXCEPT SELECT id FROM present.project)
                    """
                let query = """
                    SELECT holder.id, holder.name, 'lost ' || \(grant.title) AS fact
                    FROM (SELECT * FROM main.\(grant.table) WHERE \(isLost)) AS old
                    JOIN main.\(holders) AS holder ON holder.id = old.\(grant.holder) ORDER BY 2, 3
                    """
                try recovery.revoke(kind, each: query, in: merge, by: "DELETE FROM main.\(grant.table) WHERE \(isLost)")
            }
        }
    }

    // MARK: A drill of some projects

    /// Keeps the administrator, and the users and groups with a role in the chosen projects.
    static func dropOtherUsers(_ merge: TableMerge, _ recovery: Recovery) throws {
        guard recovery.request.projects != nil else { return }
        try defineLineage(of: recovery.isChosen("id"), merge)
        try merge.rows.run(
            """
            DELETE FROM main.assignment
            WHERE NOT (\(recovery.isChosen("target_id")) OR is_inherited = 1 AND target_id IN lineage)
            """)
        let isActor = "id IN (SELECT actor_id FROM main.assignment)"
        try drop(from: "user_group", unless: isActor, merge, recovery)
        let isMember = ["membership", "expiring_membership"].map {
            "id IN (SELECT user_id FROM main.\($0) WHERE group_id IN (SELECT id FROM main.user_group))"
        }
        try drop(from: "user", unless: ([isAdmin, isActor] + isMember).joined(separator: " OR "), merge, recovery)
        try recovery.dropOtherProjects(from: "credential", "application_credential", "trust", "oauth_token", in: merge)
        recovery.users = Set(try merge.texts("SELECT id FROM main.user"))
    }

    /// The parents of the chosen projects stay too, and so do the owners of what they need. All domains stay.
    static func dropOtherProjects(_ merge: TableMerge, _ recovery: Recovery) throws {
        guard recovery.request.projects != nil else { return }
        try merge.define("owners", as: recovery.owners)
        try defineLineage(of: "\(recovery.isChosen("id")) OR id IN owners", merge)
        try drop(from: "project", unless: "is_domain = 1 OR id IN lineage", merge, recovery)
    }

    /// Fills the temporary table `lineage` with some projects and all above them.
    private static func defineLineage(of condition: String, _ merge: TableMerge) throws {
        let query = """
            WITH RECURSIVE found (id) AS (
                SELECT id FROM main.project WHERE \(condition)
                UNION SELECT parent_id FROM main.project JOIN found USING (id))
            SELECT id FROM found
            """
        try merge.define("lineage", as: merge.texts(query))
    }

    /// The rows that refer to them go when the merge finishes.
    private static func drop(from table: String, unless condition: String, _ merge: TableMerge, _ recovery: Recovery)
        throws
    {
        recovery.dropNotes(about: try merge.texts("SELECT id FROM main.\(table) WHERE NOT (\(condition))"))
        try merge.rows.run("DELETE FROM main.\(table) WHERE NOT (\(condition))")
    }

    // MARK: What a drill contacts

    /// Each drill decides anew, but a directory that an administrator has configured in this cloud stays as it is.
    static func isolate(_ merge: TableMerge, _ recovery: Recovery) throws {
        guard recovery.request.isDrill else { return }
        let isOwn = "domain_id IN (SELECT domain_id FROM present.configured_domain WHERE revision NOT LIKE 'drill %')"
        let isReplaced = "domain_id IN (SELECT domain_id FROM main.configured_domain)"
        for table in ["domain_option", "configured_domain"] {
            try merge.rows.run("DELETE FROM main.\(table) WHERE \(isOwn)")
        }
        for table in ["domain_option", "configured_domain"] {
            try merge.rows.run("DELETE FROM present.\(table) WHERE \(isReplaced)")
        }
        try merge.rows.run("UPDATE main.configured_domain SET revision = 'drill ' || revision")
        if !recovery.request.mayContact("directory") {
            let withDirectory = "SELECT domain_id FROM configured_domain WHERE has_directory = 1"
            try recovery.note(
                .substituted, "domain",
                each:
                    "SELECT id, name FROM project WHERE id IN (\(withDirectory))",
                in: merge, "its users' passwords do not work: a drill contacts LDAP only with --contact directory")
            try merge.rows.run("UPDATE main.configured_domain SET has_directory = 0")
        }
        if !recovery.request.mayContact("identity-provider") {
            try recovery.note(
                .substituted, "identity provider", each: "SELECT id FROM identity_provider WHERE enabled = 1",
                in: merge, "is disabled: a drill contacts it only with --contact identity-provider")
            try merge.rows.run("UPDATE main.identity_provider SET enabled = 0")
        }
        guard recovery.request.previous != nil else { return }
        try merge.rows.run(
            """
            UPDATE present.identity_provider AS new SET enabled = old.enabled
            FROM main.identity_provider AS old WHERE old.id = new.id AND old.remote_ids = new.remote_ids
            """)
    }
}
