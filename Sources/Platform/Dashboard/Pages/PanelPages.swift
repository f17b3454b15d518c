import JSON
import PlatformKit

/// The list and the detail page of a panel.
struct PanelPages {
    let page: Page
    let panel: Panel

    private var query: Fields { page.request.query }

    func respond() throws -> WebResponse {
        let resources = try Resources(page: page, panel: panel)
        return panel.list != nil && query["id"] == nil ? try list(resources) : try details(resources)
    }

    private func list(_ resources: Resources) throws -> WebResponse {
        var resources = resources
        let canListAll = panel.owner != nil && page.scope["$admin"].isTrue
        let (search, all) = (query["q"], canListAll && query["all"] != nil ? "1" : nil)
        if all != nil { (resources.scope["$all"], resources.scope["$own"]) = (true, .null) }
        let period = try panel.hasPeriod ? Period(query) : nil
        if let period { resources.scope["$period"] = period.value }
        if query["format"] == "csv" { return try resources.csv(search: search) }
        let (items, next) = try resources.list(after: query["marker"], search: search)
        let kept = [
            ("q", search), ("all", all), ("parent", resources.parent), ("from", period?.from), ("to", period?.to),
        ]
        var table = resources.table(items)
        let filter: View = ["text": search, "all": all, "parent": resources.parent, "hint": "Search by name"]
        table.set("search", period != nil || items.isEmpty && search == nil && !canListAll ? nil : filter)
        if let period {
            let days: View = ["from": period.from, "to": period.to, "parent": resources.parent]
            table.set("period", days)
        }
        table.set("export", items.isEmpty ? nil : Address.of(panel.id, kept + [("format", "csv")]))
        table.set("first", query["marker"] == nil ? nil : Address.of(panel.id, kept))
        table.set("next", next.map { Address.of(panel.id, kept + [("marker", $0)]) })
        table.set("isSearch", search != nil)
        if canListAll {
            let toggle: View = [
                "own": Address.of(panel.id), "all": Address.of(panel.id, [("all", "1")]), "isAll": all != nil,
            ]
            table.set("projects", toggle)
        }
        let title = resources.scope["$parent"]["name"]?.string.map { "\(panel.title): \($0)" } ?? panel.title
        let heading: View = ["title": title, "help": panel.help, "toolbar": resources.toolbar(isPrimary: true)]
        return try page.render(heading, [table], panel: panel, isLive: panel.isLive)
    }

    private func details(_ resources: Resources) throws -> WebResponse {
        let id = query["id"] ?? ""
        let item = try resources.item(id)
        let scope = resources.scope.with(item)
        var blocks: [View] = []
        let shortcuts = page.offered(panel.shortcuts, in: scope).map { action -> View in
            var view = page.view(of: action, panel, in: scope, query: [])
            view.set("help", action.help?.text(in: scope))
            return view
        }
        if !shortcuts.isEmpty { blocks.append(["template": "shortcuts", "shortcuts": shortcuts]) }
        let facts = page.facts(panel.facts, in: scope)
        if !facts.isEmpty { blocks.append(["template": "facts", "facts": facts]) }
        for section in panel.sections where page.has(section.service) && section.condition.holds(in: scope) {
            var block: View?
            // One service that fails does not take the page with it.
            do { block = try view(of: section, in: scope, id: id) } catch let fault as Fault {
                block = ["template": "notice", "text": fault.message]
            }
            block?.set("title", section.title)
            if let block { blocks.append(block) }
        }
        let actions = page.offered(panel.actions.filter { !$0.isForList }, in: scope)
        let name = resources.name(of: item)
        let heading: View = [
            "title": name.isEmpty ? panel.title : name, "help": id.isEmpty ? panel.help : nil,
            "parts": panel.status.map { page.parts(of: $0, in: scope) },
            "crumbs": crumbs(in: scope, id: id).map { crumb -> View in ["title": crumb.title, "href": crumb.href] },
            "toolbar": page.toolbar(
                buttons: actions.filter(\.isProminent), menu: actions.filter { !$0.isProminent }, panel, in: scope,
                query: [("id", query["id"])]),
        ]
        return try page.render(heading, blocks, panel: panel, isLive: panel.isLive)
    }

    /// The pages above a detail page.
    func crumbs(in scope: Scope, id: String) -> [(title: String, href: String)] {
        if panel.id == ObjectBrowser.panel { return ObjectBrowser.crumbs(id) }
        if panel.up.count == 2, let href = try? panel.up[1].url(in: scope) {
            return [(panel.up[0].text(in: scope), href)]
        }
        return panel.list == nil ? [] : [(panel.title, Address.of(panel.id))]
    }

    private func view(of section: Section, in scope: Scope, id: String) throws -> View? {
        let scope = try section.call.map { scope.with(try page.api.perform($0, in: scope)) } ?? scope
        switch section.content {
        case .table(let name):
            guard let panel = try? page.panel(name) else { return nil }
            var resources = Resources(page: page, panel: panel, scope: page.scope)
            if !id.isEmpty { resources.belong(to: scope.item, "\(self.panel.id)/\(id)") }
            let (items, next) = try resources.list()
            var table = resources.table(items)
            table.set("toolbar", resources.toolbar(isPrimary: false))
            table.set("isCompact", true)
            table.set("next", next.map { Address.of(name, [("parent", resources.parent), ("marker", $0)]) })
            return table
        case .facts(let facts): return ["template": "facts", "facts": page.facts(facts, in: scope)]
        case .text(let template): return ["template": "text", "text": Self.printable(template.text(in: scope))]
        case .meters(let meters):
            return ["template": "meters", "meters": meters.compactMap { view(of: $0, in: scope) }]
        case .plots(let plots):
            let views = plots.map { Plot(title: $0.title, unit: $0.unit, $0.series, in: scope).view }
            return ["template": "plots", "plots": views]
        case .custom(.folder): return try ObjectBrowser(page: page).folder(scope.item)
        case .custom(.preview): return try ObjectBrowser(page: page).preview(scope.item)
        case .custom(.topology): return try Topology(page: page).view
        case .custom(.console):
            return ["template": "console", "id": id, "isSerial": query["serial"] != nil]
        }
    }

    private func view(of meter: Section.Meter, in scope: Scope) -> View? {
        guard let used = meter.used.value(in: scope).quantity else { return nil }
        let limit = meter.limit.value(in: scope).quantity ?? -1
        func amount(_ value: Double) -> String {
            let scale: Double? = ["B": 1, "MiB": 0x1p20, "GiB": 0x1p30][meter.unit]
            return scale.map { Format.bytes(value * $0) } ?? Format.number(value)
        }
        let percent = limit > 0 ? Int((min(max(used / limit, 0), 1) * 100).rounded(.up)) : limit == 0 ? 100 : 0
        return [
            "label": meter.label, "used": amount(used), "limit": limit < 0 ? nil : amount(limit),
            "percent": percent > 0 ? "\(percent)" : nil, "class": percent >= 90 ? "bad" : "",
        ]
    }

    /// Without terminal escape sequences and control characters.
    private static func printable(_ text: String) -> String {
        var (result, isInEscape) = (String.UnicodeScalarView(), false)
        for scalar in text.unicodeScalars {
            if isInEscape {
                isInEscape = scalar == "[" || 32..<64 ~= scalar.value
            } else if scalar.value == 27 {
                isInEscape = true
            } else if scalar.value >= 32 || scalar == "\n" || scalar == "\t" {
                result.append(scalar)
            }
        }
        return String(result)
    }
}
