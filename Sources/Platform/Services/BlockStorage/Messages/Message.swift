import JSON
import PlatformKit
import ServiceAPI
import SQL

/// Tells a project why something failed after its request had been accepted.
struct Message: Owned {
    static let table = "message"
    static let kind = "Message"
    /// 30 days, in microseconds.
    static let lifetime: Int64 = 30 * 86_400 * 1_000_000
    /// The oldest ones beyond this are dropped.
    static let maxPerProject = 1000

    let id: ResourceID<VolumeMessageView>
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
}

extension VolumeMessageView {
    fileprivate init(_ message: Message, _ call: Call) {
        self.init()
        id = message.id
        requestID = message.requestID
        eventID = message.eventID
        resourceType = message.resourceType
        resourceUUID = message.resourceUUID
        userMessage = message.userMessage
        createdAt = Moment(message.createdAt)
        guaranteedUntil = Moment(message.createdAt + Message.lifetime)
        links = call.links("messages", message.id)
    }
}

extension VolumeMessageQuery: RecordQuery {
    typealias Item = Message
    static let listing = sorted(by: ["request_id", "event_id", "resource_type", "resource_uuid", "project_id"])

    func narrow(_ filter: inout RecordFilter, _ call: Call) { filter.match(messageLevel, constant: "ERROR") }
}

/// Shows and deletes messages.
struct MessageHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            Route(.get, "/messages", .reader("message:get_all"), .since(3), run: list),
            Route(.get, "/messages/{id}", .reader("message:get"), .since(3), run: show),
            Route(.delete, "/messages/{id}", .member("message:delete"), .since(3), run: delete),
        ]
    }

    private func list(_ call: Call, _ query: VolumeMessageQuery) throws -> Paged<VolumeMessageView> {
        try context.page(call, query) { message, _ in VolumeMessageView(message, call) }
    }

    private func show(_ call: Call) throws -> VolumeMessageView {
        try context.read { VolumeMessageView(try call.find(Message.self, in: $0), call) }
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write { try call.find(Message.self, in: $0).delete(in: $0.rows) }
        return .done
    }
}
