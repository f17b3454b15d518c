internal import Access

/// The moment at which somebody signed, in the forms that the S3 API has.
struct SigningTime: Equatable, Sendable {
    /// Clocks may differ by this many seconds.
    static let allowedSkew: Int64 = 900

    /// Since 1970-01-01T00:00:00Z.
    let seconds: Int64
    /// `20130524T000000Z`
    let text: [UInt8]

    /// The day of `text`.
    var day: ArraySlice<UInt8> { text.prefix(8) }

    init(seconds: Int64, text: [UInt8]) { (self.seconds, self.text) = (seconds, text) }

    /// `20130524T000000Z`, or an `InternetDate` such as `Fri, 24 May 2013 02:00:00 +0200`. Nil for anything else.
    init?(_ text: ArraySlice<UInt8>) {
        if let date = Self.basic(text) {
            (seconds, self.text) = (date.epochSeconds, Array(text))
        } else if let moment = InternetDate.seconds(text) {
            (seconds, self.text) = (moment, Self.basicText(CivilDate(epochSeconds: moment)))
        } else {
            return nil
        }
    }

    init(seconds: Int64) { self.init(seconds: seconds, text: Self.basicText(CivilDate(epochSeconds: seconds))) }

    /// - Throws: `RequestTimeTooSkewed`, or `AccessDenied` for a time before 1970.
    func check(now: UInt64) throws(S3Error) {
        guard seconds >= 0 else { throw Self.invalid }
        let now = Int64(clamping: now)
        guard (seconds - now).magnitude <= Self.allowedSkew else {
            throw S3Error(
                .requestTimeTooSkewed,
                details: [
                    .init("RequestTime", text), .init("ServerTime", Self.basicText(CivilDate(epochSeconds: now))),
                    .init("MaxAllowedSkewMilliseconds", "\(Self.allowedSkew * 1000)".utf8),
                ])
        }
    }

    static let invalid = S3Error(
        .accessDenied, "AWS authentication requires a valid Date or x-amz-date header")

    /// ISO 8601 in its basic format.
    private static func basic(_ text: ArraySlice<UInt8>) -> CivilDate? {
        let start = text.startIndex
        guard text.count == 16, text[start + 8] == UInt8(ascii: "T"), text[start + 15] == UInt8(ascii: "Z"),
            let date = number(text[start..<start + 8]), let time = number(text[start + 9..<start + 15])
        else { return nil }
        return CivilDate(
            year: date / 10_000, month: date / 100 % 100, day: date % 100, hour: time / 10_000,
            minute: time / 100 % 100, second: time % 100)
    }

    /// Up to eight decimal digits.
    private static func number(_ text: ArraySlice<UInt8>) -> Int? {
        guard (1...8).contains(text.count) else { return nil }
        var value = 0
        for byte in text {
            guard byte &- 48 < 10 else { return nil }
            value = value * 10 + Int(byte &- 48)
        }
        return value
    }

    private static func basicText(_ date: CivilDate) -> [UInt8] {
        func digits(_ value: Int, _ count: Int) -> String {
            let text = String(value)
            return String(repeating: "0", count: max(0, count - text.count)) + text
        }
        let day = digits(date.year, 4) + digits(date.month, 2) + digits(date.day, 2)
        return Array("\(day)T\(digits(date.hour, 2))\(digits(date.minute, 2))\(digits(date.second, 2))Z".utf8)
    }
}
