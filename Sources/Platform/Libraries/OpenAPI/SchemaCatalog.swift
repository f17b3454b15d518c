import JSON
import PlatformKit

/// Turns the kit's schemas into JSON Schema, and collects one named schema for each use of a document.
final class SchemaCatalog {
    private(set) var named: [String: JSONValue] = [:]
    private var owners: [String: ObjectIdentifier] = [:]
    private let versions: ClosedRange<Microversion>?

    init(versions: ClosedRange<Microversion>?) { self.versions = versions }

    func json(_ schema: JSONSchema, _ use: Coding.Use, isPartial: Bool = false) throws -> JSONValue {
        func inner(_ schema: JSONSchema) throws -> JSONValue { try json(schema, use, isPartial: isPartial) }
        switch schema {
        case .any, .bytes, .none: return [:]
        case .null: return ["type": "null"]
        case .string: return ["type": "string"]
        case .integer: return ["type": "integer"]
        case .number: return ["type": "number"]
        case .boolean: return ["type": "boolean"]
        case .list(let element): return ["type": "array", "items": try inner(element)]
        case .map(let value): return ["type": "object", "additionalProperties": try inner(value)]
        case .either(let choices): return Self.anyOf(try choices.map(inner))
        case .limited(let base, let keywords): return Self.adding(keywords, to: try inner(base))
        case .partial(let base): return try json(base, use, isPartial: true)
        case .document(let type): return try reference(to: type, use, isPartial: isPartial)
        case .object(let required, let optional):
            let properties = try required.merging(optional) { $1 }.mapValues(inner)
            return Self.object(properties.stored, required: required.keys.sorted(), others: .bool(use != .response))
        }
    }

    /// The members of a query as parameters.
    func parameters(of query: JSONSchema) throws -> [JSONValue] {
        var object: JSONValue
        if case .document(let type) = query.base {
            object = try definition(of: type, .query, isPartial: false)
        } else {
            object = try json(query, .query)
        }
        if let others = object["additionalProperties"], others.members != nil {
            // OpenAPI's way to allow parameters of any name.
            let rest = JSONMember("others", ["type": "object", "additionalProperties": ["type": "string"]])
            object = object.with([JSONMember("properties", (object["properties"] ?? [:]).with([rest]))])
        }
        return (object["properties"]?.members ?? []).map { member in
            var schema = member.value
            if let type = schema["type"]?.array?.first { schema = schema.with([JSONMember("type", type)]) }
            if let choices = schema["enum"]?.array {
                schema = schema.with([JSONMember("enum", .array(choices.filter { $0 != .null }))])
            }
            let parameter: JSONValue = ["name": .string(member.name), "in": "query", "schema": schema]
            let isRequired = object["required"]?.array?.contains(.string(member.name)) == true
            return parameter.with(isRequired ? [JSONMember("required", true)] : [])
        }
    }

    /// `x-since` and `x-until`, without a bound that the service's own range implies.
    func range(_ since: Int, _ until: Int) -> [JSONMember] {
        guard let versions else { return [] }
        return (since > versions.lowerBound.minor ? [JSONMember("x-since", version(since))] : [])
            + (until < versions.upperBound.minor ? [JSONMember("x-until", version(until))] : [])
    }

    /// A simple type or null is written as a list of types.
    static func anyOf(_ all: [JSONValue]) -> JSONValue {
        var seen: Set<JSONValue> = []
        let choices = all.filter { seen.insert($0).inserted }
        guard choices.count > 1, !seen.contains([:]) else { return choices.count == 1 ? choices[0] : [:] }
        guard choices.count == 2, choices[1] == ["type": "null"], let type = choices[0]["type"], type.string != nil
        else { return ["anyOf": .array(choices)] }
        let rest = (choices[0].members ?? []).filter { $0.name != "type" }
        return adding(.object(rest), to: ["type": [type, "null"]])
    }

    private func version(_ minor: Int) -> JSONValue { .string("\(versions?.lowerBound.major ?? 1).\(minor)") }

    private func reference(to type: any Document.Type, _ use: Coding.Use, isPartial: Bool) throws -> JSONValue {
        let suffix = use == .response ? (isPartial ? ".partial" : "") : (isPartial ? ".update" : ".request")
        // Without the module, and the addresses that stand for private scopes.
        let words = String(reflecting: type).split { ".<>,".contains($0) }.dropFirst()
            .filter { $0 != "ServiceAPI" }
        var name = words.filter { $0.allSatisfy { $0.isLetter || $0.isNumber } }.joined(separator: ".") + suffix
        while let owner = owners[name], owner != ObjectIdentifier(type) { name += "_" }
        if owners.updateValue(ObjectIdentifier(type), forKey: name) == nil {
            named[name] = try definition(of: type, use, isPartial: isPartial)
        }
        return ["$ref": .string("#/components/schemas/\(name)")]
    }

    private func definition(of type: any Document.Type, _ use: Coding.Use, isPartial: Bool) throws -> JSONValue {
        guard type.layout.unsupported.isEmpty else {
            throw Fault(500, "\(type) has properties that are no FieldValue: \(type.layout.unsupported)")
        }
        let isInput = use != .response
        var others = JSONValue.bool(isInput && type.unknownMembers?.areRefused(in: Coding.latest) == false)
        var properties: JSONValue = [:]
        var required: [String] = []
        for field in type.layout.fields {
            let declared = field.declaration
            let isLeftOut = isInput ? declared.isReadOnly || isPartial && declared.isFixed : declared.isWriteOnly
            guard !declared.isHidden, !isLeftOut else { continue }
            var schema = try isInput ? input(field, use, hasDefault: !isPartial) : json(field.type.schema, use)
            if declared.holdsOthers {
                others = schema["additionalProperties"] ?? true
                continue
            }
            let bounds = range(declared.since, declared.until)
            let since = isPartial ? Int.max : isInput ? declared.requiredSince : field.isConditional ? .max : 0
            if since == 0, bounds.isEmpty {
                required.append(field.name)
            } else if since <= Coding.latest {
                schema = schema.with([JSONMember("x-required", since == 0 ? true : version(since))])
            }
            schema = schema.with(bounds)
            properties = properties.with([
                JSONMember(field.name, properties[field.name].map { Self.anyOf([$0, schema]) } ?? schema)
            ])
            for alias in declared.aliases where isInput {
                properties = properties.with([
                    JSONMember(alias, schema.with([JSONMember("x-alias-of", field.name.stored)]))
                ])
            }
        }
        return Self.object(properties, required: required, others: others)
    }

    private func input(_ field: DocumentField, _ use: Coding.Use, hasDefault: Bool) throws -> JSONValue {
        var schema = try field.declaration.limits.reduce(json(field.type.schema, use)) {
            Self.adding($1.keywords, to: $0)
        }
        if hasDefault, let value = field.defaultValue, field.type.schema.isScalar, ![.null, ""].contains(value) {
            schema = schema.with([JSONMember("default", value)])
        }
        return schema.with(field.declaration.isAdminOnly ? [JSONMember("x-admin", true)] : [])
    }

    private static func object(_ properties: JSONValue, required: [String], others: JSONValue) -> JSONValue {
        let names = required.isEmpty ? [] : [JSONMember("required", required.stored)]
        let rest = others == true ? [] : [JSONMember("additionalProperties", others)]
        return .object([JSONMember("type", "object"), JSONMember("properties", properties)] + names + rest)
    }

    /// Limits are written for lists, so they are renamed for a dictionary. They let null pass.
    private static func adding(_ keywords: JSONValue, to schema: JSONValue) -> JSONValue {
        let types = schema["type"].map { $0.array ?? [$0] } ?? []
        let forMaps = ["items": "additionalProperties", "minItems": "minProperties", "maxItems": "maxProperties"]
        return (keywords.members ?? []).reduce(schema) { schema, keyword in
            let name = types.contains("object") ? forMaps[keyword.name] ?? keyword.name : keyword.name
            var value = keyword.value
            if value == 0, name != "minimum", name.hasPrefix("min") { return schema }
            if name == "not", value == ["type": "null"], types.count == 2 {
                return schema.with([JSONMember("type", types[0])])
            }
            if name == "enum", types.contains("null") { value = .array((value.array ?? []) + [.null]) }
            if keyword.name == "items", let element = schema[name] { value = adding(value, to: element) }
            return schema.with([JSONMember(name, value)])
        }
    }
}
