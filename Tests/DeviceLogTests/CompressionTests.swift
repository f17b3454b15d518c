import NIOCore
import Ring
import TestRun
import Testing

@testable import DeviceLog

struct CompressionTests {
    private let files = MemoryFileSystem()

    private func open(compressing spaces: Set<UInt8> = [0]) throws -> DeviceLog {
        var configuration = Configuration.test
        configuration.blobBlock = 32 << 10
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: files, configuration: configuration,
            logger: quietLogger)
        log.compress(spaces: spaces)
        return log
    }

    private static func lines(_ count: Int) -> [UInt8] {
        Array((0...count / 10).lazy.flatMap { "line \($0 % 97) of many\n".utf8 }.prefix(count))
    }

    private static func noise(_ count: Int, seed: UInt64 = 1) -> [UInt8] {
        var random = SeededGenerator(seed: seed)
        return (0..<count).map { _ in UInt8(truncatingIfNeeded: random.next()) }
    }

    /// Confirmed, so that compaction may move it.
    private func store(_ write: Write, in log: DeviceLog) {
        let outcome = log.perform(write)
        #expect(outcome.isStored)
        if case .stored(let position) = outcome { log.confirm(position) }
    }

    private func putInline(_ body: [UInt8], as number: UInt64, in log: DeviceLog, policy: UInt8 = 0) {
        let write = Write.put(
            key(number, policy: policy), timestamp: 1, metadata: bytes("meta"), body: .inline(ByteBuffer(bytes: body)))
        store(write, in: log)
    }

    /// Returns the path of the blob's file.
    @discardableResult
    private func putBlob(_ body: [UInt8], as number: UInt64, in log: DeviceLog, chunk: () -> Int = { .max }) throws
        -> String
    {
        let blob = try log.stageBlob(expectedLength: Int64(body.count), policy: 0)
        var rest = ByteBuffer(bytes: body)
        while rest.readableBytes > 0, let part = rest.readSlice(length: min(chunk(), rest.readableBytes)) {
            try blob.append(part)
        }
        try blob.seal()
        store(.put(key(number), timestamp: 1, metadata: bytes("meta"), body: .blob(blob)), in: log)
        return log.blobs.path(blob.id)
    }

    private func read(_ number: UInt64, _ range: Range<Int>? = nil, in log: DeviceLog) throws -> [UInt8]? {
        guard case .live(let object) = try log.object(key(number), mayBlock: true) else { return nil }
        switch object.body {
        case .inline(let body): return Array(body.readableBytesView)
        case .blob(let reader):
            let range = range ?? 0..<Int(object.bodyLength)
            let body = try reader.read(offset: Int64(range.lowerBound), length: range.count, mayBlock: true)
            return Array(body.readableBytesView)
        }
    }

    private func content(_ path: String) throws -> [UInt8] { try #require(try files.readFile(path, limit: 1 << 22)) }

    @Test(arguments: UInt64(0)..<TestRun.rounds(12))
    func anyMixtureInAnyChunksReadsBackInAnyRanges(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let body = (0..<4).flatMap { part in
            let count = Int.random(in: 1...70_000, using: &random)
            return Bool.random(using: &random) ? Self.lines(count) : Self.noise(count, seed: UInt64(part))
        }
        let log = try open()
        let path = try putBlob(body, as: 1, in: log) {
            [100, 5_000, 20_000, 32 << 10, 64 << 10, 100_000].randomElement(using: &random) ?? 1
        }
        #expect(try read(1, in: log) == body)
        for _ in 0..<20 {
            let start = Int.random(in: body.indices, using: &random)
            let range = start..<Int.random(in: start + 1...body.count, using: &random)
            #expect(try read(1, range, in: log) == Array(body[range]))
        }
        #expect(throws: Never.self) { try log.verify(key(1)) }
        #expect(try log.bytesSavedByCompression == Int64(body.count - content(path).count) / 8 * 8)
    }

    @Test func whatDoesNotShrinkAndOtherPoliciesAreStoredAsTheyAre() throws {
        let log = try open()
        putInline(Self.noise(9_000), as: 1, in: log)
        putInline(Self.lines(9_000), as: 2, in: log, policy: 1)
        #expect(try content(putBlob(Self.noise(99_000), as: 3, in: log)) == Self.noise(99_000))
        #expect(log.bytesSavedByCompression == 0)
    }

    @Test func samplesRejectRandomBytesAndBase64() {
        let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
        let noise = Self.noise(256 << 10)
        for count in [512, 4 << 10, 64 << 10, 256 << 10] {
            #expect(!noise.prefix(count).withUnsafeBytes(LZ4Block.isPromising))
            #expect(Self.lines(count).withUnsafeBytes(LZ4Block.isPromising))
        }
        #expect(!noise.map { alphabet[Int($0 % 64)] }.withUnsafeBytes(LZ4Block.isPromising))
        #expect(Array(repeatElement(noise.prefix(1000), count: 300).joined()).withUnsafeBytes(LZ4Block.isPromising))
    }

    @Test func bodiesAndSavingsSurviveRenewalCompactionAndARebuildWithoutTheOption() throws {
        var log = try open()
        let (small, large) = (Self.lines(9_000), Self.lines(99_000))
        putInline(small, as: 1, in: log)
        try putBlob(large, as: 2, in: log)
        let saved = log.bytesSavedByCompression
        #expect(saved > 54_000)
        log.compress(spaces: [])
        store(.renew(key(1), old: 1, timestamp: 2, metadata: bytes("new"), withBody: true), in: log)
        store(.updateMetadata(key(2), timestamp: 2, baseDataTimestamp: 1, metadata: bytes("new")), in: log)
        for timestamp in 1...20 as ClosedRange<UInt64> {
            store(
                .put(key(3), timestamp: timestamp, metadata: bytes(""), body: .inline(ByteBuffer(bytes: small))),
                in: log)
        }
        try log.flushIndex()
        while try log.compact() {}
        #expect(try log.catalog.object(key(1))?.record.segment != 1)
        for losesIndex in [false, true] {
            log.close()
            if losesIndex { try RunIndex.destroy("/device/index", files) }
            log = try open(compressing: [])
            #expect(try read(1, in: log) == small && read(2, in: log) == large)
            #expect(log.bytesSavedByCompression == saved)
        }
        for number in 1...2 as ClosedRange<UInt64> { store(.delete(key(number), timestamp: 3), in: log) }
        #expect(log.bytesSavedByCompression == 0)
    }

    @Test func theAuditFindsADamagedBlock() throws {
        let log = try open()
        let path = try putBlob(Self.lines(99_000), as: 1, in: log)
        try Self.noise(50).withBytes { (bytes) throws(FileError) in
            try files.open(path, .readWrite).write(bytes, at: 9)
        }
        #expect(try read(1, 40_000..<41_000, in: log) == Array(Self.lines(41_000)[40_000...]))
        var found = 0
        _ = try DeviceAudit(log, advance: { _, _ in true }) { _ in found += 1 }.run()
        log.commitOnce()
        #expect(try found == 1 && log.version(of: key(1)).kind == .quarantined)
    }

    /// Bytes that passed the record's checksum are still not trusted.
    @Test func changedBytesOrLengthsNeverYieldAnotherBody() throws {
        let body = Self.lines(2_000)
        var stored: [UInt8] = []
        let length = try #require(body.withUnsafeBytes { CompressedBody.compress($0, into: &stored) })
        stored.removeLast(stored.count - length)
        func decompress(_ bytes: [UInt8], _ length: UInt64 = 2_000) -> [UInt8]? {
            bytes.withUnsafeBytes { CompressedBody.decompress($0, length: length) }.map { Array($0.readableBytesView) }
        }
        #expect(decompress(stored) == body)
        for claimed in [0, 1_999, 2_001, 1 << 31, .max] as [UInt64] { #expect(decompress(stored, claimed) == nil) }
        for index in stored.indices {
            var changed = stored
            changed[index] ^= 1 << UInt8(index % 8)
            #expect(decompress(changed) ?? body == body)
            #expect(decompress(Array(stored[..<index])) == nil)
            #expect(decompress(Self.noise(index, seed: UInt64(index))) == nil)
        }
    }

    @Test func aDescriptionWithImpossibleLengthsIsRefused() {
        func parse(_ ends: [Int64], blockSize: UInt32 = 100, length: UInt64 = 150) -> BlobDescription? {
            BlobDescription(id: 1, blockSize: blockSize, checksums: [7, 8], storedEnds: ends).encode()
                .withUnsafeBytes { BlobDescription($0, length: length) }
        }
        #expect(parse([100, 120])?.storedEnds == [100, 120])
        for ends in [[0, 20], [101, 120], [10, 61], [10]] as [[Int64]] { #expect(parse(ends) == nil) }
        #expect(parse([10, 20], blockSize: 1 << 30, length: 2 << 30) == nil)
    }
}
