/// A `Codable` value that is kept in a column or in an operation's input, or is part of a response.
package protocol StoredValue: Codable, Sendable {
    /// What `ValueEncoder` makes of it. Simple types take a shorter way.
    var stored: JSONValue { get }
}

extension StoredValue {
    package var stored: JSONValue { ValueEncoder.encode(self) }
}

extension StoredValue where Self: RawRepresentable<String> {
    package var stored: JSONValue { .string(rawValue) }
}

extension String: StoredValue {
    package var stored: JSONValue { .string(self) }
}

extension Int: StoredValue {
    package var stored: JSONValue { .integer(self) }
}

extension Int64: StoredValue {
    package var stored: JSONValue { .integer(Int(self)) }
}

extension Double: StoredValue {
    package var stored: JSONValue { .number(self) }
}

extension Array: StoredValue where Element: StoredValue {
    package var stored: JSONValue { .array(map(\.stored)) }
}

extension Bool: StoredValue {
    package var stored: JSONValue { .bool(self) }
}

extension JSONValue: StoredValue {
    package var stored: JSONValue { self }
}

extension Optional: StoredValue where Wrapped: StoredValue {
    package var stored: JSONValue { self?.stored ?? .null }
}

extension Dictionary: StoredValue where Key == String, Value: StoredValue {
    package var stored: JSONValue { .object(sorted { $0.key < $1.key }.map { JSONMember($0.key, $0.value.stored) }) }
}
