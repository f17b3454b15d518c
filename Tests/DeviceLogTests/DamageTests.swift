import Foundation
import NIOCore
import Testing

@testable import DeviceLog

/// Bits that flip, indexes that are lost, disks that are full or fail.
struct DamageTests {
    private static func open(
        _ fileSystem: any FileSystem, _ index: MemoryIndex, _ configuration: Configuration = .test
    ) throws -> DeviceLog {
        try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger, index: index)
    }

    /// Every bit position of some, and some bit of every byte: what is read afterwards is what was written, or an
    /// error.
    @Test(arguments: [true, false]) func aFlippedBitIsNeverServed(indexIsLost: Bool) throws {
        var random = SeededGenerator(seed: 5)
        for round in 0..<1200 {
            let fileSystem = FaultyFileSystem(seed: 1)
            let index = MemoryIndex()
            let log = try Self.open(fileSystem, index)
            for number in 0..<4 as Range<UInt64> { log.put(number, at: 10, "body \(number)") }
            #expect(log.perform(.row(table(0), Row(name: [97], timestamp: 1, value: bytes("value")))).isStored)
            #expect(
                log.perform(.updateMetadata(key(0), timestamp: 11, baseDataTimestamp: 10, metadata: bytes("new")))
                    .isStored)
            log.close()

            let segment = try #require(fileSystem.contents().first { $0.path.hasSuffix(".segment") })
            let offset =
                round < 1000 ? round * segment.length / 1000 : Int.random(in: 256..<segment.length, using: &random)
            let bit = Int.random(in: 0..<8, using: &random)
            #expect(fileSystem.flipBit(segment.path, at: offset, bit: bit))
            let again = try Self.open(fileSystem, indexIsLost ? MemoryIndex() : index)
            for number in 0..<4 as Range<UInt64> { try Self.check(again, number, "offset \(offset), bit \(bit)") }
            let names = try again.names(table(0))
            #expect(names == ["a"] || again.statistics().unidentifiedLosses > 0, "offset \(offset), bit \(bit)")
        }
    }

    private static func check(_ log: DeviceLog, _ number: UInt64, _ place: String) throws {
        switch log.result(number) {
        case .success(.live(let object)):
            #expect(object.body.text == "body \(number)", "\(place)")
            // When the update is lost with its name, an older version is left, and the device says that it lost
            // something.
            let isOlder = String(buffer: object.metadata) == "meta" && log.statistics().unidentifiedLosses > 0
            #expect(String(buffer: object.metadata) == (number == 0 ? "new" : "meta") || isOlder, "\(place)")
        case .success:
            Issue.record("object \(number) is absent: \(place)")
        case .failure(.corrupt):
            // Found; from now on it is in quarantine, until it is repaired.
            while log.commitOnce() {}
            #expect(throws: DeviceLogError.quarantined) { try log.object(key(number), mayBlock: true) }
            #expect(try log.version(of: key(number)).kind == .quarantined)
            #expect(log.put(number, at: 11, "repaired").isStored)
            #expect(try log.text(number) == "repaired")
        case .failure(let error):
            #expect(error == .quarantined && log.statistics().unidentifiedLosses > 0, "\(place)")
        }
    }

    /// A deletion is lost with the name of the object, which is there again: others know better.
    @Test func whoHasLostRecordsVouchesForNothing() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        log.put(1, at: 10, "deleted")
        #expect(log.perform(.delete(key(1), timestamp: 20)).isStored)
        let lost = try #require(try log.catalog.object(key(1))).record
        log.put(2, at: 30, "later")
        #expect(log.standing(of: key(1)) == .full && !log.isUncertain)
        log.close()
        let segment = try #require(fileSystem.contents().first { $0.path.hasSuffix(".segment") })
        #expect(fileSystem.flipBit(segment.path, at: Int(lost.offset), bit: 0))
        let again = try Self.open(fileSystem, MemoryIndex())
        #expect(try again.text(1) == "deleted")
        for number in 1...3 as ClosedRange<UInt64> { #expect(again.standing(of: key(number)) == .behind(source: nil)) }
        again.lostRecords.noteTablesCompared()
        again.lostRecords.noteObjectsCompared(on: again)
        #expect(again.standing(of: key(1)) == .full && !again.isUncertain)
        again.close()
    }

    @Test func aSingleReplicaServesAtOnceAndReportsItsLossUntilThatIsAccepted() throws {
        let (fileSystem, index) = (FaultyFileSystem(seed: 1), MemoryIndex())
        let log = try Self.open(fileSystem, MemoryIndex())
        log.put(1, at: 10, "lost")
        let lost = try #require(try log.catalog.object(key(1))).record
        log.put(2, at: 30, "later")
        log.close()
        let segment = try #require(fileSystem.contents().first { $0.path.hasSuffix(".segment") })
        #expect(fileSystem.flipBit(segment.path, at: Int(lost.offset), bit: 0))
        for expected in [LostRecords.Condition.unaccepted, .unaccepted, .none] as [LostRecords.Condition] {
            let again = try Self.open(fileSystem, index)
            // The store gets further replicas after the first start.
            let isSingle = try again.catalog.object(key(3)) == nil
            again.lostRecords.place(someRingsAreSingle: isSingle, allRingsAreSingle: isSingle)
            again.lostRecords.noteTablesCompared()
            again.lostRecords.noteObjectsCompared(on: again)
            #expect(again.lostRecords.condition == expected && !again.isUncertain && !again.mayLackRows)
            #expect(try again.version(of: key(1)).kind == .absent && again.text(2) == "later")
            if !isSingle { try again.lostRecords.accept(on: again) }
            again.put(3, at: 40, "new")
            again.close()
        }
    }

    /// Where more than one bit changed, the very end of the log passes for a write that was under way when the power failed.
    @Test(arguments: [false, true]) func damageToTheLastBatchIsSeenOnceItIsConfirmed(isConfirmed: Bool) throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        log.put(1, at: 10, "first")
        log.put(2, at: 20, "last")
        let lost = try #require(try log.catalog.object(key(2))).record
        for _ in 0..<(isConfirmed ? 4 : 1) {
            log.confirmLastBatch()
            log.commitOnce()
        }
        let segment = try #require(fileSystem.contents().first { $0.path.hasSuffix(".segment") })
        for byte in 0..<4 { #expect(fileSystem.flipBit(segment.path, at: Int(lost.offset) + byte, bit: 0)) }
        fileSystem.losePower()
        let again = try Self.open(fileSystem, MemoryIndex())
        #expect(try again.text(1) == "first")
        #expect((again.statistics().unidentifiedLosses > 0) == isConfirmed)
        again.close()
    }

    /// Every bit of the last batch, also where it is the first one of a segment: no acknowledged object is forgotten without a word.
    @Test(arguments: [false, true]) func aBitThatChangedInTheLastBatchIsNoTornWrite(isNewSegment: Bool) throws {
        let length = RecordHeader.recordLength(metadata: "meta".utf8.count, body: "last".utf8.count)
        for place in 0..<length * 8 {
            let fileSystem = FaultyFileSystem(seed: 1)
            let log = try Self.open(fileSystem, MemoryIndex())
            log.put(1, at: 10, "first")
            if isNewSegment { try log.stream.writer.seal() }
            log.put(2, at: 20, "last")
            let lost = try #require(try log.catalog.object(key(2))).record
            let segment = try #require(fileSystem.contents().last { $0.path.hasSuffix(".segment") })
            #expect(fileSystem.flipBit(segment.path, at: Int(lost.offset) + place / 8, bit: place % 8))
            fileSystem.losePower()
            let again = try Self.open(fileSystem, MemoryIndex())
            #expect(try again.text(1) == "first")
            #expect(again.statistics().unidentifiedLosses > 0, "bit \(place)")
            again.close()
        }
    }

    @Test func aBitThatChangedAmongZerosIsNoTornWrite() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        log.put(1, at: 10, String(repeating: "\0", count: 2000))
        let record = try #require(try log.catalog.object(key(1))).record
        let segment = try #require(fileSystem.contents().last { $0.path.hasSuffix(".segment") })
        #expect(fileSystem.flipBit(segment.path, at: Int(record.offset) + 1100, bit: 3))
        fileSystem.losePower()
        let again = try Self.open(fileSystem, MemoryIndex())
        #expect(again.statistics().unidentifiedLosses > 0)
        again.close()
    }

    /// A record reaches into a sector that was not written, and that holds the same but for one bit: zeros, or a byte of what the file was before.
    @Test(arguments: [[1], [1] + [UInt8](repeating: 0, count: 16), [0x61]] as [[UInt8]])
    func aLostSectorIsNoChangedBit(tail: [UInt8]) throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        log.put(1, at: 10, "first")
        let start = Int(log.stream.writer.head.offset) + RecordHeader.size + "meta".utf8.count
        let sector = (start / 512 + 1) * 512
        log.put(1, at: 20, String(repeating: "x", count: sector - start) + String(decoding: tail, as: UTF8.self))
        let segment = try #require(fileSystem.contents().last { $0.path.hasSuffix(".segment") })
        #expect(fileSystem.byte(segment.path, at: sector) == tail[0])
        #expect(fileSystem.flipBit(segment.path, at: sector, bit: 0))
        fileSystem.losePower()
        let again = try Self.open(fileSystem, MemoryIndex())
        #expect(again.statistics().unidentifiedLosses == 0)
        #expect(try again.text(1) == "first")
        again.close()
    }

    /// A header begins in a sector that was not written, and that has the beginning of another kind of record: of a write that found no room.
    @Test func aLostSectorIsNoChangedBitOfAHeader() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        log.put(1, at: 10, "first")
        let body = Int(log.stream.writer.head.offset) + RecordHeader.size + "meta".utf8.count
        let start = (body / 512 + 2) * 512 - 8
        log.put(2, at: 10, String(repeating: "x", count: start - body))
        try #require(log.stream.writer.head.offset == UInt32(start))
        log.put(1, at: 20, "last")
        let segment = try #require(fileSystem.contents().last { $0.path.hasSuffix(".segment") })
        #expect(fileSystem.flipBit(segment.path, at: start + 5, bit: 1))
        fileSystem.losePower()
        let again = try Self.open(fileSystem, MemoryIndex())
        #expect(again.statistics().unidentifiedLosses == 0)
        #expect(try again.text(1) == "first")
        again.close()
    }

    /// Each record of a device that nobody uses would otherwise be followed by another one.
    @Test func aBatchIsConfirmedOnce() throws {
        let log = try Self.open(FaultyFileSystem(seed: 1), MemoryIndex())
        log.put(1, at: 10, "body")
        func writes() -> Int {
            (0..<10).count { _ in
                let before = log.stream.writer.head
                log.confirmLastBatch()
                log.commitOnce()
                return log.stream.writer.head != before
            }
        }
        #expect(writes() == 1)
        #expect(writes() == 0)
        log.put(2, at: 20, "body")
        #expect(writes() == 1)
        log.close()
    }

    /// Nobody else writes to the device then, and would notice.
    @Test func aConfirmationThatFailsIsReported() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        log.put(1, at: 10, "body")
        fileSystem.plan.syncsUntilFailure = 1
        for _ in 0..<2 {
            log.confirmLastBatch()
            log.commitOnce()
        }
        #expect(log.statistics().isReadOnly)
        fileSystem.plan.syncsUntilFailure = nil
        log.close()
    }

    @Test func aFlippedBitInABlobIsNeverServed() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        var configuration = Configuration.test
        configuration.blobBlock = 4096
        let log = try Self.open(fileSystem, MemoryIndex(), configuration)
        let blob = try log.stageBlob(expectedLength: nil)
        try blob.append(ByteBuffer(repeating: 5, count: 20_000))
        try blob.seal()
        #expect(log.perform(.put(key(1), timestamp: 1, metadata: bytes(""), body: .blob(blob))).isStored)
        let file = try #require(fileSystem.contents().first { $0.path.contains("/blobs/") })
        #expect(fileSystem.flipBit(file.path, at: 9000, bit: 3))
        guard case .live(let object) = try log.object(key(1), mayBlock: true), case .blob(let reader) = object.body
        else {
            Issue.record("no blob")
            return
        }
        #expect(try reader.read(offset: 0, length: 8192, mayBlock: true).readableBytes == 8192)
        #expect(throws: DeviceLogError.corrupt) { try reader.read(offset: 8000, length: 500, mayBlock: true) }
        log.commitOnce()
        #expect(throws: DeviceLogError.quarantined) { try log.object(key(1), mayBlock: true) }
    }

    @Test func blobsWithoutARecordAreSwept() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        func files() -> Int { fileSystem.contents().filter { $0.path.contains("/blobs/") }.count }
        let log = try Self.open(fileSystem, MemoryIndex())
        func stage() throws -> StagedBlob {
            let blob = try log.stageBlob(expectedLength: nil)
            try blob.append(ByteBuffer(repeating: 5, count: 20_000))
            try blob.seal()
            return blob
        }
        #expect(log.perform(.put(key(1), timestamp: 1, metadata: bytes(""), body: .blob(try stage()))).isStored)
        #expect(log.perform(.put(key(1), timestamp: 2, metadata: bytes(""), body: .blob(try stage()))).isStored)
        #expect(files() == 1)
        #expect(
            log.perform(.put(key(1), timestamp: 1, metadata: bytes(""), body: .blob(try stage())))
                == .replaced)
        #expect(files() == 1)
        let left = try stage()
        #expect(files() == 2)
        fileSystem.losePower()
        let again = try Self.open(fileSystem, MemoryIndex())
        #expect(files() == 1)
        #expect(try again.text(1) == "blob")
        #expect(again.perform(.delete(key(1), timestamp: 3)).isStored)
        #expect(files() == 0)
        left.discard()
    }

    @Test func aFullDiskStillDeletes() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        fileSystem.plan.capacity = 40_000
        var stored: [UInt64] = []
        var number: UInt64 = 0
        while true {
            let outcome = log.put(number, at: 10, String(repeating: "x", count: 1000))
            if outcome == .failed(.full) { break }
            #expect(outcome.isStored)
            stored.append(number)
            number += 1
            try #require(number < 100)
        }
        fileSystem.plan.capacity = 60_000
        for number in stored { #expect(try log.text(number)?.count == 1000) }
        #expect(log.perform(.delete(key(0), timestamp: 11)).isStored)
        #expect(log.put(100, at: 10).isStored)
        fileSystem.losePower()
        let again = try Self.open(fileSystem, MemoryIndex())
        for number in stored.dropFirst() { #expect(try again.text(number)?.count == 1000) }
        #expect(try again.version(of: key(0)).kind == .tombstone)
    }

    @Test func theReserveIsForDeletes() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        var configuration = Configuration.test
        configuration.reserve = 1 << 20
        // So little is left that each batch looks at it.
        fileSystem.plan.capacity = 4 << 20
        let log = try Self.open(fileSystem, MemoryIndex(), configuration)
        #expect(log.put(1, at: 10).isStored)
        fileSystem.plan.capacity = 1 << 20
        #expect(log.put(2, at: 10) == .failed(.full))
        #expect(log.perform(.row(table(1), Row(name: [97], timestamp: 1))) == .failed(.full))
        #expect(log.perform(.row(table(1), Row(name: [97], timestamp: 1, deleted: true))).isStored)
        #expect(log.perform(.delete(key(1), timestamp: 11)).isStored)
        // What a listing has not been told yet belongs to a deletion, or to something that is stored.
        #expect(log.perform(.pending(payload: bytes("row"))).isStored)
        #expect(throws: DeviceLogError.full) { try log.stageBlob(expectedLength: nil) }
        #expect(log.statistics().isFull)
    }

    /// What was written last is read from memory, where the next batch would have begun.
    @Test func noRoomForTheNextSegmentHarmsNothing() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        #expect(log.put(0, at: 10).isStored)
        for second in 0..<3 as Range<UInt64> { try log.stream.writer.extendDraft(now: second * 500_000_000) }
        var last: UInt64 = 0
        while log.stream.writer.segment < 2 {
            last += 1
            #expect(log.put(last, at: 10, String(repeating: "a", count: 3000)).isStored)
        }
        // Enough to go on in this segment, and not for the header of the next one.
        fileSystem.plan.capacity = log.statistics().totalBytes - log.statistics().freeBytes + 10
        while log.put(last + 1, at: 10, String(repeating: "b", count: 3000)).isStored { last += 1 }
        #expect(log.stream.writer.segment == 2)
        #expect(log.put(last + 1, at: 10) == .failed(.full))
        for number in last - 5...last { #expect(try log.text(number)?.count == 3000) }
        fileSystem.plan.capacity = 1 << 30
        #expect(log.put(last + 1, at: 10).isStored)
        for number in last - 5...last { #expect(try log.text(number)?.count == 3000) }
    }

    /// The file for the next segment is there, and empty.
    @Test func aDiskWithoutAnyRoomStartsAgain() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        #expect(log.put(1, at: 10, "a").isStored)
        try log.stream.writer.seal()
        fileSystem.plan.capacity = log.statistics().totalBytes - log.statistics().freeBytes
        #expect(log.put(2, at: 10) == .failed(.full))
        for _ in 0..<2 {
            fileSystem.losePower()
            let again = try Self.open(fileSystem, MemoryIndex())
            #expect(try again.text(1) == "a")
            #expect(again.put(2, at: 10) == .failed(.full))
        }
        fileSystem.losePower()
        fileSystem.plan.capacity = 1 << 30
        let again = try Self.open(fileSystem, MemoryIndex())
        #expect(again.put(2, at: 10, "b").isStored)
        fileSystem.losePower()
        #expect(try Self.open(fileSystem, MemoryIndex()).text(2) == "b")
    }

    @Test func aDiskThatSomebodyElseFillsIsNoticedSoon() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        var configuration = Configuration.test
        configuration.reserve = 1 << 20
        let log = try Self.open(fileSystem, MemoryIndex(), configuration)
        #expect(log.put(1, at: 10).isStored)
        fileSystem.plan.capacity = 1 << 20
        let stored = (2...20).prefix { log.put($0, at: 10).isStored }
        #expect(stored.count < 16)
        #expect(log.put(1, at: 11) == .failed(.full))
    }

    @Test func aWriteThatFindsNoSpaceHasItLookedAtAgain() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let log = try Self.open(fileSystem, MemoryIndex())
        #expect(log.put(1, at: 10).isStored)
        #expect(!log.statistics().isFull)
        fileSystem.plan.capacity = log.statistics().totalBytes - log.statistics().freeBytes
        #expect(log.put(2, at: 10) == .failed(.full))
        #expect(log.put(2, at: 10) == .failed(.full))
        #expect(log.statistics().isFull)
        fileSystem.plan.capacity = 1 << 30
        #expect(log.put(2, at: 10).isStored)
    }

    @Test func aFailedSyncStopsAllWrites() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let index = MemoryIndex()
        let log = try Self.open(fileSystem, index)
        #expect(log.put(1, at: 10, "one").isStored)
        fileSystem.plan.syncsUntilFailure = 1
        #expect(log.put(2, at: 10) == .failed(.io(errno: EIO)))
        #expect(log.put(3, at: 10) == .failed(.io(errno: EIO)))
        #expect(log.statistics().isReadOnly)
        #expect(try log.text(1) == "one")
        #expect(try log.version(of: key(2)) == .absent)
        fileSystem.plan.syncsUntilFailure = nil
        fileSystem.losePower()
        #expect(try Self.open(fileSystem, index).text(1) == "one")
    }

    /// The record may be on the disk all the same, and is found there by the next start.
    @Test func aBodyStaysWhenTheSyncOfItsRecordFails() throws {
        #expect(try (1...12).count { try Self.findsRecordAfterFailedSync(seed: $0) } > 0)
    }

    private static func findsRecordAfterFailedSync(seed: UInt64) throws -> Bool {
        let fileSystem = FaultyFileSystem(seed: seed)
        let index = MemoryIndex()
        let log = try Self.open(fileSystem, index)
        #expect(log.put(1, at: 10).isStored)
        do {
            let blob = try log.stageBlob(expectedLength: nil)
            try blob.append(ByteBuffer(repeating: 7, count: 100_000))
            try blob.seal()
            fileSystem.plan.syncsUntilFailure = 1
            let put = Write.put(key(2), timestamp: 10, metadata: bytes("meta"), body: .blob(blob))
            #expect(log.perform(put) == .failed(.io(errno: EIO)))
        }
        fileSystem.plan.syncsUntilFailure = nil
        fileSystem.killProcess()
        let second = try Self.open(fileSystem, index)
        guard try second.version(of: key(2)).kind == .live else { return false }
        guard case .live(let object) = try second.object(key(2), mayBlock: true), case .blob(let body) = object.body
        else {
            Issue.record("the body is gone")
            return true
        }
        #expect(try body.read(offset: 0, length: 100_000, mayBlock: true) == ByteBuffer(repeating: 7, count: 100_000))
        return true
    }

    @Test func anIndexThatLostAnEntryIsFoundAndRebuilt() throws {
        let fileSystem = FaultyFileSystem(seed: 1)
        let index = MemoryIndex()
        let log = try Self.open(fileSystem, index)
        for number in 0..<9 as Range<UInt64> { #expect(log.put(number, at: 10).isStored) }
        #expect(try log.verifyIndex())
        log.close()
        var contents = index.snapshot
        contents.objects[key(4)] = nil
        let damaged = MemoryIndex(contents)
        let second = try Self.open(fileSystem, damaged)
        #expect(try !second.verifyIndex())
        second.close()
        let third = try Self.open(fileSystem, damaged)
        #expect(try third.text(4) == "body")
        #expect(try third.verifyIndex())
    }

    @Test(arguments: ["manifest", "1.run"], ["removed", "truncated", "garbage", "flipped"])
    func aLostIndexIsRebuilt(name: String, damage: String) throws {
        let directory = TemporaryDirectory()
        func open() throws -> DeviceLog {
            try DeviceLog.open(
                directory: directory.path, identity: testIdentity, configuration: .test, logger: quietLogger)
        }
        /// Ends without `close`.
        func findDamage() throws {
            let log = try open()
            guard name != "manifest" else { return }
            #expect(throws: DeviceLogError.corrupt) { try log.verifyIndex() }
            log.tidyIndex()
        }
        let log = try open()
        for number in 0..<100 as Range<UInt64> { #expect(log.put(number, at: 10, "body \(number)").isStored) }
        #expect(log.perform(.row(table(1), Row(name: [97], timestamp: 1, bytes: 3))).isStored)
        #expect(log.perform(.pending(payload: bytes("later"))).isStored)
        #expect(log.perform(.pending(payload: bytes("done"))).isStored)
        #expect(log.perform(.pendingDone(id: 2)).isStored)
        let digest = log.digest(policy: 0, buckets: 0..<65536)
        log.close()
        let file = URL(fileURLWithPath: directory.path + "/index/\(name)")
        var content = try Data(contentsOf: file)
        switch damage {
        case "removed": try FileManager.default.removeItem(at: file)
        case "truncated": try content.prefix(content.count / 2).write(to: file)
        case "flipped":
            // In the first block of a run, which a start does not read.
            content[20] ^= 4
            try content.write(to: file)
            try findDamage()
        default: try Data(repeating: 0xAB, count: 50_000).write(to: file)
        }
        let again = try open()
        #expect(try again.verifyIndex())
        for number in 0..<100 as Range<UInt64> { #expect(try again.text(number) == "body \(number)") }
        #expect(try again.names(table(1)) == ["a"])
        #expect(try again.tableInfo(table(1)).stats.total.bytes == 3)
        #expect(again.digest(policy: 0, buckets: 0..<65536) == digest)
        #expect(try again.pendingUpdates(limit: 9).map { String(buffer: $0.payload) } == ["later"])
        again.close()
    }
}

extension StoredBody {
    var text: String {
        switch self {
        case .inline(let bytes): String(buffer: bytes)
        case .blob: "blob"
        }
    }
}

extension DeviceLog {
    func result(_ number: UInt64) -> Result<ObjectState, DeviceLogError> {
        do throws(DeviceLogError) {
            return .success(try object(key(number), mayBlock: true))
        } catch {
            return .failure(error)
        }
    }
}
