/// A JSON value. Objects keep the order of their members.
package enum JSONValue: Hashable, Sendable {
    case null
    case bool(Bool)
    case integer(Int)
    case number(Double)
    case string(String)
    case array([JSONValue])
    case object([JSONMember])

    /// The member of an object, the last one if a name comes twice; `nil` for other values.
    package subscript(name: String) -> JSONValue? {
        guard case .object(let members) = self else { return nil }
        return members.last { $0.name == name }?.value
    }

    /// The value as an integer; a number such as 3.0 counts as one.
    package var integer: Int? {
        switch self {
        case .integer(let value): value
        case .number(let value): Int(exactly: value)
        case .null, .bool, .string, .array, .object: nil
        }
    }

    package var double: Double? {
        switch self {
        case .integer(let value): Double(value)
        case .number(let value): value
        case .null, .bool, .string, .array, .object: nil
        }
    }

    package var string: String? {
        if case .string(let value) = self { value } else { nil }
    }

    package var array: [JSONValue]? {
        if case .array(let value) = self { value } else { nil }
    }
}

/// A name and its value inside a JSON object.
package struct JSONMember: Hashable, Sendable {
    package let name: String
    package let value: JSONValue

    package init(_ name: String, _ value: JSONValue) {
        self.name = name
        self.value = value
    }
}

/// How JSON is written. Hashes and stored data depend on the exact bytes of each style.
package enum JSONStyle: Sendable {
    /// ASCII, with a space after each comma and colon. Control characters are `\u` escapes.
    case spaced
    /// UTF-8 without white space. Tabs and line breaks are `\t`, `\n` and `\r`.
    case compact
    /// The same in ASCII.
    case compactASCII

    /// Appends `text` as a JSON string (RFC 8259 7).
    package func quote(_ text: String, to bytes: inout [UInt8]) {
        bytes.append(UInt8(ascii: "\""))
        defer { bytes.append(UInt8(ascii: "\"")) }
        // Nearly all strings need no escape.
        var copy = text
        let isPlain = copy.withUTF8 { text in
            for byte in text where !(0x20..<0x7F ~= byte) || byte == 0x22 || byte == 0x5C { return false }
            bytes.append(contentsOf: text)
            return true
        }
        if isPlain { return }
        for scalar in text.unicodeScalars {
            switch scalar.value {
            case 0x22: bytes.append(contentsOf: "\\\"".utf8)
            case 0x5C: bytes.append(contentsOf: "\\\\".utf8)
            case 0x09 where self != .spaced: bytes.append(contentsOf: "\\t".utf8)
            case 0x0A where self != .spaced: bytes.append(contentsOf: "\\n".utf8)
            case 0x0D where self != .spaced: bytes.append(contentsOf: "\\r".utf8)
            case 0x20..<0x7F: bytes.append(UInt8(scalar.value))
            case 0xA0... where self == .compact: bytes.append(contentsOf: scalar.utf8)
            default:
                for unit in scalar.utf16 {
                    let digits = String(unit, radix: 16)
                    bytes.append(contentsOf: "\\u0000".utf8.dropLast(digits.utf8.count))
                    bytes.append(contentsOf: digits.utf8)
                }
            }
        }
    }

    fileprivate func separate(with sign: Unicode.Scalar, in bytes: inout [UInt8]) {
        bytes.append(UInt8(ascii: sign))
        if self == .spaced { bytes.append(UInt8(ascii: " ")) }
    }
}

extension JSONValue {
    /// The value in one line, in the style `spaced`.
    package var text: String {
        String(decoding: encoded, as: UTF8.self)
    }

    /// The bytes of `text`.
    package var encoded: [UInt8] { bytes(in: .spaced) }

    /// The value in one line.
    package func bytes(in style: JSONStyle) -> [UInt8] {
        var bytes = [UInt8]()
        write(to: &bytes, style)
        return bytes
    }

    private func write(to bytes: inout [UInt8], _ style: JSONStyle) {
        switch self {
        case .null: bytes.append(contentsOf: "null".utf8)
        case .bool(let value): bytes.append(contentsOf: (value ? "true" : "false").utf8)
        case .integer(let value): bytes.append(contentsOf: String(value).utf8)
        case .number(let value): bytes.append(contentsOf: (value.isFinite ? "\(value)" : "null").utf8)
        case .string(let value): style.quote(value, to: &bytes)
        case .array(let values):
            bytes.append(UInt8(ascii: "["))
            for (index, value) in values.enumerated() {
                if index > 0 { style.separate(with: ",", in: &bytes) }
                value.write(to: &bytes, style)
            }
            bytes.append(UInt8(ascii: "]"))
        case .object(let members):
            bytes.append(UInt8(ascii: "{"))
            for (index, member) in members.enumerated() {
                if index > 0 { style.separate(with: ",", in: &bytes) }
                style.quote(member.name, to: &bytes)
                style.separate(with: ":", in: &bytes)
                member.value.write(to: &bytes, style)
            }
            bytes.append(UInt8(ascii: "}"))
        }
    }
}
