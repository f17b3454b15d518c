import NIOCore
import PlatformKit
import SQL
import TestDatabases
import Testing

@testable import Images

final class ImageDataTests {
    private let database = TestDatabase()
    private let stores = MemoryStores()
    private let raw = ImageData.Format(disk: "raw", container: "bare")
    private let data: ImageData

    init() throws {
        let database = try Database(path: database.path, migrations: Schema.migrations)
        var data = ImageData(images: ImageStore(database: database, backends: ImageBackends(stores)) { 0 })
        data.piece = 100
        self.data = data
    }

    private func upload(_ name: String) -> ImageData.Upload { ImageData.Upload(store: 0, name: name) }

    /// Gives bytes in chunks of this length.
    private func source(_ bytes: [UInt8], by length: Int) -> () throws -> ByteBuffer? {
        var rest = bytes[...]
        return {
            guard !rest.isEmpty else { return nil }
            defer { rest = rest.dropFirst(length) }
            return ByteBuffer(bytes: rest.prefix(length))
        }
    }

    @Test(arguments: [0, 1, 99, 100, 101, 200, 250]) func bytesLieInPieces(count: Int) throws {
        let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 7) }
        for chunk in [7, 100, 1000] {
            let found = try data.take(source(bytes, by: chunk), as: upload("u\(chunk)"), raw, expected: "\(count)")
            #expect(found.size == Int64(count))
            for (first, last) in [(0, count), (count / 2, count), (0, count / 3), (count / 3, count / 2)] {
                var back: [UInt8] = []
                try data.give(Int64(first)..<Int64(last), of: upload("u\(chunk)")) { back += $0.readableBytesView }
                #expect(back == Array(bytes[first..<last]))
            }
            try data.images.database.write { try data.abandon(upload("u\(chunk)"), size: found.size, $0) }
            // One that has gone already keeps nothing else.
            try stores.all[0].remove("u\(chunk)/0")
            try data.sweep()
            #expect(stores.all[0].isEmpty)
        }
    }

    @Test func hashesAreThoseOfAllBytes() throws {
        let found = try data.take(source(Array("abc".utf8), by: 1), as: upload("u"), raw, expected: nil)
        // RFC 1321 A.5 and FIPS 180-4
        #expect(found.md5 == "900150983cd24fb0d6963f7d28e17f72")
        #expect(found.sha512?.hasPrefix("ddaf35a193617abacc417349ae204131") == true)
    }

    @Test func whatWasSaidOfTheSizeHolds() {
        #expect(throws: Fault.self) {
            try data.take(source([1, 2, 3], by: 1), as: upload("u"), raw, expected: "4")
        }
    }

    /// The database has written the end of an upload down, and gone away before it could say so.
    @Test func whatEndedWithoutAnAnswerStays() throws {
        let (upload, way) = (upload("u"), ImageData.Way(during: "saving", after: "active", state: .there))
        try data.images.database.write { rows in
            try rows.run(
                """
                INSERT INTO image (id, status, visibility, min_disk, min_ram, protected, os_hidden, created_at, updated_at)
                VALUES ('i', 'saving', 'shared', 0, 0, 0, 0, 0, 0)
                """)
            try data.expect(upload, rows)
        }
        let found = try data.take(source([1, 2, 3], by: 1), as: upload, raw, expected: nil)
        try data.images.database.write { try data.finish("i", upload, way, found, $0) }
        data.discard(upload)
        let image = try #require(try data.images.database.read { try data.images.image("i", $0) })
        #expect(image.status == "active" && image.isIn(0))
        try data.sweep()
        #expect(!stores.all[0].isEmpty)
    }

    @Test func rangesAreThoseOfHTTP() throws {
        // RFC 9110 14.1.2
        let cases: [(String?, Range<Int64>?)] = [
            ("bytes=0-99", 0..<100), ("bytes=900-", 900..<1000), ("bytes=-1", 999..<1000), ("bytes=-5000", 0..<1000),
            ("bytes=990-5000", 990..<1000), ("bytes=0-\(Int64.max)", 0..<1000), (nil, nil), ("lines=1-2", nil),
            ("bytes=5-1", nil), ("bytes=1-2,5-6", nil), ("bytes=x-", nil), ("bytes=-", nil), ("bytes=--5", nil),
        ]
        for (text, range) in cases { #expect(try ImageData.range(text, size: 1000) == range, "\(text ?? "none")") }
        for text in ["bytes=1000-", "bytes=-0"] {
            #expect(throws: Fault.self, "\(text)") { try ImageData.range(text, size: 1000) }
        }
    }
}
