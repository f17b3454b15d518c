import JSON
import PlatformKit

/// The words, quoted strings and symbols of a query.
struct Tokens {
    static let malformed = Fault.invalid("Unable to parse this query")

    private var rest: ArraySlice<(text: String, isQuoted: Bool)> = []

    /// A run of `operators` is a token even without spaces around it.
    init(_ text: String, operators: String = "") throws {
        guard text.utf8.count <= Limits.filterBytes else {
            throw Fault.input("a query has at most \(Limits.filterBytes) bytes")
        }
        var input = text[...]
        while let first = input.first {
            var word = input.prefix(1)
            if first == "'" || first == "\"" {
                word = input.dropFirst().prefix { $0 != first }
                guard word.endIndex < input.endIndex else { throw Self.malformed }
                rest.append((String(word), true))
                input = input[word.endIndex...].dropFirst()
                continue
            }
            if operators.contains(first) {
                word = input.prefix { operators.contains($0) }
            } else if !first.isWhitespace, !"()[],".contains(first) {
                word = input.prefix { !$0.isWhitespace && !"()[],".contains($0) && !operators.contains($0) }
            }
            if !first.isWhitespace { rest.append((String(word), false)) }
            input = input[word.endIndex...]
        }
    }

    var isAtEnd: Bool { rest.isEmpty }

    mutating func skip(_ words: String...) -> Bool {
        guard let first = rest.first, !first.isQuoted, words.contains(first.text.lowercased()) else { return false }
        rest.removeFirst()
        return true
    }

    mutating func next() throws -> (text: String, isQuoted: Bool) {
        guard let token = rest.popFirst(), token.isQuoted || !["(", ")", "[", "]", ","].contains(token.text) else {
            throw Self.malformed
        }
        return token
    }

    /// Reads `(aggregate mean (metric cpu mean))` as nested lists of strings.
    mutating func expression(depth: Int = 0) throws -> JSONValue {
        guard skip("(") else { return .string(try next().text) }
        guard depth < Limits.nesting else { throw Self.malformed }
        var items: [JSONValue] = []
        while !skip(")") { items.append(try expression(depth: depth + 1)) }
        return .array(items)
    }
}

/// Turns `host = 'a' and not (name like 'b%')` into the JSON form of a filter.
struct FilterParser {
    private var tokens: Tokens

    init(_ text: String) throws { tokens = try Tokens(text, operators: "=!<>≠≤≥") }

    mutating func parse() throws -> JSONValue {
        let tree = try alternatives(depth: 0)
        guard tokens.isAtEnd else { throw Tokens.malformed }
        return tree
    }

    private mutating func alternatives(depth: Int) throws -> JSONValue {
        var options: [JSONValue] = []
        repeat {
            var terms = [try term(depth: depth)]
            while tokens.skip("and", "∧") { terms.append(try term(depth: depth)) }
            options.append(terms.count == 1 ? terms[0] : ["and": .array(terms)])
        } while tokens.skip("or", "∨")
        return options.count == 1 ? options[0] : ["or": .array(options)]
    }

    private mutating func term(depth: Int) throws -> JSONValue {
        guard depth < Limits.nesting else { throw Tokens.malformed }
        if tokens.skip("not") { return ["not": try term(depth: depth + 1)] }
        if tokens.skip("(") {
            let inner = try alternatives(depth: depth + 1)
            guard tokens.skip(")") else { throw Tokens.malformed }
            return inner
        }
        let (field, name) = (try tokens.next().text, try tokens.next().text)
        return .object([JSONMember(name, .object([JSONMember(field, try operand())]))])
    }

    private mutating func operand() throws -> JSONValue {
        guard tokens.skip("[") else { return try scalar() }
        var items: [JSONValue] = []
        repeat { items.append(try scalar()) } while tokens.skip(",")
        guard tokens.skip("]") else { throw Tokens.malformed }
        return .array(items)
    }

    /// Numbers and booleans stay strings, because a comparison takes its type from the field.
    private mutating func scalar() throws -> JSONValue {
        tokens.skip("null", "none") ? JSONValue.null : .string(try tokens.next().text)
    }
}
