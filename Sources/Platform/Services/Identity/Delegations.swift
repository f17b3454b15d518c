import PlatformKit
import SQL

/// What users have given some of their roles to: application credentials, trusts and tokens of OAuth.
///
/// Each ends for good when its owner loses one of these roles. So they are looked at after each change that takes roles away, and also before each that gives
/// some: groups that identity providers name end by themselves, when nothing is written.
enum Delegations {
    /// Of one user: the table, the id, the project and each role. Trusts that were passed on have the roles of the first trustor.
    private static let given = """
        WITH RECURSIVE lent(id, project_id) AS (
            SELECT id, project_id FROM trust
            WHERE trustor_user_id = ?1 AND redelegated_trust_id IS NULL AND project_id IS NOT NULL
            UNION SELECT trust.id, trust.project_id FROM trust JOIN lent ON redelegated_trust_id = lent.id)
        SELECT 'trust' AS kind, id, project_id, role_id FROM lent LEFT JOIN trust_role ON trust_id = id
        UNION ALL SELECT 'application_credential', id, project_id, role_id FROM application_credential
            LEFT JOIN application_credential_role ON credential_id = id WHERE user_id = ?1
        UNION ALL SELECT 'oauth_token', id, project_id, role_id FROM oauth_token
            LEFT JOIN oauth_token_role ON token_id = id WHERE user_id = ?1
        """

    /// All who have some.
    private static let owners = """
        SELECT user_id FROM application_credential UNION SELECT trustor_user_id FROM trust
        UNION SELECT user_id FROM oauth_token WHERE user_id IS NOT NULL
        """

    /// Deletes those of a user that have a role which he has not, or none.
    static func removeUseless(of user: String, _ rows: SQLConnection, now: Int64) throws {
        let all = try rows.rows(given, [.text(user)])
        for (project, lent) in Dictionary(grouping: all, by: { $0.text("project_id") ?? "" }) {
            let own = Set(try Grants.roles(of: user, in: .project(project), rows, now: now).map(\.id))
            for row in lent where !own.contains(row.text("role_id") ?? "") {
                try rows.run("DELETE FROM \(row.text("kind") ?? "") WHERE id = ?", [row["id"]])
            }
        }
    }

    /// The same for all who are in a group.
    static func removeUseless(ofMembersOf group: String, _ rows: SQLConnection, now: Int64) throws {
        let members = try rows.rows(
            """
            SELECT user_id FROM membership WHERE group_id = ?1
            UNION SELECT user_id FROM expiring_membership WHERE group_id = ?1 AND until > ?2
            """, [.text(group), .integer(now)])
        for user in members.compactMap({ $0.text("user_id") }) { try removeUseless(of: user, rows, now: now) }
    }

    /// The same for everybody, where roles themselves change.
    static func removeAllUseless(_ rows: SQLConnection, now: Int64) throws {
        for user in try rows.rows(owners).compactMap({ $0.text("user_id") }) {
            try removeUseless(of: user, rows, now: now)
        }
    }
}
