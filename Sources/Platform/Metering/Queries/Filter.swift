import JSON
import PlatformKit

enum Comparison: String, CaseIterable, Sendable {
    case eq, ne, lt, le, gt, ge

    static let names = allCases.map(\.rawValue)
    private static let symbols: [String: Comparison] = [
        "=": .eq, "==": .eq, "!=": .ne, "≠": .ne, "<": .lt, "<=": .le, "≤": .le, ">": .gt, ">=": .ge, "≥": .ge,
    ]

    static func named(_ name: String) -> Comparison? { Comparison(rawValue: name) ?? symbols[name] }

    func compare<Value: Comparable>(_ left: Value, _ right: Value) -> Bool {
        switch self {
        case .eq: left == right
        case .ne: left != right
        case .lt: left < right
        case .le: left <= right
        case .gt: left > right
        case .ge: left >= right
        }
    }

    /// Compares in the type of the left value. Null equals null and has no order.
    func holds(_ left: JSONValue, _ right: JSONValue) -> Bool {
        if left == .null || right == .null { return self == .eq ? left == right : self == .ne && left != right }
        if let number = left.double { return right.number.map { compare(number, $0) } ?? (self == .ne) }
        return compare(left.plainText, left.bool == nil ? right.plainText : right.plainText.lowercased())
    }
}

/// A pattern with one character for any run of characters and one for any single character.
struct Wildcard: Sendable {
    private let pattern: [Unicode.Scalar]
    private let many, one: Unicode.Scalar

    init(_ pattern: String, many: Unicode.Scalar = "*", one: Unicode.Scalar = "?") {
        (self.pattern, self.many, self.one) = (Array(pattern.unicodeScalars), many, one)
    }

    func matches(_ subject: String) -> Bool {
        let text = Array(subject.unicodeScalars)
        var (position, index) = (0, 0)
        var retry: (position: Int, index: Int)?
        while index < text.count {
            if position < pattern.count, pattern[position] == many {
                position += 1
                retry = (position, index)
            } else if position < pattern.count, pattern[position] == one || pattern[position] == text[index] {
                (position, index) = (position + 1, index + 1)
            } else if let last = retry {
                (position, index) = (last.position, last.index + 1)
                retry = (position, index)
            } else {
                return false
            }
        }
        return pattern[position...].allSatisfy { $0 == many }
    }
}

/// A condition on documents: `{"=": {"host": "a"}}`, or the string `host = 'a'`.
struct Filter: Sendable {
    private static let timeFields = [
        "started_at", "ended_at", "revision_start", "revision_end", "timestamp", "state_timestamp",
    ]

    let matches: @Sendable (JSONValue) -> Bool

    init(_ query: JSONValue, fields: [String]) throws {
        var tree = query
        if let text = query.string {
            var parser = try FilterParser(text)
            tree = try parser.parse()
        }
        var budget = Limits.filterTerms
        if tree == .null || tree == .object([]) {
            matches = { _ in true }
        } else {
            matches = try Self.compile(tree, fields, &budget)
        }
    }

    private static func compile(_ node: JSONValue, _ fields: [String], _ budget: inout Int) throws
        -> @Sendable (JSONValue) -> Bool
    {
        budget -= 1
        guard budget >= 0 else { throw Fault.input("a query has at most \(Limits.filterTerms) terms") }
        guard let members = node.members, members.count == 1 else { throw Fault.input("a term has one operator") }
        let (name, argument) = (members[0].name.lowercased(), members[0].value)
        if name == "not" {
            let inner = try compile(argument, fields, &budget)
            return { !inner($0) }
        }
        if ["and", "∧", "or", "∨"].contains(name) {
            guard let items = argument.array, !items.isEmpty else { throw Fault.input("\(name) takes a list of terms") }
            let terms = try items.map { try compile($0, fields, &budget) }
            if name == "and" || name == "∧" { return { document in terms.allSatisfy { $0(document) } } }
            return { document in terms.contains { $0(document) } }
        }
        guard let pair = argument.members, pair.count == 1, fields.contains(pair[0].name) else {
            throw Fault.input("\(name.prefix(100)) takes one of the fields \(fields.joined(separator: ", "))")
        }
        let (field, value) = (pair[0].name, pair[0].value)
        if name == "like", let text = value.string, text.utf8.count <= 255 {
            let pattern = Wildcard(text, many: "%", one: "_")
            return { $0.field(field).string.map(pattern.matches) ?? false }
        }
        if name == "in", let choices = value.array, choices.count <= Limits.page {
            budget -= choices.count / 10
            guard budget >= 0 else { throw Fault.input("a query has at most \(Limits.filterTerms) terms") }
            return { document in choices.contains { Comparison.eq.holds(document.field(field), $0) } }
        }
        guard let comparison = Comparison.named(name), value.array == nil, value.members == nil else {
            throw Fault.invalid("Unknown operator \(name.prefix(100)), or a value that it does not take")
        }
        guard timeFields.contains(field), value != .null else { return { comparison.holds($0.field(field), value) } }
        let time = try Time.parse(value)
        return { document in (try? Time.parse(document.field(field))).map { comparison.compare($0, time) } ?? false }
    }
}
