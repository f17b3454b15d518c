import Encoding
import Faults

/// Decodes `Decodable` types from requests, rows and files. Property `volumeID` is read from `volume_id`.
///
/// As in OpenStack's services, a request may have an integer or a boolean as a string (`"10"`, `"True"`).
package enum ValueDecoder {
    /// Where a value comes from, which decides how strictly it is read.
    package enum Source: Sendable {
        /// Members that the type does not have are refused.
        case request
        /// Members that the type does not have are ignored.
        case lenientRequest
        /// A missing column is an error, even for an optional. Nested values are JSON text.
        case row
        /// A file, or a message from another node. Types must be exact, and unknown members are ignored.
        case stored
    }

    /// - Throws: a 400 `Fault` that names the field, or `InvalidValue` for the source `stored`.
    package static func decode<Value: Decodable>(
        _ type: Value.Type, from value: JSONValue, named name: String, source: Source = .request
    ) throws -> Value {
        try Node(value: value, path: name, source: source).decode(type)
    }

    /// The object that `decoder` is at, and its path.
    static func object(in decoder: any Decoder) throws -> (JSONValue, String) {
        let (value, path) = (try JSONValue(from: decoder), (decoder as? Node)?.path ?? "")
        guard value.members != nil else { throw InvalidValue(at: path, "is not of type 'object'") }
        return (value, path)
    }

    /// The boolean that OpenStack's services read from a string.
    package static func boolean(_ text: String) -> Bool? {
        if ["1", "t", "true", "on", "y", "yes"].contains(text.lowercased()) { return true }
        return ["0", "f", "false", "off", "n", "no"].contains(text.lowercased()) ? false : nil
    }
}

private final class Node: Decoder, SingleValueDecodingContainer {
    let value: JSONValue
    let path: String
    let source: ValueDecoder.Source
    /// The members that the type has asked for.
    var used: Set<String> = []
    var isObject = false
    /// Where the last column was found.
    private var position = 0

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    init(value: JSONValue, path: String, source: ValueDecoder.Source) {
        self.value = value
        self.path = path
        self.source = source
    }

    /// Columns are mostly in the order of their properties, so the search starts where the last one ended.
    func column(_ name: String) -> JSONValue? {
        guard case .object(let members) = value else { return .none }
        var remaining = members.count
        while remaining > 0 {
            if members[position].name == name { return members[position].value }
            position = (position + 1) % members.count
            remaining -= 1
        }
        return .none
    }

    func invalid(_ reason: String) -> Fault {
        .invalid("Invalid input for field/attribute \(path.prefix(100)). \(reason)")
    }

    /// Errors in requests name only the innermost field, as in OpenStack's services.
    func path(of name: String) -> String { source == .stored && !path.isEmpty ? "\(path).\(name)" : name }

    func child(_ value: JSONValue, _ name: String) -> Node {
        Node(value: value, path: path(of: name), source: source == .row ? .lenientRequest : source)
    }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        if source == .stored { _ = try required(value.members, "object") }
        guard value.members != nil else { throw invalid("It is not of type 'object'.") }
        isObject = true
        return KeyedDecodingContainer(Members(node: self))
    }

    /// Arrays do not come this way; see `DecodableCollection`.
    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw invalid("A list is not expected here.") }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func decodeNil() -> Bool { value == .null }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        if let known = try builtIn(type), let result = known as? Value { return result }
        let result: Value
        do { result = try Value(from: self) } catch is DecodingError {
            if source == .stored { throw InvalidValue(at: path, "has an invalid value") }
            throw invalid("\(value.text.prefix(100)) is not one of the allowed values.")
        }
        if source == .request, isObject, let extra = value.members?.first(where: { !used.contains($0.name) }) {
            throw invalid("Additional properties are not allowed ('\(extra.name.prefix(100))' was unexpected).")
        }
        return result
    }

    func required<Value>(_ result: Value?, _ kind: String) throws -> Value {
        if let result { return result }
        if source == .stored { throw InvalidValue(at: path, "is not of type '\(kind)'") }
        throw invalid("\(value.text.prefix(100)) is not of type '\(kind)'.")
    }

    private func builtIn(_ type: Any.Type) throws -> Any? {
        if type == JSONValue.self { return value }
        if type == String.self { return try required(value.string, "string") }
        if source == .stored, let scalar = try exactScalar(type) { return scalar }
        if type == Int.self || type == Int64.self {
            let number = try required(value.integer ?? value.string.flatMap { Int($0) }, "integer")
            return type == Int.self ? number as Any : Int64(number) as Any
        }
        if type == Double.self {
            let number = value.double ?? value.string.flatMap { Double($0) }
            return try required(number.flatMap { $0.isFinite ? $0 : nil }, "number")
        }
        if type == Bool.self {
            return try required(value.bool ?? ValueDecoder.boolean(value.string ?? value.text), "boolean")
        }
        if type == [UInt8].self {
            return try required(value.string.flatMap { ByteText.bytes(base64: Array($0.utf8)) }, "base64")
        }
        return try (type as? any DecodableCollection.Type)?.decode(from: self)
    }

    private func exactScalar(_ type: Any.Type) throws -> Any? {
        if type == Int.self { return try required(value.integer, "integer") }
        if type == Bool.self { return try required(value.bool, "boolean") }
        if type == Double.self { return try required(value.double, "number") }
        guard let type = type as? any FixedWidthInteger.Type else { return nil }
        guard let number = type.init(exactly: try required(value.integer, "integer")) else {
            throw InvalidValue(at: path, "is out of range")
        }
        return number
    }
}

/// Each element is read by itself, so that an error names the right field.
private protocol DecodableCollection {
    static func decode(from node: Node) throws -> Self
}

extension Array: DecodableCollection where Element: Decodable {
    fileprivate static func decode(from node: Node) throws -> Self {
        try node.required(node.value.array, "array").enumerated().map { index, element in
            guard node.source == .stored else { return try node.child(element, node.path).decode(Element.self) }
            return try Node(value: element, path: "\(node.path)[\(index)]", source: .stored).decode(Element.self)
        }
    }
}

extension Set: DecodableCollection where Element: Decodable {
    fileprivate static func decode(from node: Node) throws -> Self { Set(try [Element].decode(from: node)) }
}

extension Dictionary: DecodableCollection where Key: TextKey, Value: Decodable {
    fileprivate static func decode(from node: Node) throws -> Self {
        let pairs = try node.required(node.value.members, "object").map {
            (Key($0.name), try node.child($0.value, $0.name).decode(Value.self))
        }
        return Dictionary(pairs) { $1 }
    }
}

private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let node: Node

    var codingPath: [any CodingKey] { [] }
    var allKeys: [Key] { (node.value.members ?? []).compactMap { Key(stringValue: $0.name) } }

    /// The member under the key's own spelling (`imageRef`), or else in snake case.
    private func member(_ key: Key) -> (name: String, value: JSONValue?) {
        guard node.source != .row else {
            let name = MemberName.snakeCase(key.stringValue)
            return (name, node.column(name))
        }
        let own = node.value[key.stringValue]
        let name = own != .none || key is any ExactKey ? key.stringValue : MemberName.snakeCase(key.stringValue)
        if node.source == .request { node.used.insert(name) }
        return (name, own ?? node.value[name])
    }

    private func child(_ key: Key) throws -> Node {
        let (name, value) = member(key)
        if let value { return node.child(value, name) }
        if node.source == .stored { throw InvalidValue(at: node.path(of: name), "is missing") }
        throw node.invalid("'\(name)' is a required property.")
    }

    func contains(_ key: Key) -> Bool { node.source == .row || member(key).value != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try child(key).decodeNil() }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        let child = try child(key)
        guard node.source == .row, type != String.self, let text = child.value.string,
            text.hasPrefix("{") || text.hasPrefix("["), !(type is any TextKey.Type)
        else { return try child.decode(type) }
        return try node.child(JSONValue(parsing: Array(text.utf8)), child.path).decode(type)
    }

    func nestedContainer<Nested: CodingKey>(
        keyedBy type: Nested.Type, forKey key: Key
    ) throws -> KeyedDecodingContainer<Nested> {
        try child(key).container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try child(key).unkeyedContainer()
    }

    func superDecoder() -> any Decoder { node }
    func superDecoder(forKey key: Key) throws -> any Decoder { try child(key) }
}

extension JSONValue: Decodable {
    /// A part of a request that is taken as it is. Only `ValueDecoder` can produce it.
    package init(from decoder: any Decoder) throws {
        guard let node = decoder as? Node else {
            throw DecodingError.dataCorrupted(.init(codingPath: [], debugDescription: "not a ValueDecoder"))
        }
        self = node.value
    }
}
