import Access
import SQL

/// Codes that a device shows for half a minute (TOTP, RFC 6238), made from a secret that is a credential of type `totp`.
enum OneTimePassword {
    private static let step: Int64 = 30
    private static let digits = 6

    /// - Parameter secret: in base32.
    static func isRight(_ code: String, secret: String, now: Int64) -> Bool {
        guard let key = bytes(base32: secret), !key.isEmpty else { return false }
        // Whoever types it may be a little late.
        return ([0, 1] as [Int64]).contains { late in
            let expected = Array(self.code(key, at: now / step - late).utf8)
            return expected.withUnsafeBytes { expected in
                Array(code.utf8).withUnsafeBytes { equalInConstantTime(expected, $0) }
            }
        }
    }

    /// HOTP (RFC 4226).
    static func code(_ key: [UInt8], at counter: Int64) -> String {
        let message = (0..<8).map { UInt8(truncatingIfNeeded: counter >> (56 - 8 * $0)) }
        let digest = KeyedDigest.sha1.code(of: message, key: key)
        let start = Int(digest[19] & 15)
        let number = digest[start..<start + 4].reduce(0) { $0 << 8 | Int($1) } & 0x7FFF_FFFF
        let text = String(number % 1_000_000)
        return String(repeating: "0", count: digits - text.count) + text
    }

    /// RFC 4648 6; padding, blanks and the case of letters don't matter.
    static func bytes(base32 text: String) -> [UInt8]? {
        var bytes: [UInt8] = []
        var (pending, bits): (UInt32, UInt32) = (0, 0)
        for character in text.utf8 where character != UInt8(ascii: "=") && character != UInt8(ascii: " ") {
            let digit: UInt8
            switch character {
            case UInt8(ascii: "A")...UInt8(ascii: "Z"): digit = character - UInt8(ascii: "A")
            case UInt8(ascii: "a")...UInt8(ascii: "z"): digit = character - UInt8(ascii: "a")
            case UInt8(ascii: "2")...UInt8(ascii: "7"): digit = character - UInt8(ascii: "2") + 26
            default: return nil
            }
            (pending, bits) = (pending << 5 | UInt32(digit), bits + 5)
            guard bits >= 8 else { continue }
            bits -= 8
            bytes.append(UInt8(truncatingIfNeeded: pending >> bits))
        }
        return bytes
    }
}
