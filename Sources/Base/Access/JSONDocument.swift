/// A small JSON document (RFC 8259) from outside, such as an ACL header. Depth is limited; length is the caller's.
package enum JSONDocument: Equatable {
    case null
    case bool(Bool)
    /// Kept as text: nothing here computes with numbers.
    case number([UInt8])
    case string([UInt8])
    case array([JSONDocument])
    /// In order. A key occurs more than once only if that was allowed when the document was read.
    case object([(key: [UInt8], value: JSONDocument)])

    static let maximumDepth = 8

    /// Where a text stops being JSON, and why.
    package struct Malformed: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// Nil when `bytes` is not exactly one JSON document, or repeats a key.
    package init?(parsing bytes: [UInt8]) {
        guard let value = try? JSONDocument(reading: bytes) else { return nil }
        self = value
    }

    /// Parses one JSON document in UTF-8 or, after a byte order mark, UTF-16.
    package init(reading bytes: [UInt8], allowsRepeatedKeys: Bool = false) throws(Malformed) {
        var parser = JSONParser(SavedText.utf8(bytes), allowsRepeatedKeys: allowsRepeatedKeys)
        guard let value = parser.document() else { throw Malformed(description: parser.problem) }
        self = value
    }

    package static func == (left: JSONDocument, right: JSONDocument) -> Bool {
        switch (left, right) {
        case (.null, .null): true
        case (.bool(let first), .bool(let second)): first == second
        case (.number(let first), .number(let second)), (.string(let first), .string(let second)): first == second
        case (.array(let first), .array(let second)): first == second
        case (.object(let first), .object(let second)):
            first.count == second.count && zip(first, second).allSatisfy { $0.key == $1.key && $0.value == $1.value }
        case (.null, _), (.bool, _), (.number, _), (.string, _), (.array, _), (.object, _): false
        }
    }
}

private struct JSONParser {
    private let bytes: [UInt8]
    private let allowsRepeatedKeys: Bool
    private var position = 0
    private var failure: (reason: String, offset: Int)?

    init(_ bytes: [UInt8], allowsRepeatedKeys: Bool) {
        self.bytes = bytes
        self.allowsRepeatedKeys = allowsRepeatedKeys
    }

    /// Why `document()` returned nil.
    var problem: String {
        let (reason, offset) = failure ?? ("expected a value", position)
        let cause = offset < bytes.count ? reason : "the text ends early; \(reason)"
        return "\(SavedText.position(of: offset, in: bytes)): \(cause)"
    }

    /// Records the first failure, which is the innermost one.
    private mutating func fail<Value>(_ reason: String, at offset: Int? = nil) -> Value? {
        if failure == nil { failure = (reason, offset ?? position) }
        return nil
    }

    mutating func document() -> JSONDocument? {
        guard let value = value(depth: 0) else { return nil }
        skipBlanks()
        return position == bytes.count ? value : fail("more text follows the end of the document")
    }

    private mutating func value(depth: Int) -> JSONDocument? {
        skipBlanks()
        guard depth < JSONDocument.maximumDepth else {
            return fail("values are nested more than \(JSONDocument.maximumDepth) deep")
        }
        guard position < bytes.count else { return nil }
        switch bytes[position] {
        case UInt8(ascii: "{"): return object(depth: depth)
        case UInt8(ascii: "["): return array(depth: depth)
        case UInt8(ascii: "\""): return string().map { .string($0) }
        case UInt8(ascii: "t"): return literal("true", .bool(true))
        case UInt8(ascii: "f"): return literal("false", .bool(false))
        case UInt8(ascii: "n"): return literal("null", .null)
        default: return number()
        }
    }

    private mutating func object(depth: Int) -> JSONDocument? {
        position += 1
        var members = [(key: [UInt8], value: JSONDocument)]()
        if take(UInt8(ascii: "}")) { return .object([]) }
        var keys = Set<[UInt8]>()
        while true {
            skipBlanks()
            let start = position
            guard let key = string() else { return fail("expected a key in double quotes") }
            guard keys.insert(key).inserted || allowsRepeatedKeys else {
                return fail("the key \(SavedText.quoted(key)) is repeated", at: start)
            }
            guard take(UInt8(ascii: ":")) else { return fail("expected ':'") }
            guard let value = value(depth: depth + 1) else { return nil }
            members.append((key, value))
            if take(UInt8(ascii: "}")) { return .object(members) }
            guard takeComma(before: "}") else { return fail("expected ',' or '}'") }
        }
    }

    /// Takes a comma that another member or element follows.
    private mutating func takeComma(before end: Unicode.Scalar) -> Bool {
        guard take(UInt8(ascii: ",")) else { return false }
        let comma = position - 1
        guard take(UInt8(ascii: end)) else { return true }
        return fail("a comma is not allowed before '\(end)'", at: comma) ?? false
    }

    private mutating func array(depth: Int) -> JSONDocument? {
        position += 1
        var elements = [JSONDocument]()
        if take(UInt8(ascii: "]")) { return .array([]) }
        while true {
            guard let element = value(depth: depth + 1) else { return nil }
            elements.append(element)
            if take(UInt8(ascii: "]")) { return .array(elements) }
            guard takeComma(before: "]") else { return fail("expected ',' or ']'") }
        }
    }

    private mutating func string() -> [UInt8]? {
        guard position < bytes.count, bytes[position] == UInt8(ascii: "\"") else { return nil }
        position += 1
        var text = [UInt8]()
        while position < bytes.count {
            let byte = bytes[position]
            position += 1
            switch byte {
            case UInt8(ascii: "\""):
                return String(validating: text, as: UTF8.self) == nil ? fail("a string is not UTF-8") : text
            case UInt8(ascii: "\\"):
                guard escape(into: &text) else { return fail("invalid escape sequence") }
            case 0..<0x20:
                return fail("a string has a line break or control character in it", at: position - 1)
            default:
                text.append(byte)
            }
        }
        return fail("a string has no closing quote")
    }

    private mutating func escape(into text: inout [UInt8]) -> Bool {
        guard position < bytes.count else { return false }
        let byte = bytes[position]
        position += 1
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): text.append(byte)
        case UInt8(ascii: "b"): text.append(8)
        case UInt8(ascii: "f"): text.append(12)
        case UInt8(ascii: "n"): text.append(10)
        case UInt8(ascii: "r"): text.append(13)
        case UInt8(ascii: "t"): text.append(9)
        case UInt8(ascii: "u"):
            guard let scalar = unicodeEscape() else { return false }
            text.append(contentsOf: Array(String(Character(scalar)).utf8))
        default: return false
        }
        return true
    }

    private mutating func unicodeEscape() -> Unicode.Scalar? {
        guard let first = fourDigits() else { return nil }
        guard (0xD800...0xDBFF).contains(first) else { return Unicode.Scalar(first) }
        guard bytes[position...].starts(with: Array("\\u".utf8)) else { return nil }
        position += 2
        guard let second = fourDigits(), (0xDC00...0xDFFF).contains(second) else { return nil }
        return Unicode.Scalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00))
    }

    private mutating func fourDigits() -> UInt32? {
        guard position + 4 <= bytes.count else { return nil }
        var value: UInt32 = 0
        for byte in bytes[position..<(position + 4)] {
            guard let digit = ByteText.hexValue(byte) else { return nil }
            value = value << 4 | UInt32(digit)
        }
        position += 4
        return value
    }

    private mutating func number() -> JSONDocument? {
        let start = position
        while position < bytes.count, Self.numberBytes.contains(bytes[position]) {
            position += 1
        }
        let text = Array(bytes[start..<position])
        guard Double(String(decoding: text, as: UTF8.self)) != nil else { return fail("expected a value", at: start) }
        return .number(text)
    }

    private static let numberBytes = Array("+-.0123456789eE".utf8)

    private mutating func literal(_ text: String, _ value: JSONDocument) -> JSONDocument? {
        guard bytes[position...].starts(with: Array(text.utf8)) else { return nil }
        position += text.utf8.count
        return value
    }

    private mutating func take(_ byte: UInt8) -> Bool {
        skipBlanks()
        guard position < bytes.count, bytes[position] == byte else { return false }
        position += 1
        return true
    }

    private mutating func skipBlanks() {
        while position < bytes.count, [32, 9, 10, 13].contains(bytes[position]) {
            position += 1
        }
    }
}
