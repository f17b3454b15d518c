package import JSON

extension Moment: FieldValue {
    /// The ways in which OpenStack's services write a time in UTC.
    package enum Format: Sendable {
        /// `2030-01-31T14:05:00.000000`
        case microseconds
        /// `2030-01-31T14:05:00.000000Z`
        case microsecondsWithZone
        /// `2030-01-31T14:05:00`
        case seconds
        /// `2030-01-31T14:05:00Z`
        case secondsWithZone
        /// With microseconds unless they are 0, as Python writes it.
        case shortest
        /// The same with `+00:00`.
        case shortestWithOffset
    }

    /// In microseconds, which is how `World` and most tables count.
    package static let second: Int64 = 1_000_000

    package static var schema: JSONSchema { .limited(.string, ["format": "iso-8601"]) }
    package static var blank: Moment { Moment(0) }

    package init(seconds: Int64) { self.init(seconds * Self.second) }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard let time = json.string.flatMap(Self.parse) else { throw InvalidField("It is not an ISO 8601 time.") }
        self.init(time.seconds * Self.second + Int64(time.microseconds))
    }

    package func json(_ coding: Coding) -> JSONValue { .string(text(coding.dialect.timeFormat)) }

    package func text(_ format: Format) -> String {
        let fraction = (microseconds % Self.second + Self.second) % Self.second
        let seconds = (microseconds - fraction) / Self.second
        return switch format {
        case .microseconds: Self.textWithoutZone(seconds, microseconds: Int(fraction))
        case .microsecondsWithZone: text(.microseconds) + "Z"
        case .seconds: String(Self.text(seconds).dropLast())
        case .secondsWithZone: Self.text(seconds)
        case .shortest: text(fraction == 0 ? .seconds : .microseconds)
        case .shortestWithOffset: text(.shortest) + "+00:00"
        }
    }
}

extension Moment: Comparable {
    package static func < (left: Moment, right: Moment) -> Bool { left.microseconds < right.microseconds }
}
