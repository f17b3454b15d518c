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

    func list(_ call: Call) throws -> Reply {
        var visible = Page.Filter()
        if !call.isWanted("global_tenant") {
            visible.add("project_id", among: [call["project"]])
        } else if call.caller?.isAdmin != true {
            throw Fault.forbidden("stacks:global_index")
        }
        var filter = visible
        if !call.isWanted("show_deleted") { filter.add("deleted_at IS NULL") }
        if !call.isWanted("show_nested"), call.query("owner_id") == nil { filter.add("parent_id IS NULL") }
        let columns = [
            "id": "id", "name": "name", "stack_name": "name", "action": "action", "tenant": "project_id",
            "username": "owner", "owner_id": "parent_id",
        ]
        for (name, column) in columns.sorted(by: { $0.key < $1.key }) { filter.add(column, among: call.values(name)) }
        let states = (call.values("status") + call.values("stack_status")).map { $0.uppercased() }
        filter.add(
            states.allSatisfy { Status(rawValue: $0) != nil } ? "status" : "action || '_' || status", among: states)
        for (name, joiner) in [
            ("tags", " AND "), ("tags_any", " OR "), ("not_tags", " AND "), ("not_tags_any", " OR "),
        ] {
            guard let tags = call.query(name)?.pieces(separatedBy: ",").prefix(100) else { continue }
            let test = tags.map { _ in "replace(tags, ?, '') <> tags" }.joined(separator: joiner)
            filter.add(name.hasPrefix("not") ? "NOT (\(test))" : test, tags.map { .text(",\($0),") })
        }
        let page = try Page(call.paging(Self.sortKeys, usual: "created_at"), Self.listing)
        return try store.database.read { [filter, visible] rows in
            var body: JSONValue = [
                "stacks": .array(
                    try page.rows(where: filter, markers: visible, in: rows).map { Self.summary(try Stack($0), call) })
            ]
            if call.isWanted("with_count") {
                body[given: "count"] = .integer(try Stack.count(where: filter.sql, filter.values, in: rows))
            }
            return Reply(200, body)
        }
    }

    /// From a name or an id to the URL with both.
    func redirect(_ call: Call, to rest: String) throws -> Reply {
        let stack = try store.database.read { rows in
            try Stack.find(call["name"], in: rows)
                ?? Stack.all(
                    where: "project_id = ? AND name = ? AND deleted_at IS NULL ORDER BY depth",
                    [.text(call["project"]), .text(call["name"])], in: rows
                ).first
        }
        guard let stack, stack.isVisible(to: call) else { throw Fault.notFound("Stack", call["name"]) }
        let query = call.query.map { "\(RequestTarget.encoded($0.name))=\(RequestTarget.encoded($0.value))" }.joined(
            separator: "&")
        return Reply(302, headers: [("Location", stack.url(for: call) + rest + (query.isEmpty ? "" : "?" + query))])
    }

    func show(_ call: Call) throws -> Reply {
        let (stack, session) = (try engine.stack(of: call), try engine.session(for: call))
        let hasOutputs =
            (call.query("resolve_outputs") == nil || call.isWanted("resolve_outputs")) && stack.action != .delete
        var scope = try store.emptyScope(of: stack, session: session)
        if hasOutputs, !scope.template.outputs.isEmpty {
            scope = try store.scope(of: stack, session: session, library: scope.context.library)
        }
        var view = Self.detail(scope, call)
        if hasOutputs {
            view[given: "outputs"] = .array(try scope.template.outputs.map { try Self.output($0, in: scope) })
        }
        return Reply(200, ["stack": view])
    }

    func template(_ call: Call) throws -> Reply {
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
        return Reply(200, scope.context.path.isEmpty ? json : scope.context.secrets.masking(json))
    }

    func environment(_ call: Call) throws -> Reply {
        let scope = try emptyScope(call)
        return Reply(
            200,
            Self.environment(of: scope).with([
                JSONMember("encrypted_param_names", JSONValue(strings: Self.hiddenNames(scope).sorted()))
            ]))
    }

    func files(_ call: Call) throws -> Reply {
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
        return Reply(200, secrets.masking(scope.definition.files))
    }

    func listOutputs(_ call: Call) throws -> Reply {
        Reply(200, ["outputs": .array(try emptyScope(call).template.outputs.map(Self.summary))])
    }

    func showOutput(_ call: Call) throws -> Reply {
        let scope = try store.scope(of: engine.stack(of: call), session: engine.session(for: call))
        guard let output = scope.template.outputs.first(where: { $0.name == call["key"] }) else {
            throw Fault.notFound("Output", call["key"])
        }
        return Reply(200, ["output": try Self.output(output, in: scope)])
    }

    private func emptyScope(_ call: Call) throws -> Scope {
        try store.emptyScope(of: engine.stack(of: call), session: engine.session(for: call))
    }

    // MARK: Views

    private static func summary(_ stack: Stack, _ call: Call) -> JSONValue {
        let tags = stack.tags.pieces(separatedBy: ",").filter { !$0.isEmpty }
        return [
            "id": .string(stack.id), "stack_name": .string(stack.name), "description": .string(stack.description),
            "stack_status": .string(stack.state), "stack_status_reason": .string(stack.reason),
            "stack_owner": .string(stack.owner),
            "creation_time": .time(stack.createdAt), "updated_time": .time(stack.updatedAt),
            "deletion_time": .time(stack.deletedAt),
            "parent": JSONValue(stack.parentID), "project": .string(stack.projectID),
            "stack_user_project_id": .string(stack.projectID),
            "tags": tags.isEmpty ? .null : JSONValue(strings: tags), "links": .links([("self", stack.url(for: call))]),
        ]
    }

    static func detail(_ scope: Scope, _ call: Call) -> JSONValue {
        let (stack, values) = (scope.context.stack, scope.definition.values.dictionary)
        let parameters = scope.template.parameters.map { parameter in
            let value = scope.context.secrets.masking(values[parameter.name] ?? .null)
            let text =
                parameter.kind == .list ? value.elements.map(\.plainText).joined(separator: ",") : value.plainText
            return JSONMember(parameter.name, .string(parameter.isHidden ? Secrets.mask : text))
        }
        let more: JSONValue = [
            "parameters": .object(parameters + stack.pseudoParameters),
            "description": .string(scope.template.description),
            "template_description": .string(scope.template.description), "disable_rollback": .bool(!stack.rollsBack),
            "timeout_mins": stack.timeoutMinutes.map { .integer($0) } ?? .null, "capabilities": [],
            "notification_topics": [],
        ]
        return summary(stack, call).with(more.entries)
    }

    /// The environment, with the values of hidden parameters masked.
    static func environment(of scope: Scope) -> JSONValue {
        let (json, hidden) = (scope.context.library.environment.json, hiddenNames(scope))
        func masked(_ values: JSONValue) -> JSONValue {
            .object(
                values.entries.map {
                    JSONMember(
                        $0.name,
                        hidden.contains($0.name) ? .string(Secrets.mask) : scope.context.secrets.masking($0.value))
                })
        }
        return [
            "parameters": masked(scope.definition.given),
            "parameter_defaults": masked(json["parameter_defaults"] ?? .null),
            "resource_registry": json["resource_registry"] ?? [:], "event_sinks": [],
        ]
    }

    /// In this template and in those among the files, which `parameter_defaults` reach too.
    private static func hiddenNames(_ scope: Scope) -> Set<String> {
        let library = scope.context.library
        let nested =
            library.environment.defaults.isEmpty
            ? [] : library.files.keys.flatMap { library.type(stored: $0).properties }
        return Set(nested.filter(\.isSecret).map(\.name) + scope.template.parameters.filter(\.isHidden).map(\.name))
    }

    private static func summary(_ output: JSONMember) -> JSONValue {
        [
            "output_key": .string(output.name),
            "description": output.value[given: "description"] ?? "No description given",
        ]
    }

    private static func output(_ output: JSONMember, in scope: Scope) throws -> JSONValue {
        do {
            return summary(output).with([JSONMember("output_value", try scope.output(output))])
        } catch let fault as Fault {
            return summary(output).with([
                JSONMember("output_value", .null),
                JSONMember("output_error", .string(scope.context.secrets.masking(fault.message))),
            ])
        }
    }
}
