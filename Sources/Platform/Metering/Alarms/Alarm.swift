import JSON
import PlatformKit
import SQL

/// An alarm. `document` is what the API shows.
struct Alarm: Record {
    static let table = "alarm"
    static let states = ["insufficient data", "ok", "alarm"]
    static let actionFields = ["insufficient_data_actions", "ok_actions", "alarm_actions"]

    let id, projectID, type: String
    /// Whether an administrator has defined it for their own project, so that it reads all metrics.
    let seesAll: Bool
    var document: JSONValue
    /// The signed URL that each `trust+` action stands for.
    let signals: [String: String]

    var state: String { document.field("state").plainText }
    var rule: JSONValue { document.field("\(type)_rule") }
    var isEnabled: Bool { document.field("enabled") == true }
    var rights: Rights { Rights(user: document.field("user_id").plainText, project: projectID, readsAll: seesAll) }

    static func listening(in project: String, _ rows: SQLConnection) throws -> [Alarm] {
        try all(where: "project_id = ? AND type = 'event'", [.text(project)], in: rows).filter(\.isEnabled)
    }

    /// Adds to the history. `author` is absent for what the service does itself.
    func log(_ kind: String, _ detail: JSONValue, by author: Rights?, in rows: SQLConnection) throws {
        let (eventID, now) = (UUIDText.make(), Time.now)
        let change: JSONValue = [
            "event_id": .string(eventID), "alarm_id": .string(id), "type": .string(kind),
            "detail": .string(detail.text),
            "user_id": JSONValue(author?.user), "project_id": JSONValue(author?.project),
            "on_behalf_of": .string(projectID), "timestamp": Time.view(now, zone: ""),
            "severity": document.field("severity"),
        ]
        try AlarmChange(id: eventID, alarmID: id, projectID: projectID, createdAt: now, document: change).insert(
            in: rows)
        try rows.run(
            """
            DELETE FROM alarm_change WHERE project_id = ?1 AND created_at < (
                SELECT created_at FROM alarm_change WHERE project_id = ?1 ORDER BY created_at DESC
                LIMIT 1 OFFSET \(Limits.alarmChangesPerProject - 1))
            """, [.text(projectID)])
    }

    /// Sets the state. Its actions are queued in the same transaction, if it changes or the alarm repeats them.
    mutating func enter(
        _ next: String, reason: String, data: JSONValue, by author: Rights? = nil, in rows: SQLConnection
    ) throws {
        let previous = state
        if next != previous {
            document = document.merging([
                "state": .string(next), "state_reason": .string(reason),
                "state_timestamp": Time.view(Time.now, zone: ""),
            ])
            try update(in: rows)
            try log(
                "state transition", ["state": .string(next), "transition_reason": .string(reason)], by: author, in: rows
            )
        }
        // As in Aodh, setting a state by hand runs no actions.
        guard author == nil, next != previous || document.field("repeat_actions") == true else { return }
        let body: JSONValue = [
            "alarm_id": .string(id), "alarm_name": document.field("name"), "severity": document.field("severity"),
            "previous": .string(previous), "current": .string(next), "reason": .string(reason), "reason_data": data,
        ]
        let waiting = try Delivery.count(where: "project_id = ?", [.text(projectID)], in: rows)
        let actions = document.field(next.replacing(" ", with: "_") + "_actions").array ?? []
        for action in actions.prefix(max(0, Limits.deliveriesPerProject - waiting)) {
            let url = signals[action.plainText] ?? action.plainText
            try Delivery(id: UUIDText.make(), projectID: projectID, url: url, body: body, attempts: 0, dueAt: Time.now)
                .insert(in: rows)
        }
    }

    /// Fires an event alarm if the event matches its rule.
    mutating func hear(_ event: Notification, in rows: SQLConnection) throws {
        guard try Wildcard(rule.field("event_type").plainText).matches(event.type, Budget()) else { return }
        let traits = event.traits
        let isMatch = (rule.field("query").array ?? []).allSatisfy { condition in
            let (field, type) = (condition.field("field").plainText, condition.field("type").plainText)
            let actual =
                field == "event_type" ? .string(event.type) : traits.field(String(field.dropFirst("traits.".count)))
            guard let left = AlarmRequest.convert(actual, to: type),
                let right = AlarmRequest.convert(condition.field("value"), to: type)
            else { return false }
            return Comparison.named(condition.field("op").plainText)?.holds(left, right) ?? false
        }
        guard isMatch else { return }
        let summary: JSONValue = [
            "message_id": .string(event.id), "event_type": .string(event.type),
            "generated": Time.view(event.time, zone: ""), "resource_id": JSONValue(event.resourceID),
        ]
        try enter(
            "alarm", reason: "Event <id=\(event.id),event_type=\(event.type)> matches the rule.",
            data: ["type": "event", "event": summary], in: rows)
    }
}

struct AlarmChange: Record {
    static let table = "alarm_change"

    let id, alarmID, projectID: String
    let createdAt: Int
    let document: JSONValue
}
