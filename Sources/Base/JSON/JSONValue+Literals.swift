// Answers are written down as they look. There is no nil literal: `nil` in a closure would silently become null.
extension JSONValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    package init(stringLiteral value: String) { self = .string(value) }
    package init(integerLiteral value: Int) { self = .integer(value) }
    package init(booleanLiteral value: Bool) { self = .bool(value) }
    package init(arrayLiteral elements: JSONValue...) { self = .array(elements) }
    package init(dictionaryLiteral elements: (String, JSONValue)...) {
        self = .object(elements.map { JSONMember($0.0, $0.1) })
    }

    /// `nil` becomes null.
    package init(_ text: String?) { self = text.map { .string($0) } ?? .null }

    package var bool: Bool? { if case .bool(let value) = self { value } else { nil } }
    package var members: [JSONMember]? { if case .object(let members) = self { members } else { nil } }

    /// This object with further members, which replace those of the same name.
    package func with(_ others: [JSONMember]) -> JSONValue {
        let names = Set(others.map(\.name))
        return .object((members ?? []).filter { !names.contains($0.name) } + others)
    }

    /// Whether any text in it has U+0000.
    package var hasNUL: Bool {
        switch self {
        case .null, .bool, .integer, .number: false
        case .string(let text): text.utf8.contains(0)
        case .array(let values): values.contains(where: \.hasNUL)
        case .object(let members): members.contains { $0.name.utf8.contains(0) || $0.value.hasNUL }
        }
    }
}
