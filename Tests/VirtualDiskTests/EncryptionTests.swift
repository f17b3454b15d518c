import NIOCore
import Testing

@testable import VirtualDisk

@Suite struct EncryptionTests {
    /// Wraps by inverting the bits.
    private struct Keys: DiskKeys {
        struct Disabled: Error {}

        var disabled: Set<String> = []

        func wrap(_ dataKey: [UInt8], with keyID: String) -> [UInt8] { Array(keyID.utf8) + dataKey.map { ~$0 } }

        func unwrap(_ wrapped: [UInt8], with keyID: String) throws -> [UInt8] {
            guard !disabled.contains(keyID), wrapped.starts(with: keyID.utf8) else { throw Disabled() }
            return wrapped.suffix(32).map { ~$0 }
        }
    }

    private static let size: Int64 = 2 << 20
    private let store = MemoryDiskStore()

    private func library(disabled: Set<String> = []) -> DiskLibrary {
        var library = DiskLibrary(store: store)
        library.keys = Keys(disabled: disabled)
        return library
    }

    private func write(_ bytes: [UInt8], at offset: Int64 = 0, to disk: String) throws {
        let session = try library().attach(disk)
        try session.write(bytes, at: offset)
        try session.close()
    }

    @Test func gatheredBlocksAreDecrypted() throws {
        let gathering = FaultyStore(store)
        var library = DiskLibrary(store: gathering)
        library.keys = Keys()
        try library.create("disk", size: Self.size, keyID: "key")
        let session = try library.attach("disk")
        var expected = ByteBuffer()
        for block in 0..<8 {
            expected.writeImmutableBuffer(.pattern(block, count: 5000))
            try session.write(.pattern(block, count: 5000), at: block * 5000)
            try session.flush()
        }
        var requests = 0
        gathering.gathers = { _ in true }
        gathering.beforeRequest = { requests += 1 }
        #expect(try session.read(0..<40_000) == expected)
        #expect(requests == 1)
    }

    @Test func unalignedWritesSurviveCrashesAndCompaction() throws {
        var random = SeededGenerator(state: 1)
        var model = [UInt8](repeating: 0, count: Int(Self.size))
        let pattern = ByteBuffer(bytes: (0..<251).map { UInt8($0) })
        var source = ByteBuffer()
        while source.readableBytes < model.count { source.writeImmutableBuffer(pattern) }
        try library().create("d", size: Self.size, keyID: "k")
        try library().keepHistory(of: "d", for: 1 << 40)
        for round in 0..<8 {
            let session = try library().attach("d")
            for limit in [1_200_000, 9000, 1] {
                let bytes = try #require(source.getBytes(at: round, length: .random(in: 1...limit, using: &random)))
                let offset = Int.random(in: 0...model.count - bytes.count, using: &random)
                model.replaceSubrange(offset..<offset + bytes.count, with: bytes)
                try session.write(bytes, at: Int64(offset))
            }
            _ = try session.maintain()
            let contents = try library().attachReadOnly("d").read(model.count, at: 0)
            let isEqual = ByteBuffer(bytes: contents) == ByteBuffer(bytes: model)
            #expect(isEqual)
        }
    }

    @Test func aCloneNeedsOnlyItsOwnKey() throws {
        try library().create("d0", size: Self.size)
        try write([100, 101], to: "d0")
        for number in 1...20 {
            try library().snapshot("d\(number - 1)", as: "s\(number)")
            try library().clone("s\(number)", as: "d\(number)", size: Self.size, keyID: "k\(number)")
            try write([UInt8(number)], at: Int64(min(number, 3)), to: "d\(number)")
        }
        let others = Set((1..<20).map { "k\($0)" })
        #expect(try library(disabled: others).attach("d20").read(5, at: 0) == [100, 1, 2, 20, 0])
        #expect(try Keyring(of: library().catalog.disk("d20"), keys: Keys()).disks.count < 10)
    }

    @Test func withoutTheKeyNothingIsReadOrFenced() throws {
        try library().create("d", size: Self.size, keyID: "k")
        let owner = try library().attach("d")
        try library().snapshot("d", as: "s")
        for stranger in [library(disabled: ["k"]), DiskLibrary(store: store)] {
            #expect(throws: (any Error).self) { _ = try stranger.attach("d") }
            #expect(throws: (any Error).self) { _ = try stranger.openSnapshot("s") }
            #expect(throws: (any Error).self) { try stranger.clone("s", as: "c", size: Self.size, keyID: "new") }
        }
        #expect(throws: DiskError.self) { try library().clone("s", as: "plain", size: Self.size) }
        try owner.write([1], at: 0)
        try owner.close()
    }

    @Test func alteredAndMovedBlocksAreRefused() throws {
        try library().create("d", size: Self.size, keyID: "k")
        for offset: Int64 in [0, 8192] { try write(Array(repeating: 1, count: 8192), at: offset, to: "d") }
        let names = try store.list(prefix: "data/", after: "", limit: 100).filter { $0.size > 8192 }.map(\.name)
        let batches = try names.compactMap { try store.get($0) }.map { Array(buffer: $0) }
        var flipped = batches[0]
        flipped[100] ^= 1
        for forged in [flipped, Array(batches[0][4120...]), batches[1], Array(batches[0][..<4000])] {
            try store.delete([names[0]])
            _ = try store.put(names[0], ByteBuffer(bytes: forged), if: .absent)
            #expect(throws: DiskError.corrupt("\(names[0]) fails authentication")) {
                try library().attachReadOnly("d").read(1, at: 0)
            }
        }
    }

    /// The expected bytes were computed from the format's description with Python's `cryptography`.
    @Test func theFormatIsPinned() throws {
        let disk = Key(high: 1, low: 2)
        let cipher = BatchCipher(
            dataKey: Array(repeating: 7, count: 32),
            batch: ObjectID(disk: disk, position: LogPosition(epoch: 3, sequence: 4)), salt: 0x0505_0505_0505_0505)
        let chunks = try #require(cipher.encrypt(ByteBuffer(repeating: 9, count: 127 * 4096 + 5)))
        #expect(chunks.map(\.readableBytes) == [524_288, 4120])
        let tag = try ByteBuffer(plainHexEncodedBytes: "51fdda041631084740871d9a90c52a5a")
        #expect(chunks[1].getSlice(at: 4104, length: 16) == tag)

        let lines = [
            "5246444500000001016b000000216bf8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f8f800",
            "00004c000000000000000000000000f635f5eaad385ed48934822f822f1f1225cf0bbe43cf2d49a7b5c00a9a1b33fa88",
            "9e2b5b91c6cfcc0d1599f7ef89848ccdf5ab22eba13c60a646a0f1d7d13d840001640000000000001000000000000000",
            "000000000000000000000000000000000000000000000000000000000000000000",
        ]
        let golden = try ByteBuffer(plainHexEncodedBytes: lines.joined())
        let record = try DiskRecord(disk, decoding: golden)
        #expect(record.encoded() == golden)
        #expect(try Keyring(of: record, keys: Keys()).disks == [disk, Key(high: 8, low: 9)])
        // This is how releases without encryption begin to read it.
        #expect(throws: DiskError.self) { _ = try FieldReader(golden, .record, name: "record") }
    }
}
