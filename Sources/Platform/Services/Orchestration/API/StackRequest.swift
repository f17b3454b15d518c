import JSON
import PlatformKit
import SQL

/// The body of a request that creates, updates, previews or validates a stack.
struct StackRequest {
    private static let maxTags = 100

    private(set) var stack: Stack
    /// Its parameters are bound.
    let scope: Scope

    /// - Parameters:
    ///   - existing: the stack to update.
    ///   - isPatch: whether what the request leaves out stays as it is.
    init(
        _ call: Call, _ session: Session, updating existing: Stack? = nil, isPatch: Bool = false,
        isValidation: Bool = false
    ) throws {
        var body = call.body
        for key in ["files_container", "adopt_stack_data"] where body[given: key] != .none {
            throw Fault.unsupported(key)
        }
        guard body["converge"] != true else { throw Fault.unsupported("converge") }
        try body.map(allowing: [
            "stack_name", "template", "parameters", "environment", "environment_files", "files", "tags", "timeout_mins",
            "disable_rollback", "clear_parameters", "existing", "converge", "template_url", "files_container",
            "adopt_stack_data", "show_nested",
        ])
        let name = try existing?.name ?? (isValidation ? "validation" : Self.name(body["stack_name"] ?? .null))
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
        if body[given: "template"] == .none, let url = body[given: "template_url"] {
            body[given: "template"] = .string(try session.engine.downloads.text(at: url.requiredString("template_url")))
        }
        var definition = try Self.definition(body, over: isPatch ? old : nil)
        // Resources that still hold an earlier hidden value must not reveal it.
        definition.hidden = JSONValue(strings: old?.hidden.strings.prefix(100) ?? [])
        let library = Library(definition)
        try definition.bind(
            library, allowingMissing: isValidation, session: isValidation || existing != nil ? nil : session)
        try Self.applyOptions(body, to: &stack, isPatch: isPatch)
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

    private static func name(_ value: JSONValue) throws -> String {
        guard let name = value.string, name.utf8.count <= 255, name.first?.isLetter == true,
            name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_.-".contains($0)) })
        else {
            throw Fault.invalid(
                "Invalid stack name. It starts with a letter, and has at most 255 letters, digits, \"_\", \".\" and \"-\"."
            )
        }
        return name
    }

    private static func definition(_ body: JSONValue, over old: Definition?) throws -> Definition {
        let given = try body[given: "template"].map { try YAML.document($0, named: "template") }
        guard let template = given ?? old?.template else { throw Fault.invalid("No template specified.") }
        let files = (old?.files ?? [:]).with(try at("files") { try (body["files"] ?? .null).map() })
        try at("files") { try files.size() }
        var environment = Environment(old?.environment ?? [:])
        var layers = [("environment", body["environment"] ?? .null)]
        for name in try at("environment_files", { try (body["environment_files"] ?? .null).list(count: 0...100) }) {
            guard let text = files[name.plainText] else {
                throw Fault.invalid("The environment file \(name.plainText.prefix(255)) is not in files.")
            }
            layers.append((name.plainText, text))
        }
        for (name, layer) in layers {
            let document = try YAML.document(layer, named: name)
            environment = try at(name) { try environment.merging(document) }
        }
        let explicit = try at("parameters") { try (body["parameters"] ?? .null).map() }
        let cleared = Set(
            try at("clear_parameters") { try (body["clear_parameters"] ?? .null).list() }.map(\.plainText))
        let declared = Set(template["parameters"]?.entries.map(\.name) ?? [])
        // Earlier values go when the template no longer has their parameters.
        let dropped = Set(old?.given.entries.map(\.name) ?? []).subtracting(declared).union(cleared)
        let kept = (environment.json["parameters"]?.entries ?? []).filter { !dropped.contains($0.name) }
        var definition = Definition(
            template: template, given: JSONValue.object(kept).with(explicit), environment: environment.json,
            files: files)
        definition.environment[given: "parameters"] = definition.given
        return definition
    }

    private static func applyOptions(_ body: JSONValue, to stack: inout Stack, isPatch: Bool) throws {
        let given = JSONValue.object(body.entries.filter { ["timeout_mins", "disable_rollback"].contains($0.name) })
        let options = try Property.normalize(
            given, [.integer("timeout_mins").within(0...525_600), .boolean("disable_rollback")])
        if let minutes = options["timeout_mins"]?.integer, minutes > 0 { stack.timeoutMinutes = minutes }
        if let isDisabled = options["disable_rollback"]?.bool { stack.rollsBack = !isDisabled }
        guard body[given: "tags"] != .none || !isPatch else { return }
        let tags = try at("tags") { try ValueKind.list.convertParameter(body[given: "tags"] ?? []) }.elements
            // Terraform's provider sends one empty tag for none.
            .map(\.plainText).filter { !$0.isEmpty }
        guard tags.count <= maxTags,
            tags.allSatisfy({ (1...80).contains($0.unicodeScalars.count) && !$0.utf8.contains(UInt8(ascii: ",")) })
        else {
            throw Fault.invalid("A stack has at most \(maxTags) tags, each of 1 to 80 characters and without a comma.")
        }
        stack.tags = tags.isEmpty ? "" : ",\(tags.joined(separator: ",")),"
    }
}
