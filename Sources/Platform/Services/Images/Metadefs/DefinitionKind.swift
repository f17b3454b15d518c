import JSON
import PlatformKit

/// One of the kinds of things that a namespace defines.
struct DefinitionKind: Sendable {
    /// In paths, and in the database.
    let path: String
    /// What has them in documents.
    let list: String
    let schema: DocumentSchema
    /// Where clients find the schema.
    let schemaPath: String
    /// Whether documents have them by name, instead of in a list.
    var isByName = false

    private static func text(_ most: Int) -> JSONValue { ["type": ["null", "string"], "maxLength": .integer(most)] }
    private static let name = JSONMember("name", ["type": "string", "maxLength": 80])

    /// Of a property: a JSON schema of its own, with what dashboards want to know.
    private static let property: [JSONMember] =
        [
            JSONMember("title", ["type": "string", "maxLength": 80]), JSONMember("description", text(10_000)),
            JSONMember(
                "type",
                ["type": "string", "enum": ["array", "boolean", "integer", "number", "object", "string", "null"]]),
            JSONMember("operators", ["type": "array"]), JSONMember("enum", ["type": "array"]),
            JSONMember("default", [:]),
            JSONMember("items", ["type": "object"]), JSONMember("pattern", ["type": "string"]),
        ]
        + ["minimum", "maximum"].map { JSONMember($0, ["type": "number"]) }
        + ["minLength", "maxLength", "minItems", "maxItems"].map { JSONMember($0, ["type": "integer"]) }
        + ["readonly", "uniqueItems", "additionalItems"].map { JSONMember($0, ["type": "boolean"]) }

    static let properties = DefinitionKind(
        path: "properties", list: "properties",
        schema: DocumentSchema(name: "property", properties: [name] + property, required: ["name", "title", "type"]),
        schemaPath: "property", isByName: true)
    static let objects = DefinitionKind(
        path: "objects", list: "objects",
        schema: DocumentSchema(
            name: "object",
            properties: [
                name, JSONMember("description", text(10_000)), JSONMember("required", ["type": "array"]),
                JSONMember("properties", ["type": "object"]),
            ], required: ["name"]),
        schemaPath: "object")
    static let tags = DefinitionKind(
        path: "tags", list: "tags", schema: DocumentSchema(name: "tag", properties: [name], required: ["name"]),
        schemaPath: "tag")
    static let resourceTypes = DefinitionKind(
        path: "resource_types", list: "resource_type_associations",
        schema: DocumentSchema(
            name: "resource_type_association",
            properties: [name, JSONMember("prefix", text(80)), JSONMember("properties_target", text(80))],
            required: ["name"]),
        schemaPath: "resource_type")

    static let all = [properties, objects, tags, resourceTypes]
}
