import Glibc
import NIOCore
import Testing

@testable import DeviceLog

/// After a failed sync, the page cache shows bytes that the disk does not have.
struct FailedSyncTests {
    private static let seeds = 1...24 as ClosedRange<UInt64>
    private static let (old, new) = (String(repeating: "o", count: 3000), String(repeating: "n", count: 3000))

    /// What happens between the failure and the next opening. The page cache outlives both.
    enum Ending: CaseIterable { case close, kill }

    private func openDevice(_ fileSystem: FaultyFileSystem) throws -> DeviceLog {
        try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: .test,
            logger: quietLogger)
    }

    private func end(_ log: DeviceLog, _ ending: Ending, _ fileSystem: FaultyFileSystem) {
        fileSystem.plan.syncsUntilFailure = nil
        if ending == .close { log.close() } else { fileSystem.killProcess() }
    }

    @Test func theModelKeepsLostPagesReadableUntilTheyAreEvicted() throws {
        var losses = 0
        for seed in Self.seeds {
            let fileSystem = FaultyFileSystem(seed: seed)
            let file = try fileSystem.open("/file", .create)
            func firstByte(of file: any File) throws -> UInt8? {
                try file.readBuffer(at: 0, count: 1, mayBlock: true).getInteger(at: 0)
            }
            try [UInt8(7)].withUnsafeBytes { try file.write($0, at: 0) }
            fileSystem.plan.syncsUntilFailure = 1
            #expect(throws: FileError(errno: EIO)) { try file.sync() }
            fileSystem.plan.syncsUntilFailure = nil
            try file.sync()
            #expect(try firstByte(of: file) == 7)
            let stored = try firstByte(of: UncachedFile(file))
            fileSystem.evictCache()
            #expect(try firstByte(of: file) == stored)
            if stored == 0 { losses += 1 }
        }
        #expect(losses > 0 && losses < Self.seeds.count)
    }

    /// Otherwise a record that ends in zeros would verify after the failure, and be cut short by a power loss.
    @Test func theModelKeepsTheLengthThatIsRecordedAfterAFailedSync() throws {
        for seed in Self.seeds {
            let fileSystem = FaultyFileSystem(seed: seed)
            let file = try fileSystem.open("/file", .create)
            try fileSystem.syncDirectory("/")
            try [UInt8](repeating: 7, count: 2000).withUnsafeBytes { try file.write($0, at: 0) }
            fileSystem.plan.syncsUntilFailure = 1
            #expect(throws: FileError(errno: EIO)) { try file.sync() }
            fileSystem.plan.syncsUntilFailure = nil
            try file.syncAfterFailure()
            fileSystem.losePower()
            #expect(try fileSystem.open("/file", .read).length() == 2000)
        }
    }

    @Test(arguments: Ending.allCases) func whatIsReadAfterAFailedOverwriteIsDurable(ending: Ending) throws {
        var seen: Set<String?> = []
        for seed in Self.seeds {
            let fileSystem = FaultyFileSystem(seed: seed)
            let first = try openDevice(fileSystem)
            #expect(first.put(1, at: 10, Self.old).isStored)
            fileSystem.plan.syncsUntilFailure = 1
            #expect(first.put(1, at: 20, Self.new) == .failed(.io(errno: EIO)))
            end(first, ending, fileSystem)

            let second = try openDevice(fileSystem)
            let text = try second.text(1)
            seen.insert(text)
            fileSystem.evictCache()
            #expect(try second.text(1) == text)
            second.close()
            fileSystem.losePower()
            #expect(try openDevice(fileSystem).text(1) == text)
        }
        #expect(seen == [Self.old, Self.new])
    }

    /// A volume repeats its batch, and acknowledges the guest's flush if the store has it already.
    @Test(arguments: Ending.allCases) func aRepeatedWriteThatCountsAsStoredIsDurable(ending: Ending) throws {
        for seed in Self.seeds {
            let fileSystem = FaultyFileSystem(seed: seed)
            let first = try openDevice(fileSystem)
            #expect(first.put(1, at: 10, Self.old).isStored)
            fileSystem.plan.syncsUntilFailure = 1
            #expect(first.put(2, at: 20, Self.new) == .failed(.io(errno: EIO)))
            end(first, ending, fileSystem)

            let second = try openDevice(fileSystem)
            if try second.version(of: key(2)).kind != .live { #expect(second.put(2, at: 20, Self.new).isStored) }
            fileSystem.losePower()
            #expect(try openDevice(fileSystem).text(2) == Self.new)
        }
    }

    @Test func aSealWhoseSyncFailedIsWrittenAgain() throws {
        for seed in Self.seeds {
            let fileSystem = FaultyFileSystem(seed: seed)
            let first = try openDevice(fileSystem)
            #expect(first.put(1, at: 10).isStored)
            let segment = first.stream.writer.segment
            fileSystem.plan.syncsUntilFailure = 1
            first.close()
            fileSystem.plan.syncsUntilFailure = nil

            let second = try openDevice(fileSystem)
            fileSystem.evictCache()
            #expect(try SegmentSeal.read(segment, from: second.files.file(segment)) != nil)
        }
    }

    /// Whichever sync of a blob, a record or the index fails, every object is whole and none that was stored is lost.
    @Test(arguments: 1...12) func noSyncLosesAStoredObject(failing: Int) throws {
        func body(_ time: UInt64) -> ByteBuffer { ByteBuffer(repeating: UInt8(time), count: 100_000) }
        func put(at time: UInt64, on log: DeviceLog) throws -> Bool {
            let blob = try log.stageBlob(expectedLength: nil)
            try blob.append(body(time))
            try blob.seal()
            return log.perform(.put(key(1), timestamp: time, metadata: bytes(""), body: .blob(blob))).isStored
        }
        for seed in Self.seeds.prefix(4) {
            let fileSystem = FaultyFileSystem(seed: seed)
            let first = try openDevice(fileSystem)
            #expect(try put(at: 1, on: first))
            var acknowledged: UInt64 = 1
            fileSystem.plan.syncsUntilFailure = failing
            for time in 2...4 as ClosedRange<UInt64> {
                if (try? put(at: time, on: first)) == true { acknowledged = time }
                try? first.flushIndex()
            }
            end(first, .close, fileSystem)
            try openDevice(fileSystem).close()
            fileSystem.losePower()

            let last = try openDevice(fileSystem)
            guard case .live(let object) = try last.object(key(1), mayBlock: true), case .blob(let blob) = object.body
            else {
                Issue.record("the object is gone with seed \(seed)")
                return
            }
            #expect(object.timestamp >= acknowledged)
            #expect(try blob.read(offset: 0, length: 100_000, mayBlock: true) == body(object.timestamp))
        }
    }
}
