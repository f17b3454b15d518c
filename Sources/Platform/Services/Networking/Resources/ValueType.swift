import Addressing
import JSON
import PlatformKit
import ServiceAPI

/// What an attribute may hold. `convert` returns its canonical form.
indirect enum ValueType: Sendable {
    case text(maxLength: Int)
    /// Letters, digits and the given characters: safe in OVN's options and on a command line.
    case word(maxLength: Int, also: String)
    /// In any letter case.
    case choice([String])
    /// Up to 40 characters, or a number, which becomes text.
    case textOrNumber
    case bool
    case integer(ClosedRange<Int>)
    case id, address, prefix, mac
    /// An address or a prefix, kept in the form given, with its host bits.
    case addressOrPrefix
    /// An address in the form given.
    case spelledAddress
    case list(ValueType, maxCount: Int)
    /// Members that end in `?` may be missing. Null counts as missing, unless the member's type is `nullable`.
    case object([(name: String, type: ValueType)])
    /// Any object, of at most 4 KiB.
    case document
    /// The body of another resource, which is checked when that is created.
    case nested
    /// Nothing but this value or null.
    case only(JSONValue)
    case nullable(ValueType)
    /// Nullable, and this value means null too.
    case unsetBy(JSONValue, ValueType)

    static let name = text(maxLength: 255)
    static let port = integer(1...65_535)
    static let hostName = word(maxLength: 255, also: ".-_")
    /// The name of a header or cookie.
    static let token = word(maxLength: 255, also: "-_.!*+~")
    /// Host bits are cleared.
    static let routes = list(.object([("destination", .prefix), ("nexthop", .address)]), maxCount: 30)
    private static let maxDocumentBytes = 4096

    /// The same without `nullable`.
    var base: ValueType {
        switch self {
        case .nullable(let type), .unsetBy(_, let type): type
        default: self
        }
    }

    /// Throws a 400 that names the attribute.
    func convert(_ value: JSONValue, of attribute: String) throws -> JSONValue {
        func refusal(_ reason: String) -> Fault {
            .named(400, "HTTPBadRequest", "Invalid input for \(attribute). Reason: \(reason).")
        }
        func require(_ result: JSONValue?, _ expected: @autoclosure () -> String) throws -> JSONValue {
            if let result { return result }
            throw refusal("'\((value.string ?? value.text).prefix(80))' is not \(expected())")
        }
        let text = value.string
        switch self {
        case .nullable(let type): return value == .null ? value : try type.convert(value, of: attribute)
        case .unsetBy(let blank, let type):
            return value == .null || value == blank ? .null : try type.convert(value, of: attribute)
        case .text(let limit):
            return try require(
                text.flatMap { $0.unicodeScalars.count <= limit ? value : nil },
                "a string of at most \(limit) characters")
        case .word(let limit, let others):
            let isValid = text?.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) || others.contains($0) }
            return try require(
                isValid == true && text?.count ?? 0 <= limit ? value : nil,
                "a string of at most \(limit) letters, digits and '\(others)'")
        case .textOrNumber:
            return try Self.text(maxLength: 40).convert(value.integer.map { .string("\($0)") } ?? value, of: attribute)
        case .choice(let choices):
            return try require(
                choices.first { $0.lowercased() == text?.lowercased() }.map(JSONValue.string),
                "one of the supported values: \(choices.joined(separator: ", "))")
        case .bool:
            return try require((value.bool ?? ValueDecoder.boolean(text ?? value.text)).map { .bool($0) }, "a boolean")
        case .integer(let range):
            let number = value.integer ?? text.flatMap { Int($0) }
            return try require(
                number.flatMap { range.contains($0) ? .integer($0) : nil },
                "an integer from \(range.lowerBound) to \(range.upperBound)")
        case .id:
            return try require(text.flatMap { UUIDText.isOne($0) ? .string($0.lowercased()) : nil }, "a valid UUID")
        case .address: return try require(text.flatMap { IPAddress($0) }.map(JSONValue.init), "a valid IP address")
        case .spelledAddress:
            _ = try Self.address.convert(value, of: attribute)
            return value
        case .prefix:
            return try require(
                text.flatMap { $0.contains("/") ? IPPrefix($0) : nil }.map(JSONValue.init), "a valid IP subnet")
        case .addressOrPrefix:
            guard let text, let slash = text.firstIndex(of: "/") else {
                return try Self.address.convert(value, of: attribute)
            }
            guard let prefix = IPPrefix(text), let address = IPAddress(text[..<slash]) else {
                return try require(nil, "a valid IP subnet")
            }
            return .string("\(address)/\(prefix.length)")
        case .mac:
            return try require(
                text.flatMap(MACAddress.init).flatMap { $0.isUnicast ? JSONValue($0) : nil }, "a unicast MAC address")
        case .nested: return try require(value.members == nil ? nil : value, "an object")
        case .only(let allowed):
            guard value == .null || value == allowed else { throw refusal("it is not supported") }
            return allowed
        case .document:
            let isValid = value.members != nil && value.encoded.count <= Self.maxDocumentBytes
            return try require(value == .null ? .object([]) : isValid ? value : nil, "an object of at most 4 KiB")
        case .list(let type, let limit):
            guard let elements = value == .null ? [] : value.array else { return try require(nil, "a list") }
            guard elements.count <= limit else { throw refusal("a list has at most \(limit) entries") }
            return .array(try elements.map { try type.convert($0, of: attribute) })
        case .object(let fields):
            guard let members = value.members else { return try require(nil, "an object") }
            let names = fields.map { $0.name.filter { $0 != "?" } }
            if let unknown = members.first(where: { !names.contains($0.name) }) {
                throw refusal("unexpected key '\(unknown.name.prefix(80))'")
            }
            return .object(
                try zip(names, fields).compactMap { name, field in
                    if case .nullable = field.type, value[name] == .null { return JSONMember(name, .null) }
                    if let member = value[name], member != .null {
                        return JSONMember(name, try field.type.convert(member, of: attribute))
                    }
                    guard field.name.hasSuffix("?") else { throw refusal("'\(name)' is required") }
                    return nil
                })
        }
    }
}

extension JSONValue {
    init(_ address: IPAddress) { self = .string(address.description) }
    init(_ prefix: IPPrefix) { self = .string(prefix.description) }
    init(_ mac: MACAddress) { self = .string(mac.description) }
    init(_ texts: [String]) { self = .array(texts.map(JSONValue.string)) }

    /// A member that is a string; empty if it is missing.
    func text(_ name: String) -> String { self[name]?.string ?? "" }
}

extension Fault {
    /// An error with the type that Neutron's clients know it by.
    static func named(_ status: UInt16, _ name: String, _ message: String) -> Fault {
        var fault = Fault(status, message)
        fault.name = name
        fault.code = NetworkFault.code(of: name)
        return fault
    }

    static func invalidInput(_ reason: String) -> Fault {
        named(400, "InvalidInput", "Invalid input for operation: \(reason).")
    }

    static func badRequest(_ message: String) -> Fault { named(400, "BadRequest", message) }

    static func notAuthorized(_ action: String) -> Fault {
        named(403, "PolicyNotAuthorized", "rule:\(action) is disallowed by policy")
    }
}
