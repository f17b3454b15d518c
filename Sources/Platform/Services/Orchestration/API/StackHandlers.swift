import JSON
import PlatformKit
import SQL

/// The requests that read a stack.
struct StackHandlers {
    private static let listing = Page.Listing(
        "stack", columns: ["name", "status", "created_at"], numbers: ["updated_at"], isNewestFirst: true,
        limits: (1000, 1000))
    private static let sortKeys = [
        "stack_name": "name", "stack_status": "status", "creation_time": "created_at", "updated_time": "updated_at",
    ]

    let engine: Engine

    private var store: Store { engine.store }

    func list(_ call: Call, _ query: StackListQuery) throws -> Paged<StackSummaryView> {
        var visible = Page.Filter()
        if !query.globalTenant {
            visible.add("project_id", among: [call["project"]])
        } else if call.caller?.isAdmin != true {
            throw Fault.forbidden("stacks:global_index")
        }
        var filter = visible
        if !query.showDeleted { filter.add("deleted_at IS NULL") }
        if !query.showNested, query.ownerID.isEmpty { filter.add("parent_id IS NULL") }
        filter.add(matching: query, call)
        let states = (query.status + query.stackStatus).map { $0.uppercased() }
        filter.add(
            states.allSatisfy { Status(rawValue: $0) != nil } ? "status" : "action || '_' || status", among: states)
        for (list, joiner, isNegated) in [
            (query.tags, " AND ", false), (query.tagsAny, " OR ", false),
            (query.notTags, " AND ", true), (query.notTagsAny, " OR ", true),
        ] {
            guard let tags = list?.pieces(separatedBy: ",").prefix(100) else { continue }
            let test = tags.map { _ in "replace(tags, ?, '') <> tags" }.joined(separator: joiner)
            filter.add(isNegated ? "NOT (\(test))" : test, tags.map { .text(",\($0),") })
        }
        let page = try query.paging.page(of: Self.listing, columns: Self.sortKeys, usual: "created_at", call)
        let (stacks, count) = try store.database.read { [filter, visible] rows in
            let stacks = try page.rows(where: filter, markers: visible, in: rows).map { try Stack($0) }
            return (stacks, try query.withCount ? Stack.count(where: filter.sql, filter.values, in: rows) : nil)
        }
        var list = Paged(stacks.map { StackSummaryView($0, call) })
        list.count = count
        return list
    }

    /// From a name or an id to the URL with both.
    func redirect(_ call: Call, to rest: String) throws -> FullResponse<NoContent> {
        let stack = try store.database.read { rows in
            try Stack.find(call["name"], in: rows)
                ?? Stack.all(
                    where: "project_id = ? AND name = ? AND deleted_at IS NULL ORDER BY depth",
                    [.text(call["project"]), .text(call["name"])], in: rows
                ).first
        }
        guard let stack, stack.isVisible(to: call) else { throw Fault.notFound("Stack", call["name"]) }
        let query = call.path(with: []).drop { $0 != "?" }
        return FullResponse(.done, headers: [("Location", "\(stack.url(for: call))\(rest)\(query)")])
    }

    func show(_ call: Call, _ query: StackQuery) throws -> StackView {
        let stack = try engine.stack(of: call)
        let session = try engine.session(for: call)
        let hasOutputs = query.resolveOutputs && stack.action != .delete
        var scope = try store.emptyScope(of: stack, session: session)
        if hasOutputs, !scope.template.outputs.isEmpty {
            scope = try store.scope(of: stack, session: session, library: scope.context.library)
        }
        var view = StackView(scope, call)
        if hasOutputs { view.outputs = try scope.template.outputs.map { try OutputView($0, in: scope) } }
        return view
    }

    func template(_ call: Call) throws -> JSONValue {
        let scope = try emptyScope(call)
        var json = scope.template.json
        if scope.template.parameters.contains(where: \.isHidden) {
            json[given: "parameters"] = JSONValue(
                pairs: scope.template.parameters.map { parameter in
                    let isMasked = parameter.isHidden && parameter.json["default"] != .none
                    return (
                        parameter.name,
                        parameter.json.with(isMasked ? [JSONMember("default", .string(Secrets.mask))] : [])
                    )
                })
        }
        // The template of a nested stack may have been computed from its parent's parameters.
        return scope.context.path.isEmpty ? json : scope.context.secrets.masking(json)
    }

    func environment(_ call: Call) throws -> EnvironmentView { EnvironmentView(try emptyScope(call)) }

    func files(_ call: Call) throws -> JSONValue {
        let scope = try emptyScope(call)
        let library = scope.context.library
        var secrets = scope.context.secrets
        for file in library.files.keys {
            for parameter in library.type(stored: file).properties.compactMap(\.parameter) where parameter.isHidden {
                try secrets.add([
                    parameter.json["default"] ?? .null, library.environment.defaults[parameter.name] ?? .null,
                ])
            }
        }
        return secrets.masking(scope.definition.files)
    }

    func listOutputs(_ call: Call) throws -> [OutputView] {
        try emptyScope(call).template.outputs.map { OutputView($0) }
    }

    func showOutput(_ call: Call) throws -> OutputView {
        let scope = try store.scope(of: engine.stack(of: call), session: engine.session(for: call))
        guard let output = scope.template.outputs.first(where: { $0.name == call["key"] }) else {
            throw Fault.notFound("Output", call["key"])
        }
        return try OutputView(output, in: scope)
    }

    private func emptyScope(_ call: Call) throws -> Scope {
        try store.emptyScope(of: engine.stack(of: call), session: engine.session(for: call))
    }
}
