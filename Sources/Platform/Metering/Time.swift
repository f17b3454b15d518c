import Daemon
import JSON
import PlatformKit

/// Points in time are microseconds since 1970; granularities and time spans are whole seconds.
enum Time {
    static let second = 1_000_000
    static let hour = 3600 * second
    static let day = 24 * hour
    /// About the year 2255.
    static let maxSeconds = 9_000_000_000
    static let end = (maxSeconds + 1) * second

    static var now: Int { Int(WallClock.system.ticks) * (second / Int(WallClock.ticksPerSecond)) }

    /// The start of the period that contains `time`; 0 for times before 1970.
    static func floor(_ time: Int, to seconds: Int) -> Int { time < 0 ? 0 : time - time % (seconds * second) }

    /// Gnocchi writes a zone, and Aodh does not.
    static func view(_ time: Int?, zone: String = "+00:00") -> JSONValue {
        guard let time else { return .null }
        let (seconds, fraction) = (Int64(time / second), time % second)
        let text =
            fraction == 0
            ? String(Moment.text(seconds).dropLast()) : Moment.textWithoutZone(seconds, microseconds: fraction)
        return .string(text + zone)
    }

    /// Reads seconds since 1970, ISO 8601, `now`, or an offset from now such as `-2h`.
    static func parse(_ value: JSONValue) throws -> Int {
        var time = -1
        if let seconds = value.number {
            if abs(seconds) <= Double(maxSeconds) { time = Int((seconds * Double(second)).rounded()) }
        } else if let text = value.string {
            if let moment = Moment.parse(text) {
                time = Int(moment.seconds) * second + moment.microseconds
            } else if text == "now" {
                time = now
            } else if let offset = span(text.hasPrefix("-") || text.hasPrefix("+") ? String(text.dropFirst()) : text) {
                time = now + (text.hasPrefix("-") ? -offset : offset) * second
            }
        }
        guard (0..<end).contains(time) else {
            throw Fault.input("\(value.text.prefix(100)) is not a time between 1970 and 2255")
        }
        return time
    }

    /// Reads a positive time span: `300`, `5m`, `1 hour` or `1 day, 0:00:00`.
    static func seconds(_ value: JSONValue) throws -> Int {
        guard let seconds = span(value.plainText), seconds > 0 else {
            throw Fault.input("\(value.text.prefix(100)) is not a positive time span in whole seconds")
        }
        return seconds
    }

    /// As Python prints a `timedelta`.
    static func spanView(_ seconds: Int) -> JSONValue {
        let clock = Moment.text(Int64(seconds % 86400)).dropLast().suffix(8)
        let days = seconds / 86400
        let prefix = days == 0 ? "" : days == 1 ? "1 day, " : "\(days) days, "
        return .string(prefix + String(clock.first == "0" ? clock.dropFirst() : clock))
    }

    private static let units: [(names: [Substring], seconds: Double)] = [
        (["", "s", "sec", "secs", "second", "seconds"], 1), (["m", "min", "mins", "minute", "minutes"], 60),
        (["h", "hr", "hrs", "hour", "hours"], 3600), (["d", "day", "days"], 86400), (["w", "week", "weeks"], 604_800),
    ]

    private static func span(_ text: String) -> Int? {
        guard (1...64).contains(text.utf8.count) else { return nil }
        var (rest, total) = (text.lowercased()[...], 0.0)
        while !rest.isEmpty {
            let digits = rest.prefix { "0123456789.:".contains($0) }
            rest = rest.dropFirst(digits.count).drop { $0 == " " }
            let name = rest.prefix { $0.isLetter }
            rest = rest.dropFirst(name.count).drop { $0 == " " || $0 == "," }
            let fields = digits.split(separator: ":", omittingEmptySubsequences: false)
            let parts = fields.compactMap { Double($0) }
            guard parts.count == fields.count, parts.count == 1 || parts.count == 3 && name.isEmpty,
                let unit = units.first(where: { $0.names.contains(name) })
            else { return nil }
            total += parts.reduce(0.0) { $0 * 60 + $1 } * unit.seconds
        }
        return total <= Double(maxSeconds) ? Int(exactly: total) : nil
    }
}
