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

    private init(start: Int64, end: Int64) {
        (self.start, self.end) = (start, end)
        (from, to) = (String(Moment.text(start).prefix(10)), String(Moment.text(end - 1).prefix(10)))
    }

    var hasBegun: Bool { start <= WallClock.system.seconds }

    /// The hours of a single day; otherwise at most 31 parts of whole days.
    var parts: [Period] {
        let days = (end - start) / 86_400
        let step = days == 1 ? 3600 : (days + 30) / 31 * 86_400
        return stride(from: start, to: end, by: Int(step)).map { Period(start: $0, end: min($0 + step, end)) }
    }

    var label: String {
        if end - start < 86_400 { return String(Moment.text(start).dropFirst(11).prefix(5)) }
        return from == to ? from : "\(from) to \(to)"
    }

    var value: JSONValue {
        [
            "from": .string(from), "to": .string(to), "start": .string(Moment.text(start)),
            "end": .string(Moment.text(end)),
        ]
    }
}
