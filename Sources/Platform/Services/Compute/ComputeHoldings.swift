package import PlatformKit
import SQL
import ServiceAPI

extension ComputeService {
    private typealias Kind = ProjectHoldings.Kind

    /// What a project has in this service. Key pairs belong to users.
    package var holdings: ProjectHoldings {
        let database = context.database
        let schedules = Kind("schedule", .automation, in: database, table: Schedule.table) { schedule, row, _ in
            guard row.text("scope") == Schedule.Scope.cloud.rawValue else { return }
            schedule.mark(.keep, "It covers all projects. Remove it, and add it in another project.")
        } remove: { schedule, purge in
            try purge.send("DELETE", to: "compute", "v2.1", "os-schedules", schedule.id)
        }
        let servers = Kind("server", .servers, in: database, table: Server.table, where: "deleted_at IS NULL") {
            server, row, _ in
            if try Server(row).taskState == .deleting { server.action = .wait }
        } remove: { server, purge in
            try purge.send("DELETE", to: "compute", "v2.1", "servers", server.id)
        }
        let groups = Kind(
            "server group", .servers, in: database, table: ServerGroup.table,
            remove: { group, purge in try purge.send("DELETE", to: "compute", "v2.1", "os-server-groups", group.id) })
        let isDeleted = "project_id = ?1 AND deleted_at IS NOT NULL"
        let isOfDeleted = "server_id IN (SELECT id FROM server WHERE \(isDeleted))"
        let blank = """
            project_id = '', user_id = '', name = '', hostname = '', description = NULL, metadata = '{}', tags = '[]',
            key_name = NULL, public_key = NULL, posted_password = NULL, fault = NULL, locked_reason = NULL
            """
        let settings = Kind.settings(
            of: "compute", in: database,
            [
                .init("server_action", where: isOfDeleted), .init("server_migration", where: isOfDeleted),
                // A restore of the database takes a server without a row for one whose row was lost.
                .init("server", where: isDeleted, set: blank),
                // Those of single users are under PROJECT/USER.
                .init("quota", where: "project_id = ?1 OR project_id LIKE ?1 || '/%'"),
            ] + Schema.state.projectSettings)
        return ProjectHoldings([schedules, servers, groups, settings]) { [context] project in
            try context.read { try Self.uses(besides: project, in: $0) }
        }
    }

    /// The images, groups, volumes and ports of other projects' servers.
    private static func uses(besides project: String, in rows: SQLConnection) throws -> [ProjectHoldings.Use] {
        let query = """
            SELECT id, project_id, image_id, group_id, disks, interfaces FROM server
            WHERE deleted_at IS NULL AND project_id <> ?
            """
        return try rows.rows(query, [.text(project)]).flatMap { row -> [ProjectHoldings.Use] in
            let id: String = try row.value("id")
            let owner: String = try row.value("project_id")
            let volumes = try row.value("disks", as: [ServerDisk].self).map(\.volumeID.text)
            let ports = try row.value("interfaces", as: [ServerInterface].self).compactMap(\.portID?.text)
            return (["image_id", "group_id"].compactMap(row.text) + volumes + ports).map {
                ProjectHoldings.Use(kind: "server", id: id, project: owner, used: $0)
            }
        }
    }
}
