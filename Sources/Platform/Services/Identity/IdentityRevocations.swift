package import PlatformKit
import SQL

/// The access that a restore of the identity service must not give back.
extension IdentityService {
    package static let revocations: ServiceTables.Step = { merge, restoration in
        try IdentityRevocations.keepTokensInvalid(merge, restoration)
        // The ids of roles are random. A database that has none of the backup's was started anew, and revoked nothing.
        guard try merge.rows.row("SELECT 1 FROM main.role WHERE id IN (SELECT id FROM present.role)") != nil else {
            return
        }
        try restoration.apply(IdentityRevocations.all, in: merge)
    }

    /// Changes whenever a backup is due. Anybody can cause a failed sign-in.
    package func changeMark() throws -> String { try database.changeMark(ignoring: ["failure"]) }
}

private enum IdentityRevocations {
    static var all: [RevocationRule] { accounts + credentials + rights + federation }

    static func keepTokensInvalid(_ merge: TableMerge, _ restoration: Restoration) throws {
        let tokens = RevocationRule(
            "revoked token",
            query: """
                SELECT lower(hex(audit_id)) AS id, '' AS name FROM present.revocation
                WHERE audit_id NOT IN (SELECT audit_id FROM main.revocation)
                """, keep: [])
        try restoration.apply([tokens.with(.alwaysKept)], in: merge)
        try merge.take("revocation")
        for (table, column) in [("user", "tokens_since"), ("project", "tokens_from")] {
            try merge.rows.run(
                "UPDATE main.\(table) AS old SET \(column) = max(old.\(column), new.\(column)) "
                    + "FROM present.\(table) AS new WHERE new.id = old.id")
        }
        try merge.rows.run(
            "UPDATE user SET tokens_since = ? WHERE \(isDeleted("id", from: "user")) AND EXISTS (SELECT 1 FROM present.user)",
            [.integer(restoration.now / 1_000_000 + 1)])
    }

    private static var accounts: [RevocationRule] {
        let keepDevices = """
            INSERT OR REPLACE INTO main.credential
            SELECT * FROM present.credential WHERE type = 'totp' AND user_id IN revoked
            """
        let keepOldPasswords = [
            "DELETE FROM main.old_password WHERE user_id IN revoked",
            "INSERT INTO main.old_password SELECT * FROM present.old_password WHERE user_id IN revoked",
        ]
        let passwordRules = RevocationRule(
            "changed password rule",
            query: "SELECT name AS id, value AS name FROM (SELECT * FROM present.password_rule "
                + "EXCEPT SELECT * FROM main.password_rule)",
            keep: ["INSERT OR REPLACE INTO main.password_rule SELECT * FROM present.password_rule"])
        return [
            .changed("disabled project", in: "project", ["enabled"], where: "new.enabled = 0"),
            .changed("disabled user", in: "user", ["enabled"], where: "new.enabled = 0"),
            disabledIfDeleted("user", in: "user", name: "name"),
            // A directory checks its users' passwords itself.
            RevocationRule.changed(
                "changed password", in: "user", ["password", "password_set", "is_own"],
                where: "new.directory_id IS NULL AND new.id NOT IN (\(PasswordHashes.onlyEncrypted))"
            ).then(keepOldPasswords),
            RevocationRule.changed("changed sign-in options", in: "user", ["options"]).then([keepDevices]),
            passwordRules,
        ]
    }

    private static var credentials: [RevocationRule] {
        let owner = name(of: "old.user_id", in: "user")
        let (typed, trustor) = ("old.type || ' of ' || \(owner)", name(of: "old.trustor_user_id", in: "user"))
        return [
            // The rows without a blob only name the makers of other credentials.
            .removed("deleted credential", from: "credential", where: "old.blob <> ''", name: typed),
            .changed("changed credential", in: "credential", ["blob", "project_id", "type"], name: typed),
            .removed(
                "deleted application credential", from: "application_credential",
                name: "old.name || ' of ' || \(owner)"),
            .removed("deleted trust", from: "trust", name: trustor),
            .changed("used trust", in: "trust", ["remaining_uses"], name: trustor),
            .removed("deleted OAuth token", from: "oauth_token", name: owner),
            .removed("deleted OAuth consumer", from: "consumer", name: "old.description"),
        ]
    }

    /// A deleted user returns with roles and groups, which count only once somebody enables the user.
    private static var rights: [RevocationRule] {
        let key = ["actor_id", "target_id", "target_kind", "role_id", "is_inherited", "actor_kind"]
        let holder = name(of: "old.actor_id", in: "user", or: name(of: "old.actor_id", in: "user_group"))
        let grant =
            "\(name(of: "old.role_id", in: "role")) || ' of ' || \(holder) || ' on ' || "
            + name(of: "old.target_id", in: "project", or: "old.target_kind")
        let hasActor = "NOT (old.actor_kind = 'user' AND \(isDeleted("old.actor_id", from: "user")))"
        let lacksTarget = "old.target_kind <> 'system' AND \(isDeleted("old.target_id", from: "project"))"
        return [
            .removed(
                "removed role assignment", from: "assignment", key: key, where: "\(hasActor) AND NOT (\(lacksTarget))",
                id: "old.actor_id", name: grant),
            RevocationRule.removed(
                "role in a deleted project", from: "assignment", key: key, where: "\(hasActor) AND \(lacksTarget)",
                id: "old.actor_id", name: grant
            ).with(.alwaysLifted),
            removedMembers("removed group member", from: "membership"),
            .removed(
                "removed implied role", from: "implied_role", key: ["prior", "implied"], id: "old.prior",
                name: "\(name(of: "old.prior", in: "role")) || ' implies ' || \(name(of: "old.implied", in: "role"))"),
        ]
    }

    private static var federation: [RevocationRule] {
        let hasProvider = "old.idp_id IN (SELECT id FROM present.identity_provider)"
        return [
            .changed(
                "disabled identity provider", in: "identity_provider", ["enabled"], where: "new.enabled = 0", name: "''"
            ),
            disabledIfDeleted("identity provider", in: "identity_provider", name: "''"),
            .changed("changed mapping", in: "mapping", ["rules", "schema_version"], name: "''"),
            .removed(
                "deleted protocol", from: "federation_protocol", key: ["idp_id", "id"], where: hasProvider,
                name: "old.idp_id"),
            .changed(
                "changed protocol", in: "federation_protocol", ["mapping_id"], key: ["idp_id", "id"], name: "old.idp_id"
            ),
            .changed(
                "changed OpenID client", in: "openid_client",
                ["audience", "client_id", "client_secret", "keys", "dashboards"], key: ["idp_id", "protocol_id"],
                id: "old.protocol_id", name: "old.idp_id"),
            .removed(
                "removed federated identity", from: "federated_user",
                key: ["idp_id", "protocol_id", "unique_id", "user_id"],
                where: "\(hasProvider) AND old.user_id IN (SELECT id FROM present.user)", id: "old.user_id",
                name: "old.unique_id"),
            removedMembers("removed federated member", from: "expiring_membership"),
        ]
    }

    private static func removedMembers(_ kind: String, from table: String) -> RevocationRule {
        .removed(
            kind, from: table, key: ["user_id", "group_id"], where: "old.user_id IN (SELECT id FROM present.user)",
            id: "old.user_id",
            name: "\(name(of: "old.user_id", in: "user")) || ' in ' || \(name(of: "old.group_id", in: "user_group"))")
    }

    private static func disabledIfDeleted(_ kind: String, in table: String, name: String) -> RevocationRule {
        RevocationRule(
            "deleted \(kind)",
            query:
                "SELECT id, \(name) AS name FROM main.\(table) WHERE enabled = 1 AND \(isDeleted("id", from: table))",
            keep: ["UPDATE main.\(table) SET enabled = 0 WHERE id IN revoked"])
    }

    private static func isDeleted(_ id: String, from table: String) -> String {
        "\(id) NOT IN (SELECT id FROM present.\(table))"
    }

    private static func name(of id: String, in table: String, or other: String = "''") -> String {
        "ifnull((SELECT name FROM main.\(table) WHERE id = \(id)), \(other))"
    }
}
