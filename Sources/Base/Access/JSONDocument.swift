import JSON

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
        let text = SavedText.utf8(bytes)
        var parser = JSONParser<DocumentBuilder>(bytes: text, depthLimit: Self.maximumDepth - 1)
        parser.allowsRepeatedNames = allowsRepeatedKeys
        // Stored policies may have them.
        parser.allowsLooseNumbers = true
        do { self = try parser.document() } catch { throw Malformed(error, in: text) }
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

private enum DocumentBuilder: JSONBuilder {
    typealias Member = (key: [UInt8], value: JSONDocument)

    static var null: JSONDocument { .null }
    static func bool(_ value: Bool) -> JSONDocument { .bool(value) }
    static func string(_ text: String) -> JSONDocument { .string(Array(text.utf8)) }
    static func number(_ text: String) -> JSONDocument? { .number(Array(text.utf8)) }
    static func array(_ elements: [JSONDocument]) -> JSONDocument { .array(elements) }
    static func member(_ name: String, _ value: JSONDocument) -> Member { (Array(name.utf8), value) }
    static func object(_ members: [Member]) -> JSONDocument { .object(members) }
}

extension JSONDocument.Malformed {
    /// Words an error for the person who typed the text, with its line and column.
    fileprivate init(_ error: JSONError, in text: [UInt8]) {
        let (reason, offset) = Self.trailingComma(at: error, in: text) ?? Self.cause(of: error, in: text)
        let cause = offset < text.count ? reason : "the text ends early; \(reason)"
        self.init(description: "\(SavedText.position(of: offset, in: text)): \(cause)")
    }

    private static func cause(of error: JSONError, in text: [UInt8]) -> (reason: String, offset: Int) {
        let offset = error.offset
        return switch error.kind {
        case .nestedTooDeeply:
            (
                "values are nested more than \(JSONDocument.maximumDepth) deep",
                text[offset...].drop(while: isBlank).startIndex
            )
        case .tooManyValues: (error.reason, offset)
        case .endsEarly, .notAValue, .numberOutOfRange: ("expected a value", offset)
        case .trailingText: ("more text follows the end of the document", offset)
        case .expectedName: ("expected a key in double quotes", offset)
        case .expectedColon: ("expected ':'", offset)
        case .expectedObjectEnd: ("expected ',' or '}'", offset)
        case .expectedArrayEnd: ("expected ',' or ']'", offset)
        case .repeatedName(let name): ("the key \(SavedText.quoted(Array(name.utf8))) is repeated", offset)
        case .notUTF8: ("a string is not UTF-8", offset)
        case .controlCharacter: ("a string has a line break or control character in it", offset - 1)
        case .unterminatedString: ("a string has no closing quote", offset)
        case .halfSurrogatePair where text[offset - 1] == UInt8(ascii: "\\"): ("invalid escape sequence", offset - 1)
        case .unterminatedEscape, .unknownEscape, .notHexadecimal, .halfSurrogatePair:
            ("invalid escape sequence", offset)
        }
    }

    /// The comma before the end of an object or array, if that is the cause.
    private static func trailingComma(at error: JSONError, in text: [UInt8]) -> (reason: String, offset: Int)? {
        let end: Unicode.Scalar = error.kind == .expectedName ? "}" : "]"
        guard error.kind == .expectedName || error.kind == .notAValue, text[error.offset...].first == UInt8(ascii: end),
            let comma = text[..<error.offset].lastIndex(where: { !isBlank($0) }), text[comma] == UInt8(ascii: ",")
        else { return nil }
        return ("a comma is not allowed before '\(end)'", comma)
    }

    private static func isBlank(_ byte: UInt8) -> Bool { [32, 9, 10, 13].contains(byte) }
}
