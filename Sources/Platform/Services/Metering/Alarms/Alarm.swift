import PlatformKit
import SQL

typealias AlarmID = ResourceID<Alarm>

/// An alarm. `document` is what the API shows.
struct Alarm: Record {
    enum Kind: String, FieldChoice {
        case event
        case byResource = "gnocchi_resources_threshold"
        case byMetrics = "gnocchi_aggregation_by_metrics_threshold"
        case bySearch = "gnocchi_aggregation_by_resources_threshold"
    }

    enum State: String, FieldChoice {
        case insufficientData = "insufficient data"
        case ok, alarm
    }

    enum Severity: String, FieldChoice { case low, moderate, critical }

    static let table = "alarm"
    static let manualReason = "Manually set via API"

    let id: AlarmID
    let projectID: String
    let type: Kind
    /// Whether an administrator has defined it for their own project, so that it reads all metrics.
    let seesAll: Bool
    var document: AlarmView
    /// The signed URL that each `trust+` action stands for.
    let signals: [String: String]

    static func listening(in project: String, _ rows: SQLConnection) throws -> [Alarm] {
        try all(where: "project_id = ? AND type = 'event'", [.text(project)], in: rows).filter {
            $0.document.settings.enabled
        }
    }

    /// Adds to the history. `author` is absent for what the service does itself.
    func log(_ kind: AlarmChangeView.Kind, _ detail: String, by author: Rights?, _ world: World, in rows: SQLConnection)
        throws
    {
        let now = world.time
        let change = AlarmChangeView(
            eventID: AlarmChange.ID(world.newID()), alarmID: id, type: kind, detail: detail, userID: author?.user,
            projectID: author?.project, onBehalfOf: projectID, timestamp: Moment(time: now),
            severity: document.settings.severity)
        try AlarmChange(id: change.eventID, alarmID: id, projectID: projectID, createdAt: now, document: change)
            .insert(in: rows)
        try rows.run(
            """
            DELETE FROM alarm_change WHERE project_id = ?1 AND created_at < (
                SELECT created_at FROM alarm_change WHERE project_id = ?1 ORDER BY created_at DESC
                LIMIT 1 OFFSET \(Limits.alarmChangesPerProject - 1))
            """, [.text(projectID)])
    }

    /// Sets the state. Its actions are queued in the same transaction, if it changes or the alarm repeats them.
    mutating func enter(
        _ next: State, reason: String, cause: AlarmNotice.Cause?, by author: Rights? = nil, _ world: World,
        in rows: SQLConnection
    ) throws {
        let previous = document.state
        if next != previous {
            document.state = next
            document.stateReason = reason
            document.stateTimestamp = Moment(world.now)
            try update(in: rows)
            let transition = AlarmChangeView.Transition(state: next, transitionReason: reason)
            try log(.stateTransition, transition.storedText, by: author, world, in: rows)
        }
        // As in Aodh, setting a state by hand runs no actions.
        guard author == nil, next != previous || document.settings.repeatActions else { return }
        var body = AlarmNotice(
            alarmID: id, alarmName: document.settings.name, severity: document.settings.severity, previous: previous,
            current: next, reason: reason)
        body.reasonData = cause
        let waiting = try Delivery.count(where: "project_id = ?", [.text(projectID)], in: rows)
        for action in document.actions.urls(on: next).prefix(max(0, Limits.deliveriesPerProject - waiting)) {
            try Delivery(
                id: ResourceID(world.newID()), projectID: projectID, url: signals[action] ?? action, body: body,
                attempts: 0, dueAt: world.time
            ).insert(in: rows)
        }
    }

    /// Fires an event alarm if the event matches its rule.
    mutating func hear(_ event: Notification, _ world: World, in rows: SQLConnection) throws {
        guard try document.rules.event?.matches(event, now: world.time) == true else { return }
        var cause = AlarmNotice.EventCause()
        cause.event = AlarmNotice.EventSummary(
            messageID: event.id, eventType: event.type, generated: Moment(time: event.time),
            resourceID: event.resourceID)
        let reason = "Event <id=\(event.id),event_type=\(event.type)> matches the rule."
        try enter(.alarm, reason: reason, cause: .first(cause), world, in: rows)
    }
}

/// An entry of an alarm's history.
struct AlarmChange: Record {
    typealias ID = ResourceID<AlarmChange>

    static let table = "alarm_change"

    let id: ID
    let alarmID: AlarmID
    let projectID: String
    let createdAt: Int
    let document: AlarmChangeView
}
