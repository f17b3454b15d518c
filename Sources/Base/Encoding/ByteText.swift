/// Hexadecimal, base64 (RFC 4648 4) and base64url (RFC 4648 5, without padding) forms of bytes.
package enum ByteText {
    private static let plainDigits: StaticString = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
    private static let urlDigits: StaticString = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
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
        encoded(bytes, urlDigits, length: (bytes.count * 4 + 2) / 3)
    }

    /// - Parameter length: what the digits leave of it is padding.
    private static func encoded(_ bytes: [UInt8], _ digits: StaticString, length: Int) -> [UInt8] {
        [UInt8](count: length) { text in
            var pending: UInt32 = 0
            var (bits, count) = (0, 0)
            for byte in bytes {
                pending = pending << 8 | UInt32(byte)
                bits += 8
                while bits >= 6 {
                    bits -= 6
                    text[count] = digits.utf8Start[Int(pending >> UInt32(bits)) & 63]
                    count += 1
                }
            }
            if bits > 0 {
                text[count] = digits.utf8Start[Int(pending << UInt32(6 - bits)) & 63]
                count += 1
            }
            for index in count..<length { text[index] = padding }
        }
    }

    /// The bytes of unpadded base64url `text`; nil for a foreign character, an impossible length or stray low bits,
    /// so that every byte string has exactly one accepted spelling.
    package static func bytes(base64URL text: some Collection<UInt8>) -> [UInt8]? { bytes(base64URL: Array(text)) }

    /// As above.
    package static func bytes(base64URL text: [UInt8]) -> [UInt8]? { decoded(text, count: text.count, urlDigits) }

    /// - Parameter count: of the digits that `text` begins with.
    private static func decoded(_ text: [UInt8], count: Int, _ digits: StaticString) -> [UInt8]? {
        guard count % 4 != 1 else { return nil }
        var isWellFormed = false
        let bytes = [UInt8](count: count * 3 / 4) { bytes in
            var pending: UInt32 = 0
            var (bits, written) = (0, 0)
            for index in 0..<count {
                guard let digit = base64Value(text[index], digits) else { return }
                pending = pending << 6 | UInt32(digit)
                bits += 6
                guard bits >= 8 else { continue }
                bits -= 8
                bytes[written] = UInt8(truncatingIfNeeded: pending >> UInt32(bits))
                written += 1
            }
            isWellFormed = pending & (1 << UInt32(bits) - 1) == 0
        }
        return isWellFormed ? bytes : nil
    }

    /// base64 digits with padding.
    package static func base64(_ bytes: some Collection<UInt8>) -> [UInt8] { base64(Array(bytes)) }

    /// base64 digits with padding.
    package static func base64(_ bytes: [UInt8]) -> [UInt8] {
        encoded(bytes, plainDigits, length: (bytes.count + 2) / 3 * 4)
    }

    /// The bytes of base64 `text`, whose padding may be short or too long; nil for a foreign character or an impossible length.
    package static func bytes(base64 text: some Collection<UInt8>) -> [UInt8]? { bytes(base64: Array(text)) }

    /// As above.
    package static func bytes(base64 text: [UInt8]) -> [UInt8]? {
        decoded(text, count: (text.lastIndex { $0 != padding } ?? -1) + 1, plainDigits)
    }

    private static func base64Value(_ character: UInt8, _ digits: StaticString) -> UInt8? {
        switch character {
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): character - UInt8(ascii: "A")
        case UInt8(ascii: "a")...UInt8(ascii: "z"): character - UInt8(ascii: "a") + 26
        case UInt8(ascii: "0")...UInt8(ascii: "9"): character - UInt8(ascii: "0") + 52
        case digits.utf8Start[62]: 62
        case digits.utf8Start[63]: 63
        default: nil
        }
    }
}
