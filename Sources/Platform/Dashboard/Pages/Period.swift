import Daemon
import JSON
import PlatformKit

/// The days that a report covers, in UTC and inclusive. By default this month so far.
struct Period {
    let from, to: String
    private let start, end: Int64

    init(_ query: Fields) throws {
        let today = Moment.text(WallClock.system.seconds).prefix(10)
        to = query["to"] ?? String(today)
        from = query["from"] ?? String(to.prefix(8)) + "01"
        guard let first = Moment.seconds(from + "T00:00:00Z"), let last = Moment.seconds(to + "T00:00:00Z") else {
            throw Fault.invalid("Enter the dates as YYYY-MM-DD.")
        }
        guard first <= last else { throw Fault.invalid("The period ends before it begins.") }
        (start, end) = (first, last + 86_400)
    }

    var value: JSONValue {
        [
            "from": .string(from), "to": .string(to), "start": .string(Moment.text(start)),
            "end": .string(Moment.text(end)),
        ]
    }
}
