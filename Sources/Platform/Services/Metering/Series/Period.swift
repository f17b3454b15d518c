import Encoding

/// What points are grouped by: a fixed number of seconds, or a unit of the calendar in UTC.
enum Period: Sendable {
    enum Unit: String { case year = "Y", half = "H", quarter = "Q", month = "M", week = "W", day = "D" }

    case seconds(Int)
    case calendar(Unit)

    /// The start of the period that contains `time`; 0 for times before 1970.
    static func floor(_ time: Int, to seconds: Int) -> Int { time < 0 ? 0 : time - time % (seconds * Int.second) }

    /// The period that contains a time.
    func range(containing time: Int) -> Range<Int> {
        switch self {
        case .seconds(let seconds):
            let start = Period.floor(time, to: seconds)
            return start..<start + seconds * Int.second
        case .calendar(.day): return Period.seconds(Int.day / Int.second).range(containing: time)
        case .calendar(.week):
            // Weeks begin on Sunday, as in Gnocchi. 1970 began on a Thursday.
            let start = time - (time + 4 * Int.day) % (7 * Int.day)
            return max(0, start)..<start + 7 * Int.day
        case .calendar(.month): return Self.months(1, containing: time)
        case .calendar(.quarter): return Self.months(3, containing: time)
        case .calendar(.half): return Self.months(6, containing: time)
        case .calendar(.year): return Self.months(12, containing: time)
        }
    }

    private static func months(_ count: Int, containing time: Int) -> Range<Int> {
        let date = CivilDate(epochSeconds: Int64(time / Int.second))
        let first = date.year * 12 + (date.month - 1) / count * count
        func start(ofMonth number: Int) -> Int {
            var day = CivilDate(epochSeconds: 0)
            day.year = number / 12
            day.month = number % 12 + 1
            return Int(day.epochSeconds) * Int.second
        }
        return start(ofMonth: first)..<start(ofMonth: first + count)
    }
}
