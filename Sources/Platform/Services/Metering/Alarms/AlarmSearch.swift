import PlatformKit
import SQL

/// The alarms or the changes of alarms that match a filter.
struct AlarmSearch<View: Document> {
    var scan: Scan
    /// What filters and sort terms may name. The first identifies a document.
    private let fields: [String]
    private let sortColumns: [String: SearchPage.Column]
    /// The columns of the fields that the database can compare with a string.
    private let textColumns: [String: String]
    private let order = ["timestamp:desc"]

    init(alarmsOf rights: Rights) where View == AlarmView {
        scan = Scan(table: Alarm.table, scopes: rights.scopes("project_id"))
        fields = [
            "alarm_id", "name", "description", "type", "enabled", "severity", "state", "state_reason", "repeat_actions",
            "user_id", "project_id", "timestamp", "state_timestamp",
        ]
        sortColumns = ["alarm_id": .indexed("id")]
        textColumns = ["alarm_id": "id", "project_id": "project_id", "type": "type"]
    }

    init(changesOf rights: Rights) where View == AlarmChangeView {
        scan = Scan(table: AlarmChange.table, scopes: rights.scopes("project_id"))
        scan.order = Page.Order([Page.Term("created_at"), Page.Term("id")])
        fields = AlarmChangeView.layout.fields.map(\.name)
        sortColumns = ["timestamp": .indexed("created_at"), "event_id": .required("id")]
        textColumns = ["event_id": "id", "alarm_id": "alarm_id", "on_behalf_of": "project_id"]
    }

    func page(_ query: ConditionQuery, now: Int, in rows: SQLConnection) throws -> LinkedPage<View> {
        let expression = UserExpression(allOf: query.terms.filter { $0.field != "all_projects" })
        let page = try SearchPage(query.page, key: fields[0], fields: fields, order: order)
        return try select(page, expression, now: now, in: rows)
    }

    /// Up to `limit` matches, or fewer if the request says so.
    func first(_ limit: Int, _ given: AlarmSearchRequest?, now: Int, in rows: SQLConnection) throws -> LinkedPage<View>
    {
        let request = given ?? AlarmSearchRequest()
        let sort = try UserExpression(embedded: request.orderby).sortTerms()
        let page = try SearchPage(
            key: fields[0], fields: fields, sort: sort.isEmpty ? order : sort, limit: min(request.limit ?? limit, limit)
        )
        return try select(page, UserExpression(embedded: request.filter), now: now, in: rows)
    }

    private func select(_ page: SearchPage, _ expression: UserExpression, now: Int, in rows: SQLConnection) throws
        -> LinkedPage<View>
    {
        let filter = try Filter(expression, fields: fields, now: now)
        var scan = scan
        for (field, value) in filter.equalities {
            if let column = textColumns[field] { scan.filter.add(column, is: value) }
        }
        let found = try page.rows(of: scan, columns: sortColumns, filter: filter, in: rows) { try $0.document() }
        return try found.map { try $0.document(as: View.self) }
    }
}
