import JSON
import PlatformKit
import SQL

/// Reads columns without `Codable`, which is too slow for long lists.
extension SQLRow {
    private static let coding = Coding(.stored)

    func number(_ column: String) -> Int { Int(integer(column) ?? 0) }
    func moment(_ column: String) -> Moment? { integer(column).map { Moment($0) } }
    func string(_ column: String) throws -> String { try require(text(column), column) }

    func choice<Choice: RawRepresentable<String>>(_ column: String) throws -> Choice {
        try require(Choice(rawValue: string(column)), column)
    }

    /// A column that holds JSON.
    func decode<Value: FieldValue>(_ column: String, as type: Value.Type = Value.self) throws -> Value {
        try require(try? Value(json: JSONValue(parsing: Array(string(column).utf8)), Self.coding), column)
    }

    private func require<Value>(_ value: Value?, _ column: String) throws -> Value {
        guard let value else { throw Fault(500, "A stored record is not readable.", detail: column) }
        return value
    }
}
