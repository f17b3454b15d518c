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
        let filters = panel.filters.filter { $0.condition.holds(in: resources.scope) }
        let chosen = filters.compactMap { field in query[field.name].map { JSONMember(field.name, .string($0)) } }
        resources.scope["$filter"] = .object(chosen)
        if query["format"] == "csv" { return try resources.csv(search: search) }
        let (items, next) = try resources.list(after: query["marker"], search: search)
        let days: [(String, String?)] = [("from", period?.from), ("to", period?.to)]
        var kept: [(String, String?)] = [("q", search), ("all", all), ("parent", resources.parent)] + days
        kept += chosen.map { ($0.name, $0.value.string) }
        let isSearch = search != nil || !chosen.isEmpty
        var table = resources.table(items)
        if period == nil, !items.isEmpty || isSearch || canListAll {
            let inputs = filters.map {
                FieldView(field: $0, page: page, scope: resources.scope, isFilter: true).view(error: nil)
            }
            let form: View = [
                "text": search, "all": all, "parent": resources.parent, "hint": "Search by name", "filters": inputs,
            ]
            table.set("search", form)
        }
        table.set("export", items.isEmpty ? nil : Address.of(panel.id, kept + [("format", "csv")]))
        table.set("first", query["marker"] == nil ? nil : Address.of(panel.id, kept))
        table.set("next", next.map { Address.of(panel.id, kept + [("marker", $0)]) })
        table.set("isSearch", isSearch)
        if canListAll {
            let toggle: View = [
                "own": Address.of(panel.id, days), "all": Address.of(panel.id, days + [("all", "1")]),
                "isAll": all != nil,
            ]
            table.set("projects", toggle)
        }
        let title = resources.scope["$parent"]["name"]?.string.map { "\(panel.title): \($0)" } ?? panel.title
        var heading: View = [
            "title": title, "help": panel.help, "toolbar": resources.toolbar(isPrimary: period == nil),
        ]
        if let period {
            let form: View = ["from": period.from, "to": period.to, "parent": resources.parent, "all": all]
            heading.set("period", form)
        }
        if panel.group == nil {
            heading.set("crumbs", views(of: crumbs(in: resources.scope, id: "").filter { $0.title != panel.title }))
        }
        let summary = try blocks(of: panel.summary, in: resources.loadedScope(), id: "")
        let starters = items.isEmpty && !isSearch ? try emptyTable(in: resources.scope) : []
        return try page.render(heading, summary + [table] + starters, panel: panel, isLive: panel.isLive)
    }

    private func emptyTable(in scope: Scope) throws -> [View] {
        guard let name = panel.emptyTable, let other = try? page.panel(name) else { return [] }
        let section = try Definition.read(["title": .string(other.title), "table": .string(name)]) {
            try Section($0, service: other.service)
        }
        return try blocks(of: [section], in: scope, id: "")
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
        blocks += try self.blocks(of: panel.sections, in: scope, id: id)
        let actions = page.offered(panel.actions.filter { !$0.isForList }, in: scope)
        let name = resources.name(of: item)
        let heading: View = [
            "title": name.isEmpty ? panel.title : name, "help": id.isEmpty ? panel.help : nil,
            "parts": panel.status.map { page.parts(of: $0, in: scope) },
            "crumbs": views(of: crumbs(in: scope, id: id)),
            "toolbar": page.toolbar(
                buttons: actions.filter(\.isProminent), menu: actions.filter { !$0.isProminent }, panel, in: scope,
                query: [("id", query["id"])]),
        ]
        return try page.render(heading, blocks, panel: panel, isLive: panel.isLive)
    }

    private func blocks(of sections: [Section], in scope: Scope, id: String) throws -> [View] {
        try sections.filter { page.has($0.service) && $0.condition.holds(in: scope) }.compactMap { section in
            var block: View?
            // One service that fails does not take the page with it.
            do { block = try view(of: section, in: scope, id: id) } catch let fault as Fault {
                block = ["template": "notice", "text": fault.message]
            }
            block?.set("title", section.title)
            return block
        }
    }

    private func views(of crumbs: [(title: String, href: String)]) -> [View] {
        crumbs.map { ["title": $0.title, "href": $0.href] }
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
        case .plots(let plots): return try LinePlots(page: page, scope: scope).view(plots, at: panel, id: id)
        case .bars(let bars): return try BarPlots(bars, over: try Period(query), api: page.api, in: scope).view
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
            Format.amount(value, unit: meter.unit)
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
