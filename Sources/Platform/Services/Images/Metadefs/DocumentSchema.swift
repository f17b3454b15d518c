import JSON
import PlatformKit

/// The members of a kind of document: what clients are told of them (JSON Schema), and what is checked.
struct DocumentSchema: Sendable {
    let name: String
    /// Each with its schema. Only `type`, `enum` and `maxLength` of it are checked.
    let properties: [JSONMember]
    let required: [String]

    /// What only the service sets.
    static let readOnly: [JSONMember] = ["created_at", "updated_at", "self", "schema"].map {
        JSONMember($0, ["type": "string", "readOnly": true])
    }

    func check(_ document: JSONValue) throws(Fault) {
        guard let members = document.members else { throw .invalid("The \(name) is not a JSON object.") }
        for member in members {
            guard !Self.readOnly.contains(where: { $0.name == member.name }) else {
                throw Fault(403, "Attribute '\(member.name)' is read-only.")
            }
            guard let schema = properties.first(where: { $0.name == member.name })?.value else {
                throw .invalid("A \(name) has no '\(member.name.prefix(100))'.")
            }
            guard Self.fits(member.value, schema) else {
                throw .invalid("Invalid value for '\(member.name)': \(member.value.text.prefix(200))")
            }
        }
        for name in required where document[name] == nil { throw .invalid("'\(name)' is a required property") }
    }

    private static func fits(_ value: JSONValue, _ schema: JSONValue) -> Bool {
        if let words = schema["enum"]?.array, !words.contains(value) { return false }
        if let most = schema["maxLength"]?.integer, let text = value.string, text.count > most { return false }
        guard let type = schema["type"] else { return true }
        return (type.array ?? [type]).contains { type in
            switch (type.string, value) {
            case ("string", .string), ("boolean", .bool), ("integer", .integer), ("array", .array), ("object", .object),
                ("number", .integer), ("number", .number), ("null", .null):
                true
            default: false
            }
        }
    }

    var json: JSONValue {
        [
            "name": .string(name), "properties": .object(properties + Self.readOnly),
            "required": .array(required.map { .string($0) }), "additionalProperties": false,
        ]
    }

    /// Of a page of them.
    ///
    /// - Parameter member: has the list.
    func list(_ member: String) -> JSONValue {
        [
            "name": .string(member),
            "properties": .object([
                JSONMember(member, ["type": "array", "items": json]), JSONMember("schema", ["type": "string"]),
                JSONMember("first", ["type": "string"]), JSONMember("next", ["type": "string"]),
            ]),
            "links": [
                ["rel": "first", "href": "{first}"], ["rel": "next", "href": "{next}"],
                ["rel": "describedby", "href": "{schema}"],
            ],
        ]
    }
}
