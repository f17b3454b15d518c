import JSON
import PlatformKit
import SQL

/// The requests that check a template and change nothing.
struct Previews {
    let engine: Engine

    func validate(_ call: Call) throws -> Reply {
        let scope = try StackRequest(call, engine.session(for: call), isValidation: true).scope
        let validation = try Validation(scope, looksUp: false, allowingMissing: true)
        var view = describe(validation, showsNested: call.isWanted("show_nested"))
        var environment = StackHandlers.environment(of: scope)
        // A file that is used as a type counts as registered under its own name.
        let files = validation.plan.entries.filter {
            $0.desired.type.isProvider && $0.desired.typeName == $0.desired.type.name
        }
        environment[given: "resource_registry"] = environment["resource_registry"]?.with(
            Set(files.map { JSONMember($0.desired.typeName, .string($0.desired.typeName)) }).map { $0 })
        view[given: "Environment"] = environment
        return Reply(200, view)
    }

    func create(_ call: Call) throws -> Reply {
        let request = try StackRequest(call, engine.session(for: call))
        try engine.store.database.read { try StackChanges.checkRoom(for: request.stack, in: $0) }
        let named = request.stack
        var stack = Stack(
            id: "None", name: named.name, projectID: named.projectID, rootID: "None", owner: named.owner,
            baseURL: named.baseURL, startedAt: named.startedAt, createdAt: named.createdAt)
        (stack.tags, stack.timeoutMinutes, stack.rollsBack) = (named.tags, named.timeoutMinutes, named.rollsBack)
        let scope = try Scope(
            stack, request.scope.definition, library: request.scope.context.library, session: request.scope.session)
        let resources = list(try Validation(scope, looksUp: true))
        return Reply(200, ["stack": StackHandlers.detail(scope, call).with([JSONMember("resources", resources)])])
    }

    func update(_ call: Call, isPatch: Bool) throws -> Reply {
        let stack = try StackChanges(engine: engine).changeable(call)
        let scope = try StackRequest(call, engine.session(for: call), updating: stack, isPatch: isPatch).scope
        let plan = try Validation(scope, looksUp: false).plan
        try UpdateCheck.run(scope, plan, in: engine.session(for: call))
        var changes: [String: [JSONValue]] = [:]
        _ = try scope.context.secrets.guarding {
            try compare(scope, plan, showsNested: call.isWanted("show_nested"), into: &changes)
        }
        let kinds = ["added", "deleted", "replaced", "unchanged", "updated"]
        return Reply(200, ["resource_changes": JSONValue(pairs: kinds.map { ($0, .array(changes[$0] ?? [])) })])
    }

    /// Sorts the stored resources by what an update to this scope would do. Returns whether it would do anything.
    private func compare(_ scope: Scope, _ plan: Plan, showsNested: Bool, into changes: inout [String: [JSONValue]])
        throws -> Bool
    {
        let context = scope.context
        var old = Dictionary(
            try engine.store.resources(context, where: "is_current = 1 AND action <> 'INIT'").map { ($0.row.name, $0) }
        ) { $1 }
        let dependents = ResourceHandlers.dependents(plan.entries.map { ($0.name, Array($0.requires)) })
        var isChanged = false
        scope.isPlanning = true
        for entry in plan.entries {
            let desired = try at("resources.\(entry.name)") {
                try Desired(entry.member, type: entry.desired.type, in: scope)
            }
            let existing = old.removeValue(forKey: entry.name)
            let change = try existing.map { try Change(from: $0, to: desired) }
            var kind =
                change == nil ? "added" : change == .replace ? "replaced" : change == .nothing ? "unchanged" : "updated"
            if let existing, change != .replace {
                scope.resources[entry.name] = existing
                if let child = try existing.nestedScope(becoming: desired, changed: change?.changedProperties ?? []) {
                    var nested: [String: [JSONValue]] = [:]
                    if try child.context.secrets.guarding({
                        try compare(child, Plan(child), showsNested: showsNested, into: &nested)
                    }) {
                        kind = "updated"
                    }
                    if showsNested { changes.merge(nested, uniquingKeysWith: +) }
                }
            }
            isChanged = isChanged || kind != "unchanged"
            changes[kind, default: []].append(
                view(desired, existing, context, requiredBy: dependents[entry.name] ?? []))
        }
        changes["deleted", default: []] += old.sorted { $0.key < $1.key }.map {
            view(Desired($0.value), $0.value, context, requiredBy: [])
        }
        return isChanged || !old.isEmpty
    }

    // MARK: Views

    /// A nested stack appears as a list in place of its resource.
    private func list(_ validation: Validation) -> JSONValue {
        let dependents = ResourceHandlers.dependents(validation.plan.entries.map { ($0.name, Array($0.requires)) })
        return .array(
            validation.plan.entries.map { entry in
                validation.nested[entry.name].map(list)
                    ?? view(entry.desired, nil, validation.scope.context, requiredBy: dependents[entry.name] ?? [])
            })
    }

    private func view(_ desired: Desired, _ existing: Resource?, _ context: StackContext, requiredBy: [String])
        -> JSONValue
    {
        let stack = context.stack
        func identity(_ path: String) -> JSONValue {
            [
                "stack_name": .string(stack.name), "stack_id": .string(stack.id), "tenant": .string(stack.projectID),
                "path": .string(path),
            ]
        }
        var view: JSONValue = [
            "resource_name": .string(desired.name), "resource_type": .string(desired.typeName),
            "stack_name": .string(stack.name),
            "resource_action": .string(existing?.row.action.rawValue ?? "INIT"),
            "resource_status": .string(existing?.row.status.rawValue ?? "COMPLETE"),
            "resource_status_reason": .string(existing?.row.reason ?? ""),
            "physical_resource_id": .string(existing?.maskedID ?? ""),
            "creation_time": .time(existing?.row.createdAt), "updated_time": .time(existing?.row.startedAt),
            "description": "",
            "required_by": JSONValue(strings: requiredBy), "resource_identity": identity("/resources/\(desired.name)"),
            "stack_identity": identity(""),
        ]
        view[given: "properties"] = known(desired.type.masking(desired.properties, context.secrets))
        view[given: "metadata"] = known(context.secrets.masking(.object(desired.metadata.entries)))
        view[given: "attributes"] = JSONValue(pairs: desired.type.attributes.map { ($0, .null) })
        view[given: "parent_resource"] = stack.parentResource.map { .string($0) }
        return view
    }

    /// Null in place of what is unknown.
    private func known(_ value: JSONValue) -> JSONValue {
        if let list = value.array { return .array(list.map(known)) }
        return value.members.map { .object($0.map { JSONMember($0.name, known($0.value)) }) }
            ?? (value == .unknown ? .null : value)
    }

    private func describe(_ validation: Validation, showsNested: Bool) -> JSONValue {
        let scope = validation.scope
        var view: JSONValue = [
            "Description": .string(scope.template.description),
            "Parameters": JSONValue(pairs: scope.template.parameters.map { ($0.name, describe($0, in: scope)) }),
        ]
        view[given: "ParameterGroups"] = scope.template.json[given: "parameter_groups"]
        guard showsNested, !validation.nested.isEmpty else { return view }
        let nested = validation.plan.entries.compactMap { entry in
            validation.nested[entry.name].map {
                (
                    entry.name,
                    describe($0, showsNested: true).with([JSONMember("Type", .string(entry.desired.typeName))])
                )
            }
        }
        return view.with([JSONMember("NestedParameters", JSONValue(pairs: nested))])
    }

    private func describe(_ parameter: Parameter, in scope: Scope) -> JSONValue {
        let types: [ValueKind: JSONValue] = [
            .string: "String", .number: "Number", .boolean: "Boolean", .list: "CommaDelimitedList", .map: "Json",
        ]
        var view: JSONValue = [
            "Type": types[parameter.kind] ?? .null, "Description": parameter.json[given: "description"] ?? "",
            "Label": parameter.json[given: "label"] ?? .string(parameter.name),
            "NoEcho": parameter.isHidden ? "true" : "false",
        ]
        (view[given: "Default"], view[given: "Tags"]) = (
            parameter.json[given: "default"], parameter.json[given: "tags"]
        )
        if let value = scope.definition.values[parameter.name], !value.hasUnknown,
            scope.definition.given[parameter.name] ?? scope.context.library.environment.defaults[parameter.name]
                != .none
        {
            view[given: "Value"] = parameter.isHidden ? .string(Secrets.mask) : scope.context.secrets.masking(value)
        }
        let names = [
            "length.min": "MinLength", "length.max": "MaxLength", "range.min": "MinValue", "range.max": "MaxValue",
            "modulo.step": "Step",
            "modulo.offset": "Offset", "allowed_values": "AllowedValues", "allowed_pattern": "AllowedPattern",
            "custom_constraint": "CustomConstraint",
        ]
        for (rule, argument, _) in parameter.constraints {
            for (key, value) in argument.members?.map({ ("\(rule).\($0.name)", $0.value) }) ?? [(rule, argument)] {
                view[given: names[key] ?? key] = value
            }
        }
        let descriptions = parameter.constraints.compactMap(\.description)
        if !descriptions.isEmpty { view[given: "ConstraintDescription"] = .string(descriptions.joined(separator: " ")) }
        return view
    }
}
