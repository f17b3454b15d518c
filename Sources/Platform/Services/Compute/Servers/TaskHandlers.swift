import JSON
import PlatformKit
import SQL
import ServiceAPI

/// `/ringfort/tasks`: the actions on servers that are running or have failed lately.
struct TaskHandlers: Sendable {
    private static let maxTasks = 1000
    private static let maxAge = 7 * 86_400 * Timestamp.second

    let context: Context

    var routes: [Route] { [Route("GET", "/ringfort/tasks", .reader("os-instance-actions:list"), list)] }

    private func list(_ call: Call) throws -> Reply {
        var filter = Page.Filter()
        filter.add(
            "a.finished_at IS NULL OR a.problem IS NOT NULL AND a.finished_at > ?",
            [.integer(context.world.now - Self.maxAge)])
        if try call.flag("all_tenants") ?? false {
            guard call.isAdmin else { throw Fault.forbidden("os_compute_api:servers:index:get_all_tenants") }
        } else {
            // The action's own project is that of its caller, who may be an administrator.
            filter.add("s.project_id = ?", [.text(try call.projectID)])
        }
        let found = try context.read { rows in
            try rows.rows(
                """
                SELECT a.*, s.name AS server_name, s.project_id AS owner, s.deleted_at AS server_deleted_at
                FROM server_action a JOIN server s ON s.id = a.server_id WHERE \(filter.sql)
                ORDER BY a.finished_at IS NULL DESC, a.created_at DESC LIMIT \(Self.maxTasks)
                """, filter.values)
        }
        return Reply(200, ["tasks": .array(try found.map { try view($0, call) })])
    }

    private func view(_ row: SQLRow, _ call: Call) throws -> JSONValue {
        let action = try ServerAction(row)
        return [
            "id": action.id.stored, "action": action.name.stored,
            "status": action.finishedAt == nil ? "running" : "failed",
            "message": action.problem.map { HostDetail.shown($0, to: call) }.stored,
            "server_id": action.serverID.stored, "server_name": row.text("server_name").stored,
            "server_deleted": .bool(row.integer("server_deleted_at") != nil), "project_id": row.text("owner").stored,
            "request_id": action.requestID.stored, "start_time": Timestamp.view(action.createdAt),
        ]
    }
}
