import JSON
import PlatformKit

/// Text with expressions in braces: `{size} GiB`. A brace that no name follows is text.
struct Template: Sendable {
    enum Part {
        case text(String)
        case expression(Expression)
    }

    private(set) var parts: [Part] = []

    init(_ source: String) throws {
        var (rest, text) = (source[...], "")
        while let character = rest.popFirst() {
            guard character == "{", let next = rest.first, next.isLetter || "$'*".contains(next) else {
                text.append(character)
                continue
            }
            guard let end = rest.firstIndex(of: "}") else { throw DefinitionError("a brace is open in \(source)") }
            if !text.isEmpty { parts.append(.text(text)) }
            parts.append(.expression(try Expression(rest[..<end])))
            (rest, text) = (rest[end...].dropFirst(), "")
        }
        if !text.isEmpty { parts.append(.text(text)) }
    }

    /// The expression, if there is nothing else.
    var only: Expression? {
        guard parts.count == 1, case .expression(let expression) = parts[0] else { return nil }
        return expression
    }

    /// A lone expression keeps its type. Anything else is a string, or null if all its expressions are empty.
    func value(in scope: Scope) -> JSONValue {
        if let only { return only.value(in: scope) }
        var (result, hasExpression, hasValue) = ("", false, false)
        for part in parts {
            switch part {
            case .text(let text): result += text
            case .expression(let expression):
                let value = expression.value(in: scope)
                (hasExpression, hasValue) = (true, hasValue || !value.isEmpty)
                result += value.plain
            }
        }
        return hasExpression && !hasValue ? .null : .string(result)
    }

    func text(in scope: Scope) -> String { value(in: scope).plain }

    /// A URL with its values percent-encoded. A query parameter without a value is left out; a path needs all of its.
    func url(in scope: Scope) throws -> String {
        var result = ""
        for part in parts {
            switch part {
            case .text(let text): result += text
            case .expression(let expression):
                let value = RequestTarget.encoded(expression.value(in: scope).plain)
                guard !value.isEmpty || result.contains("?") else { throw Fault(404, "There is no such page.") }
                result += expression.filters.last?.filter == .path ? value.replacing("%2F", with: "/") : value
            }
        }
        let path = String(result.prefix { $0 != "?" })
        let query = result.dropFirst(path.count + 1).split(separator: "&").filter { !$0.hasSuffix("=") }
        return query.isEmpty ? path : path + "?" + query.joined(separator: "&")
    }
}

/// A test such as `status=available,error & !locked | $admin`, in which `&` binds more tightly than `|`.
struct Condition: Sendable {
    private struct Term {
        let expression: Expression
        /// One of these must match. Without any, the value must be true.
        let values: [Template]
        let isNegated: Bool
    }

    private let alternatives: [[Term]]

    /// An empty condition always holds.
    init(_ source: String) throws {
        alternatives = try source.split(separator: " | ").map { alternative in
            try alternative.split(separator: " & ").map { term in
                let left = term.prefix { $0 != "=" }
                return Term(
                    expression: try Expression(left.filter { $0 != "!" }[...]),
                    values: try term.dropFirst(left.count + 1).split(separator: ",").map { try Template(String($0)) },
                    isNegated: left.contains("!"))
            }
        }
    }

    func holds(in scope: Scope) -> Bool {
        func holds(_ term: Term) -> Bool {
            let value = term.expression.value(in: scope)
            let wanted = term.values.map { $0.text(in: scope) }
            let matches = wanted.isEmpty ? value.isTrue : value.elements.contains { wanted.contains($0.plain) }
            return matches != term.isNegated
        }
        return alternatives.isEmpty || alternatives.contains { $0.allSatisfy(holds) }
    }
}

/// A request body whose strings are templates. What a user left empty is left out of it.
indirect enum BodyTemplate: Sendable {
    case constant(JSONValue)
    case template(Template)
    case array([BodyTemplate])
    case object([(name: Template, value: BodyTemplate)])
    /// An object with the member `$first`: the first of its elements that is not left out.
    case first([BodyTemplate])
    /// An object with the member `$base`, which supplies the members that it does not name.
    case based(Template, names: [String], BodyTemplate)
    /// An object with the member `$when`.
    case conditional(Condition, BodyTemplate)

    init(_ json: JSONValue) throws {
        switch json {
        case .string(let text): self = .template(try Template(text))
        case .array(let values) where !values.isEmpty: self = .array(try values.map(BodyTemplate.init))
        case .object(let members) where members.contains(where: { $0.name == "$when" }):
            let rest = try BodyTemplate(.object(members.filter { $0.name != "$when" }))
            self = .conditional(try Condition(json["$when"]?.string ?? ""), rest)
        case .object(let members) where members.first?.name == "$first":
            self = .first(try members[0].value.elements.map(BodyTemplate.init))
        case .object(let members) where members.first?.name == "$base":
            let rest = Array(members.dropFirst())
            self = .based(
                try Template(members[0].value.plain), names: rest.map(\.name), try BodyTemplate(.object(rest)))
        case .object(let members) where !members.isEmpty:
            self = .object(try members.map { (name: try Template($0.name), value: try BodyTemplate($0.value)) })
        default: self = .constant(json)
        }
    }

    /// The body and its envelope stay even if they are empty. Here a plain `nil` would be JSON's null.
    func value(in scope: Scope, depth: Int = 0) -> JSONValue? {
        switch self {
        case .constant(let value): return value
        case .conditional(let condition, let body):
            guard condition.holds(in: scope) else { return .none }
            return body.value(in: scope, depth: depth)
        case .first(let choices): return choices.compactMap { $0.value(in: scope, depth: depth) }.first
        case .based(let base, let names, let body):
            let kept = (base.value(in: scope).members ?? []).filter { !names.contains($0.name) }
            return JSONValue.object(kept + (body.value(in: scope, depth: depth)?.members ?? []))
        case .template(let template):
            let value = template.value(in: scope)
            return value == .null || value == .array([]) ? .none : value
        case .array(let elements):
            let values = elements.flatMap { element -> [JSONValue] in
                guard let value = element.value(in: scope, depth: depth + 1) else { return [] }
                // A list that an expression gives is spliced in.
                if case .template = element, let list = value.array { return list }
                return [value]
            }
            return values.isEmpty ? .none : .array(values)
        case .object(let members):
            let values = members.compactMap { name, value in
                value.value(in: scope, depth: depth + 1).map { JSONMember(name.text(in: scope), $0) }
            }
            return values.isEmpty && depth > 1 ? .none : .object(values)
        }
    }
}
