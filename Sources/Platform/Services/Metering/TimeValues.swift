import Encoding
import JSON
import PlatformKit

/// A time in a request: ISO 8601, seconds since 1970, `now`, or an offset from now such as `-2h`.
enum GivenTime: FieldValue {
    case absolute(Moment)
    case offset(seconds: Int)

    static let schema = JSONSchema.either([.string, .number])
    static let blank = offset(seconds: 0)

    init(json: JSONValue, _ coding: Coding) throws { try self.init(json) }

    init(_ value: JSONValue) throws {
        guard let time = value.string.map(Self.parse) ?? value.double.flatMap(Self.since1970) else {
            throw Self.refusal(value)
        }
        self = time
    }

    func json(_ coding: Coding) -> JSONValue {
        switch self {
        case .absolute(let moment): moment.json(coding)
        case .offset(let seconds): .string("\(seconds)s")
        }
    }

    /// Microseconds since 1970.
    func resolved(now: @autoclosure () -> Int) throws -> Int {
        switch self {
        case .absolute(let moment): return Int(moment.microseconds)
        case .offset(let seconds):
            let time = now() + seconds * Int.second
            guard Self.at(time) != nil else { throw Self.refusal(json(Coding(.request))) }
            return time
        }
    }

    private static func refusal(_ value: JSONValue) -> Fault {
        .input(
            "\(value.text.prefix(100)) is not a time between 1970 and 2255. Write 2026-01-31, 20260131, "
                + "2026-01-31T12:00:00Z, seconds since 1970, now, or an offset such as -2h")
    }

    private static func at(_ time: Int) -> Self? {
        time >= 0 && time < Limits.endOfTime ? .absolute(Moment(time: time)) : nil
    }

    private static func since1970(_ seconds: Double) -> Self? {
        abs(seconds) <= Double(Limits.seconds) ? at(Int((seconds * Double(Int.second)).rounded())) : nil
    }

    private static func parse(_ given: String) -> Self? {
        guard given.utf8.count <= 100 else { return nil }
        let text = String(given.trimmed)
        // 2026, 202601 and 20260131 are meant as dates, not as seconds in 1970. Only the last is a whole one.
        let isDateLike = [4, 6, 8].contains(text.utf8.count) && Int(text.prefix(4)).map((1970...2255).contains) == true
        if !isDateLike, let seconds = Double(text) { return since1970(seconds) }
        // A month stands for its first day.
        let isMonth = text.utf8.count == 7 && text.dropFirst(4).first == "-"
        if let moment = Moment.parse(isMonth ? text + "-01" : text) {
            return at(Int(moment.seconds) * Int.second + moment.microseconds)
        }
        if text == "now" { return .offset(seconds: 0) }
        let unsigned = text.hasPrefix("-") || text.hasPrefix("+") ? String(text.dropFirst()) : text
        guard Double(text) == nil, let seconds = TimeSpan.parse(unsigned) else { return nil }
        return .offset(seconds: text.hasPrefix("-") ? -seconds : seconds)
    }
}

/// A positive number of whole seconds: `300`, `5m`, `1 hour` or `1 day, 0:00:00`.
struct TimeSpan: FieldValue {
    static let schema = JSONSchema.either([.string, .number])
    static let blank = TimeSpan(seconds: 1)

    let seconds: Int

    init(seconds: Int) { self.seconds = seconds }

    init(json: JSONValue, _ coding: Coding) throws {
        guard let seconds = Self.parse(json.plainText), seconds > 0 else {
            throw Fault.input("\(json.text.prefix(100)) is not a positive time span in whole seconds")
        }
        self.seconds = seconds
    }

    func json(_ coding: Coding) -> JSONValue { .string(text) }

    /// As Python prints a `timedelta`.
    var text: String {
        let clock = Moment.text(Int64(seconds % 86400)).dropLast().suffix(8)
        let days = seconds / 86400
        let prefix = days == 0 ? "" : days == 1 ? "1 day, " : "\(days) days, "
        return prefix + String(clock.first == "0" ? clock.dropFirst() : clock)
    }

    private static let units: [(names: [Substring], seconds: Double)] = [
        (["", "s", "sec", "secs", "second", "seconds"], 1), (["m", "min", "mins", "minute", "minutes"], 60),
        (["h", "hr", "hrs", "hour", "hours"], 3600), (["d", "day", "days"], 86400), (["w", "week", "weeks"], 604_800),
    ]

    fileprivate static func parse(_ text: String) -> Int? {
        // `1M` could be a minute or a month.
        guard (1...64).contains(text.utf8.count), !text.hasSuffix("M") else { return nil }
        var rest = text.lowercased()[...]
        var total = 0.0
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
        return total <= Double(Limits.seconds) ? Int(exactly: total) : nil
    }
}

/// The letter of a unit, or a time span.
extension Period: FieldValue {
    static let schema = TimeSpan.schema
    static let blank = seconds(1)

    init(json: JSONValue, _ coding: Coding) throws {
        self = try Unit(rawValue: json.plainText).map(Period.calendar) ?? .seconds(TimeSpan(json: json, coding).seconds)
    }

    func json(_ coding: Coding) -> JSONValue {
        switch self {
        case .seconds(let seconds): .number(Double(seconds))
        case .calendar(let unit): .string(unit.rawValue)
        }
    }
}
