import Glibc
import JSON
import PlatformKit

extension JSONValue {
    /// Stands for what is not known before resources exist. No input can equal it, because NUL is refused.
    static let unknown = JSONValue.string("\0unknown")
    /// The result of an `if` without an else branch. The enclosing list or map drops it.
    static let omitted = JSONValue.string("\0omitted")

    init(pairs: [(String, JSONValue)]) { self = .object(pairs.map { JSONMember($0.0, $0.1) }) }
    init(strings: some Sequence<String>) { self = .array(strings.map { .string($0) }) }

    /// A member unless it is missing or null. Assigning `.none` removes it.
    subscript(given name: String) -> JSONValue? {
        get { self[name].flatMap { $0 == .null ? .none : .some($0) } }
        set { self = .object(entries.filter { $0.name != name } + (newValue.map { [JSONMember(name, $0)] } ?? [])) }
    }

    var entries: [JSONMember] { members ?? [] }
    var elements: [JSONValue] { array ?? [] }
    var strings: [String] { elements.compactMap(\.string) }
    var dictionary: [String: JSONValue] { Dictionary(entries.map { ($0.name, $0.value) }) { $1 } }
    var isCollection: Bool { members != nil || array != nil }
    var hasUnknown: Bool {
        self == .unknown || elements.contains(where: \.hasUnknown) || entries.contains(where: \.value.hasUnknown)
    }

    /// The value as it appears inside a string.
    var plainText: String {
        switch self {
        case .null: ""
        case .bool(let value): value ? "True" : "False"
        case .string(let text): text
        case .integer, .number, .array, .object: sortedByKey.text
        }
    }

    /// A form in which equal maps compare equal.
    var sortedByKey: JSONValue {
        if let array { return .array(array.map(\.sortedByKey)) }
        guard let members else { return self }
        return .object(members.sorted { $0.name < $1.name }.map { JSONMember($0.name, $0.value.sortedByKey) })
    }

    /// The bytes of all strings, and 8 for each value. Throws beyond the limits on size and depth.
    @discardableResult
    func size(depth: Int = 0) throws -> Int {
        guard depth <= Limits.valueDepth else { throw Fault.tooDeep }
        var size = 8 + (string?.utf8.count ?? 0)
        for element in elements where size <= Limits.valueSize { size += try element.size(depth: depth + 1) }
        for member in entries where size <= Limits.valueSize {
            size += try member.name.utf8.count + member.value.size(depth: depth + 1)
        }
        guard size <= Limits.valueSize else { throw Fault.tooLarge }
        return size
    }

    /// Changes all strings, including keys.
    func mapStrings(_ change: (String) throws -> String) rethrows -> JSONValue {
        switch self {
        case .string(let text): .string(try change(text))
        case .array(let values): .array(try values.map { try $0.mapStrings(change) })
        case .object(let members):
            .object(try members.map { JSONMember(try change($0.name), try $0.value.mapStrings(change)) })
        case .null, .bool, .integer, .number: self
        }
    }

    /// Follows keys and indexes. A negative index counts from the end.
    func following(_ path: some Sequence<JSONValue>) -> JSONValue? {
        var value = self
        for step in path where value != .unknown {
            if let list = value.array, let index = step.integer ?? Int(step.plainText),
                (-list.count..<list.count).contains(index)
            {
                value = list[index < 0 ? list.count + index : index]
            } else if let next = value[step.plainText] {
                value = next
            } else {
                return .none
            }
        }
        return value
    }

    /// The members of a map that may have only these keys. Null counts as an empty map.
    @discardableResult
    func map(allowing keys: [String]? = nil) throws -> [JSONMember] {
        guard members != nil || self == .null else { throw Fault.invalid("A map is expected.") }
        if let keys, let extra = entries.first(where: { !keys.contains($0.name) }) {
            throw Fault.invalid(
                "Unknown key \"\(extra.name.prefix(100))\". Allowed are: \(keys.joined(separator: ", ")).")
        }
        return entries
    }

    /// The elements of a list. Null counts as an empty list.
    func list(count: ClosedRange<Int> = 0...Int.max) throws -> [JSONValue] {
        guard array != nil || self == .null, count.contains(elements.count) else {
            let length = count.count(of: "items")
            throw Fault.invalid("A list\(length) is expected.")
        }
        return elements
    }

    func requiredString(_ what: String) throws -> String {
        guard let string else { throw Fault.invalid("\(what) must be a string.") }
        return string
    }
}

extension ClosedRange<Int> {
    fileprivate func count(of unit: String) -> String {
        if upperBound == .max { return lowerBound == 0 ? "" : " of at least \(lowerBound) \(unit)" }
        return lowerBound == upperBound ? " of \(lowerBound) \(unit)" : " of \(lowerBound) to \(upperBound) \(unit)"
    }
}

extension String {
    /// Splits at a separator byte by byte, so that line ends and combining marks do not hide it.
    func pieces(separatedBy separator: String) -> [String] {
        let (text, pattern) = (Array(utf8), Array(separator.utf8))
        guard !pattern.isEmpty, pattern.count <= text.count else { return [self] }
        var (pieces, start, index): ([String], Int, Int) = ([], 0, 0)
        while index + pattern.count <= text.count {
            let isMatch =
                text[index] == pattern[0]
                && text.withUnsafeBytes { bytes in
                    bytes.baseAddress.map { memcmp($0 + index, pattern, pattern.count) == 0 } ?? false
                }
            if isMatch { pieces.append(String(decoding: text[start..<index], as: UTF8.self)) }
            index += isMatch ? pattern.count : 1
            if isMatch { start = index }
        }
        return pieces + [String(decoding: text[start...], as: UTF8.self)]
    }

    /// Whether the string matches a pattern with shell wildcards.
    func matches(wildcard pattern: String) -> Bool { pattern.utf8.count <= 255 && fnmatch(pattern, self, 0) == 0 }
}

extension Fault {
    static let tooDeep = Fault(
        400, "A value is nested more than \(Limits.valueDepth) levels deep.", type: "RequestLimitExceeded")
    static let tooLarge = Fault(
        400, "A value expands to more than \(Limits.valueSize >> 20) MiB.", type: "RequestLimitExceeded")
    static let tooManyResources = Fault(
        400, "A stack has at most \(Limits.resources) resources, including nested ones.", type: "RequestLimitExceeded")

    /// `type` is the name by which clients know the error.
    init(_ status: UInt16, _ message: String, type: String?) {
        self.init(status, message)
        name = type
    }

    static func notFound(_ kind: String, _ name: String) -> Fault {
        Fault(404, "The \(kind) (\(name.prefix(255))) could not be found.", type: "EntityNotFound")
    }

    /// The service says that a resource is gone or broken.
    static func unhealthy(_ message: String) -> Fault { Fault(409, message, type: "ResourceInError") }
    var isUnhealthy: Bool { name == "ResourceInError" }

    static func unsupported(_ what: String) -> Fault { Fault(400, "\(what) is not supported.", type: "NotSupported") }
}

/// Puts a place in the template before the message of a client's error.
@discardableResult
func at<Value>(_ place: @autoclosure () -> String, _ body: () throws -> Value) throws -> Value {
    do { return try body() } catch let fault as Fault where fault.status < 500 {
        throw Fault(400, "\(place().prefix(300)): \(fault.message)", type: fault.name)
    }
}

/// The values of hidden parameters, which are masked in all that a stack reports except its declared outputs.
struct Secrets: Sendable {
    static let mask = "******"
    /// Error messages may quote only the start of a value.
    private static let prefixLength = 16
    private static let maxCount = 1000

    private(set) var values: [String] = []

    mutating func add(_ value: JSONValue) throws {
        for child in value.elements + value.entries.map(\.value) { try add(child) }
        guard value.string != nil || value.double != nil, value != .unknown else { return }
        // Messages also quote values as JSON.
        for text in [value.plainText, String(JSONValue.string(value.plainText).text.dropFirst().dropLast())] {
            if !text.isEmpty, !values.contains(text) {
                values.insert(text, at: values.firstIndex { $0.utf8.count < text.utf8.count } ?? values.count)
            }
        }
        guard values.count <= Self.maxCount else {
            throw Fault.invalid("Hidden parameters hold at most \(Self.maxCount) values.")
        }
    }

    func masking(_ text: String) -> String {
        values.reduce(text) { text, secret in
            // A short value would match by chance inside other words, so it is masked only where it stands alone.
            guard secret.utf8.count >= 4 else { return text == secret ? Self.mask : text }
            let masked = text.pieces(separatedBy: secret).joined(separator: Self.mask)
            let parts = masked.pieces(separatedBy: String(secret.prefix(Self.prefixLength)))
            return parts.count > 1 ? parts[0] + Self.mask : masked
        }
    }

    func masking(_ value: JSONValue) -> JSONValue {
        guard !values.isEmpty else { return value }
        switch value {
        case .string(let text): return .string(masking(text))
        case .integer, .number: return values.contains(value.plainText) ? .string(Self.mask) : value
        case .array(let values): return .array(values.map { masking($0) })
        case .object(let members): return .object(members.map { JSONMember(masking($0.name), masking($0.value)) })
        case .null, .bool: return value
        }
    }

    /// Masks the message of a fault that `body` throws.
    func guarding<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let fault as Fault where fault.status < 500 {
            throw Fault(fault.status, masking(fault.message), type: fault.name)
        }
    }
}
