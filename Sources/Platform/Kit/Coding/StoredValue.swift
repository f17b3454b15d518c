package import JSON

/// A value that is kept in a column or in an operation's input. `ValueDecoder` reads it back.
///
/// Structs and enums with string values get the conformance for free: a struct becomes an object of its stored
/// properties, in snake case. Each of them must be a `StoredValue` too, which unoptimized builds check.
package protocol StoredValue: Decodable, Sendable {
    var stored: JSONValue { get }
}

extension StoredValue {
    package var stored: JSONValue {
        .object(
            Mirror(reflecting: self).children.compactMap { label, value in
                guard let label, let value = value as? any StoredValue else {
                    assertionFailure("\(Self.self).\(label ?? "?") is not a StoredValue and would be lost")
                    return nil
                }
                return JSONMember(ValueDecoder.snakeCase(label), value.stored)
            })
    }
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

extension [String]: StoredValue {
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

extension [String: String]: StoredValue {
    package var stored: JSONValue { .object(sorted { $0.key < $1.key }.map { JSONMember($0.key, .string($0.value)) }) }
}
