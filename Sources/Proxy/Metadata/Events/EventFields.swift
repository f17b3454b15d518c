import Access
import StorageWire

/// The fields that stored events and live events spell alike.
enum EventFields {
    /// `2026-12-23T19:30:28.123Z`
    static func time(_ ticks: UInt64) -> [UInt8] { SwiftTimestamp.iso(ticks).dropLast(3) + [UInt8(ascii: "Z")] }

    /// Encodes a key as a form does, apart from its slashes: `red+flower.jpg`.
    static func formEncoded(_ key: [UInt8]) -> [UInt8] {
        PercentEncoding.encoded(key).replacing(Array("%20".utf8), with: [UInt8(ascii: "+")])
    }

    /// Sixteen hexadecimal digits, by which a receiver orders the events of one key.
    static func sequencer(_ time: Timestamp) -> String {
        let number = String(time.rawValue, radix: 16, uppercase: true)
        return String(repeating: "0", count: 16 - number.utf8.count) + number
    }
}
