import JSON
import PlatformKit

/// Evaluates the expressions of one stack. Used by one thread at a time.
final class Scope {
    let context: StackContext
    let definition: Definition
    let template: Template
    /// The current resources by name.
    var resources: [String: Resource] = [:]
    /// Whether a reference to a resource that does not exist yet is unknown, rather than null.
    var isPlanning = false
    /// The resources that expressions have referred to since this was last cleared.
    var references: Set<String> = []
    /// Checks attribute names while planning.
    var types: [String: ResourceType] = [:]
    /// Of the template, the parameters and the hidden values.
    let footprint: Int

    private let parameters: [String: JSONValue]
    private let declared: Set<String>
    private var conditions: [String: JSONValue] = [:]
    private var openConditions: [String] = []
    /// Of the evaluation, which goes on through named conditions.
    private var depth = 0
    private var attributes: [JSONValue: JSONValue] = [:]
    /// By resource, the most keys that a path into its attributes can be compared with.
    private var keyCounts: [String: Int] = [:]

    var session: Session { context.session }

    init(_ stack: Stack, _ definition: Definition, library: Library, session: Session) throws {
        footprint = try definition.template.footprint() + definition.values.footprint() + definition.hidden.footprint()
        try session.spend(footprint + library.takeUnpaidCost())
        context = StackContext(
            stack: stack, path: definition.path, secrets: definition.secrets, library: library, session: session)
        self.definition = definition
        template = try Template(definition.template)
        declared = Set(template.resources.map(\.name))
        parameters = definition.values.with(stack.pseudoParameters).dictionary
    }

    func declares(_ resource: String) -> Bool { declared.contains(resource) }

    func evaluate(_ expression: JSONValue) throws -> JSONValue {
        let value = try definition.isLiteral ? expression : resolve(expression)
        try session.charge(value)
        return value == .omitted ? .null : value
    }

    private func resolve(_ expression: JSONValue) throws -> JSONValue {
        guard expression.isCollection else { return expression }
        depth += 1
        defer { depth -= 1 }
        guard depth <= 2 * Limits.valueDepth else { throw Fault.tooDeep }
        try session.spend(Cost.comparison * (expression.elements.count + expression.entries.count))
        if let list = expression.array { return .array(try list.map(resolve).filter { $0 != .omitted }) }
        let members = expression.entries
        if members.count == 1, let call = members.first {
            if call.name == "yaql" { throw Fault.unsupported("The function yaql") }
            if let function = Function.all[call.name], function.since <= template.version {
                return try at(call.name) { try apply(function, call) }
            }
        }
        let resolved = try members.map { member in
            JSONMember(member.name, try at(member.name) { try resolve(member.value) })
        }
        return .object(resolved.filter { $0.value != .omitted })
    }

    private func apply(_ function: Function, _ call: JSONMember) throws -> JSONValue {
        guard template.version < function.until else {
            throw Fault.unsupported("In template version \(template.version), it")
        }
        if call.name == "if" { return try function.apply(call.value, self) }
        let arguments = try resolve(call.value)
        try session.charge(arguments)
        if arguments.hasUnknown, call.name != "get_attr" { return .unknown }
        let result = try function.apply(arguments, self)
        try session.charge(result)
        return result
    }

    // MARK: Functions that read the stack

    func parameter(_ arguments: JSONValue) throws -> JSONValue {
        let path = arguments.array ?? [arguments]
        let name = try (path.first ?? .null).requiredString("The parameter name")
        guard var value = parameters[name] else { throw Parameter.missing(name) }
        for step in path.dropFirst() {
            try session.spend(Cost.comparison * value.entries.count)
            guard let next = value.following([step]) else { return "" }
            value = next
        }
        return value
    }

    func file(_ name: JSONValue) throws -> JSONValue {
        guard let contents = context.library.files[try name.requiredString("The file name")] else {
            throw Fault.invalid("No content was sent for the file \(name.plainText.prefix(255)).")
        }
        return contents
    }

    func reference(_ name: JSONValue) throws -> JSONValue {
        guard let resource = try resource(name) else { return isPlanning ? .unknown : .null }
        // A provider template may override the id with one of its outputs.
        try session.spend(Cost.step + Cost.comparison * resource.type.attributes.count)
        return try resource.type.reference(resource)
    }

    func attribute(_ arguments: JSONValue) throws -> JSONValue {
        let path = try arguments.list(count: (template.version < "2015-10-15" ? 2 : 1)...Int.max)
        let resource = try resource(path[0])
        if arguments.hasUnknown { return .unknown }
        let type = types[path[0].plainText] ?? resource?.type
        // A group asks this for each of its members.
        try session.spend(arguments.footprint() + Cost.comparison * (type?.attributes.count ?? 0))
        if let type, path.count > 1, !type.hasAttribute(path[1].plainText) {
            throw Fault(
                400, "The Referenced Attribute (\(path[0].plainText) \(path[1].plainText.prefix(100))) is incorrect.",
                type: "InvalidTemplateAttribute")
        }
        guard let resource else { return isPlanning ? .unknown : .null }
        if let known = attributes[arguments] { return known }
        if path.count > 2 { try session.spend(Cost.comparison * keyCount(of: resource)) }
        let all = { try JSONValue(pairs: resource.type.attributes.map { ($0, try resource.attribute([.string($0)])) }) }
        let value = try path.count == 1 ? all() : resource.attribute(Array(path.dropFirst()))
        attributes[arguments] = value
        return value
    }

    private func keyCount(of resource: Resource) -> Int {
        func count(_ value: JSONValue) -> Int {
            let below = value.elements + value.entries.map(\.value)
            return value.entries.count + (below.map(count).max() ?? 0)
        }
        let known = keyCounts[resource.row.name] ?? count([resource.properties, resource.data])
        keyCounts[resource.row.name] = known
        return known
    }

    private func resource(_ name: JSONValue) throws -> Resource? {
        guard let text = name.string, declared.contains(text) else {
            throw Fault(
                400, "The specified reference \"\(name.plainText.prefix(255))\" is incorrect.",
                type: "InvalidTemplateReference")
        }
        references.insert(text)
        return resources[text].flatMap { $0.row.physicalID == nil ? nil : $0 }
    }

    // MARK: Conditions

    func choose(_ arguments: JSONValue) throws -> JSONValue {
        let list = try arguments.list(count: (template.version < "2021-04-16" ? 3 : 2)...3)
        let choice = try condition(list[0])
        guard let isTrue = choice.bool else {
            for branch in list.dropFirst() { _ = try resolve(branch) }
            return .unknown
        }
        return isTrue ? try resolve(list[1]) : list.count > 2 ? try resolve(list[2]) : .omitted
    }

    /// Whether a resource or output is present. It counts as present while its condition is unknown.
    func includes(_ entry: JSONValue) throws -> Bool {
        try at("condition") { try condition(entry["condition"] ?? true) } != false
    }

    /// True, false or unknown.
    func condition(_ expression: JSONValue) throws -> JSONValue {
        depth += 1
        defer { depth -= 1 }
        guard depth <= 2 * Limits.valueDepth else { throw Fault.tooDeep }
        try session.spend(Cost.step + (expression.string?.utf8.count ?? 0))
        if let name = expression.string {
            if let known = conditions[name] { return known }
            guard let definition = template.conditions[name] else {
                throw Fault.invalid("Invalid condition \"\(name.prefix(100))\".")
            }
            guard !openConditions.contains(name) else {
                throw Fault.invalid("The condition \"\(name.prefix(100))\" depends on itself.")
            }
            openConditions.append(name)
            defer { openConditions.removeLast() }
            let value = try condition(definition)
            conditions[name] = value
            return value
        }
        let call = expression.entries.count == 1 ? expression.entries[0] : JSONMember("", .null)
        if ["not", "and", "or"].contains(call.name) {
            let operands = try call.name == "not" ? [call.value] : call.value.list(count: 2...Int.max)
            let values = try operands.map { try condition($0) }
            if values.contains(.unknown) { return .unknown }
            return .bool(
                call.name == "or"
                    ? values.contains(true) : call.name == "and" ? !values.contains(false) : values == [false])
        }
        let outer = references
        references = []
        defer { references = outer }
        var value = try evaluate(call.name == "equals" ? .array(call.value.list(count: 2...2)) : expression)
        guard references.isEmpty else { throw Fault.invalid("A condition cannot refer to resources.") }
        if value.hasUnknown { return .unknown }
        if call.name == "equals" {
            let sides = Comparison(of: value).form(value).elements
            value = .bool(sides.first == sides.last)
        }
        guard value.bool != nil else { throw Fault.invalid("A condition must be true or false.") }
        return value
    }

    // MARK: Outputs

    func output(_ output: JSONMember) throws -> JSONValue {
        // Callers find an output, and this finds its parts, by linear search.
        try session.spend(template.outputs.count + Cost.comparison * output.value.entries.count)
        return try includes(output.value) ? evaluate(output.value["value"] ?? .null) : .null
    }
}
