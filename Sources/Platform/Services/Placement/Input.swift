import JSON
import PlatformKit

/// A part of a request body. Unlike other services, placement takes no strings for numbers.
struct Input {
    /// The largest amount or total.
    static let maxAmount = Int(Int32.max)

    let value: JSONValue
    private let name: String

    init(_ value: JSONValue, named name: String = "body") {
        self.value = value
        self.name = String(name.prefix(100))
    }

    /// The value as an object that has no members but these.
    func allowing(_ names: [String]) throws -> Input {
        if let extra = try members().first(where: { !names.contains($0.name) }) {
            throw invalid("Additional properties are not allowed ('\(extra.name.prefix(100))' was unexpected)")
        }
        return self
    }

    func members(allowEmpty: Bool = true) throws -> [(name: String, value: Input)] {
        guard let members = value.members else { throw invalid("It is not of type 'object'") }
        guard allowEmpty || !members.isEmpty else { throw invalid("It does not have enough properties") }
        guard Set(members.map(\.name)).count == members.count else { throw invalid("It has a property twice") }
        return members.map { ($0.name, Input($0.value, named: $0.name)) }
    }

    func elements() throws -> [Input] {
        guard let elements = value.array else { throw invalid("It is not of type 'array'") }
        return elements.map { Input($0, named: name) }
    }

    func optional(_ name: String) -> Input? { value[name].map { Input($0, named: name) } }

    func required(_ name: String) throws -> Input {
        guard let member = optional(name) else { throw invalid("'\(name)' is a required property") }
        return member
    }

    func integer(in range: ClosedRange<Int> = 0...Int.max) throws -> Int {
        guard let number = value.integer else { throw invalid("It is not of type 'integer'") }
        guard range.contains(number) else {
            throw invalid("\(number) is not between \(range.lowerBound) and \(range.upperBound)")
        }
        return number
    }

    func string(maxLength: Int = 255) throws -> String {
        guard let text = value.string else { throw invalid("It is not of type 'string'") }
        guard (1...maxLength).contains(text.unicodeScalars.count) else {
            throw invalid("It must have 1 to \(maxLength) characters")
        }
        return text
    }

    func uuid() throws -> String { try Self.uuid(string()) }

    /// The canonical form of a UUID, which may be given without hyphens.
    static func uuid(_ text: some StringProtocol) throws -> String {
        var digits = Array(text.lowercased())
        if digits.count == 32 { for index in [20, 16, 12, 8] { digits.insert("-", at: index) } }
        guard UUIDText.isOne(String(digits)) else { throw Fault.invalid("'\(text.prefix(100))' is not a valid UUID.") }
        return String(digits)
    }

    func invalid(_ reason: String) -> Fault { .invalid("JSON does not validate at '\(name)': \(reason).") }
}

extension Call {
    /// The names that exist in the client's microversion, of those given with the minor version that added them.
    func known(_ names: KeyValuePairs<String, Int>) -> [String] { names.filter { has($0.value) }.map(\.key) }

    /// Refuses other query parameters than these.
    func allowQuery(_ names: KeyValuePairs<String, Int>) throws {
        let allowed = known(names)
        if let extra = query.first(where: { !allowed.contains($0.name) }) { throw Fault.unexpected(extra.name) }
    }
}

extension Fault {
    static func unexpected(_ parameter: String) -> Fault {
        .invalid("Invalid query string parameters: '\(parameter.prefix(100))' was unexpected.")
    }
}

extension JSONValue {
    init(sorted names: some Sequence<String>) { self = .array(names.sorted().map { .string($0) }) }

    init<Value>(_ values: [String: Value], _ convert: (Value) -> JSONValue) {
        self = .object(values.sorted { $0.key < $1.key }.map { JSONMember($0.key, convert($0.value)) })
    }

    /// This object with one more member, if the condition holds.
    func adding(_ name: String, _ value: @autoclosure () -> JSONValue, if condition: Bool = true) -> JSONValue {
        condition ? .object((members ?? []) + [JSONMember(name, value())]) : self
    }
}
