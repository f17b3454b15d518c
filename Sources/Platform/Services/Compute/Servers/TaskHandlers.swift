import PlatformKit
import SQL
import ServiceAPI

/// `/ringfort/tasks`: the actions on servers that are running or have failed lately.
struct TaskHandlers: Sendable {
    private static let maxTasks = 1000
    private static let maxAge = 7 * 86_400 * Moment.second

    let context: Context

    var routes: [Route] { [Route(.get, "/ringfort/tasks", .reader("os-instance-actions:list"), run: list)] }

    private func list(_ call: Call, _ query: TaskQuery) throws -> [TaskView] {
        var filter = Page.Filter()
        filter.add(
            "a.finished_at IS NULL OR a.problem IS NOT NULL AND a.finished_at > ?",
            [.integer(context.world.now - Self.maxAge)])
        if query.allTenants {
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
        return try found.map { try view($0, call) }
    }

    private func view(_ row: SQLRow, _ call: Call) throws -> TaskView {
        let action = try ServerAction(row)
        return try TaskView(
            id: action.id, action: action.name, status: action.finishedAt == nil ? .running : .failed,
            message: action.problem.map { HostDetail.shown($0, to: call) }, serverID: action.serverID,
            serverName: row.string("server_name"), serverDeleted: row.integer("server_deleted_at") != nil,
            projectID: row.string("owner"), requestID: action.requestID, startTime: Moment(action.createdAt))
    }
}

/// Whose tasks to list.
private struct TaskQuery: Query {
    @Field(.computeFlag) var allTenants = false
}

/// An action with its server.
private struct TaskView: Document {
    enum Status: String, FieldChoice { case running, failed }

    static let envelope: Envelope = "task"

    var id = ""
    var action = ""
    var status = Status.running
    var message: String?
    var serverID = ServerID.blank
    var serverName = ""
    var serverDeleted = false
    var projectID = ""
    var requestID = ""
    var startTime = Moment(0)
}
