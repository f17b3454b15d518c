/// Ids such as `5f0b7c1e-64f8-4c38-9d5a-08ff0cd2b3a0` (RFC 9562).
package enum UUIDText {
    private static let lengths = [8, 4, 4, 4, 12]

    /// A random one, of version 4.
    package static func make() -> String { make(high: .random(in: .min ... .max), low: .random(in: .min ... .max)) }

    /// The one of version 4 with these random bits.
    package static func make(high: UInt64, low: UInt64) -> String {
        let high = high & ~0xF000 | 0x4000
        let low = low & ~(3 << 62) | 1 << 63
        var digits = [high, low].map { half in
            let text = String(half, radix: 16)
            return String(repeating: "0", count: 16 - text.utf8.count) + text
        }.joined()[...]
        return lengths.map { length in
            defer { digits = digits.dropFirst(length) }
            return String(digits.prefix(length))
        }.joined(separator: "-")
    }

    package static func isOne(_ text: String) -> Bool {
        text.split(separator: "-", omittingEmptySubsequences: false).map(\.utf8.count) == lengths
            && text.utf8.allSatisfy { $0 == UInt8(ascii: "-") || $0 &- 48 < 10 || ($0 | 32) &- 97 < 6 }
    }
}
