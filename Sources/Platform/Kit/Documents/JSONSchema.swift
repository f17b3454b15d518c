package import JSON

/// The shape of a value, from which the API descriptions are made.
package indirect enum JSONSchema: Sendable {
    case any, null, string, integer, number, boolean
    case list(JSONSchema)
    /// An object whose names are data.
    case map(JSONSchema)
    case document(any Document.Type)
    /// An object with these members and no others.
    case object(required: [String: JSONSchema], optional: [String: JSONSchema] = [:])
    case either([JSONSchema])
    /// With more keywords of JSON Schema, as in `["format": "uuid"]`.
    case limited(JSONSchema, JSONValue)
    /// A document of which no field is required, as in an update or with `?fields=`.
    case partial(JSONSchema)
    /// A body that is not JSON.
    case bytes
    /// No body.
    case none

    /// Without limits and without null.
    package var base: JSONSchema {
        switch self {
        case .limited(let schema, _), .partial(let schema): return schema.base
        case .either(let choices):
            guard choices.count == 2, case .null = choices[1] else { return self }
            return choices[0].base
        default: return self
        }
    }

    /// Whether a column holds such a value as it is, rather than as JSON text.
    package var isScalar: Bool {
        switch base {
        case .null, .string, .integer, .number, .boolean: true
        case .either(let choices): choices.allSatisfy(\.isScalar)
        default: false
        }
    }

    package var isList: Bool { if case .list = base { true } else { false } }
}
