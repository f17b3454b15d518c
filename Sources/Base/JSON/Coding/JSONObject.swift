import Encoding

/// Why stored JSON does not fit its type. It names the field, and never shows the value, which may be a secret.
package struct InvalidValue: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(at path: String, _ problem: String) {
        description = (path.isEmpty ? "the document" : "'\(path.prefix(100))'") + " " + problem
    }
}

/// The members of a stored object, for a type whose `Decodable` conformance cannot be synthesized because it has
/// defaults, limits or another shape. Each access throws `InvalidValue` for a member of the wrong type.
///
///     let object = try JSONObject(from: decoder)
///     port = try object["port", where: { $0 > 0 }]
///     isPaused = try object["paused", default: false]
package struct JSONObject: Decodable {
    let value: JSONValue
    /// Where the object is in its document.
    let path: String

    package init(from decoder: any Decoder) throws {
        (value, path) = try ValueDecoder.object(in: decoder)
    }

    /// A missing member is an error, unless `Value` is optional.
    package subscript<Value: Decodable>(name: String) -> Value {
        get throws {
            let member = value[name]
            do {
                return try ValueDecoder.decode(
                    Value.self, from: member ?? .null, named: path(of: name), source: .stored)
            } catch  where member == nil {
                throw InvalidValue(at: path(of: name), "is missing")
            }
        }
    }

    /// For a member that is left out when it has its default, or that earlier releases did not write.
    package subscript<Value: Decodable>(name: String, default standard: Value) -> Value {
        get throws { try has(name) ? self[name] : standard }
    }

    package subscript<Value: Decodable>(name: String, where isValid: (Value) -> Bool) -> Value {
        get throws {
            let result: Value = try self[name]
            guard isValid(result) else { throw invalid(name) }
            return result
        }
    }

    /// A string member, converted by a function that returns `nil` for an invalid one.
    package func parse<Value>(_ name: String, with convert: (String) -> Value?) throws -> Value {
        guard let result = convert(try self[name]) else { throw invalid(name) }
        return result
    }

    /// The bytes that a member spells in hexadecimal digits.
    package func hex(_ name: String, count: Int? = nil) throws -> [UInt8] {
        let bytes = try parse(name) { ByteText.bytes(hex: $0.utf8) }
        guard count == nil || bytes.count == count else { throw invalid(name) }
        return bytes
    }

    /// Whether the member is there and is not null.
    package func has(_ name: String) -> Bool { value[name] ?? .null != .null }

    /// The error for a member that has the right type, but a value that is not allowed.
    package func invalid(_ name: String) -> InvalidValue { InvalidValue(at: path(of: name), "has an invalid value") }

    private func path(of name: String) -> String { path.isEmpty ? name : "\(path).\(name)" }
}

extension JSONValue {
    /// Decodes a file, or a message from another node. See `ValueDecoder.Source.stored`.
    package func read<Value: Decodable>(as type: Value.Type = Value.self) throws -> Value {
        try ValueDecoder.decode(type, from: self, named: "", source: .stored)
    }

    /// An object with these members, in this order. `nil` becomes null.
    package init(fields: KeyValuePairs<String, any Encodable>) {
        self = .object(
            fields.map { (name: String, value: any Encodable) -> JSONMember in
                let json = ValueEncoder.encode(value)
                return JSONMember(name, json)
            })
    }

    /// An object with those of these members that are not `nil`. An explicit `JSONValue.null` stays.
    package init(omittingNil fields: KeyValuePairs<String, any Encodable>) {
        let members = zip(fields, JSONValue(fields: fields).members ?? [])
        self = .object(members.filter { field, member in member.value != .null || field.value is JSONValue }.map(\.1))
    }

    /// This object with further members, which replace those of the same name.
    package func adding(_ fields: KeyValuePairs<String, any Encodable>) -> JSONValue {
        merging(JSONValue(fields: fields))
    }

    /// The same with the members of another object.
    package func merging(_ other: JSONValue) -> JSONValue { with(other.members ?? []) }
}

extension Bool {
    /// `nil` for false, for a flag that is only written when it is set.
    package var ifSet: Bool? { self ? true : nil }
}
