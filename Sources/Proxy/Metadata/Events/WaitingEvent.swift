import StorageWire

/// An event that is stored as a hidden object in its bucket until its target has accepted it.
///
///     ␀␀e photos ␀ 18446744073709551615        the target, and the time of the event
struct WaitingEvent {
    /// The name of the target.
    let target: [UInt8]
    let time: Timestamp
    /// The JSON document that the target receives.
    let record: [UInt8]

    /// The prefix of the names of all events.
    static let names: [UInt8] = [0, 0, UInt8(ascii: "e")]
    /// The metadata item that holds the record.
    static let item = Array("s3-event".utf8)
    private static let digits = 20

    var name: [UInt8] { Self.name(for: target, at: time) }

    var metadata: ObjectMetadata {
        ObjectMetadata(
            contentType: Array("application/json".utf8), items: [MetadataItem(name: Self.item, value: record)])
    }

    static func name(for target: [UInt8], at time: Timestamp) -> [UInt8] {
        let number = Array(String(time.rawValue).utf8)
        return names + target + [0] + Array(repeating: UInt8(ascii: "0"), count: digits - number.count) + number
    }

    /// A name that sorts after those of all events for a target.
    static func end(of target: [UInt8]) -> [UInt8] { names + target + [1] }

    /// The target and the time in the name of an event.
    static func decode(_ name: [UInt8]) -> (target: [UInt8], time: Timestamp)? {
        let end = name.count - digits - 1
        guard name.starts(with: names), end > names.count, name[end] == 0, let number = name.suffix(digits).decimal
        else { return nil }
        return (Array(name[names.count..<end]), Timestamp(rawValue: number))
    }
}
