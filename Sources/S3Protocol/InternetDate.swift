internal import Access

/// Dates as headers spell them: the three forms of RFC 9110 5.6.7, and those of RFC 5322 3.3 and 4.3 with their zones.
///
///     Sun, 06 Nov 1994 08:49:37 GMT       Sunday, 06-Nov-94 08:49:37 GMT      Sun Nov  6 08:49:37 1994
///     Sun, 6 Nov 1994 09:49:37 +0100      06 Nov 94 03:49 EST                 Sun Nov  6 08:49:37 UTC 1994
package enum InternetDate {
    /// In bytes.
    private static let maximumLength = 96

    private static let months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
    private static let weekdays = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]
    /// Hours ahead of UTC. Other abbreviations are ambiguous.
    private static let zones: [String: Int64] = [
        "gmt": 0, "utc": 0, "ut": 0, "z": 0, "edt": -4, "est": -5, "cdt": -5, "cst": -6, "mdt": -6, "mst": -7,
        "pdt": -7, "pst": -8,
    ]

    /// Seconds since 1970; `nil` for anything that is not such a date.
    package static func seconds(_ text: some Collection<UInt8>) -> Int64? {
        guard text.count <= maximumLength else { return nil }
        var date = text.lowercased[...]
        // A comment may follow the zone: `+0100 (CET)`.
        if date.last == UInt8(ascii: ")") { date = date.prefix { $0 != UInt8(ascii: "(") } }
        var words = date.split { $0 == 32 || $0 == 9 || $0 == UInt8(ascii: ",") }
        if let first = words.first, isWeekday(first) { words.removeFirst() }
        if words.count == 3 { words.replaceSubrange(0..<1, with: words[0].parts(separatedBy: UInt8(ascii: "-"))) }
        guard words.count == 4 || words.count == 5 else { return nil }
        if month(words[0]) != nil {
            // As asctime writes it, or date(1), which puts the zone before the year.
            guard let offset = words.count == 4 ? 0 : zone(words[3]) else { return nil }
            return seconds(words[1], words[0], words[words.count - 1], time: words[2]).map { $0 - offset }
        }
        guard words.count == 5, let offset = zone(words[4]) else { return nil }
        return seconds(words[0], words[1], words[2], time: words[3]).map { $0 - offset }
    }

    /// Seconds ahead of UTC of `+0100`, `+01:00` or `+01`.
    static func offset(_ text: ArraySlice<UInt8>) -> Int64? {
        guard let sign = text.first, sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-") else { return nil }
        var digits = Array(text.dropFirst())
        if digits.count == 5, digits[2] == UInt8(ascii: ":") { digits.remove(at: 2) }
        guard let hours = number(digits.prefix(2), digits: 2...2), hours < 24,
            let minutes = digits.count == 2 ? 0 : number(digits.dropFirst(2), digits: 2...2), minutes < 60
        else { return nil }
        return Int64(hours * 3600 + minutes * 60) * (sign == UInt8(ascii: "-") ? -1 : 1)
    }

    /// The value of decimal digits, if there are as many as `digits` allows.
    static func number(_ text: ArraySlice<UInt8>, digits: ClosedRange<Int>) -> Int? {
        guard digits.contains(text.count), text.allSatisfy({ $0 &- 48 < 10 }) else { return nil }
        return text.reduce(0) { $0 * 10 + Int($1 &- 48) }
    }

    private static func seconds(
        _ dayDigits: ArraySlice<UInt8>, _ monthName: ArraySlice<UInt8>, _ yearDigits: ArraySlice<UInt8>,
        time: ArraySlice<UInt8>
    ) -> Int64? {
        let fields = time.parts(separatedBy: UInt8(ascii: ":"))
        let clock = fields.compactMap { number($0, digits: 1...2) }
        guard clock.count == fields.count, clock.count == 2 || clock.count == 3, yearDigits.count != 3,
            let day = number(dayDigits, digits: 1...2), let month = month(monthName),
            var year = number(yearDigits, digits: 2...4)
        else { return nil }
        // As in POSIX: the two-digit years 69 to 99 belong to the last century.
        if yearDigits.count == 2 { year += year < 69 ? 2000 : 1900 }
        let second = clock.count == 3 ? clock[2] : 0
        return CivilDate(year: year, month: month, day: day, hour: clock[0], minute: clock[1], second: second)?
            .epochSeconds
    }

    private static func zone(_ word: ArraySlice<UInt8>) -> Int64? {
        if let hours = zones[String(decoding: word, as: UTF8.self)] { return hours * 3600 }
        // Java writes `GMT+01:00`.
        return offset(word.starts(with: "gmt") || word.starts(with: "utc") ? word.dropFirst(3) : word)
    }

    private static func month(_ word: ArraySlice<UInt8>) -> Int? {
        months.firstIndex { word.elementsEqual($0.utf8) }.map { $0 + 1 }
    }

    private static func isWeekday(_ word: ArraySlice<UInt8>) -> Bool {
        word.count >= 3 && weekdays.contains { $0.utf8.starts(with: word) }
    }
}
