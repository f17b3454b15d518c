import JSON
import PlatformKit
import SQL
import ServiceAPI

/// An entry in a server's history. That of an operation has the same id, and shows how far that has come.
struct ServerAction: Record {
    static let table = "server_action"

    let id, serverID, name, event, requestID, projectID, userID: String
    var host: String?
    /// Why it has failed. On an action that is not finished, why its request has withdrawn it.
    var problem: String?
    let createdAt: Int64
    /// When the last step ended.
    var updatedAt: Int64
    var finishedAt: Int64?

    init(_ id: String, _ name: String, event: String, of server: Server, _ call: Call, at now: Int64) {
        (self.id, self.name, self.event, serverID, host) = (id, name, event, server.id, server.host)
        (requestID, userID, projectID) = (call.id, call.userID, call.caller?.project?.id ?? server.projectID)
        (createdAt, updatedAt) = (now, now)
    }

    /// Records something that is done when its transaction commits.
    static func record(_ name: String, of server: Server, _ call: Call, _ change: Change) throws {
        var action = ServerAction(change.newID(), name, event: "api_\(name)", of: server, call, at: change.now)
        action.finishedAt = change.now
        try action.insert(in: change.rows)
    }

    static func isRunning(_ id: String?, in rows: SQLConnection) throws -> Bool {
        try id.map { try count(where: "id = ? AND finished_at IS NULL", [.text($0)], in: rows) > 0 } ?? false
    }
}

/// `os-instance-actions`.
struct ActionHistory: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route("GET", "/servers/{id}/os-instance-actions", .reader("os-instance-actions:list"), list),
            Route("GET", "/servers/{id}/os-instance-actions/{request}", .reader("os-instance-actions:show"), show),
        ]
    }

    private func view(_ action: ServerAction, _ call: Call) -> JSONValue {
        let view: JSONValue = [
            "action": action.name.stored, "instance_uuid": action.serverID.stored,
            "request_id": action.requestID.stored,
            "user_id": action.userID.stored, "project_id": action.projectID.stored,
            "message": message(of: action, call),
            "start_time": Timestamp.view(action.createdAt), "updated_at": Timestamp.view(action.updatedAt),
        ]
        return call.versioned(view, ["updated_at": 58...latest])
    }

    private func message(of action: ServerAction, _ call: Call) -> JSONValue {
        action.problem.map { HostDetail.shown($0, to: call) }.stored
    }

    private func list(_ call: Call) throws -> Reply {
        try context.read { rows in
            var own = Page.Filter()
            own.add("server_id = ?", [.text(try call.server(in: rows, evenDeleted: call.minor >= 21).id)])
            var filter = own
            let paged = call.minor >= 58 ? call : call.with(query: [])
            try paged.filterChanges(&filter)
            let listing = Page.Listing(
                ServerAction.table, id: "request_id", columns: ["created_at"], isNewestFirst: true, limits: (1000, 1000)
            )
            let page = try Page(paged, listing)
            let found = try page.rows(where: filter, markers: own, in: rows)
            let next = call.minor >= 58 ? page.marker(after: found) : nil
            return call.list(
                "instanceActions", try found.map { view(try ServerAction($0), call) }, next: next, links: "links")
        }
    }

    private func show(_ call: Call) throws -> Reply {
        let (server, found) = try context.read { rows in
            let values: [SQLValue] = [.text(call["id"]), .text(call["request"])]
            return (
                try call.server(in: rows, evenDeleted: call.minor >= 21),
                try ServerAction.all(where: "server_id = ? AND request_id = ?", values, in: rows).first
            )
        }
        guard let action = found else { throw Fault.notFound("Action", call["request"]) }
        let result: String? = action.finishedAt == nil ? nil : action.problem == nil ? "Success" : "Error"
        var event: JSONValue = [
            "event": action.event.stored, "start_time": Timestamp.view(action.createdAt), "result": result.stored,
            "finish_time": Timestamp.view(action.finishedAt),
            "hostId": ServerViews.hostID(action.host, in: server.projectID).stored,
        ]
        if call.minor >= 84 { event = event + ["details": message(of: action, call)] }
        if call.isAdmin { event = event + ["traceback": action.problem.stored, "host": action.host.stored] }
        let events: JSONValue = ["events": [call.versioned(event, ["hostId": 62...latest, "host": 62...latest])]]
        return Reply(200, ["instanceAction": view(action, call) + (call.isAdmin || call.minor >= 51 ? events : [:])])
    }
}
