package import JSON

/// What a field of a `Document` can hold, and what a route can take or return.
package protocol FieldValue: RouteInput, RouteOutput, Sendable {
    /// Throws `InvalidField`, or a `Fault` where the API has a particular one.
    init(json: JSONValue, _ coding: Coding) throws
    func json(_ coding: Coding) -> JSONValue
    static var schema: JSONSchema { get }
    /// Fills a field until it is decoded or assigned. It is never sent.
    static var blank: Self { get }
    static var isOptional: Bool { get }
    /// The member that holds the value where it is a whole body.
    static var envelope: Envelope { get }
}

extension FieldValue {
    package static var isOptional: Bool { false }
    package static var envelope: Envelope { .bare }
}

/// An enum of strings or numbers.
package protocol FieldChoice: FieldValue, StoredValue, CaseIterable, RawRepresentable where RawValue: FieldValue {
    /// Whether requests may spell it in any letter case.
    static var ignoresCase: Bool { get }
}

extension FieldChoice {
    package static var ignoresCase: Bool { false }
    package static var blank: Self { allCases[allCases.startIndex] }
    package static var schema: JSONSchema { .limited(RawValue.schema, ["enum": .array(spellings)]) }
    private static var spellings: [JSONValue] { allCases.map { $0.json(Coding(.response)) } }

    package init(json: JSONValue, _ coding: Coding) throws {
        var choice = Self(rawValue: try RawValue(json: json, coding))
        if choice == nil, Self.ignoresCase, let text = json.string?.lowercased() {
            choice = Self.allCases.first { $0.json(coding).string?.lowercased() == text }
        }
        guard let choice else { throw InvalidField(json, isNotAmong: Self.spellings.map { $0.string ?? $0.text }) }
        self = choice
    }

    package func json(_ coding: Coding) -> JSONValue { rawValue.json(coding) }
}

extension InvalidField {
    init(_ value: JSONValue, isNotAmong choices: [String]) {
        self.init(value, isNot: "one of the allowed values: \(choices.joined(separator: ", "))")
    }

    /// What stands in the place of an object is not quoted: it may be a whole request, with its passwords.
    init(_ value: JSONValue, lacksType type: String) {
        self.init("\(type == "object" ? "It" : value.text.prefix(100)) is not of type '\(type)'.")
    }
}

extension String: FieldValue {
    package static var schema: JSONSchema { .string }
    package static var blank: String { "" }
    package func json(_ coding: Coding) -> JSONValue { .string(self) }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard case .string(let text) = json else { throw InvalidField(json, lacksType: "string") }
        self = text
    }
}

extension FieldValue where Self: FixedWidthInteger {
    package static var schema: JSONSchema { .integer }
    package static var blank: Self { 0 }
    package func json(_ coding: Coding) -> JSONValue { .integer(Int(clamping: self)) }

    package init(json: JSONValue, _ coding: Coding) throws {
        let number = json.integer ?? (coding.convertsStrings ? json.string.flatMap { Int($0) } : nil)
        guard let number, let value = Self(exactly: number) else { throw InvalidField(json, lacksType: "integer") }
        self = value
    }
}

extension Int: FieldValue {
    package func json(_ coding: Coding) -> JSONValue { .integer(self) }
}

extension Int64: FieldValue {}

extension Double: FieldValue {
    package static var schema: JSONSchema { .number }
    package static var blank: Double { 0 }
    package func json(_ coding: Coding) -> JSONValue { .number(self) }

    package init(json: JSONValue, _ coding: Coding) throws {
        let number = json.double ?? (coding.convertsStrings ? json.string.flatMap { Double($0) } : nil)
        guard let number, number.isFinite else { throw InvalidField(json, lacksType: "number") }
        self = number
    }
}

extension Bool: FieldValue {
    package static var schema: JSONSchema { .boolean }
    package static var blank: Bool { false }
    package func json(_ coding: Coding) -> JSONValue { .bool(self) }

    package init(json: JSONValue, _ coding: Coding) throws {
        switch json {
        case .bool(let value): self = value
        case .integer(let number) where coding.convertsStrings && (number == 0 || number == 1): self = number == 1
        default:
            guard coding.convertsStrings, let value = json.string.flatMap(ValueDecoder.boolean) else {
                throw InvalidField(json, lacksType: "boolean")
            }
            self = value
        }
    }
}

/// Only for what users define, such as templates and hints.
extension JSONValue: FieldValue {
    package static var schema: JSONSchema { .any }
    package static var blank: JSONValue { .null }
    package func json(_ coding: Coding) -> JSONValue { self }
    package init(json: JSONValue, _ coding: Coding) { self = json }
}

extension Optional: FieldValue, RouteInput, RouteOutput where Wrapped: FieldValue {
    package static var schema: JSONSchema { .either([Wrapped.schema, .null]) }
    package static var blank: Wrapped? { nil }
    package static var isOptional: Bool { true }
    package static var envelope: Envelope { Wrapped.envelope }

    package func json(_ coding: Coding) -> JSONValue {
        guard let value = self else { return .null }
        return value.json(coding)
    }

    package init(json: JSONValue, _ coding: Coding) throws {
        if case .null = json { self = .none } else { self = .some(try Wrapped(json: json, coding)) }
    }
}

extension Array: FieldValue, RouteInput, RouteOutput where Element: FieldValue {
    package static var schema: JSONSchema { .list(Element.schema) }
    package static var blank: [Element] { [] }
    package static var envelope: Envelope { Element.envelope.ofList }
    package func json(_ coding: Coding) -> JSONValue { .array(isEmpty ? [] : map { $0.json(coding) }) }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard case .array(let elements) = json else { throw InvalidField(json, lacksType: "array") }
        self = elements.isEmpty ? [] : try elements.map { try Element(json: $0, coding) }
    }
}

/// Its keys are strings, ids or enums. They are written in order, so that equal values have equal text.
extension Dictionary: FieldValue, RouteInput, RouteOutput where Key: FieldValue, Value: FieldValue {
    package static var schema: JSONSchema { .map(Value.schema) }
    package static var blank: [Key: Value] { [:] }

    package func json(_ coding: Coding) -> JSONValue {
        guard !isEmpty else { return .object([]) }
        let members = map { key, value in
            let name = key.json(coding)
            return JSONMember(name.string ?? name.text, value.json(coding))
        }
        return .object(members.sorted { $0.name < $1.name })
    }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard case .object(let members) = json else { throw InvalidField(json, lacksType: "object") }
        self.init(minimumCapacity: members.count)
        for member in members {
            let value = try InvalidField.within(member.name) { try Value(json: member.value, coding) }
            updateValue(value, forKey: try Key(json: .string(member.name), coding))
        }
        if coding.dialect.hasStrictTypes, count != members.count { throw InvalidField("It has a property twice.") }
    }
}
