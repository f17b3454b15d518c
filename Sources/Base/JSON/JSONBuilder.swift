/// Makes the values of a tree from what `JSONParser` reads.
package protocol JSONBuilder {
    associatedtype Value
    associatedtype Member

    static var null: Value { get }
    static func bool(_ value: Bool) -> Value
    static func string(_ text: String) -> Value
    /// Returns `nil` for a number that the tree cannot hold.
    static func number(_ text: String) -> Value?
    static func array(_ elements: [Value]) -> Value
    static func member(_ name: String, _ value: Value) -> Member
    static func object(_ members: [Member]) -> Value
}

/// Builds `JSONValue`s.
enum ValueBuilder: JSONBuilder {
    static var null: JSONValue { .null }
    static func bool(_ value: Bool) -> JSONValue { .bool(value) }
    static func string(_ text: String) -> JSONValue { .string(text) }
    static func array(_ elements: [JSONValue]) -> JSONValue { .array(elements) }
    static func member(_ name: String, _ value: JSONValue) -> JSONMember { JSONMember(name, value) }
    static func object(_ members: [JSONMember]) -> JSONValue { .object(members) }

    static func number(_ text: String) -> JSONValue? {
        if let integer = Int(text) { return .integer(integer) }
        guard let double = Double(text), double.isFinite else { return nil }
        return .number(double)
    }
}
