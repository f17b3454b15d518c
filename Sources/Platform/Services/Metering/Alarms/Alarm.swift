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

    static func listening(in project: String, _ rows: SQLConnection) throws -> [Alarm] {
        try all(where: "project_id = ? AND type = 'event'", [.text(project)], in: rows).filter {
            try $0.definition.enabled
        }
    }

    /// Adds to the history. `author` is absent for what the service does itself.
    func log(_ kind: String, _ detail: JSONValue, by author: Rights?, _ world: World, in rows: SQLConnection) throws {
        let eventID = world.newID()
        let now = world.time
        let change: JSONValue = [
            "event_id": .string(eventID), "alarm_id": .string(id), "type": .string(kind),
            "detail": .string(detail.text),
            "user_id": JSONValue(author?.user), "project_id": JSONValue(author?.project),
            "on_behalf_of": .string(projectID), "timestamp": Time.view(now, zone: ""),
            "severity": .string(try definition.severity),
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
        _ next: String, reason: String, data: JSONValue, by author: Rights? = nil, _ world: World,
        in rows: SQLConnection
    ) throws {
        let definition = try definition
        let previous = definition.state
        if next != previous {
            document = document.merging([
                "state": .string(next), "state_reason": .string(reason),
                "state_timestamp": Time.view(world.time, zone: ""),
            ])
            try update(in: rows)
            try log(
                "state transition", ["state": .string(next), "transition_reason": .string(reason)], by: author, world,
                in: rows)
        }
        // As in Aodh, setting a state by hand runs no actions.
        guard author == nil, next != previous || definition.repeatActions else { return }
        let body: JSONValue = [
            "alarm_id": .string(id), "alarm_name": .string(definition.name), "severity": .string(definition.severity),
            "previous": .string(previous), "current": .string(next), "reason": .string(reason), "reason_data": data,
        ]
        let waiting = try Delivery.count(where: "project_id = ?", [.text(projectID)], in: rows)
        for action in definition.actions(on: next).prefix(max(0, Limits.deliveriesPerProject - waiting)) {
            let url = signals[action] ?? action
            try Delivery(id: world.newID(), projectID: projectID, url: url, body: body, attempts: 0, dueAt: world.time)
                .insert(in: rows)
        }
    }

    /// Fires an event alarm if the event matches its rule.
    mutating func hear(_ event: Notification, _ world: World, in rows: SQLConnection) throws {
        let rule = try eventRule
        guard try Wildcard(rule.eventType).matches(event.type, Budget()) else { return }
        let traits = event.traits
        let now = world.time
        let isMatch = rule.query.allSatisfy { term in
            let trait = String(term.field.dropFirst("traits.".count))
            let actual = term.field == "event_type" ? .string(event.type) : traits.field(trait)
            guard let left = AlarmRequest.convert(actual, to: term.type, now: now),
                let right = AlarmRequest.convert(.string(term.value), to: term.type, now: now)
            else { return false }
            return Comparison.named(term.op)?.holds(left, right) ?? false
        }
        guard isMatch else { return }
        let summary: JSONValue = [
            "message_id": .string(event.id), "event_type": .string(event.type),
            "generated": Time.view(event.time, zone: ""), "resource_id": JSONValue(event.resourceID),
        ]
        try enter(
            "alarm", reason: "Event <id=\(event.id),event_type=\(event.type)> matches the rule.",
            data: ["type": "event", "event": summary], world, in: rows)
    }
}

struct AlarmChange: Record {
    static let table = "alarm_change"

    let id, alarmID, projectID: String
    let createdAt: Int
    let document: JSONValue
}
