import Testing

@testable import PlatformKit

@Suite struct MomentTests {
    @Test func textsAreTimes() {
        // 2026-12-24 10:00:00 UTC
        let seconds: Int64 = 1_798_106_400
        #expect(Moment.seconds("2026-12-24") == seconds - 36_000)
        #expect(Moment.parse("2026-12-24T10:00:00.05Z")?.microseconds == 50_000)
        #expect(Moment.textWithoutZone(seconds, microseconds: 50) == "2026-12-24T10:00:00.000050")
        #expect(Moment.text(seconds) == "2026-12-24T10:00:00Z")
        #expect(Moment.text(seconds, hasFraction: true) == "2026-12-24T10:00:00.000000Z")
        for text in [
            "2026-12-24T10:00:00Z", "2026-12-24T10:00:00.123456", "2026-12-24 10:00:00", "2026-12-24T12:00:00+02:00",
            "2026-12-24T04:30:00.5-05:30", "2026-12-24T10:00:00+00:00",
            "20261224T100000Z", "2026-12-24t10:00z", "2026-12-24T10", "2026-12-24T10:30:00+0030", "2026-12-24T12+02",
            "2026-12-24T10:00:00,123456789+00:00", "2026-12-24 10:00:00 UTC", "2026-12-23 23:00:00 -1100",
        ] {
            #expect(Moment.seconds(text) == seconds, "\(text)")
        }
        for text in [
            "", "T", "bad.123Z", "2026-12", "2026-13-24T10:00:00Z", "2026-12-24T10:00:00+", "10:00:00T2026-12-24T1",
            "2026-12-24T10:00:00 EST", "2026-12-24T10:00:00 02", "2026-12-24T10:00:00+24:00", "2026-02-30",
            "9999-12-31T23:00:00-02:00", "2026-12-24T10:00:00.", "2026-12-24T10:00:00Zx",
        ] {
            #expect(Moment.seconds(text) == nil, "\(text)")
        }
    }
}
