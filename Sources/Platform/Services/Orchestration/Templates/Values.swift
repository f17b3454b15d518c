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

    /// The members of a map without those that a later one of the same name overrides, as JSON allows.
    var distinctEntries: [JSONMember] {
        var seen: Set<String> = []
        return entries.reversed().filter { seen.insert($0.name).inserted }.reversed()
    }

    /// The size that `Limits.valueSize` applies to; see `Extent`. Throws beyond the limits on size and depth.
    @discardableResult
    func size() throws -> Int {
        let extent = try Extent(of: self)
        try extent.check()
        return extent.size
    }

    /// See `Extent`. The value may be larger and deeper than a computed one, as checked properties and stored values are.
    func footprint() throws -> Int {
        try Extent(of: self, maxSize: Limits.totalValueSize, maxDepth: 2 * Limits.valueDepth).footprint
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
        let bytes = Array(utf8)
        var pieces: [String] = []
        var start = 0
        for offset in bytes.offsets(of: Array(separator.utf8)) {
            pieces.append(String(decoding: bytes[start..<offset], as: UTF8.self))
            start = offset + separator.utf8.count
        }
        pieces.append(String(decoding: bytes[start...], as: UTF8.self))
        return pieces
    }

    /// The same as a list. Throws before it makes one that has too many elements for a value.
    func list(separatedBy separator: String) throws -> JSONValue {
        guard 8 * Array(utf8).offsets(of: Array(separator.utf8)).count <= Limits.valueSize else { throw Fault.tooLarge }
        return JSONValue(strings: pieces(separatedBy: separator))
    }

    /// Whether the string matches a pattern with shell wildcards.
    func matches(wildcard pattern: String) -> Bool { pattern.utf8.count <= 255 && fnmatch(pattern, self, 0) == 0 }
}

extension [UInt8] {
    /// Where a pattern occurs, without overlaps. The time is linear whatever the pattern (Knuth, Morris and Pratt).
    func offsets(of pattern: [UInt8]) -> [Int] {
        guard !pattern.isEmpty, pattern.count <= count else { return [] }
        // For each length of a partial match, the longest shorter one that ends with it.
        var fallback = [Int](repeating: 0, count: pattern.count + 1)
        var matched = 0
        for index in 1..<pattern.count {
            while matched > 0, pattern[index] != pattern[matched] { matched = fallback[matched] }
            if pattern[index] == pattern[matched] { matched += 1 }
            fallback[index + 1] = matched
        }
        var offsets: [Int] = []
        var index = 0
        matched = 0
        while index < count {
            let byte = self[index]
            index += 1
            while matched > 0, byte != pattern[matched] { matched = fallback[matched] }
            if byte == pattern[matched] { matched += 1 }
            if matched == pattern.count {
                offsets.append(index - matched)
                matched = 0
            }
        }
        return offsets
    }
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
