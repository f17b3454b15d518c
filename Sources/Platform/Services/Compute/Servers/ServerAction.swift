import PlatformKit
import SQL
import ServiceAPI

/// An entry in a server's history. That of an operation has the same id, and shows how far that has come.
struct ServerAction: Record {
    static let table = "server_action"

    let id: String
    let serverID: ServerID
    let name, event, requestID, projectID, userID: String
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
