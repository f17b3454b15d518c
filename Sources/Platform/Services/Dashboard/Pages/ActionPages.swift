import JSON
import PlatformKit

/// Shows the form of an action, and carries the action out.
struct ActionPages {
    private let page: Page
    private let resources: Resources
    private let action: Action
    /// The scope of each resource that the action applies to; never none.
    private var targets: [Scope] = []
    /// The names of the chosen resources whose state rules the action out.
    private var skipped: [String] = []
    /// How many of the chosen resources no longer exist.
    private var missing = 0

    private static let maxTargets = 100
    private var request: WebRequest { page.request }
    private var panel: Panel { resources.panel }

    init(page: Page, panel: Panel) throws {
        let id = page.request.query["action"]
        guard let action = panel.actions.first(where: { $0.id == id && $0.link == nil }), page.has(action.service)
        else { throw Fault(404, "There is no such action.") }
        self.page = page
        self.action = action
        resources = try Resources(page: page, panel: panel)
        if request.method != "PUT" { try findTargets() }
    }

    func respond() throws -> WebResponse {
        if request.method == "PUT" { return try upload() }
        guard request.method == "POST" else { return try form(targets) }
        let (values, errors) = readFields()
        guard errors.isEmpty else { return try form(targets, errors: errors, status: 400) }
        if let changes = try unconfirmedPreview(of: values) { return changes }
        var (done, failed): ([Scope], [(scope: Scope, fault: Fault)]) = ([], [])
        for (index, var scope) in targets.enumerated() {
            scope["$form"] = .object(values)
            if action.isForList { scope["$name"] = scope["$form"]["name"] ?? .null }
            do {
                done.append(try perform(in: scope, after: index == 0 ? request.query["after"] : nil))
            } catch let fault as Fault {
                failed.append((scope, fault))
            } catch let rest as ObjectBrowser.Unfinished {
                if request.isScripted, failed.isEmpty { return continuation(targets, from: index, rest) }
                failed.append((scope, Fault.conflict("Not everything is done yet. Repeat this for the rest.")))
            }
        }
        guard let fault = failed.first?.fault else { return try finish(done) }
        guard action.hasForm || targets.count > 1 else { throw fault }
        let text = failed.map { (targets.count > 1 ? "\($0.scope["$name"].plain): " : "") + $0.fault.message }
        let (finished, chosen) = (doneEarlier + done.count, doneEarlier + targets.count)
        let note = finished == 0 ? [] : ["This worked for \(finished) of \(chosen), but not for these:"]
        let refusal = [culprit(of: fault.message, among: values): (note + text).joined(separator: "\n")]
        return try form(failed.map(\.scope), errors: refusal, status: fault.status == 401 ? 403 : fault.status)
    }

    /// What the user has entered, and a message for each field that is wrong.
    private func readFields() -> (values: [JSONMember], errors: [String: String]) {
        var (values, errors): ([JSONMember], [String: String]) = ([], [:])
        for field in action.fields where field.condition.holds(in: targets[0]) {
            do throws(Fault) {
                let entered = request.form.values(field.name)
                var value = field.unchanged(entered, in: targets[0]) ?? JSONValue.null
                if value == .null { value = try field.value(of: entered) }
                if let other = field.confirmed {
                    if request.form[field.name] != request.form[other] {
                        errors[field.name] = "The two entries differ."
                    }
                } else if value != .null {
                    values.append(JSONMember(field.name, value))
                }
            } catch { errors[field.name] = error.message }
        }
        var scope = targets[0]
        scope["$form"] = .object(values)
        for field in action.fields where scope["$form"][field.name] != nil {
            guard let requirement = field.requirement, !requirement.condition.holds(in: scope) else { continue }
            errors[field.name] = requirement.message
        }
        return (values, errors)
    }

    /// The form again with what the action would change, unless the user has seen just that for just these values.
    private func unconfirmedPreview(of values: [JSONMember]) throws -> WebResponse? {
        guard let preview = action.preview else { return nil }
        var scope = targets[0]
        scope["$form"] = .object(values)
        do { scope = scope.with(try page.api.perform(preview.call, in: scope)) } catch let fault as Fault {
            let refusal = [culprit(of: fault.message, among: values): fault.message]
            return try form(targets, errors: refusal, status: fault.status == 401 ? 403 : fault.status)
        }
        var (groups, seen): ([View], [JSONValue]) = ([], [scope["$form"]])
        for (index, group) in (preview.losses + preview.others).enumerated() {
            let names = group.template.value(in: scope).elements.map { preview.row.text(in: scope.with($0)) }.sorted()
            seen.append(.array(names.map { .string($0) }))
            guard !names.isEmpty else { continue }
            let rows = names.map { name -> View in ["name": name] }
            groups.append(["label": group.label, "rows": rows, "isLoss": index < preview.losses.count])
        }
        let digest = page.visit.dashboard.cookies.digest(of: JSONValue.array(seen).text)
        guard request.form["previewed"] != digest else { return nil }
        return try form(targets, preview: ["digest": digest, "groups": groups])
    }

    /// Tells the page's script how many objects are done, and where to send the form for the others.
    private func continuation(_ targets: [Scope], from index: Int, _ rest: ObjectBrowser.Unfinished) -> WebResponse {
        let ids: [(String, String?)] = targets[index...].map { ("id", $0["$id"].string) }
        let place: [(String, String?)] = [("after", rest.lastKey), ("done", "\(doneEarlier + index)")]
        let address = Address.of(panel.id, [("action", action.id)] + ids + place)
        var response = WebResponse.json([
            "next": .string(address), "changed": .integer(page.changedObjects),
            "verb": action.removes ? "Deleted" : "Restored",
        ])
        response.status = 202
        return response
    }

    /// How many of the chosen rows the requests before a continuation have finished.
    private var doneEarlier: Int { Int(UInt8(request.query["done"] ?? "") ?? 0) }

    private mutating func findTargets() throws {
        guard !action.isForList else {
            targets = [resources.scope]
            return
        }
        let isSingle = !panel.isList && !action.removes
        let ids = isSingle ? [request.query["id"] ?? ""] : request.query.values("id")
        guard 1...(action.isBulk ? Self.maxTargets : 1) ~= ids.count else {
            throw Fault.invalid(action.isBulk ? "Select 1 to \(Self.maxTargets) rows first." : "Select one row first.")
        }
        for id in ids {
            var scope = resources.scope
            do { scope.item = try resources.item(id) } catch let fault as Fault where fault.status == 404 {
                missing += 1
                if missing == ids.count { throw fault }
                continue
            }
            let name = resources.name(of: scope.item)
            scope["$item"] = scope.item
            scope["$id"] = .string(id)
            scope["$name"] = .string(name)
            if action.condition.holds(in: scope) { targets.append(scope) } else { skipped.append(name) }
        }
        guard targets.isEmpty else { return }
        let state = skipped.count == 1 ? "its current state" : "their current states"
        throw Fault.conflict("\(action.title) is not possible for \(skipped.joined(separator: ", ")) in \(state).")
    }

    /// Makes the calls. If one fails, those before it are undone.
    private func perform(in scope: Scope, after marker: String?) throws -> Scope {
        var (scope, undo): (Scope, [(call: APICall, scope: Scope)]) = (scope, [])
        switch action.handler {
        case .deleteObjects: try ObjectBrowser(page: page).delete(scope.item, after: marker)
        case .restoreSnapshot:
            let keepsNew = scope["$form"]["deletes"] != true
            scope["$result"] = .string(
                try SnapshotRestoration(page: page).run(scope.item, keepsNew: keepsNew, after: marker))
        case .shareObject:
            scope["$result"] = try ObjectBrowser(page: page).share(scope.item, seconds: scope["$form"]["seconds"])
        case .saveSettings:
            page.headers.append(try page.visit.dashboard.cookies.header(.settings, scope["$form"].text, for: request))
        case .saveRule, .removeRule:
            let old: JSONValue? = action.isForList ? Optional.none : scope.item
            try BucketRules(api: page.api, panel: panel, scope: scope).replace(
                old, with: action.rule?.value(in: scope, depth: 1))
        case .openAccount:
            page.headers += try AccountSessions(visit: page.visit).open(scope["account"].plain, with: page.credentials)
        case .changeHardware: try HardwareChange(page: page, server: scope.item).apply(scope["$form"])
        case .chooseSizes: scope["$sizes"] = try LaunchSizes(page: page).choose(scope["$form"])
        case .createBalancer: scope["$result"] = try BalancerSetup(page: page).create(scope["$form"])
        case .deleteBalancer: try BalancerSetup(page: page).delete(scope.item)
        case nil: break
        }
        for call in action.calls where call.condition?.holds(in: scope) ?? true {
            do { scope[call.variable] = try make(call, in: scope) } catch {
                for step in undo.reversed() { _ = try? page.api.perform(step.call, in: step.scope) }
                throw error
            }
            undo += call.undo.map { (call: $0, scope: scope) }
        }
        return scope
    }

    /// A call for each element of a list goes on after a failure, and names all that failed at the end.
    private func make(_ call: APICall, in scope: Scope) throws -> JSONValue {
        if call.isAwaited { return try page.api.performUntilFound(call, in: scope) }
        guard let elements = call.each?.value(in: scope).elements else { return try page.api.perform(call, in: scope) }
        var (scope, failures): (Scope, [String]) = (scope, [])
        for element in elements {
            scope["$each"] = element
            do { _ = try page.api.perform(call, in: scope) } catch let fault as Fault {
                failures.append("\((element["name"] ?? element["id"])?.plain ?? ""): \(fault.message)")
            }
        }
        guard !failures.isEmpty else { return .array(elements) }
        let summary = "This failed for \(failures.count) of \(elements.count):"
        throw Fault.conflict(([summary] + failures.prefix(20)).joined(separator: "\n"))
    }

    private func finish(_ done: [Scope]) throws -> WebResponse {
        var scope = done[0]
        let count = doneEarlier + done.count
        if count > 1 { scope["$name"] = .string("\(count) \(action.removes ? "items" : panel.noun)") }
        let message = action.message.text(in: scope) + keyNote + (skippedNote.map { " " + $0 } ?? "")
        var address = try action.destination?.url(in: scope) ?? back
        // An action with a next page goes straight there if it has nothing to show.
        let isShown = action.results.contains { action.destination == nil || !$0.template.value(in: scope).isEmpty }
        guard !isShown else { return try results(in: scope, message: message, next: address) }
        if action.removes, done.contains(where: { isPage(of: $0["$id"].plain, address) }) {
            address =
                PanelPages(page: page, panel: panel).crumbs(in: scope, id: scope["$id"].plain).last?.href
                ?? Address.root
        }
        guard action.upload != nil, scope["$form"]["file"]?.isEmpty == false else {
            return try page.visit.proceed(to: address, message: message)
        }
        let id = action.isForList ? resources.key(of: scope["$result"]) : scope["$id"].plain
        var response = try page.visit.proceed(to: address)
        response.headers.append(("X-Upload", Address.of(panel.id, [("action", action.id), ("id", id)])))
        return response
    }

    /// The second request of a form with a file.
    private func upload() throws -> WebResponse {
        guard let call = action.upload else { throw Fault(405, "This action takes no file.") }
        var scope = resources.scope
        scope["$id"] = JSONValue(request.query["id"])
        do {
            _ = try page.api.upload(
                to: try call.path.url(in: scope), headers: [("Content-Type", "application/octet-stream")])
        } catch let fault as Fault {
            // A conflict means that the resource has data from another request.
            if fault.status != 409, let item = try? resources.item(scope["$id"].plain) {
                for undo in call.undo where undo.condition?.holds(in: scope.with(item)) ?? true {
                    _ = try? page.api.perform(undo, in: scope)
                }
            }
            throw fault
        }
        return try page.visit.proceed(to: back, message: "The file has been uploaded.")
    }

    private var keyNote: String { page.api.hasCreatedKey ? " An S3 access key has been created for you." : "" }

    private var skippedNote: String? {
        var notes = skipped.isEmpty ? [] : ["Skipped because of their state: \(skipped.joined(separator: ", "))."]
        if missing > 0 { notes.append("Skipped because they no longer exist: \(missing) of the selected.") }
        return notes.isEmpty ? nil : notes.joined(separator: " ")
    }

    /// The page on which the user chose the action.
    private var back: String {
        let address = Address.local(request.form["back"]) ?? request.referrer
        return address.flatMap { $0.contains("action=") || $0.contains("sign-in") ? nil : $0 }
            ?? (page.visit.site.panels.entry(of: panel.id) == nil ? Address.root : Address.of(panel.id))
    }

    private func isPage(of id: String, _ address: String) -> Bool {
        let start = Address.of(panel.id) + "?"
        return address.hasPrefix(start) && Fields(Array(address.utf8.dropFirst(start.utf8.count)))["id"] == id
    }

    /// The field that an API's message is about, by its name or by what was entered; empty for the form as a whole.
    private func culprit(of message: String, among values: [JSONMember]) -> String {
        if action.fields.count == 1 { return action.fields[0].name }
        let words = Set(message.lowercased().split { !$0.isLetter && !$0.isNumber && $0 != "_" })
        let entered = values.filter { !$0.value.isEmpty && $0.value.bool == nil }
        let field =
            entered.first { words.contains($0.name.lowercased()[...]) }
            ?? entered.first { ($0.value.string?.count ?? 0) > 3 && message.contains($0.value.plain) }
        return field?.name ?? ""
    }

    private func form(_ targets: [Scope], errors: [String: String] = [:], preview: View? = nil, status: UInt16 = 200)
        throws -> WebResponse
    {
        var scope = targets[0]
        if let load = action.load, request.method == "GET", load.condition?.holds(in: scope) ?? true {
            scope["$loaded"] = try page.api.perform(load, in: scope)
        }
        let fields = action.fields.filter { $0.condition.holds(in: scope) }
        func views(isAdvanced: Bool) -> [View] {
            fields.filter { $0.isAdvanced == isAdvanced }.map {
                FieldView(field: $0, page: page, scope: scope).view(error: errors[$0.name])
            }
        }
        let names = action.isForList ? [] : targets.map { $0["$name"].plain }
        let ids: [(String, String?)] = targets.map { ("id", $0["$id"].string) }
        let groups: [View] = [
            ["fields": views(isAdvanced: false)],
            [
                "fields": views(isAdvanced: true), "isFolded": true,
                "isOpen": fields.contains { $0.isAdvanced && errors[$0.name] != nil },
            ],
        ]
        let listsNames = action.removes || names.count > 1
        let isFirstStep = action.preview != nil && preview == nil
        let submit = isFirstStep ? "Preview changes" : action.title.hasPrefix("Edit") ? "Save" : action.title
        let form: View = [
            "template": "form", "title": action.title, "subject": listsNames ? nil : names.first,
            "help": action.help.map { $0.text(in: scope) + keyNote }, "removes": action.removes,
            "error": errors[""].map { error -> View in ["pieces": page.pieces(of: error)] },
            "listsNames": listsNames, "skipped": skippedNote, "preview": preview,
            "names": names.map { name -> View in ["name": name] }, "csrf": page.csrfToken, "back": back,
            "href": Address.of(panel.id, [("action", action.id), ("parent", resources.parent)] + ids),
            "groups": Array(groups.prefix(fields.contains(where: \.isAdvanced) ? 2 : 1)),
            "submit": submit,
        ]
        return try page.render(["title": panel.title], [form], panel: panel, status: status)
    }

    private func results(in scope: Scope, message: String, next: String) throws -> WebResponse {
        // The names are those of the last results.
        let unsaved = max(action.results.count - action.fileNames.count, 0)
        let results = action.results.enumerated().map { index, result -> View in
            let text = result.template.text(in: scope)
            return [
                "label": result.label, "text": text, "isLong": text.contains("\n"),
                "file": index < unsaved ? nil : action.fileNames[index - unsaved].text(in: scope),
            ]
        }
        let view: View = [
            "template": "result", "title": action.title, "help": message, "results": results, "back": next,
        ]
        return try page.render(["title": panel.title], [view], panel: panel)
    }
}
