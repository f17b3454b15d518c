import JSON
import PlatformKit

/// What an agent does with the log of one volume. A file's name is its number, and its data is its name.
struct ModelArchive {
    var label: String
    var isEnabled = false
    private var outbox: [(label: String, name: Int, until: Int)] = []
    private var written = 0
    private var writtenAt = 0
    private var until: Int?
    /// While it recovers: the number of the next file.
    private(set) var wanted: Int?
    /// The names that a recovery has replayed.
    private(set) var replayed: [Int] = []

    private static let key = JSONValue.string(String(repeating: "ab", count: 32))

    init(label: String, recovering first: Int? = nil) {
        self.label = label
        wanted = first
    }

    /// A writable engine completes a file every 30 seconds. `now` is in milliseconds.
    mutating func status(isWritable: Bool, at now: Int) -> JSONValue {
        let current = isEnabled && isWritable ? label : nil
        if let current, now - writtenAt >= 30_000 {
            written += 1
            writtenAt = now
            outbox.append((current, written, now))
        }
        return [
            "label": JSONValue(current), "until": until.map { .integer($0) } ?? .null, "now": .integer(now),
            "pending": .integer(outbox.count),
        ]
    }

    /// `nil` for `not_found`.
    mutating func serve(_ method: String, _ arguments: JSONValue) -> JSONValue? {
        switch method {
        case "read_archive":
            guard let file = outbox.first else { return nil }
            let data = String(decoding: ByteText.base64(Array("\(file.name)".utf8)), as: UTF8.self)
            return [
                "label": .string(file.label), "name": .string("\(file.name)"), "key": Self.key, "data": .string(data),
                "more": false,
            ]
        case "drop_archive":
            if let file = outbox.first, arguments.field("name") == "\(file.name)" { until = outbox.removeFirst().until }
        case "get_recovery": return wanted.map { ["key": Self.key, "number": .integer($0)] }
        default:
            guard let number = wanted else { return nil }
            guard arguments["number"]?.integer == number else { break }
            let data = ByteText.bytes(base64: Array(arguments.field("data").utf8)) ?? []
            let name = arguments["name"]?.string
            if let name { replayed.append(name.utf8.elementsEqual(data) ? Int(name) ?? -1 : -1) }
            wanted = name == nil ? nil : number + 1
        }
        return [:]
    }

    /// A file may come twice, but none may be missing or changed.
    var hasReplayedWithoutGap: Bool {
        let names = Set(replayed).sorted()
        return names.allSatisfy { $0 > 0 } && zip(names, names.dropFirst()).allSatisfy { $0 + 1 == $1 }
    }
}
