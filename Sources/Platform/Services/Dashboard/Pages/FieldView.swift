import JSON
import PlatformKit

/// A form's input, with its default or with what the user entered before.
struct FieldView {
    let field: Field
    let page: Page
    let scope: Scope
    /// A list's filter takes its value from the query.
    var isFilter = false

    private typealias Choice = (value: String, label: String, isPreset: Bool)

    private var entered: [String] {
        let request = page.request
        if field.kind == .password { return [] }
        if request.method == "POST" { return request.form.values(field.name) }
        let given = field.isLinkable || isFilter ? request.query.values(field.name) : []
        guard given.isEmpty, let initial = field.initial?.value(in: scope) else { return given }
        return field.kind == .checkbox && !initial.isTrue ? [] : initial.elements.map(\.plain)
    }

    func view(error: String?) -> View {
        var view: View = [
            "name": field.name, "label": field.label, "help": field.help,
            "error": error.map { error -> View in ["pieces": page.pieces(of: error)] }, "isInvalid": error != nil,
            "isRequired": field.isRequired, "value": entered.first, "example": field.example?.text(in: scope),
        ]
        // Otherwise a browser could fill in the password of the dashboard, even in a folded field.
        view.set("isPassword", field.kind == .password)
        switch field.kind {
        case .text, .password, .date, .file: view.set("input", field.kind.rawValue)
        case .number:
            view.set("input", "number")
            view.set("min", "\(field.range.lowerBound)")
            view.set("max", "\(field.range.upperBound)")
        case .checkbox: view.set("isCheckbox", true)
        case .textarea, .pairs:
            view.set("isTextarea", true)
            view.set("value", entered.joined(separator: "\n"))
        case .files:
            view.set("isFiles", true)
            // The names of the files that the resource already has.
            let stored = (try? choices()) ?? []
            view.set("stored", JSONValue.array(stored.map { .string($0.value) }).text)
        case .select, .checks:
            view.set(field.kind == .select ? "isSelect" : "isChecks", true)
            var listed: [Choice] = []
            do { listed = try choices() } catch {
                view.set("error", ["pieces": page.pieces(of: page.visit.dashboard.fault(of: error).message)] as View)
            }
            let options = options(listed)
            view.set("options", options)
            if options.isEmpty, let link = field.noneLink {
                view.set("link", ["title": link.label, "href": link.template.text(in: scope)] as View)
            }
            if options.isEmpty { view.set("help", field.noneLabel ?? "There is nothing to choose from yet.") }
        }
        return view
    }

    private func options(_ listed: [Choice]) -> [View] {
        var choices = listed
        var chosen = entered
        // A current value stays, even if it cannot be chosen anew.
        for value in chosen where !listed.contains(where: { $0.value == value }) {
            choices.append((value, value, false))
        }
        if chosen.isEmpty, page.request.method == "GET" {
            chosen = choices.first(where: \.isPreset).map { [$0.value] } ?? []
        }
        if field.kind == .select, !field.isRequired { choices.insert(("", field.noneLabel ?? "None", false), at: 0) }
        return choices.map {
            ["name": field.name, "value": $0.value, "label": $0.label, "isChosen": chosen.contains($0.value)]
        }
    }

    private func choices() throws -> [Choice] {
        guard let source = field.source else {
            return field.choices.map { ($0.label, $0.template.text(in: scope), false) }
        }
        let list = try source.call.map { try page.api.perform($0, in: scope) } ?? source.list?.value(in: scope)
        var scopes = (list?.elements ?? []).map(scope.with).filter(source.filter.holds)
        if let order = source.order {
            scopes.sort { order.value(in: $0).quantity ?? 0 < order.value(in: $1).quantity ?? 0 }
        }
        return scopes.map {
            (source.key.text(in: $0), source.label.text(in: $0), source.preset?.holds(in: $0) ?? false)
        }
    }
}
