import JSON
import SQL

extension SQLRow {
    /// The string values of a JSON column, at any depth. `nil` if it is NULL or malformed.
    func strings(in column: String) -> Set<String>? {
        func strings(of value: JSONValue) -> [String] {
            switch value {
            case .string(let text): [text]
            case .array(let elements): elements.flatMap { strings(of: $0) }
            case .object(let members): members.flatMap { strings(of: $0.value) }
            case .null, .bool, .integer, .number: []
            }
        }
        guard let json = text(column), let value = try? JSONValue(parsing: Array(json.utf8)) else { return nil }
        return Set(strings(of: value))
    }
}
