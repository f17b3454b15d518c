internal import Access

/// The dates in documents of the S3 API, which accepts fewer forms of ISO 8601 than OpenStack's services do.
package enum S3Date {
    /// `2015-12-30T12:00:00.000Z`, `2015-12-30T13:00+01:00`, or the day alone; seconds since 1970.
    ///
    /// A time without a zone is refused: it could mean any moment of a day.
    package static func seconds(_ text: [UInt8]) -> Int64? {
        let full = text.count == 10 ? text + Array("T00:00Z".utf8) : text
        let form = Array("0000-00-00t00:00".utf8)
        let lower = full.lowercased
        guard lower.count > form.count,
            zip(lower, form).allSatisfy({ $1 == UInt8(ascii: "0") ? $0 &- 48 < 10 : $0 == $1 }),
            let (second, zone) = split(lower[form.count...]),
            let offset = zone.elementsEqual("z") ? 0 : InternetDate.offset(zone)
        else { return nil }
        func number(_ range: Range<Int>) -> Int { lower[range].reduce(0) { $0 * 10 + Int($1 &- 48) } }
        let date = CivilDate(
            year: number(0..<4), month: number(5..<7), day: number(8..<10), hour: number(11..<13),
            minute: number(14..<16), second: second)
        return date.map { $0.epochSeconds - offset }
    }

    /// Returns the one form in which documents are written: `2015-12-30T12:00:00.000Z`.
    static func text(_ seconds: Int64) -> [UInt8] { Array("\(CivilDate(epochSeconds: seconds).text).000Z".utf8) }

    /// What follows the minute: optional seconds, whose fraction is dropped, and the zone.
    private static func split(_ text: ArraySlice<UInt8>) -> (second: Int, zone: ArraySlice<UInt8>)? {
        guard text.first == UInt8(ascii: ":") else { return (0, text) }
        guard let second = InternetDate.number(text.dropFirst().prefix(2), digits: 2...2) else { return nil }
        let rest = text.dropFirst(3)
        guard rest.first == UInt8(ascii: ".") || rest.first == UInt8(ascii: ",") else { return (second, rest) }
        let fraction = rest.dropFirst().prefix { $0 &- 48 < 10 }
        return fraction.isEmpty ? nil : (second, rest.dropFirst(fraction.count + 1))
    }
}
