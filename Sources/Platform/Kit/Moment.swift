import Access

/// Times in the documents of services.
package struct Moment: Hashable, Sendable {
    /// Since 1970.
    package let microseconds: Int64

    package init(_ microseconds: Int64) { self.microseconds = microseconds }

    /// - Parameters:
    ///   - seconds: since 1970.
    ///   - hasFraction: `2015-11-06T15:32:17.000000Z` instead of `2015-11-06T15:32:17Z`.
    package static func text(_ seconds: Int64, hasFraction: Bool = false) -> String {
        let date = CivilDate(epochSeconds: seconds)
        func digits(_ value: Int, _ count: Int = 2) -> String {
            let text = String(value)
            return String(repeating: "0", count: max(0, count - text.utf8.count)) + text
        }
        return "\(digits(date.year, 4))-\(digits(date.month))-\(digits(date.day))"
            + "T\(digits(date.hour)):\(digits(date.minute)):\(digits(date.second))\(hasFraction ? ".000000" : "")Z"
    }

    /// Seconds since 1970 of a date that `parse` accepts; `nil` for another text.
    package static func seconds(_ text: String) -> Int64? { parse(text)?.seconds }
}
