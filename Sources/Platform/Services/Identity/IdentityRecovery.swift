import PlatformKit
import SQL

/// Adds a lost cloud's domains, projects, users and credentials. The administrator is the new cloud's.
package struct IdentityRecovery: Sendable {
    /// Names the keys of `credentialKeys` among those of a backup.
    package static let keyPurpose = "identity credentials"

    /// The directory of this cloud's keys.
    let secrets: KeyDirectory

    /// The keys in a directory, as a recovery needs them.
    package static func credentialKeys(in directory: KeyDirectory) throws -> [[UInt8]] {
        try FernetKeys.files(in: directory).values.map(\.text)
    }

    var steps: RecoverySteps {
        var steps = RecoverySteps(tables: Schema.state.recovered)
        steps.findProjects = { name, merge in
            try merge.texts("SELECT id FROM project WHERE is_domain = 0 AND (id = ?1 OR name = ?1)", [.text(name)])
        }
        steps.revoke = { try Self.applyLaterRevocations($0, $1) }
        steps.prepare = { merge, recovery in
            try Self.dropOtherUsers(merge, recovery)
            try identifyBuiltIn(merge, recovery)
            try reencrypt(merge, recovery)
            recovery.projects = Set(try merge.texts("SELECT id FROM project WHERE is_domain = 0"))
            recovery.keyManagerURL = try merge.texts(
                """
                SELECT url FROM present.endpoint WHERE interface = 'public' AND service_id IN
                    (SELECT id FROM present.service WHERE type = 'key-manager') ORDER BY usual_url IS NULL, id
                """
            ).first
        }
        steps.select = { merge, recovery in
            try Self.dropOtherProjects(merge, recovery)
            try Self.isolate(merge, recovery)
            let sameDomain = "old.domain_id IS new.domain_id"
            // A namesake in the new cloud may be somebody else, and must not get their rights.
            for (table, kind) in [("project", "project"), ("user", "user"), ("user_group", "group")] {
                try recovery.avoidNames(in: table, as: kind, where: sameDomain, in: merge)
            }
            try recovery.avoidNames(
                in: "application_credential", as: "application credential", where: "old.user_id = new.user_id",
                in: merge)
            try recovery.count("project", as: "domains", where: "is_domain = 1", in: merge)
            try recovery.count("project", as: "projects", where: "is_domain = 0", in: merge)
            try recovery.count("user", as: "users", in: merge)
            try recovery.count("user_group", as: "groups", in: merge)
            try Self.selectCatalog(merge, recovery)
            // Failed sign-ins lock the recovered users out as before, but none of this cloud's.
            try merge.rows.run("DELETE FROM main.failure WHERE user_id IN (SELECT id FROM present.user)")
        }
        steps.finish = { merge, _ in
            try merge.rows.run("DELETE FROM main.deleted_project WHERE id IN (SELECT id FROM main.project)")
        }
        return steps
    }

    private func identifyBuiltIn(_ merge: TableMerge, _ recovery: Recovery) throws {
        let namesake = "old.name = new.name AND old.domain_id IS new.domain_id"
        try recovery.identify("role", where: namesake, in: merge)
        try recovery.identify("service", where: "old.type = new.type AND old.name = new.name", in: merge)
        // An administrator can have renamed one of the cloud's own.
        let areOwn = """
            (old.id, new.id) IN (SELECT lost.service_id, own.service_id
                FROM main.own_service AS lost JOIN present.own_service AS own USING (type))
            """
        try recovery.identify("service", where: areOwn, in: merge)
        let isBuiltIn = "\(namesake) AND old.domain_id = 'default' AND old.name = "
        try recovery.identify("project", where: isBuiltIn + "'service'", in: merge)
        try recovery.identify("user", where: isBuiltIn + "'admin'", in: merge)
        for id in try merge.texts("SELECT id FROM user WHERE name = 'admin'") where recovery.renamed[id] != nil {
            recovery.note(.substituted, "user", id: id, name: "admin", "is this cloud's admin, with its password")
        }
    }

    private func reencrypt(_ merge: TableMerge, _ recovery: Recovery) throws {
        let former = (recovery.request.formerKeys[Self.keyPurpose] ?? []).compactMap(FernetKey.init)
        let own = try FernetKeys(directory: secrets)
        let columns =
            [
                ("credential", "blob", "1"), ("openid_client", "client_secret", "1"), ("consumer", "secret", "1"),
                ("oauth_token", "secret", "1"), ("domain_option", "value", "name = 'password'"),
            ] + PasswordHashes.columns.map { ($0.table, $0.column, "1") }
        for (table, column, condition) in columns {
            for row in try merge.rows.rows("SELECT rowid AS n, \(column) AS text FROM \(table) WHERE \(condition)") {
                // What the lost cloud could not decrypt stays as unreadable as it was.
                guard let text = row.text("text"), let opened = former.compactMap({ $0.open(text.utf8) }).first
                else { continue }
                let encrypted = try own.seal(opened.message, now: recovery.world.now / 1_000_000)
                try merge.rows.run("UPDATE \(table) SET \(column) = ? WHERE rowid = ?", [.text(encrypted), row["n"]])
            }
        }
    }
}
