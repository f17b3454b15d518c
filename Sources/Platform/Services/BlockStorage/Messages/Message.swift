import JSON
import PlatformKit
import SQL

/// Tells a project why something failed after its request had been accepted.
struct Message: Owned {
    static let (table, kind) = ("message", "Message")
    /// 30 days, in microseconds.
    static let lifetime: Int64 = 30 * 86_400 * 1_000_000
    /// The oldest ones beyond this are dropped.
    static let maxPerProject = 1000

    let id: String
    let projectID: String
    let requestID: String
    let eventID: String
    let resourceType: String
    let resourceUUID: String
    let userMessage: String
    let createdAt: Int64

    static func add(
        _ problem: String, about operation: any VolumeOperation.Type, _ header: OperationHeader, _ change: Change
    ) throws {
        let subject = operation.subject
        try Message(
            id: change.newID(), projectID: header.projectID, requestID: header.requestID,
            eventID: "VOLUME_\(subject.resourceType)_\(operation.kind.uppercased())_FAILED",
            resourceType: subject.resourceType,
            resourceUUID: header.resourceID, userMessage: "\(subject.action): \(problem)", createdAt: change.now
        ).insert(in: change.rows)
        try change.rows.run(
            """
            DELETE FROM message WHERE project_id = ?1 AND id NOT IN (
                SELECT id FROM message WHERE project_id = ?1 ORDER BY created_at DESC LIMIT \(maxPerProject))
            """, [.text(header.projectID)])
    }

    func view(_ call: Call) -> JSONValue {
        [
            "id": .string(id), "request_id": .string(requestID), "event_id": .string(eventID), "message_level": "ERROR",
            "resource_type": .string(resourceType), "resource_uuid": .string(resourceUUID),
            "user_message": .string(userMessage), "created_at": Timestamp.view(createdAt),
            "guaranteed_until": Timestamp.view(createdAt + Self.lifetime), "links": call.links("messages", id),
        ]
    }
}

struct MessageHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let version = Microversion(3, 3)
        return [
            Route("GET", "/messages", .reader("message:get_all"), since: version, list),
            Route("GET", "/messages/{id}", .reader("message:get"), since: version) { call in
                try context.read { Reply(200, ["message": try call.find(Message.self, in: $0).view(call)]) }
            },
            Route("DELETE", "/messages/{id}", .member("message:delete"), since: version) { call in
                try context.write { try call.find(Message.self, in: $0).delete(in: $0.rows) }
                return .done
            },
        ]
    }

    static var listing: Listing<Message> {
        let columns = ["request_id", "event_id", "resource_type", "resource_uuid", "project_id"]
        var filters = Dictionary(uniqueKeysWithValues: columns.map { ($0, Listing<Message>.Filter.text(column: $0)) })
        filters["message_level"] = .constant("ERROR")
        return Listing("messages", sortKeys: columns, filters: filters)
    }

    private func list(_ call: Call) throws -> Reply {
        try context.read { try Self.listing.reply(call, among: call.visibleProjects, in: $0) { $0.view(call) } }
    }
}
