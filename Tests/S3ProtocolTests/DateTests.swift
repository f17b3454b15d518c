import Testing

@testable import S3Protocol

@Suite struct DateTests {
    /// 1994-11-06T08:49:00Z.
    private static let minute: Int64 = 784_111_740

    @Test(arguments: [
        "Sun, 06 Nov 1994 09:49:00 +0100", "Sat, 5 Nov 1994 23:19:00 -0930", "06 Nov 94 03:49 EST",
        "Sun,06 Nov 1994 08:49:00 UT", "Sun, 06 Nov 1994 09:49:00 +0100 (CET)", "Sun, 06 Nov 1994 09:49:00 GMT+01:00",
        "Sunday, 06-Nov-94 08:49:00 GMT", "Sun Nov  6 08:49:00 1994", "Sun Nov  6 00:49:00 PST 1994",
    ])
    func headerDates(text: String) {
        #expect(InternetDate.seconds(text.utf8) == Self.minute)
        #expect(SigningTime(Array(text.utf8)[...])?.text == Array("19941106T084900Z".utf8))
    }

    @Test(arguments: [
        "", ")", "Sun", "Sun, 06 Nov 1994 08:49:00 +2400", "Sun, 06 Nov 1994 08:49:00 +0160",
        "Sun, 06 Nov 1994 08:49:00 IST", "Sun, 06 Nov 1994 08:49:00 +1", "Sun, 06 Nov 994 08:49:00 GMT",
        "Foo, 06 Nov 1994 08:49:00 GMT", "Sun, 06 Nov 1994 08::00 GMT",
    ])
    func refusedHeaderDates(text: String) { #expect(InternetDate.seconds(text.utf8) == nil) }

    @Test(arguments: [
        "1994-11-06T08:49:00Z", "1994-11-06t08:49:00.999999z", "1994-11-06T08:49Z", "1994-11-06T09:49:00+01:00",
        "1994-11-05T23:19:00,5-0930", "1994-11-06T10:49:00+02", "1994-11-06T08:49:00-00:00",
    ])
    func documentDates(text: String) { #expect(S3Date.seconds(Array(text.utf8)) == Self.minute) }

    @Test(arguments: [
        "", "1994-11-06T08:49:00", "1994-11-06T08:49", "1994-11-06T08:49:0Z", "1994-11-06T08:49:00.Z",
        "1994-11-06T08:49:00+01:", "1994-11-06T08:49:00Zx", "1994-11-31", "1994-11-06T08:49:",
    ])
    func refusedDocumentDates(text: String) { #expect(S3Date.seconds(Array(text.utf8)) == nil) }
}
