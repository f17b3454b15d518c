package import PlatformKit
import SQL

extension IdentityService {
    /// A cloud that has ever started has a row in it.
    package static let userTable = "user"

    /// Users, projects and roles go back, but for the newer projects that own something which stays. The catalog and the
    /// keys stay as they are now.
    ///
    /// - Parameter secrets: the directory of the keys with which this cloud encrypts credentials.
    package static func tables(secrets: KeyDirectory) -> ServiceTables {
        let recovery = IdentityRecovery(secrets: secrets).steps
        var tables = ServiceTables(migrations: Schema.migrations, state: Schema.state, recovery: recovery, merge: merge)
        tables.prepare = { merge, restoration in
            let admin =
                "SELECT id FROM project WHERE is_domain = 0 ORDER BY name = 'admin' AND domain_id = 'default' DESC"
            restoration.adminProject = try merge.texts(admin + " LIMIT 1").first ?? ""
        }
        return tables
    }

    @Sendable private static func merge(_ merge: TableMerge, _ restoration: Restoration) throws {
        let everyone = "SELECT id FROM project UNION SELECT id FROM user UNION SELECT id FROM user_group"
        try merge.define("former", as: merge.texts(everyone))
        try merge.usePresent(["shared_key", "database_owner"])
        try restoration.keepWork(in: merge)
        if try merge.rows.row("SELECT 1 FROM present.endpoint LIMIT 1") != nil {
            try merge.usePresent(["service", "endpoint", "own_service"])
        }

        try merge.define("needed", as: restoration.needed)
        let projects = try merge.takeNew("project", where: "id IN needed")
        try restoration.list(projects, of: "project", as: "project", .kept, in: merge)
        try merge.define("taken", as: projects)
        try merge.take("project_tag", where: "project_id IN taken")
        try merge.take("project_limit", where: "project_id IN taken")
        try merge.take("assignment", where: "target_id IN taken")
        try merge.take(
            "membership", where: "group_id IN (SELECT actor_id FROM main.assignment WHERE target_id IN taken)")
        let isActor = "id IN needed OR id IN (SELECT actor_id FROM main.assignment)"
        try merge.define("taken", as: merge.takeNew("user_group", where: isActor))
        try merge.take("membership", where: "group_id IN taken")
        try merge.takeNew("user", where: isActor)
        try merge.takeNew("role", where: "id IN needed")
        try merge.define("taken", as: merge.takeNew("trust", where: "id IN needed"))
        try merge.take("trust_role", where: "trust_id IN taken")
        // One that has lost its name to a newer one was either renamed, and keeps its present name, or deleted.
        var renamed: [String]
        repeat {
            try merge.repairReferences()
            renamed = try ["project", "user", "user_group"].flatMap { try merge.takeNew($0, where: "id IN former") }
        } while !renamed.isEmpty

        // Assignments have no foreign key to those that a newer one of the same name has displaced.
        try merge.define("displaced", as: merge.texts("SELECT id FROM former EXCEPT SELECT id FROM (\(everyone))"))
        try merge.rows.run("DELETE FROM assignment WHERE actor_id IN displaced OR target_id IN displaced")

        // The account of a project that the restore removes is suspended, as after a deletion.
        try merge.take("deleted_project")
        try merge.rows.run(
            "INSERT OR REPLACE INTO main.deleted_project SELECT id, name, ? FROM present.project WHERE is_domain = 0",
            [.integer(restoration.now / 1_000_000)])
        try merge.rows.run("DELETE FROM main.deleted_project WHERE id IN (SELECT id FROM main.project)")
    }
}
