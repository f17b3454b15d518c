/// Hexadecimal, base64 (RFC 4648 4) and base64url (RFC 4648 5, without padding) forms of bytes.
package enum ByteText {
    private static let base64Digits = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)
    private static let padding = UInt8(ascii: "=")

    /// Lower-case hexadecimal digits, two for each byte.
    package static func hex(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](count: bytes.count * 2) { text in bytes.withUnsafeBytes { write(hex: $0, to: text) } }
    }

    /// Writes the digits to where there is room for them: `text` is twice as long as `bytes`.
    package static func write(hex bytes: UnsafeRawBufferPointer, to text: UnsafeMutableRawBufferPointer) {
        precondition(text.count == bytes.count * 2, "Each byte has two digits")
        var index = 0
        while index + 4 <= bytes.count {
            let digits = hexDigits(bytes.loadUnaligned(fromByteOffset: index, as: UInt32.self))
            text.storeBytes(of: digits, toByteOffset: index * 2, as: UInt64.self)
            index += 4
        }
        while index < bytes.count {
            let digits = hexDigits(UInt32(bytes[index]))
            text.storeBytes(of: UInt16(truncatingIfNeeded: digits), toByteOffset: index * 2, as: UInt16.self)
            index += 1
        }
    }

    /// The digits of four bytes at once. The first is the lowest of both numbers, as memory has them.
    private static func hexDigits(_ bytes: UInt32) -> UInt64 {
        var halves = UInt64(bytes)
        halves = (halves | halves << 16) & 0x0000_FFFF_0000_FFFF
        halves = (halves | halves << 8) & 0x00FF_00FF_00FF_00FF
        halves = (halves >> 4 | halves << 8) & 0x0F0F_0F0F_0F0F_0F0F
        let letters = (halves + 0x0606_0606_0606_0606) >> 4 & 0x0101_0101_0101_0101
        return halves + 0x3030_3030_3030_3030 + letters * 39
    }

    /// The bytes of hexadecimal `text` in either case; nil for an odd length or another character.
    package static func bytes(hex text: some Collection<UInt8>) -> [UInt8]? {
        let text = Array(text)
        guard text.count.isMultiple(of: 2) else { return nil }
        var bytes = [UInt8]()
        bytes.reserveCapacity(text.count / 2)
        var high: UInt8?
        for character in text {
            guard let digit = hexValue(character) else { return nil }
            if let first = high {
                bytes.append(first << 4 | digit)
                high = nil
            } else {
                high = digit
            }
        }
        return bytes
    }

    /// The value of one hexadecimal digit in either case.
    @inlinable
    package static func hexValue(_ character: UInt8) -> UInt8? {
        switch character {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): character - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): character - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): character - UInt8(ascii: "A") + 10
        default: nil
        }
    }

    // Of any collection nothing is known here, and each step in it would be a call: so arrays have functions of their own.

    /// base64url digits without padding.
    package static func base64URL(_ bytes: some Collection<UInt8>) -> [UInt8] { base64URL(Array(bytes)) }

    /// base64url digits without padding.
    package static func base64URL(_ bytes: [UInt8]) -> [UInt8] {
        var text = [UInt8]()
        text.reserveCapacity((bytes.count * 4 + 2) / 3)
        var pending: UInt32 = 0
        var bits = 0
        for byte in bytes {
            pending = pending << 8 | UInt32(byte)
            bits += 8
            while bits >= 6 {
                bits -= 6
                text.append(base64Digits[Int(pending >> UInt32(bits)) & 63])
            }
        }
        if bits > 0 {
            text.append(base64Digits[Int(pending << UInt32(6 - bits)) & 63])
        }
        return text
    }

    /// The bytes of unpadded base64url `text`; nil for a foreign character, an impossible length or stray low bits,
    /// so that every byte string has exactly one accepted spelling.
    package static func bytes(base64URL text: some Collection<UInt8>) -> [UInt8]? { bytes(base64URL: Array(text)) }

    /// As above.
    package static func bytes(base64URL text: [UInt8]) -> [UInt8]? {
        guard text.count % 4 != 1 else { return nil }
        var bytes = [UInt8]()
        bytes.reserveCapacity(text.count * 3 / 4)
        var pending: UInt32 = 0
        var bits = 0
        for character in text {
            guard let digit = base64Value(character) else { return nil }
            pending = pending << 6 | UInt32(digit)
            bits += 6
            if bits >= 8 {
                bits -= 8
                bytes.append(UInt8(truncatingIfNeeded: pending >> UInt32(bits)))
            }
        }
        return pending & (1 << UInt32(bits) - 1) == 0 ? bytes : nil
    }

    /// base64 digits with padding.
    package static func base64(_ bytes: some Collection<UInt8>) -> [UInt8] { base64(Array(bytes)) }

    /// base64 digits with padding.
    package static func base64(_ bytes: [UInt8]) -> [UInt8] {
        var text = base64URL(bytes)
        for index in text.indices {
            if text[index] == UInt8(ascii: "-") { text[index] = UInt8(ascii: "+") }
            if text[index] == UInt8(ascii: "_") { text[index] = UInt8(ascii: "/") }
        }
        text.append(contentsOf: repeatElement(padding, count: -text.count & 3))
        return text
    }

    /// The bytes of base64 `text`, whose padding may be short or too long; nil for a foreign character or an impossible length.
    package static func bytes(base64 text: some Collection<UInt8>) -> [UInt8]? { bytes(base64: Array(text)) }

    /// As above.
    package static func bytes(base64 text: [UInt8]) -> [UInt8]? {
        var digits = text
        while digits.last == padding { digits.removeLast() }
        for index in digits.indices {
            switch digits[index] {
            case UInt8(ascii: "+"): digits[index] = UInt8(ascii: "-")
            case UInt8(ascii: "/"): digits[index] = UInt8(ascii: "_")
            case UInt8(ascii: "-"), UInt8(ascii: "_"): return nil
            default: break
            }
        }
        return bytes(base64URL: digits)
    }

    private static func base64Value(_ character: UInt8) -> UInt8? {
        switch character {
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): character - UInt8(ascii: "A")
        case UInt8(ascii: "a")...UInt8(ascii: "z"): character - UInt8(ascii: "a") + 26
        case UInt8(ascii: "0")...UInt8(ascii: "9"): character - UInt8(ascii: "0") + 52
        case UInt8(ascii: "-"): 62
        case UInt8(ascii: "_"): 63
        default: nil
        }
    }
}
