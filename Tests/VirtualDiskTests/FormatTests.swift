import NIOCore
import Testing

@testable import VirtualDisk

/// Pins version 1 of the formats in `Documentation/formats/virtual-disk.md`.
@Suite struct FormatTests {
    /// A disk `d` with one batch, its snapshot `s`, and the snapshot's clone `c`.
    private static let golden: [String: [String]] = [
        "data/00000000000000010000000000000002/0000000000000000-0000000000000000.batch": [],
        "data/00000000000000010000000000000002/0000000000000001-0000000000000000.batch": [
            "68656c6c6f524644420000000100000000000ffffe000000000000000500000000000010000100000000000000010100",
            "000002",
        ],
        "data/00000000000000010000000000000002/0000000000000001-0000000000000001.map": [
            "5246444d0000000100000001000000000000000100000000000000020000000000000001000000000000000000000005",
            "0000000200000000000000000000000100000000ffffe000010000000000000000000001000000020000000000000000",
            "00000002000000000000200000000004",
        ],
        "disks/c": [
            "52464450000000010000000000000005000000000000000600000000000000050000000000000006"
        ],
        "disks/d": [
            "52464450000000010000000000000001000000000000000200000000000000010000000000000002"
        ],
        "records/00000000000000010000000000000002": [
            "524644520000000101640000000000200000000000000000000600000000000000010000000000000001000000000000",
            "000101000000000000000100000000000000020000000000000001000000000000000100000000000100000000000000",
            "030000000000000004017300000000002000000000000000000001000000000000000101000000000000000100000000",
            "0000000200000000000000010000000000000001000000000001000000000000000500000000000000060163",
        ],
        "records/00000000000000050000000000000006": [
            "524644520000000101630000000000300000000000000000000000000000000000000000000000000000000000000000",
            "000001000000000000000100000000000000020000000000000001000000000000000100010000000000000001000000",
            "00000000020000000000000003000000000000000400000000",
        ],
        "snapshots/s": [
            "52464450000000010000000000000001000000000000000200000000000000030000000000000004"
        ],
    ]

    private static func goldenObjects() throws -> [String: ByteBuffer] {
        try golden.mapValues { try ByteBuffer(plainHexEncodedBytes: $0.joined()) }
    }

    private static func library(_ objects: [String: ByteBuffer]) throws -> DiskLibrary {
        let store = MemoryDiskStore()
        for (name, bytes) in objects { _ = try store.put(name, bytes, if: .absent) }
        return DiskLibrary(store: store)
    }

    @Test func writesTheGoldenObjects() throws {
        let (store, keys) = (MemoryDiskStore(), KeyCounter())
        let library = DiskLibrary(store: store) { keys.next() }
        try library.create("d", size: 2 << 20)
        let writer = try library.openWriter("d")
        try Array("hello".utf8).withUnsafeBytes { try writer.write($0, at: 1_048_574) }
        try writer.zero(1_048_577..<1_048_578)
        try writer.close()
        try library.snapshot("d", as: "s")
        try library.clone("s", as: "c", size: 3 << 20)
        #expect(store.names == Self.golden.keys.sorted())
        for (name, lines) in Self.golden {
            let written = try store.get(name)?.hexDump(format: .compact)
            #expect(written == lines.joined(), "\(name)")
        }
    }

    @Test func readsTheGoldenObjects() throws {
        let library = try Self.library(try Self.goldenObjects())
        for disk in ["d", "c"] {
            let found = try library.attach(disk).read(1_048_573..<1_048_580)
            #expect(found == ByteBuffer(string: "\0hel\0o\0"))
        }
    }

    @Test func damagedObjectsAreErrorsAndNeverTraps() throws {
        let objects = try Self.goldenObjects()
        for (name, bytes) in objects where !name.hasSuffix(".batch") {
            for place in 0..<bytes.readableBytes {
                var flipped = bytes
                flipped.setInteger(UInt8(0xFF), at: place)
                let truncated = try #require(bytes.getSlice(at: 0, length: place))
                for damaged in [flipped, truncated] {
                    let library = try Self.library(objects.merging([name: damaged]) { $1 })
                    do {
                        _ = try library.attachReadOnly("c").read(1_048_573..<1_048_580)
                        _ = try library.attachReadOnly("d")
                        _ = try library.openSnapshot("s").allocatedRanges
                        #expect(damaged == flipped, "\(name) cut at \(place) was accepted")
                    } catch is DiskError {}
                }
            }
        }
    }

    @Test func aBatchIndexIsFoundFromTheEnd() throws {
        var index = BatchIndex()
        for number in 0..<Int64(BatchIndex.maximumEntries) { index.append(number * 2..<number * 2 + 1, isZero: true) }
        #expect(index.encoded().readableBytes == BatchIndex.maximumBytes)
        let tail = ByteBuffer(joining: [ByteBuffer(string: "data"), index.encoded()])
        #expect(try BatchIndex(tail: tail, name: "batch") == index)
        #expect(throws: DiskError.self) { try BatchIndex(tail: ByteBuffer(repeating: 0xFF, count: 99), name: "batch") }
    }
}
