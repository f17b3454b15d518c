import Encoding

/// A point in time, and its ISO 8601 forms.
package struct Moment: Hashable, Sendable {
    /// Since 1970.
    package let microseconds: Int64

    package init(_ microseconds: Int64) { self.microseconds = microseconds }

    /// - Parameters:
    ///   - seconds: since 1970.
    ///   - hasFraction: `2015-11-06T15:32:17.000000Z` instead of `2015-11-06T15:32:17Z`.
    package static func text(_ seconds: Int64, hasFraction: Bool = false) -> String {
        CivilDate(epochSeconds: seconds).text + (hasFraction ? ".000000Z" : "Z")
    }

    /// Seconds since 1970 of a date that `parse` accepts; `nil` for another text.
    package static func seconds(_ text: String) -> Int64? { parse(text)?.seconds }
}

extension Moment {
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

    package init(seconds: Int64) { self.init(seconds * Self.second) }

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
