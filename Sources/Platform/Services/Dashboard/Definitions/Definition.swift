import JSON
import PlatformKit

/// A mistake in a template or a panel file.
struct DefinitionError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

/// Reads one object of a panel file, and refuses members that nobody asked for.
final class Definition {
    private let json: JSONValue
    private var used: Set<String> = []

    private init(_ json: JSONValue) { self.json = json }

    static func read<Value>(_ json: JSONValue, _ make: (Definition) throws -> Value) throws -> Value {
        guard let members = json.members else { throw DefinitionError("expected an object: \(json.text)") }
        let definition = Definition(json)
        do {
            let value = try make(definition)
            guard let unknown = members.first(where: { !definition.used.contains($0.name) }) else { return value }
            throw DefinitionError("unknown member \(unknown.name)")
        } catch {
            throw DefinitionError("\((json["id"] ?? json["name"] ?? json["title"])?.plain ?? "-"): \(error)")
        }
    }

    /// Replaces each member named `@` with the members of the fragment that it names. In an array, an object with
    /// that member can stand for the elements of a fragment.
    static func expanded(_ json: JSONValue, fragments: JSONValue) throws -> JSONValue {
        func fragment(_ name: JSONValue) throws -> JSONValue {
            guard let found = fragments[name.plain] else { throw DefinitionError("unknown fragment \(name.plain)") }
            // It may use the fragments before it, which rules out cycles.
            let earlier = (fragments.members ?? []).prefix { $0.name != name.plain }
            return try expanded(found, fragments: .object(Array(earlier)))
        }
        if let elements = json.array {
            return .array(
                try elements.flatMap { element -> [JSONValue] in
                    if let name = element["@"], let list = try fragment(name).array { return list }
                    return [try expanded(element, fragments: fragments)]
                })
        }
        guard let members = json.members else { return json }
        return .object(
            try members.flatMap { member -> [JSONMember] in
                if member.name == "@" { return try fragment(member.value).members ?? [] }
                return [JSONMember(member.name, try expanded(member.value, fragments: fragments))]
            })
    }

    subscript(name: String) -> JSONValue? {
        used.insert(name)
        return json[name]
    }

    func string(_ name: String) -> String? { self[name]?.string }
    func flag(_ name: String) -> Bool { self[name]?.bool ?? false }

    func required(_ name: String) throws -> String {
        guard let text = string(name) else { throw DefinitionError("\(name) is missing") }
        return text
    }

    func template(_ name: String) throws -> Template? { try string(name).map(Template.init) }
    func template(_ name: String, or fallback: String) throws -> Template { try Template(string(name) ?? fallback) }
    func condition(_ name: String, or fallback: String = "") throws -> Condition {
        try Condition(string(name) ?? fallback)
    }
    func call(_ name: String) throws -> APICall? { try self[name].map(APICall.init) }

    /// An object whose members are labels and templates, each alone or in an array with its detail.
    func labeled(_ name: String) throws -> [Labeled] {
        try (self[name]?.members ?? []).map { member in
            let templates = try (member.value.array ?? [member.value]).map { try Template($0.plain) }
            guard 1...2 ~= templates.count else { throw DefinitionError("\(member.name) needs one or two templates") }
            return Labeled(label: member.name, template: templates[0], detail: templates.dropFirst().first)
        }
    }

    func object<Value>(_ name: String, _ make: (Definition) throws -> Value) throws -> Value? {
        guard let json = self[name] else { return nil }
        return try Self.read(json, make)
    }

    func list<Value>(_ name: String, _ make: (Definition) throws -> Value) throws -> [Value] {
        try (self[name]?.array ?? []).map { try Self.read($0, make) }
    }
}

struct Labeled: Sendable {
    let label: String
    let template: Template
    /// Shown less prominently after a column's value.
    var detail: Template?
}

/// A request to an API, written as `GET /volume/v3/volumes/{$id}#volume`; the part after `#` picks from the response.
struct APICall: Sendable {
    let method: String
    let path: Template
    var key: [String]
    var body: BodyTemplate?
    var headers: [Labeled] = []
    var condition: Condition?
    /// The variable that gets the response.
    var variable = "$result"
    /// Statuses that mean an empty response, and not a failure.
    var ignoredStatuses: [Int] = []
    /// Narrows `ignoredStatuses` to the responses whose message begins with this.
    var ignoredMessage = ""
    /// For a call that checks that something does not exist: the error if it succeeds.
    var conflict: String?
    /// Made if a later call of the same action fails.
    var undo: [APICall] = []
    /// Made in its place by a session that has only the S3 API.
    var inS3: [APICall] = []
    /// The call is made for each element of this list, which is `$each`.
    var each: Template?
    /// Whether the call is repeated for a while until its response is not empty.
    var isAwaited = false
    /// Whether the body and the response are XML, which expressions see as JSON.
    var isXML = false

    /// The request line alone, or an object that has it as `request`.
    init(_ json: JSONValue) throws {
        guard let line = json.string else {
            self = try Definition.read(json) { definition in
                var call = try APICall(.string(try definition.required("request")))
                call.body = try definition["body"].map(BodyTemplate.init)
                call.headers = try definition.labeled("headers")
                call.condition = try definition.condition("when")
                call.variable = definition.string("as") ?? call.variable
                call.ignoredStatuses = (definition["ignore"]?.elements ?? []).compactMap(\.integer)
                call.ignoredMessage = definition.string("ignore_if") ?? ""
                call.conflict = definition.string("conflict")
                call.undo = try definition.call("undo").map { [$0] } ?? []
                call.inS3 = try definition.call("s3").map { [$0] } ?? []
                call.each = try definition.template("each")
                call.isAwaited = definition.flag("await")
                call.isXML = definition.flag("xml")
                return call
            }
            return
        }
        method = String(line.prefix { $0 != " " })
        let target = line.dropFirst(method.count + 1).split(separator: "#")
        path = try Template(String(target.first ?? ""))
        key = target.dropFirst().flatMap { $0.split(separator: ".") }.map(String.init)
    }
}
