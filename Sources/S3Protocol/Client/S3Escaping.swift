internal import Access

/// A query parameter whose value is not yet percent-encoded.
package typealias S3Parameter = (name: String, value: [UInt8])

/// The percent-encoding of requests to an S3 endpoint, in the form that Signature Version 4 signs.
package enum S3Escaping {
    private static let digits = Array("0123456789ABCDEF".utf8)

    /// Keeps slashes.
    package static func path(_ bytes: [UInt8]) -> String { escaped(bytes, keeping: "-._~/") }

    /// For a value in a query, or a tag.
    package static func component(_ bytes: [UInt8]) -> String { escaped(bytes, keeping: "-._~") }

    /// In the given order, without the question mark.
    package static func query(_ parameters: [S3Parameter]) -> String {
        parameters.map { "\($0.name)=\(component($0.value))" }.joined(separator: "&")
    }

    /// Decodes a name of a listing with `encoding-type=url`, in which a plus is a space. `nil` for a broken escape.
    package static func decoded(_ text: [UInt8]) -> [UInt8]? {
        var decoded: [UInt8] = []
        var rest = text[...]
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%") {
                guard let high = rest.popFirst().flatMap(ByteText.hexValue),
                    let low = rest.popFirst().flatMap(ByteText.hexValue)
                else { return nil }
                decoded.append(high << 4 | low)
            } else {
                decoded.append(byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
            }
        }
        return decoded
    }

    static func isLetterOrDigit(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 || byte &- 48 < 10 }

    private static func escaped(_ bytes: [UInt8], keeping punctuation: String) -> String {
        var escaped: [UInt8] = []
        for byte in bytes {
            if isLetterOrDigit(byte) || punctuation.utf8.contains(byte) {
                escaped.append(byte)
            } else {
                escaped += [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
            }
        }
        return String(decoding: escaped, as: UTF8.self)
    }
}
