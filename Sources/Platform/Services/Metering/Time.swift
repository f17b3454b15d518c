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

    /// Reads ISO 8601, seconds since 1970, `now`, or an offset from now such as `-2h`.
    static func parse(_ value: JSONValue, now: Int) throws -> Int {
        let time = value.string.map { Self.time(from: $0, now: now) } ?? value.double.flatMap(time(fromSeconds:))
        guard let time, (0..<end).contains(time) else {
            throw Fault.input(
                "\(value.text.prefix(100)) is not a time between 1970 and 2255. Write 2026-01-31, 20260131, "
                    + "2026-01-31T12:00:00Z, seconds since 1970, now, or an offset such as -2h")
        }
        return time
    }

    private static func time(fromSeconds seconds: Double) -> Int? {
        abs(seconds) <= Double(maxSeconds) ? Int((seconds * Double(second)).rounded()) : nil
    }

    private static func time(from given: String, now: Int) -> Int? {
        guard given.utf8.count <= 100 else { return nil }
        var text = String(given.drop(while: \.isWhitespace))
        while text.last?.isWhitespace == true { text.removeLast() }
        // 2026, 202601 and 20260131 are meant as dates, not as seconds in 1970. Only the last is a whole one.
        let isDateLike = [4, 6, 8].contains(text.utf8.count) && Int(text.prefix(4)).map((1970...2255).contains) == true
        if !isDateLike, let seconds = Double(text) { return time(fromSeconds: seconds) }
        // A month stands for its first day.
        let isMonth = text.utf8.count == 7 && text.dropFirst(4).first == "-"
        if let moment = Moment.parse(isMonth ? text + "-01" : text) {
            return Int(moment.seconds) * second + moment.microseconds
        }
        if text == "now" { return now }
        let isSigned = text.hasPrefix("-") || text.hasPrefix("+")
        guard Double(text) == nil, let offset = span(isSigned ? String(text.dropFirst()) : text) else { return nil }
        return now + (text.hasPrefix("-") ? -offset : offset) * second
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
        // `1M` could be a minute or a month.
        guard (1...64).contains(text.utf8.count), !text.hasSuffix("M") else { return nil }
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
            // A number without a unit stands alone: `2026 01 31` is no sum of seconds.
            guard !name.isEmpty || parts.count == 3 || total == 0 && rest.isEmpty else { return nil }
            total += parts.reduce(0.0) { $0 * 60 + $1 } * unit.seconds
        }
        return total <= Double(maxSeconds) ? Int(exactly: total) : nil
    }
}

extension World {
    /// The present, as metering counts time.
    var time: Int { Int(now) }
}
