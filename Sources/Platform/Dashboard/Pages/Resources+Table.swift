import JSON
import PlatformKit

extension Resources {
    private static let maxExportedRows = 10_000

    /// The first column leads to the resource.
    private var columns: [Labeled] {
        guard let owner = panel.owner, scope["$all"].isTrue else { return panel.columns }
        return panel.columns + [Labeled(label: "Project", template: owner)]
    }

    /// With the response of the panel's `load`, whose failure does not take the list with it.
    func loadedScope() -> Scope {
        var scope = scope
        if let load = panel.load, load.condition?.holds(in: scope) ?? true {
            scope["$loaded"] = (try? page.api.perform(load, in: scope)) ?? JSONValue.null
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
        let scope = loadedScope()
        let (columns, actions) = (columns, panel.actions.filter { !$0.isForList })
        let removal = actions.first(where: \.removes).flatMap { action in
            items.contains { !page.offered([action], in: scope.with($0)).isEmpty } ? action : nil
        }
        // An abbreviation keeps its capitals.
        let isAbbreviation = panel.title.prefix { $0 != " " }.dropFirst().contains(where: \.isUppercase)
        let noun = isAbbreviation ? panel.title : panel.title.prefix(1).lowercased() + panel.title.dropFirst()
        let rows = items.map { item -> View in
            let (scope, key) = (scope.with(item), key(of: item))
            let offered = page.offered(actions, in: scope)
            let link =
                (try? panel.link?.url(in: scope)) ?? (panel.hasDetails ? Address.of(panel.id, [("id", key)]) : nil)
            let cells = columns.enumerated().map { index, column -> View in
                var parts = page.parts(of: column.template, in: scope)
                if index == 0, link != nil, !parts.isEmpty { parts[0].set("href", link) }
                return ["label": column.label, "parts": parts, "icon": index == 0 ? item["$icon"]?.string : nil]
            }
            return [
                "key": key, "name": name(of: item), "cells": cells, "hasSelection": removal != nil,
                "isSelectable": offered.contains { $0.id == removal?.id },
                "toolbar": page.toolbar(
                    buttons: [], menu: offered, panel, in: scope, query: [("id", key), ("parent", parent)]),
            ]
        }
        return [
            "template": "table", "id": panel.id, "icon": panel.icon, "rows": rows, "hasRows": !rows.isEmpty,
            "columns": columns.map { column -> View in ["label": column.label] },
            "removal": removal.map { action -> View in
                ["title": action.title, "action": action.id, "href": Address.of(panel.id), "parent": parent]
            },
            "emptyTitle": "No \(noun)",
            "emptyHelp": panel.emptyHelp,
        ]
    }

    /// RFC 4180. A field that a spreadsheet would take for a formula gets an apostrophe first.
    func csv(search: String?) throws -> WebResponse {
        func line(_ fields: [String]) -> String {
            fields.map { field in
                let start = field.utf8.first { $0 != UInt8(ascii: " ") }
                let isFormula = start.map { "=+-@\t\r\n".utf8.contains($0) } ?? false
                let escaped = field.unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined()
                return "\"\(isFormula ? "'" : "")\(escaped)\""
            }.joined(separator: ",") + "\r\n"
        }
        let (items, next) = try list(search: search, limit: Self.maxExportedRows)
        guard next == nil else { throw Fault(413, "An export has at most 10,000 rows. Narrow it with a search.") }
        let (scope, columns) = (loadedScope(), panel.exported.isEmpty ? columns : panel.exported)
        let rows = items.map { item in line([key(of: item)] + columns.map { $0.template.text(in: scope.with(item)) }) }
        let text = line(["ID"] + columns.map(\.label)) + rows.joined()
        return .attachment("\(panel.id).csv", type: "text/csv; charset=utf-8", body: Array(text.utf8))
    }
}
