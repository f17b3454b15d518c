import JSON
import PlatformKit

/// An operator that compares two values.
enum Comparison: String, FieldChoice {
    case eq, ne, lt, le, gt, ge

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
        self.pattern = Array(pattern.unicodeScalars)
        self.many = many
        self.one = one
    }

    /// Sixteen characters count as one comparison.
    func matches(_ subject: String, _ budget: Budget) throws -> Bool {
        let text = Array(subject.unicodeScalars)
        try budget.spend(1 + (text.count + pattern.count) / 16, on: .comparisons)
        var position = 0
        var index = 0
        var retry: (position: Int, index: Int)?
        var repeated = 0
        while index < text.count {
            if position < pattern.count, pattern[position] == many {
                position += 1
                retry = (position, index)
            } else if position < pattern.count, pattern[position] == one || pattern[position] == text[index] {
                (position, index) = (position + 1, index + 1)
            } else if let last = retry {
                // What was compared since the last retry is compared again.
                repeated += position - last.position
                if repeated >= 16 {
                    try budget.spend(repeated / 16, on: .comparisons)
                    repeated %= 16
                }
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
    typealias Equality = (field: String, value: String)
    private typealias Test = @Sendable (JSONValue, Budget) throws -> Bool

    static let everything = Filter()
    private static let timeFields = [
        "started_at", "ended_at", "revision_start", "revision_end", "timestamp", "state_timestamp",
    ]
    /// Parsing a document's time costs as much as this many comparisons.
    private static let timeCost = 10
    private static let maxValueBytes = 1024

    /// Strings that the fields of every match are equal to.
    private(set) var equalities: [Equality] = []
    private var test: Test?

    private init() {}

    /// Times such as `-2h` count from `now`.
    init(_ query: UserExpression, fields: [String], now: Int) throws {
        var tree = query.tree
        if let text = tree.string {
            var parser = try FilterParser(text)
            tree = try parser.parse()
        }
        guard tree != .null, tree != .object([]) else { return }
        var terms = Limits.filterTerms
        test = try Self.compile(tree, fields, now: now, &terms)
        equalities = Self.equalities(in: tree)
    }

    var isEmpty: Bool { test == nil }

    func matches(_ document: JSONValue, _ budget: Budget) throws -> Bool { try test?(document, budget) ?? true }

    private static func equalities(in node: JSONValue) -> [Equality] {
        guard let term = node.members?.first else { return [] }
        let name = term.name.lowercased()
        if name == "and" || name == "∧" { return (term.value.array ?? []).flatMap(equalities(in:)) }
        guard Comparison.named(name) == .eq, let pair = term.value.members?.first, let text = pair.value.string
        else { return [] }
        // JSON inside a string can have a NUL, which PostgreSQL does not take.
        return text.utf8.contains(0) ? [] : [(pair.name, text)]
    }

    /// `terms` is how many more the query may have.
    private static func compile(_ node: JSONValue, _ fields: [String], now: Int, _ terms: inout Int) throws -> Test {
        guard let members = node.members, members.count == 1 else { throw Fault.input("a term has one operator") }
        let name = members[0].name.lowercased()
        let argument = members[0].value
        terms -= 1 + (name == "in" ? argument.members?.first?.value.array?.count ?? 0 : 0) / 10
        guard terms >= 0 else { throw Fault.input("a query has at most \(Limits.filterTerms) terms") }
        if name == "not" {
            let inner = try compile(argument, fields, now: now, &terms)
            return { document, budget in try !inner(document, budget) }
        }
        if ["and", "∧", "or", "∨"].contains(name) {
            guard let items = argument.array, !items.isEmpty else { throw Fault.input("\(name) takes a list of terms") }
            let tests = try items.map { try compile($0, fields, now: now, &terms) }
            let needsAll = name == "and" || name == "∧"
            return { document, budget in
                try needsAll
                    ? tests.allSatisfy { try $0(document, budget) } : tests.contains { try $0(document, budget) }
            }
        }
        guard let pair = argument.members, pair.count == 1, fields.contains(pair[0].name) else {
            throw Fault.input("\(name.prefix(100)) takes one of the fields \(fields.joined(separator: ", "))")
        }
        return try comparison(name, field: pair[0].name, with: pair[0].value, now: now)
    }

    private static func comparison(_ name: String, field: String, with value: JSONValue, now: Int) throws -> Test {
        let sizes = (value.array ?? [value]).map { $0.plainText.utf8.count }
        guard sizes.allSatisfy({ $0 <= maxValueBytes }) else {
            throw Fault.input("a value in a query has at most \(maxValueBytes) bytes")
        }
        let cost = sizes.reduce(0) { $0 + 1 + $1 / 64 }
        if name == "like", let text = value.string, text.utf8.count <= 255 {
            let pattern = Wildcard(text, many: "%", one: "_")
            return { document, budget in
                try budget.spend(1, on: .comparisons)
                return try document.field(field).string.map { try pattern.matches($0, budget) } ?? false
            }
        }
        if name == "in", let choices = value.array, choices.count <= Limits.page {
            let texts = Set(choices.filter { $0 != .null }.map(\.plainText))
            let allowsNull = choices.contains(.null)
            return { document, budget in
                let actual = document.field(field)
                try budget.spend(actual.string != nil || actual == .null ? 1 : cost, on: .comparisons)
                if let text = actual.string { return texts.contains(text) }
                return actual == .null ? allowsNull : choices.contains { Comparison.eq.holds(actual, $0) }
            }
        }
        guard let comparison = Comparison.named(name), value.array == nil, value.members == nil else {
            throw Fault.invalid("Unknown operator \(name.prefix(100)), or a value that it does not take")
        }
        guard timeFields.contains(field), value != .null else {
            return { document, budget in
                try budget.spend(cost, on: .comparisons)
                return comparison.holds(document.field(field), value)
            }
        }
        let time = try GivenTime(value).resolved(now: now)
        return { document, budget in
            try budget.spend(timeCost, on: .comparisons)
            let actual = try? GivenTime(document.field(field)).resolved(now: now)
            return actual.map { comparison.compare($0, time) } ?? false
        }
    }
}
