internal import Access

/// RFC 2047 encoded words, in which the S3 API carries metadata that is not ASCII: `=?UTF-8?Q?Zo=C3=AB?=`.
///
/// Source: Amazon S3 User Guide, "Working with object metadata".
package enum EncodedWords {
    private static let digits = Array("0123456789ABCDEF".utf8)

    /// The value for a response header: ASCII, and bytes that are not UTF-8, stay as they are.
    package static func encoded(_ value: [UInt8]) -> [UInt8] {
        guard value.contains(where: { $0 >= 128 }), String(validating: value, as: UTF8.self) != nil else {
            return value
        }
        var word = Array("=?UTF-8?Q?".utf8)
        for byte in value {
            if byte == 32 {
                word.append(UInt8(ascii: "_"))
            } else if byte > 32, byte < 127, !"=?_".utf8.contains(byte) {
                word.append(byte)
            } else {
                word += [UInt8(ascii: "="), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
        return word + Array("?=".utf8)
    }

    /// The UTF-8 text of a value that consists of encoded words; any other value as it is.
    ///
    /// Text that a plain header could not carry unchanged also stays encoded, so that it reaches its reader intact:
    /// control characters, spaces at an end, and what looks like an encoded word again.
    package static func decoded(_ value: [UInt8]) -> [UInt8] {
        guard value.starts(with: "=?") else { return value }
        var text: [UInt8] = []
        for word in value.split(whereSeparator: { $0 == 32 || $0 == 9 }) {
            guard let bytes = decoded(word: word) else { return value }
            text += bytes
        }
        let isPlain =
            text.allSatisfy { $0 >= 32 && $0 != 127 } && text.trimmed.count == text.count
            && !zip(text, text.dropFirst()).contains { $0 == UInt8(ascii: "=") && $1 == UInt8(ascii: "?") }
        return isPlain && String(validating: text, as: UTF8.self) != nil ? text : value
    }

    private static func decoded(word: ArraySlice<UInt8>) -> [UInt8]? {
        let parts = word.parts(separatedBy: UInt8(ascii: "?"))
        guard parts.count == 5, parts[0].elementsEqual("="), parts[4].elementsEqual("=") else { return nil }
        let bytes: [UInt8]? =
            switch String(decoding: parts[2].lowercased, as: UTF8.self) {
            case "b": Checksum.bytes(base64: parts[3])
            case "q": unquoted(parts[3])
            default: nil
            }
        return switch String(decoding: parts[1].lowercased, as: UTF8.self) {
        case "utf-8", "us-ascii": bytes
        case "iso-8859-1": bytes?.flatMap { Array(String(Unicode.Scalar($0)).utf8) }
        default: nil
        }
    }

    /// The "Q" encoding (RFC 2047 4.2).
    private static func unquoted(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        var (bytes, rest) = ([UInt8](), text)
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "=") else {
                bytes.append(byte == UInt8(ascii: "_") ? 32 : byte)
                continue
            }
            guard let high = rest.popFirst().flatMap({ ByteText.hexValue($0) }),
                let low = rest.popFirst().flatMap({ ByteText.hexValue($0) })
            else { return nil }
            bytes.append(high << 4 | low)
        }
        return bytes
    }
}
