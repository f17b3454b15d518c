import JSON
import PlatformKit
import SQL

extension SQLValue {
    static func int(_ value: Int) -> SQLValue { .integer(Int64(value)) }
}

extension SQLRow {
    func int(_ name: String) -> Int { Int(integer(name) ?? 0) }

    /// The primary key.
    func id() throws -> String {
        guard let id = text("id") else { throw Fault.unreadable("a row has no id") }
        return id
    }

    /// The column `document`.
    func document<Value: FieldValue>(as type: Value.Type = Value.self) throws -> Value {
        guard let value = text("document").flatMap({ Value(storedText: $0) }) else {
            throw Fault.unreadable("a document is no \(type)")
        }
        return value
    }
}

extension FieldValue {
    /// As JSON text.
    var storedText: String { json(Coding(.stored)).text }

    init?(storedText text: String) { try? self.init(json: JSONValue(parsing: Array(text.utf8)), Coding(.stored)) }
}

extension Page.Filter {
    init(_ column: String, is value: some RecordID) { self.init("\(column) = ?", [value.sql]) }

    init(anyOf choices: [Self]) { self.init(choices.map(\.sql).joined(separator: " OR "), choices.flatMap(\.values)) }

    mutating func add(_ column: String, is value: some RecordID) { add("\(column) = ?", [value.sql]) }

    func and(_ other: Self) -> Self { Self("\(sql) AND \(other.sql)", values + other.values) }
}

extension Fault {
    static func unreadable(_ detail: String) -> Fault { Fault(500, "A stored record is not readable.", detail: detail) }
}
