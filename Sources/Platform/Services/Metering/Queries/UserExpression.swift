import JSON
import PlatformKit

/// A search or a computation as a user has written it, in JSON or in a string. `Filter` and `Expression` compile it.
struct UserExpression: FieldValue {
    static let schema = JSONSchema.any
    static let blank = UserExpression(tree: .null)

    let tree: JSONValue

    var isEmpty: Bool { tree == .null || tree == .object([]) }

    func json(_ coding: Coding) -> JSONValue { tree }
}

extension UserExpression {
    /// A comparison of a field with a value.
    typealias Term = (field: String, op: String, value: String)

    init(json: JSONValue, _ coding: Coding) { tree = json }

    /// Aodh's requests have their JSON inside a string.
    init(embedded text: String) throws {
        do { tree = try JSONValue(parsing: Array(text.utf8)) } catch { throw Fault.input("not valid JSON: \(error)") }
    }

    init(allOf terms: [Term]) {
        let nodes = terms.map { term -> JSONValue in [term.op: [term.field: .string(term.value)]] }
        tree = nodes.isEmpty ? .null : ["and": .array(nodes)]
    }

    /// Reads `[{"name": "ASC"}]` as `name:asc`. Anything but a list names no order.
    func sortTerms() throws -> [String] {
        try (tree.array ?? []).flatMap { try OrderedMap<String>(json: $0, Coding(.request)).entries }.map {
            "\($0.name):\($0.value.lowercased())"
        }
    }
}

// The operands of expressions have no declared types.
extension JSONValue {
    var plainText: String { string ?? text }

    /// A finite number, which may be in a string.
    var number: Double? { (double ?? string.flatMap { Double($0) }).flatMap { $0.isFinite ? $0 : nil } }

    /// The member that an expression names; null if there is none.
    func field(_ name: String) -> JSONValue { self[name] ?? .null }
}
