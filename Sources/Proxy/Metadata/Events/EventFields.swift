import StorageWire

/// The fields that stored events and live events spell alike.
enum EventFields {
    /// `2026-12-23T19:30:28.123Z`
    static func time(_ ticks: UInt64) -> [UInt8] { SwiftTimestamp.iso(ticks).dropLast(3) + [UInt8(ascii: "Z")] }

    /// Sixteen hexadecimal digits, by which a receiver orders the events of one key.
    static func sequencer(_ time: Timestamp) -> String {
        let number = String(time.rawValue, radix: 16, uppercase: true)
        return String(repeating: "0", count: 16 - number.utf8.count) + number
    }
}
