import Encoding

extension Moment {
    /// Parses an ISO 8601 calendar date with an optional time and zone; `nil` for anything else.
    ///
    /// Accepts the extended and the basic format (`2026-12-24T10:00:00+02:00`, `20261224T1000+0200`), a space or `t`
    /// for `T`, and fractions of any length. Omitted time fields are zero, and a time without a zone is in UTC.
    ///
    /// - Returns: seconds since 1970, and the fraction truncated to microseconds.
    package static func parse(_ text: String) -> (seconds: Int64, microseconds: Int)? {
        guard text.utf8.count <= maxLength else { return nil }
        var scanner = DateScanner(rest: Array(text.uppercased().utf8)[...])
        guard let year = scanner.number(digits: 4...4), let day = scanner.fields(separator: "-", limit: 2),
            day.count == 2
        else { return nil }
        var time = [0, 0, 0]
        var microseconds = 0
        if scanner.skip("T") || scanner.skip(" ") {
            guard let hour = scanner.number(digits: 1...2), let others = scanner.fields(separator: ":", limit: 2)
            else { return nil }
            time.replaceSubrange(0...others.count, with: [hour] + others)
            if others.count == 2, scanner.skip(".") || scanner.skip(",") {
                guard let fraction = scanner.microseconds() else { return nil }
                microseconds = fraction
            }
        }
        guard let offset = scanner.zoneOffset(), scanner.rest.isEmpty,
            let date = CivilDate(
                year: year, month: day[0], day: day[1], hour: time[0], minute: time[1], second: time[2])
        else { return nil }
        let seconds = date.epochSeconds - Int64(offset)
        // The zone must not move it to a year that cannot be written with four digits.
        return (1...9999).contains(CivilDate(epochSeconds: seconds).year) ? (seconds, microseconds) : nil
    }

    /// Formats a UTC time without a zone, as Keystone does for expiry times: `2026-12-24T10:00:00.000000`.
    package static func textWithoutZone(_ seconds: Int64, microseconds: Int) -> String {
        "\(text(seconds).dropLast()).\(String(1_000_000 + microseconds).dropFirst())"
    }

    private static let maxLength = 64
}

/// Consumes the parts of an upper-case date from left to right.
private struct DateScanner {
    var rest: ArraySlice<UInt8>

    private var leadingDigits: ArraySlice<UInt8> { rest.prefix { (48...57).contains($0) } }

    mutating func skip(_ text: String) -> Bool {
        guard rest.starts(with: text.utf8) else { return false }
        rest = rest.dropFirst(text.utf8.count)
        return true
    }

    mutating func number(digits count: ClosedRange<Int>) -> Int? {
        let digits = leadingDigits.prefix(count.upperBound)
        guard count.contains(digits.count) else { return nil }
        rest = rest.dropFirst(digits.count)
        return digits.reduce(0) { $0 * 10 + Int($1 - 48) }
    }

    /// Up to `limit` numbers: either each after the separator, or two digits each without any.
    mutating func fields(separator: String, limit: Int) -> [Int]? {
        let isExtended = rest.starts(with: separator.utf8)
        var fields: [Int] = []
        while fields.count < limit {
            guard isExtended ? skip(separator) : !leadingDigits.isEmpty else { break }
            guard let field = number(digits: isExtended ? 1...2 : 2...2) else { return nil }
            fields.append(field)
        }
        return fields
    }

    mutating func microseconds() -> Int? {
        let digits = leadingDigits
        guard !digits.isEmpty else { return nil }
        rest = rest.dropFirst(digits.count)
        return (Array(digits) + [UInt8](repeating: 48, count: 6)).prefix(6).reduce(0) { $0 * 10 + Int($1 - 48) }
    }

    /// Seconds east of UTC; 0 if the text has ended.
    mutating func zoneOffset() -> Int? {
        if rest.isEmpty { return 0 }
        _ = skip(" ")
        if skip("Z") || skip("UTC") || skip("GMT") { return 0 }
        let isWest = skip("-")
        guard isWest || skip("+"), let hours = number(digits: 1...2), hours < 24,
            let fields = fields(separator: ":", limit: 1), (fields.first ?? 0) < 60
        else { return nil }
        return (hours * 3600 + (fields.first ?? 0) * 60) * (isWest ? -1 : 1)
    }
}
