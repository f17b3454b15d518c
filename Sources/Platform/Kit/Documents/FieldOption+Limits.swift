import Encoding
package import JSON

/// A check of what a client has sent, which may also put it into its canonical form.
package struct FieldLimit: Sendable {
    /// The same in JSON Schema, as far as that can say it.
    package let keywords: JSONValue
    let convert: @Sendable (JSONValue, Coding) throws -> JSONValue
}

// Limits apply to requests and queries, in the order of the declaration. Null passes them, unless they say otherwise.
extension FieldOption {
    /// Checks a value, and returns its canonical form. Throws `InvalidField`, or a `Fault` for another status.
    package static func convert<Value: FieldValue>(
        _ type: Value.Type, keywords: JSONValue = [:], _ convert: @escaping @Sendable (Value) throws -> Value
    ) -> Self {
        limit(keywords) { json, coding in json == .null ? json : try convert(Value(json: json, coding)).json(coding) }
    }

    /// Refuses a value that fails the test. `reason` is a sentence.
    package static func require<Value: FieldValue>(
        _ type: Value.Type, _ reason: String, keywords: JSONValue = [:], _ test: @escaping @Sendable (Value) -> Bool
    ) -> Self {
        limit(keywords) { json, coding in
            guard try json == .null || test(Value(json: json, coding)) else { throw InvalidField(reason) }
            return json
        }
    }

    // MARK: Strings

    /// In Unicode code points.
    package static func length(_ range: ClosedRange<Int>) -> Self {
        let reason = "It must have \(range.lowerBound) to \(range.upperBound) characters."
        let keywords: JSONValue = ["minLength": .integer(range.lowerBound), "maxLength": .integer(range.upperBound)]
        return require(String.self, reason, keywords: keywords) { range.contains($0.unicodeScalars.count) }
    }

    package static func maxLength(_ max: Int) -> Self {
        require(String.self, "It has more than \(max) characters.", keywords: ["maxLength": .integer(max)]) {
            $0.unicodeScalars.count <= max
        }
    }

    /// The usual limit of names and descriptions.
    package static let text = maxLength(255)

    /// Only ASCII letters, digits and the characters of `others`.
    package static func word(or others: String) -> Self {
        let pattern = "^[A-Za-z0-9\(others.map { "\\]^-[".contains($0) ? "\\\($0)" : "\($0)" }.joined())]*$"
        let reason = "It can have only letters, digits and the characters '\(others)'."
        return require(String.self, reason, keywords: ["pattern": .string(pattern)]) { text in
            text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || others.contains($0) }
        }
    }

    /// For a string that is only stored and shown. Where code depends on the choice, use a `FieldChoice`.
    package static func oneOf(_ choices: [String], ignoringCase: Bool = false) -> Self {
        convert(String.self, keywords: ["enum": choices.stored]) { text in
            let choice = choices.first { ignoringCase ? $0.lowercased() == text.lowercased() : $0 == text }
            guard let choice else { throw InvalidField(.string(text), isNotAmong: choices) }
            return choice
        }
    }

    /// In any letter case.
    package static let uuid = require(String.self, "It is not a UUID.", keywords: ["format": "uuid"], UUIDText.isOne)
    package static let lowercased = convert(String.self) { $0.lowercased() }

    /// Removes white space from both ends.
    package static let trimmed = convert(String.self) { String($0.trimmed) }

    /// A number is read as its digits.
    package static let textOrNumber = limit { json, _ in json.double == nil ? json : .string(json.text) }

    // MARK: Numbers and collections

    package static func range(_ range: ClosedRange<Int>) -> Self {
        let keywords: JSONValue = ["minimum": .integer(range.lowerBound), "maximum": .integer(range.upperBound)]
        let reason = "It must be from \(range.lowerBound) to \(range.upperBound)."
        return require(Int.self, reason, keywords: keywords) { range.contains($0) }
    }

    package static func atLeast(_ min: Int) -> Self {
        require(Int.self, "It must be \(min) or more.", keywords: ["minimum": .integer(min)]) { $0 >= min }
    }

    /// Of the entries of a list or a dictionary.
    package static func count(_ range: ClosedRange<Int>) -> Self {
        limit(["minItems": .integer(range.lowerBound), "maxItems": .integer(range.upperBound)]) { json, _ in
            guard let count = json.array?.count ?? json.members?.count, !range.contains(count) else { return json }
            let bound = count < range.lowerBound ? "least \(range.lowerBound)" : "most \(range.upperBound)"
            throw InvalidField("It must have at \(bound) entries.")
        }
    }

    package static func maxCount(_ max: Int) -> Self { count(0...max) }

    /// Limits each element of a list, or each value of a dictionary.
    package static func each(_ option: Self) -> Self {
        let inner = option.combined
        return limit(["items": inner.keywords]) { json, coding in
            if let elements = json.array { return .array(try elements.map { try inner.convert($0, coding) }) }
            guard let members = json.members else { return json }
            return .object(try members.map { JSONMember($0.name, try inner.convert($0.value, coding)) })
        }
    }

    /// Limits the keys of a dictionary.
    package static func keys(_ option: Self) -> Self {
        let inner = option.combined
        return limit(["propertyNames": inner.keywords]) { json, coding in
            guard let members = json.members else { return json }
            return .object(
                try members.map {
                    JSONMember(try String(json: inner.convert(.string($0.name), coding), coding), $0.value)
                })
        }
    }

    // MARK: Any value

    /// Reads one value as another, as in `.reads(.null, as: [])`, or `.reads("", as: true)` for `?all_tenants`.
    package static func reads(_ given: JSONValue, as meant: JSONValue) -> Self {
        limit { json, _ in json == given ? meant : json }
    }

    /// Many clients send an empty string for an optional value that is not set.
    package static let emptyIsNil = reads("", as: .null)

    /// For an optional that may be absent, but not null.
    package static let notNull = limit(["not": ["type": "null"]]) { json, _ in
        guard json != .null else { throw InvalidField("It must not be null.") }
        return json
    }

    /// A feature that is not supported: accepts only null and the value that turns it off.
    package static func only(_ allowed: JSONValue, _ reason: String = "It is not supported.") -> Self {
        limit(["const": allowed]) { json, _ in
            guard json == .null || json == allowed else { throw InvalidField(reason) }
            return allowed
        }
    }

    /// For an optional that only some callers may use. For the others it is `nil`, whatever they send.
    package static func ignored(unless test: @escaping @Sendable (Coding) -> Bool) -> Self {
        limit { json, coding in test(coding) ? json : .null }
    }

    /// Removes the members of an object that are null or an empty string, even unknown ones.
    package static let dropsEmptyMembers = limit { json, _ in
        json.members.map { members in .object(members.filter { $0.value != "" && $0.value != .null }) } ?? json
    }

    /// Limits that only some microversions have.
    package static func during(_ minors: ClosedRange<Int>, _ option: Self) -> Self {
        let inner = option.combined
        return limit { json, coding in minors.contains(coding.minor) ? try inner.convert(json, coding) : json }
    }

    /// The same limits, with a particular error.
    package func otherwise(_ fault: Fault) -> Self {
        let inner = combined
        return .limit(inner.keywords) { json, coding in
            do { return try inner.convert(json, coding) } catch is InvalidField { throw fault }
        }
    }

    /// Applies the limits to a value that is no field, such as a part of the path or the result of a merge.
    @discardableResult
    package func check<Value: FieldValue>(_ value: Value, named name: String, in dialect: Dialect = Dialect()) throws
        -> Value
    {
        let coding = Coding(.request, dialect: dialect)
        return try coding.reportingFaults {
            try InvalidField.within(name) { try Value(json: combined.convert(value.json(coding), coding), coding) }
        }
    }

    private static func limit(
        _ keywords: JSONValue = [:], _ convert: @escaping @Sendable (JSONValue, Coding) throws -> JSONValue
    ) -> Self {
        Self { $0.limits.append(FieldLimit(keywords: keywords, convert: convert)) }
    }

    private var combined: FieldLimit {
        let limits = FieldDeclaration("", self).limits
        return FieldLimit(keywords: limits.reduce([:]) { $0.with($1.keywords.members ?? []) }) { json, coding in
            try limits.reduce(json) { try $1.convert($0, coding) }
        }
    }
}
