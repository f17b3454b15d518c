import Daemon
import Encoding
import LocalNode
import S3Protocol

/// A time in whole seconds, which is all that S3 promises.
package struct ObjectTime: Comparable, Sendable, CustomStringConvertible {
    /// Since 1970.
    let seconds: Int64

    /// How far an endpoint's clock may be ahead before S3 refuses our signatures.
    private static let maxClockSkew: Int64 = 900

    static var now: ObjectTime { ObjectTime(seconds: WallClock.system.seconds) }

    init(seconds: Int64) { self.seconds = seconds }

    /// Parses a past time: `2030-01-31T14:05:00Z`, a day in UTC, or `10m ago`.
    package init(parsing text: String) throws {
        if text.hasSuffix(" ago"), let age = Quantities.wholeSeconds(String(text.dropLast(4))) {
            seconds = Self.now.seconds - age
        } else if let parsed = S3Date.seconds(text.utf8.map { $0 == UInt8(ascii: " ") ? UInt8(ascii: "T") : $0 }) {
            seconds = parsed
        } else {
            throw CommandError("expected a time with its zone, such as 2030-01-31T14:05:00Z, or one such as '10m ago'")
        }
        guard seconds <= Self.now.seconds + Self.maxClockSkew else { throw CommandError("this time is in the future") }
    }

    /// Parses a future time: `2030-01-31T14:05:00Z`, a day in UTC, or a duration such as `30d`.
    package init(future text: String) throws {
        // A bare number could be meant as days or as a year.
        let duration = text.last?.isLetter == true ? Quantities.wholeSeconds(text) : nil
        guard let time = duration.map({ Self.now.seconds + $0 }) ?? S3Date.seconds(Array(text.utf8)) else {
            throw CommandError("expected a date such as 2030-01-31, a time with its zone, or a duration such as 30d")
        }
        guard time > Self.now.seconds else { throw CommandError("this time is not in the future") }
        seconds = time
    }

    /// A time of a response, without its fraction of a second.
    package static func shortened(_ text: String) -> String {
        S3Date.seconds(Array(text.utf8)).map { ObjectTime(seconds: $0).description } ?? text
    }

    /// Rounds a listing's time up, so that a version never counts as older than it is.
    init?(listed text: [UInt8]) {
        guard let whole = S3Date.seconds(text) else { return nil }
        seconds = whole + (Self.fraction(of: text).contains { $0 != 0 } ? 1 : 0)
    }

    /// The time before it was rounded up.
    func milliseconds(listed text: [UInt8]) -> Int64 {
        let digits = Self.fraction(of: text)
        return (digits + [0, 0, 0]).prefix(3).reduce(seconds - (digits.contains { $0 != 0 } ? 1 : 0)) { $0 * 10 + $1 }
    }

    private static func fraction(of text: [UInt8]) -> [Int64] {
        text.drop { $0 != UInt8(ascii: ".") }.dropFirst().prefix { $0 &- 48 < 10 }.map { Int64($0 - 48) }
    }

    package var description: String { CivilDate(epochSeconds: seconds).text + "Z" }

    package static func < (left: ObjectTime, right: ObjectTime) -> Bool { left.seconds < right.seconds }
}
