import Encoding
import JSON
import PlatformKit

extension Resources {
    private static let maxExportedRows = 10_000

    /// The first column leads to the resource.
    var columns: [Labeled] {
        // The S3 API's listings have no content types.
        if panel.id == ObjectBrowser.panel, page.session.hasOnlyS3 {
            return panel.columns.filter { $0.label != "Type" }
        }
        guard let owner = panel.owner, scope["$all"].isTrue else { return panel.columns }
        let kept = panel.columns.filter { panel.forAll?.omitted.contains($0.label) != true }
        return kept + (panel.forAll?.columns ?? []) + [Labeled(label: "Project", template: owner)]
    }

    /// With the response of the panel's `load`, whose failure does not take the list with it.
    func loadedScope(for items: [JSONValue]) -> Scope {
        var scope = scope
        scope["$rows"] = .array(items)
        if let load = panel.load, load.condition?.holds(in: scope) ?? true {
            scope["$loaded"] = (try? page.api.perform(load, in: scope)) ?? JSONValue.null
        }
        if scope["$all"].isTrue, let load = panel.forAll?.load {
            scope[load.variable] = (try? page.api.perform(load, in: scope)) ?? JSONValue.null
        }
        return scope
    }

    /// The buttons for the list as a whole.
    func toolbar(isPrimary: Bool) -> View {
        page.toolbar(
            buttons: page.offered(panel.actions.filter(\.isForList), in: scope), menu: [], panel, in: scope,
            query: [("parent", parent)], isPrimary: isPrimary)
    }

    func table(_ items: [JSONValue]) -> View {
        let scope = loadedScope(for: items)
        // A panel with tabs has too many actions for a row's menu, which keeps the everyday ones.
        let actions = panel.actions.filter {
            !$0.isForList && (panel.tabs.isEmpty || $0.isProminent || $0.isBulk || $0.menu != nil)
        }
        let bulk = actions.filter { action in
            action.isBulk && items.contains { !page.offered([action], in: scope.with($0)).isEmpty }
        }
        let buttons = bulk.map { action -> View in
            ["title": action.title, "action": action.id, "icon": action.icon, "removes": action.removes]
        }
        let selection: View = ["href": Address.of(panel.id), "parent": parent, "buttons": buttons]
        let rows = items.map { row(of: $0, actions, in: scope.with($0), hasSelection: !bulk.isEmpty) }
        return [
            "template": "table", "id": panel.id, "icon": panel.icon, "rows": rows, "hasRows": !rows.isEmpty,
            "columns": columns.map { column -> View in ["label": column.label] },
            "selection": bulk.isEmpty ? nil : selection, "emptyTitle": "No \(panel.noun)",
            "emptyHelp": panel.emptyHelp,
        ]
    }

    private func row(of item: JSONValue, _ actions: [Action], in scope: Scope, hasSelection: Bool) -> View {
        let (key, link, offered) = (key(of: item), address(of: item), page.offered(actions, in: scope))
        let cells = columns.enumerated().map { index, column -> View in
            var parts = page.parts(of: column.template, in: scope)
            if index == 0, link != nil, !parts.isEmpty { parts[0].set("href", link) }
            if let detail = column.detail?.text(in: scope), !detail.isEmpty {
                parts.append(["text": detail, "class": "help detail"])
            }
            return ["label": column.label, "parts": parts, "icon": index == 0 ? item["$icon"]?.string : nil]
        }
        return [
            "key": key, "name": name(of: item), "cells": cells, "hasSelection": hasSelection,
            "isSelectable": offered.contains(where: \.isBulk),
            "toolbar": page.toolbar(
                buttons: [], menu: offered, panel, in: scope, query: [("id", key), ("parent", parent)], isRow: true),
        ]
    }

    /// RFC 4180. A field that a spreadsheet would take for a formula gets an apostrophe first.
    func csv(search: String?) throws -> WebResponse {
        func line(_ fields: [String]) -> String {
            fields.map(CSV.spreadsheetCell).joined(separator: ",") + "\r\n"
        }
        let (items, next) = try list(search: search, limit: Self.maxExportedRows)
        guard next == nil else { throw Fault(413, "An export has at most 10,000 rows. Narrow it with a search.") }
        var exported = panel.exported
        if !exported.contains(where: { $0.label == "Project" }) {
            exported += self.columns.filter { column in !panel.columns.contains { $0.label == column.label } }
        }
        let (scope, columns) = (loadedScope(for: items), panel.exported.isEmpty ? self.columns : exported)
        let rows = items.map { item in line([key(of: item)] + columns.map { $0.template.text(in: scope.with(item)) }) }
        let text = line(["ID"] + columns.map(\.label)) + rows.joined()
        return .attachment("\(panel.id).csv", type: "text/csv; charset=utf-8", body: Array(text.utf8))
    }
}
