import Encoding

/// Dates of HTTP headers (RFC 9110 5.6.7).
package enum HTTPDate {
    private static var form: StaticString { "Thu, 01 Jan 1970 00:00:00 GMT" }
    private static var weekdays: StaticString { "ThuFriSatSunMonTueWed" }
    private static var months: StaticString { "JanFebMarAprMayJunJulAugSepOctNovDec" }

    /// Such as `Sun, 06 Nov 1994 08:49:37 GMT`, which is always 29 bytes. Times outside the years 0 to 9999 are moved to the nearest end.
    package static func text(_ secondsSince1970: Int) -> [UInt8] {
        let seconds = min(max(secondsSince1970, -62_167_219_200), 253_402_300_799)
        let days = seconds >= 0 ? seconds / 86_400 : (seconds - 86_399) / 86_400
        let date = CivilDate(epochSeconds: Int64(seconds))
        let length = form.utf8CodeUnitCount
        return [UInt8](unsafeUninitializedCapacity: length) { text, count in
            count = length
            let start = text.baseAddress!
            start.initialize(from: form.utf8Start, count: length)
            start.update(from: weekdays.utf8Start + ((days % 7) + 7) % 7 * 3, count: 3)
            (start + 8).update(from: months.utf8Start + (date.month - 1) * 3, count: 3)
            putTwoDigits(date.day, start + 5)
            putTwoDigits(date.year / 100, start + 12)
            putTwoDigits(date.year % 100, start + 14)
            putTwoDigits(date.hour, start + 17)
            putTwoDigits(date.minute, start + 20)
            putTwoDigits(date.second, start + 23)
        }
    }

    private static func putTwoDigits(_ value: Int, _ place: UnsafeMutablePointer<UInt8>) {
        place[0] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: value / 10)
        place[1] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: value % 10)
    }
}
