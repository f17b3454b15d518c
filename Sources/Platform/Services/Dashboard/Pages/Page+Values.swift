import Daemon
import JSON
import PlatformKit

/// How values and actions are shown.
extension Page {
    private static let goodStates: Set = [
        "active", "available", "in-use", "online", "up", "ok", "enabled", "running", "healthy", "completed",
        "succeeded",
    ]
    private static let badStates: Set = [
        "offline", "unreachable", "problem", "full", "killed", "read-only", "missing", "degraded", "alarm", "blocked",
        "damaged", "out_of_space", "panicked", "crashed", "unresponsive", "hypervisor_unavailable", "host_unreachable",
    ]
    private static let busyStates: Set = [
        "build", "reboot", "hard_reboot", "resize", "revert_resize", "rebuild", "backing-up", "restoring-backup",
        "restoring",
        "reserved", "behind", "new", "backup", "promote", "eject", "detach", "upgrade", "image_snapshot",
        "image_backup",
    ]

    /// The pieces of a table cell or a fact: one for each element of an array.
    func parts(of template: Template, in scope: Scope) -> [View] {
        let display = template.only?.filters.last
        /// What the filter's argument names in the resource.
        func argument() -> JSONValue { (try? Expression((display?.argument ?? "")[...]))?.value(in: scope) ?? .null }
        return template.value(in: scope).elements.compactMap { value -> View? in
            let text = value.plain
            switch display?.filter {
            case .status:
                let state = value.bool.map { $0 ? "enabled" : "disabled" } ?? text
                return ["text": Format.sentence(state), "class": "badge " + tone(of: state)]
            case .prose:
                let pieces = text.split(separator: "`", omittingEmptySubsequences: false).enumerated()
                return [
                    "pieces": pieces.map { index, piece -> View in ["text": String(piece), "isCode": index % 2 == 1] }
                ]
            case .code: return ["text": text, "class": "code"]
            case .link: return link(to: text, in: display?.argument ?? "")
            case .linkby: return link(to: text, ofKind: argument().plain)
            case .message: return ["pieces": pieces(of: text)]
            case .time:
                guard let seconds = value.integer.map(Int64.init) ?? Moment.seconds(text), 0..<1 << 37 ~= seconds else {
                    break
                }
                return time(seconds)
            case .unit:
                guard let amount = value.quantity else { break }
                return ["text": Format.amount(amount, unit: argument().plain)]
            case .meter:
                guard let limit = argument().quantity, limit > 0 else { return nil }
                let percent = (min(max((value.quantity ?? 0) / limit, 0), 1) * 100).rounded()
                return ["text": "\(Int(percent))%", "percent": "\(Int(percent))"]
            default: break
            }
            return ["text": text]
        }
    }

    /// As the user's settings say. The page's script knows the browser's time zone.
    private func time(_ seconds: Int64) -> View {
        let (style, exact) = (scope["$settings"]["times"]?.string ?? "relative", Moment.text(seconds))
        let age = Double(WallClock.system.seconds - seconds)
        let span = Format.duration(abs(age))
        let relative = abs(age) < 60 ? "just now" : age > 0 ? "\(span) ago" : "in \(span)"
        let utc = String(exact.prefix(16)).replacing("T", with: " ") + " UTC"
        return ["text": style == "relative" ? relative : utc, "time": exact, "isLocal": style == "local"]
    }

    func tone(of state: String) -> String {
        let state = state.lowercased()
        if state.hasPrefix("error") || state.hasSuffix("failed") || Self.badStates.contains(state) { return "bad" }
        if state.hasSuffix("complete") || Self.goodStates.contains(state) { return "good" }
        if state == "warning" { return "warning" }
        if state == "awaiting-transfer" { return "neutral" }
        let isPassing = state.hasPrefix("pending") || state.hasSuffix("progress") || state.contains("ing")
        guard isPassing || Self.busyStates.contains(state) else { return "neutral" }
        isBusy = true
        return "busy"
    }

    func facts(_ facts: [Labeled], in scope: Scope) -> [View] {
        facts.compactMap { fact in
            let parts = parts(of: fact.template, in: scope)
            let isLong =
                fact.template.only?.filters.last?.filter != .time && fact.template.text(in: scope).utf8.count > 36
            return parts.isEmpty ? nil : ["label": fact.label, "parts": parts, "isLong": isLong]
        }
    }

    func offered(_ actions: [Action], in scope: Scope) -> [Action] {
        actions.filter { has($0.service) && $0.audience.holds(in: scope) && $0.condition.holds(in: scope) }
    }

    /// The link or button of an action. `query` names the resource and its parent.
    func view(of action: Action, _ panel: Panel, in scope: Scope, query: [(String, String?)], style: String = "")
        -> View
    {
        if let quota = action.quota, let response = try? api.perform(quota.call, in: scope),
            let used = quota.used.value(in: scope.with(response)).quantity,
            let limit = quota.limit.value(in: scope.with(response)).quantity, limit >= 0, used >= limit
        {
            return ["title": "\(action.title) (quota reached)", "class": style, "isDisabled": true]
        }
        let link = try? action.link?.url(in: scope)
        return [
            "title": action.title, "icon": action.icon, "class": action.removes ? style + " danger" : style,
            "href": link ?? Address.of(panel.id, [("action", action.id)] + query),
            "isPost": link == nil && !action.hasForm, "isDialog": link?.contains("action=") ?? action.hasForm,
        ]
    }

    /// Buttons, of which the first stands out, and menus for the rest. A table's row has only one menu.
    func toolbar(
        buttons: [Action], menu: [Action], _ panel: Panel, in scope: Scope, query: [(String, String?)],
        isPrimary: Bool = false, isRow: Bool = false
    ) -> View {
        let buttons = buttons.enumerated().map { index, action in
            view(
                of: action, panel, in: scope, query: query, style: index == 0 && isPrimary ? "button primary" : "button"
            )
        }
        var titles: [String?] = []
        for title in isRow ? [] : menu.compactMap(\.menu) where !titles.contains(title) { titles.append(title) }
        let menus = (titles + [nil]).compactMap { title -> View? in
            let items = menu.filter { isRow || $0.menu == title }.map { view(of: $0, panel, in: scope, query: query) }
            return items.isEmpty ? nil : ["id": menuID(), "title": title, "items": items]
        }
        return ["buttons": buttons, "menus": menus]
    }
}
