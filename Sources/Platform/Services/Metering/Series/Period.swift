import Encoding
import JSON
import PlatformKit

/// What points are grouped by: a fixed number of seconds, or a unit of the calendar in UTC.
enum Period: Sendable {
    enum Unit: String { case year = "Y", half = "H", quarter = "Q", month = "M", week = "W", day = "D" }

    case seconds(Int)
    case calendar(Unit)

    /// Reads the letter of a unit, or a time span.
    init(_ value: JSONValue) throws {
        self = try Unit(rawValue: value.plainText).map(Period.calendar) ?? .seconds(Time.seconds(value))
    }

    var view: JSONValue {
        switch self {
        case .seconds(let seconds): .number(Double(seconds))
        case .calendar(let unit): .string(unit.rawValue)
        }
    }

    /// The period that contains a time.
    func range(containing time: Int) -> Range<Int> {
        switch self {
        case .seconds(let seconds):
            let start = Time.floor(time, to: seconds)
            return start..<start + seconds * Time.second
        case .calendar(.day): return Period.seconds(Time.day / Time.second).range(containing: time)
        case .calendar(.week):
            // Weeks begin on Sunday, as in Gnocchi. 1970 began on a Thursday.
            let start = time - (time + 4 * Time.day) % (7 * Time.day)
            return max(0, start)..<start + 7 * Time.day
        case .calendar(.month): return Self.months(1, containing: time)
        case .calendar(.quarter): return Self.months(3, containing: time)
        case .calendar(.half): return Self.months(6, containing: time)
        case .calendar(.year): return Self.months(12, containing: time)
        }
    }

    private static func months(_ count: Int, containing time: Int) -> Range<Int> {
        let date = CivilDate(epochSeconds: Int64(time / Time.second))
        let first = date.year * 12 + (date.month - 1) / count * count
        func start(ofMonth number: Int) -> Int {
            var day = CivilDate(epochSeconds: 0)
            day.year = number / 12
            day.month = number % 12 + 1
            return Int(day.epochSeconds) * Time.second
        }
        return start(ofMonth: first)..<start(ofMonth: first + count)
    }
}
