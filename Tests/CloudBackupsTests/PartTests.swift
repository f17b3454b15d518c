import JSON
import Testing
import VolumeBackups

@testable import CloudBackups
@testable import SiteRecovery

struct PartTests {
    @Test func recordsSpanChunksAndDamageIsNoticed() throws {
        let records: [JSONValue] = [.string("a\nb"), .string(String(repeating: "x", count: Chunk.size)), .integer(7)]
        var chunks: [String: [UInt8]] = [:]
        let file = try PartFile.write("part", export: { try records.forEach($0) }, put: { chunks[$0] = $1 })
        #expect(file.chunks.count == 2)
        var read: [JSONValue] = []
        try file.read(get: { chunks[$0] }, { read.append($0) })
        #expect(read == records)

        chunks[file.chunkNames[1]] = chunks[file.chunkNames[0]]
        func readAll() throws { try file.read(get: { name in chunks[name] }, { _ in }) }
        #expect(throws: BackupError.self) { try readAll() }
    }

    @Test func aCopyIsDueOnlyForChangesThatItLacks() {
        var newest = OffsiteCopies.Newest(time: 100, partsMark: "old")
        #expect(!newest.lacksParts("old", since: 150, now: 200))
        #expect(newest.lacksParts("new", since: 150, now: 200))
        // Another node, whose mark differs, has made it since.
        #expect(!newest.lacksParts("new", since: 50, now: 200))
        newest.failures = ["a part has failed"]
        #expect(!newest.lacksParts("old", since: 50, now: 399))
        #expect(newest.lacksParts("old", since: 50, now: 400))
    }
}
