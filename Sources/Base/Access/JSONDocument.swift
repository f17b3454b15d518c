package import JSON

/// Small documents that people write, such as a policy or an ACL. Depth is limited; length is the caller's.
package enum JSONDocument {
    fileprivate static let maximumDepth = 8

    /// Where a text stops being JSON, and why.
    package struct Malformed: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// Parses one JSON document in UTF-8 or, after a byte order mark, UTF-16.
    package static func parse(_ bytes: [UInt8], allowsRepeatedKeys: Bool = false) throws(Malformed) -> JSONValue {
        let text = SavedText.utf8(bytes)
        var parser = JSONParser(bytes: text, depthLimit: Self.maximumDepth - 1)
        parser.allowsRepeatedNames = allowsRepeatedKeys
        // Stored policies may have them.
        parser.allowsLooseNumbers = true
        // The conditions of policies and of upload forms compare a number's text.
        parser.membersWithSpelledNumbers = ["condition", "conditions"]
        do { return try parser.document() } catch { throw Malformed(error, in: text) }
    }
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
