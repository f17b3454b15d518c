import HTTPClient
import Testing

@testable import ObjectClient

@Suite("What an import copies and deletes")
struct ImportMatchTests {
    /// Without an ETag it is a delete marker.
    private func entry(_ id: String?, _ etag: String?, at seconds: Int64, key: String = "k") -> ObjectEntry {
        var entry = ObjectEntry(location: S3Location(bucket: "b", key: ObjectKey(key)))
        entry.kind = etag == nil ? .deleteMarker : .object
        entry.etag = etag
        entry.versionID = id
        entry.modified = ObjectTime(seconds: seconds)
        entry.milliseconds = seconds * 1000
        entry.isLatest = false
        return entry
    }

    /// - Parameter there: newest first.
    private func match(_ there: [ObjectEntry], _ here: [ObjectEntry], marks: [ImportMark] = []) throws -> KeyMatch {
        try KeyMatch(ObjectHistory(entries: there), here: here) { copy in marks.first { $0.isOf(copy, from: "o") } }
    }

    private func copies(of there: [ObjectEntry]) throws -> [ObjectEntry] {
        try match(there, []).versions.reversed().map { entry($0.id.text, $0.original.etag, at: $0.id.seconds) }
    }

    private func mark(_ original: ObjectEntry, id: String) -> ImportMark {
        ImportMark(origin: "o", id: id, of: original, tags: "")
    }

    @Test func copiesOfEarlierReleasesKeepTheirIDs() throws {
        let there = [entry("c", nil, at: 1002), entry("b", "2", at: 1001), entry("a", "1", at: 1001)]
        let here = try copies(of: there)
        #expect(here.reversed().map(\.versionID) == ObjectHistory(entries: there).importIDs.map { Optional($0.id) })
        let again = try match(there, here)
        #expect(again.versions.allSatisfy { $0.copy != nil } && again.extra.isEmpty)
    }

    @Test(arguments: [1_000_000, 1_000_400])
    func copiesThatWereDatedByTheNextSecondStillMatch(milliseconds: Int64) throws {
        for id in ["a", nil] {
            var original = entry(id, "1", at: 1000)
            original.milliseconds = milliseconds
            let versions = try copies(of: [entry(id, "1", at: 1001)])
            #expect(try match([original], versions).versions[0].id.text == versions[0].versionID)
            #expect(try match([original], versions).extra.isEmpty)
        }
        #expect(try match([entry(nil, "1", at: 1000)], [entry("null", "1", at: 1001)]).extra.isEmpty)
        #expect(try match([entry(nil, "1", at: 1000)], [entry("null", "1", at: 1002)]).extra.count == 1)
    }

    @Test func aCopyFromAClockThatIsAheadIsKnownByItsMark() throws {
        let (original, copy) = (entry(nil, "1", at: 1060), entry("null", "1", at: 1000))
        let id = try #require(try match([original], []).versions.first?.id)
        #expect(try match([original], [copy], marks: [mark(original, id: id.text)]).extra.isEmpty)
        #expect(try match([original], [copy], marks: [mark(original, id: "1000.00000_1")]).extra.count == 1)
    }

    @Test func onlyAnIDShowsTheFractionOfAListedSecond() {
        let ids = ["1000.40000_1", "1000.00000_1", "990.40000_1", "null"]
        #expect(ids.map { entry($0, "1", at: 1000).followsListedSecond } == [true, false, false, false])
    }

    @Test func deletingAVersionDoesNotShiftThoseOfTheSameSecond() throws {
        let there = [entry("b", "2", at: 1000), entry("a", "1", at: 1000)]
        let here = try copies(of: there)
        let later = try match([entry("c", "3", at: 1000), there[0]], here)
        #expect(later.versions.map { $0.copy?.etag } == ["2", nil])
        #expect(later.versions[1].id > later.versions[0].id)
        #expect(later.extra.map(\.etag) == ["1"])
    }

    @Test func anOverwriteWithinOneSecondGetsAHigherID() throws {
        let (old, new) = (entry("null", "1", at: 1000), entry("null", "2", at: 1000))
        let first = try #require(try match([old], []).versions.first?.id)
        let later = try match([new], copies(of: [old]), marks: [mark(old, id: first.text)])
        #expect(later.versions[0].copy == nil && later.versions[0].id > first)
        #expect(later.extra.count == 1)
    }

    @Test func theMarkIdentifiesACopyWithAnotherETag() throws {
        let (original, copy) = (entry(nil, "encrypted", at: 1000), entry("null", "md5", at: 1000))
        let marks = [mark(original, id: "1000.00000_1")]
        #expect(try match([original], [copy], marks: marks).extra.isEmpty)
        #expect(try match([original], [copy]).extra.count == 1)
        #expect(try match([entry(nil, "other", at: 1000)], [copy], marks: marks).extra.count == 1)
    }

    @Test func aMarkHoldsOnlyForItsOwnCopy() {
        let own = mark(entry("a", "1", at: 1000), id: "1000.00100_1f")
        #expect(own.isOf(entry("1000.00100_1f", "1", at: 1001), from: "o"))
        #expect(own.isOf(entry("null", "1", at: 1001), from: "o"))
        #expect(!own.isOf(entry("1000.00100_1f", "1", at: 1001), from: "another source"))
        #expect(!own.isOf(entry("2000.00000", "1", at: 2000), from: "o"))
        #expect(!own.isOf(entry("null", "1", at: 2000), from: "o"))
    }

    @Test(arguments: ["abc", "abd"]) func partsAreCheckedOnceDespiteRetries(_ text: String) throws {
        // The MD5 of the MD5s of `ab` and `c`.
        let headers = [HTTPField("ETag", "d833159094d1d7ad96ffcc78414e3682-2"), HTTPField("Content-Length", "3")]
        let head = try ObjectHead(HTTPClientResponse(status: 200, headers: headers), of: entry(nil, "e", at: 1))
        #expect(PartsCheck(head, sizes: nil) == nil)
        let (check, bytes) = (try #require(PartsCheck(head, sizes: [2, 1])), Array(text.utf8))
        for offset in [0, 0, 1, 0, 1, 2] { check.update([bytes[offset]], at: Int64(offset)) }
        #expect(check.matches() == (text == "abc"))
    }

    @Test func aSourceThatLooksWrongDeletesNothing() throws {
        var leftovers = Leftovers()
        #expect(leftovers.objection(maximum: nil, created: nil) == nil)
        for index in 0..<101 { try leftovers.add([entry("null", "1", at: 1000, key: "k\(index)")], isGone: true) }
        leftovers.keysHere = 202
        #expect(leftovers.objection(maximum: nil, created: nil) == "the source has no objects")
        #expect(leftovers.objection(maximum: 101, created: nil) == nil)
        leftovers.isSourceEmpty = false
        #expect(leftovers.objection(maximum: nil, created: ObjectTime(seconds: 1000)) == nil)
        #expect(leftovers.objection(maximum: nil, created: ObjectTime(seconds: 1001)) != nil)
        #expect(leftovers.objection(maximum: 100, created: nil) != nil)
        leftovers.keysHere = 201
        #expect(leftovers.objection(maximum: nil, created: nil) != nil)
        leftovers.spare([ObjectKey("k7")])
        #expect(leftovers.count == 100 && leftovers.objection(maximum: nil, created: nil) == nil)
    }
}
