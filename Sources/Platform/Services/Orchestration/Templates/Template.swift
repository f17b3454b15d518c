import JSON
import Patterns
import PlatformKit

/// A template in the Heat Orchestration Template (HOT) format whose structure is checked. Nothing is evaluated yet.
struct Template: Sendable {
    /// Dates, which sort as strings, with their release names.
    static let versions: [(date: String, alias: String?)] = [
        ("2013-05-23", nil), ("2014-10-16", nil), ("2015-04-30", nil), ("2015-10-15", nil), ("2016-04-08", nil),
        ("2016-10-14", "newton"), ("2017-02-24", "ocata"), ("2017-09-01", "pike"), ("2018-03-02", "queens"),
        ("2018-08-31", "rocky"), ("2021-04-16", "wallaby"),
    ]

    let json: JSONValue
    let version: String
    let parameters: [Parameter]
    let resources, outputs: [JSONMember]
    let conditions: [String: JSONValue]

    var description: String { json[given: "description"]?.plainText ?? "No description" }

    init(_ json: JSONValue) throws {
        self.json = json
        guard let name = json[given: "heat_template_version"]?.plainText else {
            throw Fault(
                400, "Template format version not found: heat_template_version is required.",
                type: "InvalidTemplateVersion")
        }
        guard let version = Self.version(named: name) else {
            let known = Self.versions.flatMap { [$0.date, $0.alias] }.compactMap { $0 }.joined(separator: ", ")
            throw Fault(
                400, "The template version is invalid: \"\(name.prefix(100))\". It should be one of: \(known).",
                type: "InvalidTemplateVersion")
        }
        self.version = version
        let hasConditions = version >= "2016-10-14"
        let sections = [
            "heat_template_version", "description", "parameter_groups", "parameters", "resources", "outputs",
        ]
        if let extra = json.entries.first(where: {
            !sections.contains($0.name) && !(hasConditions && $0.name == "conditions")
        }) {
            throw Fault(
                400, "The template section is invalid: \(extra.name.prefix(100))", type: "InvalidTemplateSection")
        }
        func section(_ name: String, _ check: (JSONMember) throws -> Void = { _ in }) throws -> [JSONMember] {
            let members = try at(name) { try (json[name] ?? .null).map() }
            guard Set(members.map(\.name)).count == members.count else {
                throw Fault.invalid("\(name): A name occurs twice.")
            }
            for member in members { try at("\(name).\(member.name)") { try check(member) } }
            return members
        }
        parameters = try section("parameters").map { member in
            try at("parameters.\(member.name)") { try Parameter(member) }
        }
        conditions = JSONValue.object(try section("conditions")).dictionary
        resources = try section("resources") { resource in
            let keys = [
                "type", "description", "properties", "metadata", "depends_on", "update_policy", "deletion_policy",
            ]
            try resource.value.map(allowing: keys + (hasConditions ? ["condition", "external_id"] : []))
            _ = try (resource.value["type"] ?? .null).requiredString("The type")
            guard (1...255).contains(resource.name.utf8.count), !resource.name.utf8.contains(UInt8(ascii: "/")) else {
                throw Fault.invalid("A resource name has 1 to 255 bytes, and no \"/\".")
            }
        }
        outputs = try section("outputs") { output in
            try output.value.map(allowing: ["value", "description"] + (hasConditions ? ["condition"] : []))
            guard output.value["value"] != .none else { throw Fault.invalid("An output must have a value.") }
        }
        guard resources.count <= Limits.resources else { throw Fault.tooManyResources }
        try at("parameter_groups") {
            var ungrouped = Set(parameters.map(\.name))
            for group in try (json["parameter_groups"] ?? .null).list() {
                try group.map(allowing: ["label", "description", "parameters"])
                for name in try (group["parameters"] ?? .null).list() where ungrouped.remove(name.plainText) == nil {
                    throw Fault.invalid("\"\(name.plainText.prefix(100))\" is not a parameter, or is in two groups.")
                }
            }
        }
    }

    static func version(named name: String) -> String? { versions.first { $0.date == name || $0.alias == name }?.date }
}

/// A template with all that a stack was given for it. It is stored encrypted.
struct Definition: StoredValue {
    var template: JSONValue
    /// Parameters as the client or the parent gave them.
    var given: JSONValue = [:]
    /// The value of every parameter, after `bind`.
    var values: JSONValue = [:]
    /// Of the root stack only. Nested stacks use the root's.
    var environment: JSONValue = [:]
    var files: JSONValue = [:]
    /// What `resource_facade` reads.
    var facade: JSONValue = [:]
    /// The names of the resources that lead here from the root stack.
    var path: [String] { ancestors.strings }
    var ancestors: JSONValue = []
    /// The values of the hidden parameters of this stack and those above it.
    var hidden: JSONValue = []
    /// A group's template holds values that were evaluated already.
    var isLiteral = false
    /// How many resources may change at a time, and the seconds to pause after each.
    var batchSize = Int.max
    var pause = 0
    /// The member names that a resource group no longer uses.
    var removed: JSONValue = []

    var secrets: Secrets { Secrets(values: hidden.strings) }

    /// Computes and checks the values of the parameters.
    /// - Parameter session: looks up what custom constraints name; `nil` skips those.
    mutating func bind(_ library: Library, allowingMissing: Bool = false, session: Session?) throws {
        let parameters = try Template(template).parameters
        let (given, defaults) = (given.dictionary, library.environment.defaults)
        let names = Set(parameters.map(\.name))
        if let extra = given.keys.sorted().first(where: { !names.contains($0) }) {
            throw Fault(
                400, "The Parameter (\(extra.prefix(100))) was not defined in template.", type: "UnknownUserParameter")
        }
        let meter = Meter()
        var patterns = RegularExpression.Budget()
        defer { library.owe(meter.spent + Cost.of(patterns.time)) }
        // Requests look each parameter up in the lists of values.
        try meter.spend(parameters.count * parameters.count / 2)
        var bound: [JSONMember] = []
        var concealed: [JSONValue] = []
        for parameter in parameters {
            let compiled = try at("parameters.\(parameter.name)") { try parameter.prepare(meter, &patterns) }
            let choices = [given[parameter.name], defaults[parameter.name], parameter.json["default"]]
            guard let raw = choices.compactMap({ $0 }).first(where: { $0 != .null }) else {
                guard allowingMissing else { throw Parameter.missing(parameter.name) }
                bound.append(JSONMember(parameter.name, .unknown))
                continue
            }
            let value = try at("Parameter '\(parameter.name)' is invalid") {
                try parameter.value(raw, compiled, session: session, meter, &patterns)
            }
            if parameter.isHidden { concealed.append(value) }
            bound.append(JSONMember(parameter.name, value))
        }
        values = .object(bound)
        try values.size()
        var secrets = secrets
        try secrets.add(.array(concealed))
        hidden = JSONValue(strings: secrets.values)
    }
}
