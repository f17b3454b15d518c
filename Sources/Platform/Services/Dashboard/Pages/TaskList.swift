import JSON
import PlatformKit

/// What is running and what has failed in all services, read with the user's own rights.
struct TaskList {
    let page: Page
    let scope: Scope

    /// Resources of each kind.
    private static let maxChecked = 1000
    private static let order = ["warning", "in progress", "failed"]

    /// Running tasks come before failed ones, and the newest first.
    func rows(from sources: [TaskSource]) -> [JSONValue] {
        let keyed = sources.flatMap(rows(of:)).map { row in
            (rank: Self.order.firstIndex(of: row.at(["state"]).plain) ?? 0, time: row.at(["time"]).plain, row: row)
        }
        return keyed.sorted { ($0.rank, $1.time) < ($1.rank, $0.time) }.map(\.row)
    }

    private func rows(of source: TaskSource) -> [JSONValue] {
        guard let panel = try? page.panel(source.panel) else { return [] }
        var resources = Resources(page: page, panel: panel, scope: scope)
        resources.scope["$filter"] = .null
        do {
            let (items, next) = try resources.list(limit: Self.maxChecked)
            let notes = next == nil ? [] : [warning("Only the first 1,000 were checked.", on: panel)]
            return items.compactMap { task(of: $0, among: resources, source) } + notes
        } catch {
            return [warning("They could not be checked. \(page.visit.dashboard.fault(of: error).message)", on: panel)]
        }
    }

    private func task(of item: JSONValue, among resources: Resources, _ source: TaskSource) -> JSONValue? {
        let (panel, scope) = (resources.panel, resources.scope.with(item))
        guard source.filter.holds(in: scope), let status = (source.state ?? panel.status)?.text(in: scope),
            let state = ["busy": "in progress", "bad": "failed"][page.tone(of: status)]
        else { return .none }
        let row: JSONValue = [
            "id": .string("\(panel.id)/\(resources.key(of: item))"), "name": .string(resources.name(of: item)),
            "kind": .string(source.kind), "$icon": .string(panel.icon), "state": .string(state),
            "$href": JSONValue(source.isLinked.holds(in: scope) ? resources.address(of: item) : nil),
            "action": .string(source.action?.text(in: scope) ?? status), "time": source.time.value(in: scope),
            "cause": state == "failed" ? source.cause.value(in: scope) : .null,
            "project_id": (source.project ?? panel.owner)?.value(in: scope) ?? scope["$project"],
        ]
        return row
    }

    private func warning(_ text: String, on panel: Panel) -> JSONValue {
        ["id": .string(panel.id), "name": .string(panel.title), "state": "warning", "cause": .string(text)]
    }
}
