import StorageWire
import Testing

@testable import Proxy
@testable import SwiftAPI

@Suite struct PreconditionsTests {
    private let etag = Array("abc".utf8)
    /// Shown as Sun, 06 Nov 1994 08:49:37 GMT.
    private let date = ObjectDate(Timestamp(ticks: 78_411_177_750_000), now: Timestamp(ticks: 78_411_180_000_000))

    private static let same = "Sun, 06 Nov 1994 08:49:37 GMT"
    private static let before = "Sun, 06 Nov 1994 08:49:36 GMT"
    private static let after = "Sun, 06 Nov 1994 08:49:38 GMT"

    @Test(
        arguments: [
            ([], .proceed),
            ([("If-None-Match", "abc")], .notModified),
            ([("If-None-Match", "\"abc\"")], .notModified),
            ([("If-None-Match", "x, \"abc\"")], .notModified),
            ([("If-None-Match", "*")], .notModified),
            ([("If-None-Match", "x")], .proceed),
            ([("If-Match", "abc")], .proceed),
            ([("If-Match", "*")], .proceed),
            ([("If-Match", "x,y")], .failed),
            ([("If-Match", "")], .proceed),
            ([("If-Modified-Since", same)], .notModified),
            ([("If-Modified-Since", after)], .notModified),
            ([("If-Modified-Since", before)], .proceed),
            ([("If-Modified-Since", "nonsense")], .proceed),
            ([("If-Unmodified-Since", same)], .proceed),
            ([("If-Unmodified-Since", before)], .failed),
            ([("If-Unmodified-Since", "nonsense")], .proceed),
            // In order: If-None-Match, If-Match, If-Modified-Since, If-Unmodified-Since.
            ([("If-Match", "x"), ("If-None-Match", "abc")], .notModified),
            ([("If-Modified-Since", same), ("If-Match", "x")], .failed),
            ([("If-Modified-Since", same), ("If-None-Match", "x")], .notModified),
            ([("If-Unmodified-Since", before), ("If-Modified-Since", same)], .notModified),
        ] as [([(String, String)], Preconditions.Outcome)])
    func outcomes(_ headers: [(String, String)], _ outcome: Preconditions.Outcome) {
        let conditions = Preconditions(headers.map { MetadataItem($0.0, $0.1) })
        #expect(conditions.evaluate(etag: etag, modified: date) == outcome)
        #expect(conditions.evaluate(etag: Array("\"abc\"".utf8), modified: date) == outcome)
    }

    /// Nobody gets the rest of something else than he has the beginning of.
    @Test(arguments: [
        ("abc", true), ("\"abc\"", true), ("\"x\"", false), ("W/\"abc\"", false), (same, true), (before, false),
        (after, false), ("", false),
    ])
    func ranges(_ value: String, _ isAllowed: Bool) {
        let conditions = Preconditions([MetadataItem("If-Range", value)])
        #expect(conditions.isEmpty)
        #expect(conditions.allowsRange(etag: etag, modified: date) == isAllowed)
        #expect(Preconditions([]).allowsRange(etag: etag, modified: date))
    }

    /// Written at 08:49:39 by a clock that is two seconds ahead.
    @Test(arguments: [
        (before, false), (same, true), (after, false), ("Sun, 06 Nov 1994 08:49:39 GMT", true),
    ])
    func aTimeInTheFutureIsShownAsThePresent(_ text: String, _ isUnmodified: Bool) {
        let date = ObjectDate(Timestamp(ticks: 78_411_177_950_000), now: Timestamp(ticks: 78_411_177_750_000))
        #expect(date.header.text == Self.same && date.s3.text == "1994-11-06T08:49:37.000Z")
        func conditions(_ name: String) -> Preconditions { Preconditions([MetadataItem(name, text)]) }
        let cached = conditions("If-Modified-Since").evaluateInOrder(etag: etag, modified: date)
        #expect(cached == (isUnmodified ? .notModified : .proceed))
        let guarded = conditions("If-Unmodified-Since").evaluateInOrder(etag: etag, modified: date)
        #expect(guarded == (isUnmodified ? .proceed : .failed))
        #expect(conditions("If-Range").allowsRange(etag: etag, modified: date) == isUnmodified)
    }

    @Test func missingObjects() {
        #expect(Preconditions([MetadataItem("If-Match", "*")]).missingError.status == 412)
        #expect(Preconditions([MetadataItem("If-Match", "abc")]).missingError.status == 404)
        #expect(Preconditions([MetadataItem("If-None-Match", "*")]).missingError.status == 404)
        #expect(Preconditions([]).missingError.status == 404)
    }

    @Test func puts() throws {
        #expect(try !Preconditions([]).requiresAbsence())
        #expect(try Preconditions([MetadataItem("if-none-match", "*")]).requiresAbsence())
        #expect(throws: SwiftError(400, "If-None-Match only supports *")) {
            try Preconditions([MetadataItem("If-None-Match", "abc")]).requiresAbsence()
        }
    }
}
