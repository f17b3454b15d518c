import JSON
import PlatformKit
import SQL

/// A stack as a request defines it, before anything is stored.
struct ProposedStack {
    enum Purpose {
        case creation(name: String)
        /// In a patch, what the request leaves out stays as it is.
        case update(Stack, isPatch: Bool)
        case validation
    }

    private(set) var stack: Stack
    /// Its parameters are bound.
    let scope: Scope

    init(_ given: StackFields, for purpose: Purpose, _ call: Call, _ engine: Engine) throws {
        var fields = given
        let session = try engine.session(for: call)
        let (name, existing, isPatch, isValidation): (String, Stack?, Bool, Bool) =
            switch purpose {
            case .creation(let name): (name, nil, false, false)
            case .update(let stack, let isPatch): (stack.name, stack, isPatch, false)
            case .validation: ("validation", nil, false, true)
            }
        let id = session.store.world.newID()
        let now = session.store.now
        stack =
            existing
            ?? Stack(
                id: id, name: name, projectID: call["project"], rootID: id, owner: call.caller?.user.name ?? "",
                baseURL: call.base, startedAt: now, createdAt: now)
        let old = try existing.map { stack in
            try session.store.database.read { try session.store.definition(of: stack.id, in: $0) }
        }
        // As in Heat, a template in the request takes precedence.
        if fields.template == .null, let url = fields.templateURL {
            fields.template = .string(try engine.downloads.text(at: url))
        }
        var definition = try Self.definition(fields, over: isPatch ? old : nil)
        // Resources that still hold an earlier hidden value must not reveal it.
        definition.hidden = JSONValue(strings: old?.hidden.strings.prefix(100) ?? [])
        let library = Library(definition)
        try definition.bind(
            library, allowingMissing: isValidation, session: isValidation || existing != nil ? nil : session)
        Self.applyOptions(fields, to: &stack, isPatch: isPatch)
        scope = try Scope(stack, definition, library: library, session: session)
        guard let old else { return }
        for parameter in try Template(old.template).parameters where parameter.isImmutable {
            guard let new = definition.values[parameter.name], new != old.values[parameter.name] else { continue }
            throw Fault(400, "The parameter \(parameter.name) is immutable.", type: "ImmutableParameterModified")
        }
        try lookUpParameters(changedSince: old)
    }

    /// Checks the custom constraints of new values. An old one may name something that is gone and no longer needed.
    private func lookUpParameters(changedSince old: Definition) throws {
        let before = old.values.dictionary
        let values = scope.definition.values.entries.filter { before[$0.name] != $0.value }
        let names = Set(values.map(\.name))
        let parameters = scope.template.json["parameters"]?.entries.filter { names.contains($0.name) } ?? []
        var changed = Definition(
            template: ["heat_template_version": .string(scope.template.version), "parameters": .object(parameters)],
            given: .object(values))
        try changed.bind(scope.context.library, session: scope.session)
    }

    private static func definition(_ fields: StackFields, over old: Definition?) throws -> Definition {
        var latest = old?.template
        if fields.template != .null { latest = try YAML.document(fields.template, named: "template") }
        guard let template = latest else { throw Fault.invalid("No template specified.") }
        let files = (old?.files ?? [:]).with(fields.files.entries)
        try at("files") { try files.size() }
        var environment = Environment(old?.environment ?? [:])
        var layers = [("environment", fields.environment)]
        for name in fields.environmentFiles {
            guard let text = files[name] else {
                throw Fault.invalid("The environment file \(name.prefix(255)) is not in files.")
            }
            layers.append((name, text))
        }
        for (name, layer) in layers {
            let document = try YAML.document(layer, named: name)
            environment = try at(name) { try environment.merging(document) }
        }
        let declared = Set(template["parameters"]?.entries.map(\.name) ?? [])
        // Earlier values go when the template no longer has their parameters.
        let dropped = Set(old?.given.entries.map(\.name) ?? []).subtracting(declared).union(fields.clearParameters)
        let kept = (environment.json["parameters"]?.entries ?? []).filter { !dropped.contains($0.name) }
        var definition = Definition(
            template: template, given: JSONValue.object(kept).with(fields.parameters.entries),
            environment: environment.json, files: files)
        definition.environment[given: "parameters"] = definition.given
        return definition
    }

    private static func applyOptions(_ fields: StackFields, to stack: inout Stack, isPatch: Bool) {
        if let minutes = fields.timeoutMins, minutes > 0 { stack.timeoutMinutes = minutes }
        if let isDisabled = fields.disableRollback { stack.rollsBack = !isDisabled }
        guard let tags = fields.tags ?? (isPatch ? nil : []) else { return }
        stack.tags = tags.isEmpty ? "" : ",\(tags.joined(separator: ",")),"
    }
}
