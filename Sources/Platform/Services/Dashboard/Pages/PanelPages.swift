import JSON
import PlatformKit

/// The list and the detail page of a panel.
struct PanelPages {
    let page: Page
    let panel: Panel

    private var query: Fields { page.request.query }

    func respond() throws -> WebResponse {
        if let other = panel.panelForAll, query["all"] != nil, page.scope["$admin"].isTrue {
            return .redirect(Address.of(other))
        }
        let resources = try Resources(page: page, panel: panel)
        return panel.isList && query["id"] == nil ? try list(resources) : try details(resources)
    }

    private func list(_ resources: Resources) throws -> WebResponse {
        var resources = resources
        if query["all"] != nil { resources.listAllProjects() }
        let (search, all, canListAll) = (query["q"], resources.allParameter, resources.canListAllProjects)
        let period = try panel.hasPeriod ? Period(query) : nil
        if let period { resources.scope["$period"] = period.value }
        let filters = panel.filters.filter { $0.condition.holds(in: resources.scope) }
        let chosen = filters.compactMap { field in query[field.name].map { JSONMember(field.name, .string($0)) } }
        resources.scope["$filter"] = .object(chosen)
        if query["format"] == "csv" { return try resources.csv(search: search) }
        let (order, marker) = (query["sort"], query["marker"])
        let (items, next) =
            try order.map { try resources.list(sortedBy: $0, after: marker, search: search) }
            ?? resources.list(after: marker, search: search)
        let days: [(String, String?)] = [("from", period?.from), ("to", period?.to)]
        var kept: [(String, String?)] = [("q", search), ("all", all), ("parent", resources.parent)] + days
        kept += chosen.map { ($0.name, $0.value.string) }
        let isSearch = search != nil || !chosen.isEmpty
        var table = resources.table(items)
        let columns = sortLinks(for: resources.columns, order: order, keeping: kept)
        table.set("columns", columns)
        kept.append(("sort", order))
        if period == nil, !items.isEmpty || isSearch || canListAll {
            let inputs = filters.map {
                FieldView(field: $0, page: page, scope: resources.scope, isFilter: true).view(error: nil)
            }
            let form: View = [
                "text": search, "all": all, "parent": resources.parent, "hint": "Search by name", "filters": inputs,
                "columns": columns, "isSortable": true,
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
        heading.set("siblings", resources.parent == nil ? page.siblings(of: panel) : nil)
        if page.visit.site.panels.entry(of: panel.id) == nil {
            heading.set("crumbs", views(of: crumbs(in: resources.scope, id: "").filter { $0.title != panel.title }))
        }
        let summary = try blocks(
            of: panel.summary, in: panel.summary.isEmpty ? resources.scope : resources.loadedScope(for: items), id: "")
        let starters = items.isEmpty && !isSearch ? try emptyTable(in: resources.scope) : []
        return try page.render(heading, summary + [table] + starters, panel: panel, isLive: panel.isLive)
    }

    /// The headings of the columns. Each sorts by its column, and reverses the order if it already does.
    private func sortLinks(for columns: [Labeled], order: String?, keeping kept: [(String, String?)]) -> [View] {
        columns.map { column in
            let (isAscending, isDescending) = (order == column.label, order == "-" + column.label)
            return [
                "label": column.label, "isAscending": isAscending, "isDescending": isDescending,
                "href": Address.of(panel.id, kept + [("sort", (isAscending ? "-" : "") + column.label)]),
            ]
        }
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
        var scope = resources.scope.with(item)
        let (first, tab) = (panel.tabs.first?.label, try currentTab())
        scope["$item"] = item
        scope["$tab"] = JSONValue(tab)
        if !panel.isList, let load = panel.load, load.condition?.holds(in: scope) ?? true {
            scope[load.variable] = (try? page.api.perform(load, in: scope)) ?? JSONValue.null
        }
        let actions = page.offered(panel.actions.filter { !$0.isForList }, in: scope)
        func toolbar(buttons: [Action], menu: [Action]) -> View {
            page.toolbar(buttons: buttons, menu: menu, panel, in: scope, query: [("id", query["id"])])
        }
        var blocks = try self.blocks(of: panel.lead, in: scope, id: id)
        if let tab {
            let buttons = actions.filter { $0.tab == tab }
            blocks.append([
                "template": "tabs", "tabs": tabs(current: tab, in: scope, id: id),
                "toolbar": buttons.isEmpty ? nil : toolbar(buttons: buttons, menu: []),
            ])
        }
        if tab == first { blocks += shortcutsAndFacts(in: scope) }
        blocks += try self.blocks(of: panel.sections.filter { $0.tab ?? first == tab }, in: scope, id: id)
        let (name, general) = (resources.name(of: item), actions.filter { $0.tab == nil })
        let heading: View = [
            "title": name.isEmpty ? panel.title : name, "help": id.isEmpty ? panel.help : nil,
            "parts": panel.status.map { page.parts(of: $0, in: scope) },
            "crumbs": views(of: crumbs(in: scope, id: id)), "siblings": id.isEmpty ? page.siblings(of: panel) : nil,
            "toolbar": toolbar(buttons: general.filter(\.isProminent), menu: general.filter { !$0.isProminent }),
        ]
        return try page.render(heading, blocks, panel: panel, isLive: panel.isLive)
    }

    /// `nil` for a page without tabs. An address with only the range of the plots leads to them.
    private func currentTab() throws -> String? {
        let plots = panel.sections.first { if case .plots = $0.content { true } else { false } }
        guard !panel.tabs.isEmpty, let wanted = query["tab"] ?? (query["range"] == nil ? nil : plots?.tab) else {
            return panel.tabs.first?.label
        }
        guard panel.tabs.contains(where: { $0.label == wanted }) else { throw Fault(404, "There is no such tab.") }
        return wanted
    }

    /// Those that have something to show.
    private func tabs(current: String, in scope: Scope, id: String) -> [View] {
        panel.tabs.enumerated().compactMap { index, tab -> View? in
            guard index == 0 || panel.sections.contains(where: { $0.tab == tab.label && isShown($0, in: scope) })
            else { return nil }
            return [
                "title": tab.template.text(in: scope), "isCurrent": tab.label == current,
                "href": Address.of(panel.id, [("id", id), ("tab", index == 0 ? nil : tab.label)]),
            ]
        }
    }

    private func shortcutsAndFacts(in scope: Scope) -> [View] {
        var blocks: [View] = []
        let shortcuts = page.offered(panel.shortcuts, in: scope).map { action -> View in
            var view = page.view(of: action, panel, in: scope, query: [])
            view.set("help", action.help?.text(in: scope))
            return view
        }
        if !shortcuts.isEmpty { blocks.append(["template": "shortcuts", "shortcuts": shortcuts]) }
        let facts = page.facts(panel.facts, in: scope)
        if !facts.isEmpty { blocks.append(["template": "facts", "facts": facts]) }
        return blocks
    }

    private func isShown(_ section: Section, in scope: Scope) -> Bool {
        page.has(section.service) && section.condition.holds(in: scope)
    }

    private func blocks(of sections: [Section], in scope: Scope, id: String) throws -> [View] {
        var blocks: [View] = []
        var quotas: [View] = []
        for section in sections where isShown(section, in: scope) {
            var (block, scope): (View?, Scope) = (nil, scope)
            // One service that fails does not take the page with it.
            do {
                if let call = section.call { scope = scope.with(try page.api.perform(call, in: scope)) }
                block = try view(of: section, in: scope, id: id)
            } catch let fault as Fault {
                if fault.message == APIClient.missingKey.message { return blocks + [["template": "access-key"]] }
                block = ["template": "notice", "pieces": page.pieces(of: fault.message)]
            }
            block?.set("title", section.title?.text(in: scope))
            guard let block else { continue }
            if section.isQuota { quotas.append(block) } else { blocks.append(block) }
        }
        if !quotas.isEmpty { blocks.append(["template": "quotas", "blocks": quotas]) }
        return blocks
    }

    private func views(of crumbs: [(title: String, href: String)]) -> [View] {
        crumbs.map { ["title": $0.title, "href": $0.href] }
    }

    /// The pages above a detail page.
    func crumbs(in scope: Scope, id: String) -> [(title: String, href: String)] {
        if panel.id == ObjectBrowser.panel { return ObjectBrowser.crumbs(id) }
        if panel.up.count == 2, let href = try? panel.up[1].url(in: scope) {
            return [(Resources(page: page, panel: panel, scope: scope).text(of: panel.up[0], in: scope), href)]
        }
        return panel.list == nil ? [] : [(panel.title, Address.of(panel.id))]
    }

    private func view(of section: Section, in scope: Scope, id: String) throws -> View? {
        switch section.content {
        case .table(let name):
            guard let panel = try? page.panel(name) else { return nil }
            var resources = Resources(page: page, panel: panel, scope: page.scope)
            if !id.isEmpty { resources.belong(to: scope.item, "\(self.panel.id)/\(id)") }
            if section.isOfAllProjects { resources.listAllProjects() }
            let (items, next) = try resources.list()
            if section.isOptional, items.isEmpty { return nil }
            var table = resources.table(items)
            table.set("toolbar", resources.toolbar(isPrimary: false))
            table.set("isCompact", true)
            let kept = [("parent", resources.parent), ("all", resources.allParameter)]
            table.set("next", next.map { Address.of(name, kept + [("marker", $0)]) })
            return table
        case .facts(let labeled):
            let facts = page.facts(labeled, in: scope)
            return section.isOptional && facts.isEmpty ? nil : ["template": "facts", "facts": facts]
        case .text(let template): return ["template": "text", "text": Self.printable(template.text(in: scope))]
        case .meters(let meters):
            let views = meters.compactMap { view(of: $0, in: scope) }
            return views.isEmpty ? nil : ["template": "meters", "meters": views]
        case .alert(let cause):
            let text = cause.text(in: scope)
            return text.isEmpty ? nil : ["template": "alert", "pieces": page.pieces(of: text)]
        case .plots(let plots):
            return try LinePlots(page: page, scope: scope).view(plots, at: panel, id: id, tab: section.tab)
        case .bars(let bars): return try BarPlots(bars, over: try Period(query), api: page.api, in: scope).view
        case .custom(.folder): return try ObjectBrowser(page: page).folder(scope.item)
        case .custom(.preview): return try ObjectBrowser(page: page).preview(scope.item)
        case .custom(.topology): return try Topology(page: page).view
        case .custom(.health): return HealthView(page: page).view
        case .custom(.capacity): return try CapacityView(page: page).view
        case .custom(.ssh): return SSHCommand(page: page, server: scope.item).view
        case .custom(.console):
            let address = Address.of(panel.id, [("id", id), ("tab", section.tab)])
            return ["template": "console", "id": id, "href": address, "isSerial": query["serial"] != nil]
        }
    }

    private func view(of meter: Section.Meter, in scope: Scope) -> View? {
        guard let used = meter.used.value(in: scope).quantity else { return nil }
        let limit = meter.limit.value(in: scope).quantity ?? -1
        func amount(_ value: Double) -> String {
            Format.amount(value, unit: meter.unit)
        }
        let percent = limit > 0 ? Int((min(max(used / limit, 0), 1) * 100).rounded(.up)) : limit == 0 ? 100 : 0
        let caption = meter.caption.text(in: scope)
        return [
            "label": meter.label, "used": amount(used),
            "limit": limit < 0 ? nil : caption.isEmpty ? amount(limit) : caption,
            "percent": percent > 0 ? "\(percent)" : nil, "class": percent >= 90 && caption.isEmpty ? "bad" : "",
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
