import JSON
import PlatformKit
import SQL

/// The alarms or the changes of alarms that match a filter.
struct AlarmSearch {
    enum Subject {
        case alarms
        /// Of one alarm, or of all.
        case changes(alarmID: String?)

        var fields: [String] {
            switch self {
            case .alarms:
                [
                    "alarm_id", "name", "description", "type", "enabled", "severity", "state", "state_reason",
                    "repeat_actions", "user_id", "project_id", "timestamp", "state_timestamp",
                ]
            case .changes:
                [
                    "event_id", "alarm_id", "type", "detail", "user_id", "project_id", "on_behalf_of", "timestamp",
                    "severity",
                ]
            }
        }

        /// The field that identifies a document.
        var key: String { fields[0] }
    }

    static let order = ["timestamp:desc"]

    let subject: Subject
    /// `nil`: all projects.
    let project: String?
    let filter: Filter

    func page(_ listing: Listing, in rows: SQLConnection) throws -> Listing.Page {
        let scopes = [project.map { Condition("project_id", is: $0) } ?? .always]
        var scan: Scan
        let sortColumns: [String: Listing.Column]
        let textColumns: [String: String]
        switch subject {
        case .alarms:
            scan = Scan(table: Alarm.table, scopes: scopes)
            sortColumns = ["alarm_id": .indexed("id")]
            textColumns = ["alarm_id": "id", "project_id": "project_id", "type": "type"]
        case .changes(let alarmID):
            scan = Scan(table: AlarmChange.table, scopes: scopes)
            scan.keys = ["created_at", "id"].map { Scan.Key(expression: $0) }
            if let alarmID { scan.conditions.append(Condition("alarm_id", is: alarmID)) }
            sortColumns = ["timestamp": .indexed("created_at"), "event_id": .required("id")]
            textColumns = ["event_id": "id", "alarm_id": "alarm_id", "on_behalf_of": "project_id"]
        }
        scan.conditions += filter.equalities.compactMap { field, value in
            textColumns[field].map { Condition($0, is: value) }
        }
        return try listing.page(of: scan, columns: sortColumns, filter: filter, in: rows) { try $0.document() }
    }
}
