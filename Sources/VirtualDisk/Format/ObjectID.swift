/// A random identity of a disk or snapshot. Unlike the caller's id it is never used twice.
struct Key: Hashable, Sendable {
    var high: UInt64
    var low: UInt64

    static let recordPrefix = "records/"
    static let dataPrefix = "data/"

    var hex: String { high.paddedHex + low.paddedHex }
    var recordName: String { Self.recordPrefix + hex }
    /// The prefix of all batches and maps that this disk wrote.
    var directory: String { Self.dataPrefix + hex + "/" }
}

extension Key {
    init?(hex: Substring) {
        guard hex.count == 32, let high = UInt64(hex.prefix(16), radix: 16), let low = UInt64(hex.suffix(16), radix: 16)
        else { return nil }
        self.init(high: high, low: low)
    }
}

/// A place in a disk's log. Each owner writes its own epoch, with sequence numbers from 0.
struct LogPosition: Hashable, Comparable, Sendable {
    var epoch: UInt64
    var sequence: UInt64

    static let end = LogPosition(epoch: .max, sequence: .max)

    func advanced(by count: UInt64) -> LogPosition { LogPosition(epoch: epoch, sequence: sequence &+ count) }

    static func < (left: LogPosition, right: LogPosition) -> Bool {
        (left.epoch, left.sequence) < (right.epoch, right.sequence)
    }
}

/// Identifies the batch at a position of a disk's log, or the map of everything before that position.
struct ObjectID: Hashable, Comparable, Sendable {
    enum Kind: String {
        case batch, map
    }

    var disk: Key
    var position: LogPosition

    static func < (left: ObjectID, right: ObjectID) -> Bool {
        guard left.disk != right.disk else { return left.position < right.position }
        return (left.disk.high, left.disk.low) < (right.disk.high, right.disk.low)
    }

    func name(_ kind: Kind) -> String {
        "\(disk.directory)\(position.epoch.paddedHex)-\(position.sequence.paddedHex).\(kind.rawValue)"
    }

    /// The inverse of `name`; `nil` for any other string.
    static func parse(_ name: String) -> (id: ObjectID, kind: Kind)? {
        let fields = name.split { $0 == "/" || $0 == "-" || $0 == "." }
        guard fields.count == 5, let disk = Key(hex: fields[1]), let epoch = UInt64(fields[2], radix: 16),
            let sequence = UInt64(fields[3], radix: 16), let kind = Kind(rawValue: String(fields[4]))
        else { return nil }
        let id = ObjectID(disk: disk, position: LogPosition(epoch: epoch, sequence: sequence))
        return id.name(kind) == name ? (id, kind) : nil
    }
}

extension UInt64 {
    fileprivate var paddedHex: String {
        String(unsafeUninitializedCapacity: 16) { digits in
            for index in 0..<16 {
                let shift: Int = 60 - 4 * index
                let digit = UInt8(truncatingIfNeeded: self >> shift) & 15
                digits[index] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + (digit - 10)
            }
            return 16
        }
    }
}
