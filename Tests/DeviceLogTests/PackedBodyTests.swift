import NIOCore
import Ring
import Testing

@testable import DeviceLog

struct PackedBodyTests {
    private let files = FaultyFileSystem(seed: 1)

    private func open(isRotational: Bool = true, allows: Bool = true) throws -> DeviceLog {
        var configuration = Configuration.test
        (configuration.segmentSize, configuration.isRotational) = (1 << 20, isRotational)
        (configuration.maximumInlineBody, configuration.shortBlobBlock) = (8 << 10, 4 << 10)
        configuration.recentBytes = 0
        let log = try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: files, configuration: configuration,
            logger: quietLogger)
        if allows { try log.allowPackedBodies() }
        return log
    }

    private func content(_ number: UInt64, _ length: Int) -> ByteBuffer {
        var random = SeededGenerator(seed: number)
        return ByteBuffer(bytes: (0..<length).map { _ in UInt8(truncatingIfNeeded: random.next()) })
    }

    @discardableResult
    private func pack(_ number: UInt64, _ length: Int, at time: UInt64 = 1, in log: DeviceLog) throws -> LogPosition {
        let staged = try #require(log.packer.stage(length: Int64(length), policy: 0))
        var rest = content(number, length)
        while let chunk = rest.readSlice(length: min(rest.readableBytes, 5000)), chunk.readableBytes > 0 {
            try staged.append(chunk)
        }
        try staged.seal()
        let outcome = log.perform(.put(key(number), timestamp: time, metadata: bytes("meta"), body: staged.body))
        guard case .stored(let position) = outcome else { throw DeviceLogError.closed }
        log.confirm(position)
        return position
    }

    private func reader(_ number: UInt64, in log: DeviceLog) throws -> BlobReader {
        guard case .live(let object) = try log.object(key(number), mayBlock: true), case .blob(let reader) = object.body
        else { throw DeviceLogError.closed }
        return reader
    }

    private func whole(_ reader: BlobReader) throws -> ByteBuffer {
        try reader.read(offset: 0, length: Int(reader.length), mayBlock: true)
    }

    @Test(arguments: [1, 4096, 4097, 11_000, 65_536]) func aBodyNeedsNoFile(length: Int) throws {
        var log = try open()
        try pack(1, length, in: log)
        #expect(log.statistics().commits == 1)
        #expect(!files.contents().contains { $0.path.contains("/blobs/") })
        #expect(
            log.perform(.updateMetadata(key(1), timestamp: 2, baseDataTimestamp: 1, metadata: bytes("new"))).isStored)
        log.close()
        try RunIndex.destroy("/device/index", files)
        log = try open(allows: false)
        let body = try reader(1, in: log)
        #expect(try whole(body) == content(1, length))
        let part = try body.read(offset: Int64(length / 2), length: 1, mayBlock: true)
        #expect(part == content(1, length).getSlice(at: length / 2, length: 1))
        guard case .live(let verified) = try log.verify(key(1)) else { throw DeviceLogError.closed }
        #expect(verified.bodyLength == Int64(length) && verified.metadata == bytes("new"))
    }

    @Test func onlyShortBodiesOfAKnownLengthArePackedAfterAnUpgrade() throws {
        let log = try open(allows: false)
        #expect(log.packer.stage(length: 100, policy: 0) == nil)
        #expect(!log.directory.holdsPackedBodies)
        try log.allowPackedBodies()
        #expect(log.directory.holdsPackedBodies)
        #expect(log.packer.stage(length: nil, policy: 0) == nil)
        #expect(log.packer.stage(length: 65_537, policy: 0) == nil)
        let staged = try #require(log.packer.stage(length: 100, policy: 0))
        #expect(throws: DeviceLogError.tooLarge) { try staged.append(content(1, 101)) }
        log.close()
        #expect(try open(isRotational: false).packer.stage(length: 8193, policy: 0) == nil)
    }

    @Test func stalledUploadsHoldLimitedMemory() throws {
        let log = try open()
        var stalled = (0..<600).compactMap { _ in log.packer.stage(length: 64 << 10, policy: 0) }
        #expect(stalled.count == 512)
        stalled.removeLast()
        #expect(log.packer.stage(length: 64 << 10, policy: 0) != nil)
        withExtendedLifetime(stalled) {}
    }

    /// In the table, and in a block of the body.
    @Test(arguments: [120, 30_000]) func damageIsNeverServed(offset: Int) throws {
        let log = try open()
        let position = try pack(1, 60_000, in: log)
        #expect(files.flipBit(log.files.path(position.segment), at: Int(position.offset) + offset, bit: 1))
        #expect(throws: DeviceLogError.corrupt) { try whole(reader(1, in: log)) }
        log.commitOnce()
        #expect(try log.version(of: key(1)).kind == .quarantined)
    }

    @Test func anOpenBodyOutlastsItsSegment() throws {
        let log = try open()
        let first = try pack(1, 60_000, in: log)
        try pack(2, 60_000, in: log)
        let (moved, deleted) = (try reader(1, in: log), try reader(2, in: log))
        guard case .stored(let position) = log.perform(.delete(key(2), timestamp: 2)) else {
            throw DeviceLogError.closed
        }
        log.confirm(position)
        for time in 1...80 as ClosedRange<UInt64> {
            try pack(3, 60_000, at: time, in: log)
            while try log.compact() {}
        }
        #expect(try log.segmentSizes()[first.segment] == nil)
        #expect(try whole(moved) == content(1, 60_000))
        #expect(try whole(deleted) == content(2, 60_000))
        #expect(try whole(reader(1, in: log)) == content(1, 60_000))
        #expect(log.statistics().corruptRecords == 0)
    }

    @Test func oneBitExplainsDamageOnlyInItsOwnBlock() {
        var stored = Array(PackedBody([content(1, 10_000)], blockSize: 4096).stored.readableBytesView)
        func explains(_ byte: Int) -> Bool {
            stored.withUnsafeBytes { PackedBody.mayHaveChanged(byte: byte, in: $0, length: 10_000) }
        }
        stored[5000] ^= 1
        #expect([3, 100, 5000, 9000].map(explains) == [false, false, true, false])
        stored[9000] ^= 1
        #expect(!explains(5000))
    }

    @Test func aFullDeviceRefusesBeforeTheFirstByte() throws {
        let log = try open()
        files.plan.capacity = try files.space(at: "/device").total - files.space(at: "/device").free
        #expect(!log.put(1, at: 1).isStored)
        #expect(log.packer.stage(length: 100, policy: 0) == nil)
        #expect(throws: DeviceLogError.full) { try log.stageBlob(expectedLength: 100) }
    }

    @Test func aCopyHasItsOwnRecord() throws {
        let log = try open()
        try pack(1, 60_000, in: log)
        let copy = try log.share(.blob(reader(1, in: log)))
        #expect(log.perform(.put(key(2), timestamp: 1, metadata: bytes("meta"), body: copy)).isStored)
        #expect(log.perform(.delete(key(1), timestamp: 2)).isStored)
        #expect(try whole(reader(2, in: log)) == content(1, 60_000))
    }
}
