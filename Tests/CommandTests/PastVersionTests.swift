import Testing

@testable import ObjectClient

@Suite("The version of a key at an earlier time")
struct PastVersionTests {
    private func entry(_ id: String, listed seconds: Int64, kind: ObjectEntry.Kind = .object) -> ObjectEntry {
        var entry = ObjectEntry(location: S3Location(bucket: "b", key: ObjectKey("k")))
        (entry.versionID, entry.kind, entry.isLatest) = (id, kind, false)
        (entry.modified, entry.milliseconds) = (ObjectTime(seconds: seconds), seconds * 1000)
        return entry
    }

    private func ids(_ entries: ObjectEntry..., at times: [Int64]) -> [String?] {
        times.map { ObjectHistory(entries: entries).version(at: ObjectTime(seconds: $0))?.versionID }
    }

    @Test func aChangeJustAfterTheTimeIsLeftOut() {
        let (marker, old) = (entry("1000.10000", listed: 1000, kind: .deleteMarker), entry("900.00000", listed: 900))
        #expect(ids(marker, old, at: [899, 900, 1000, 1001]) == [nil, "900.00000", "900.00000", nil])
    }

    @Test func aTimeThatIsAlreadyRoundedUpStays() {
        #expect(ids(entry("1000.10000", listed: 1001), at: [1000, 1001]) == [nil, "1000.10000"])
    }

    @Test func aNullVersionKeepsItsPlaceWithinASecond() {
        #expect(ids(entry("null", listed: 1000), entry("1000.10000", listed: 1000), at: [1001]) == ["null"])
    }
}
