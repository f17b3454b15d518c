import Encoding
import Glibc
import Testing

@Suite struct CivilDateTests {
    @Test func agreesWithTheCLibraryFromYear0To9999() throws {
        for var seconds in stride(from: -62_167_219_200, through: 253_402_300_799, by: 29_999_999) {
            var time = tm()
            gmtime_r(&seconds, &time)
            let fields: [Int32] = [
                time.tm_year + 1900, time.tm_mon + 1, time.tm_mday, time.tm_hour, time.tm_min, time.tm_sec,
            ]
            let date = CivilDate(epochSeconds: Int64(seconds))
            let found = [date.year, date.month, date.day, date.hour, date.minute, date.second].map { Int32($0) }
            try #require(found == fields)
            try #require(date.epochSeconds == Int64(seconds))
        }
    }
}
