import Foundation
import Testing

@testable import DeviceLog

/// Errors of the disk fail the device or its start; they never pass for success or for an empty log.
struct DiskFaultTests {
    private let disk = FaultyFileSystem(seed: 1)

    private func open(_ fileSystem: any FileSystem) throws(DeviceLogError) -> DeviceLog {
        var configuration = Configuration.test
        configuration.zeroAhead = 16 << 10
        return try DeviceLog.open(
            directory: "/device", identity: testIdentity, fileSystem: fileSystem, configuration: configuration,
            logger: quietLogger)
    }

    @Test(arguments: [EIO, ENOSPC])
    func aFailedSyncOfZerosFailsTheDevice(_ code: Int32) throws {
        let hooked = HookedFileSystem(disk)
        let log = try open(hooked)
        #expect(log.put(1, at: 1).isStored)
        hooked.onSync { $0.hasSuffix(".segment") ? code : nil }
        log.zeroAhead()
        // Like the kernel, report the error only once.
        hooked.onSync(nil)
        #expect(log.commitOnce())
        #expect(log.statistics().isReadOnly)
        #expect(!log.put(2, at: 1).isStored)
        #expect(try log.text(1) == "body")
    }

    /// The refused upload removes its blob, so its record must not replace the object after a crash.
    @Test(arguments: [false, true])
    func noPartOfABatchThatAFullDiskHasRefusedCounts(losesPower: Bool) throws {
        let log = try open(disk)
        #expect(log.put(1, at: 1).isStored)
        let statistics = log.statistics()
        let answers = Answers()
        log.submit(.put(key(1), timestamp: 2, metadata: bytes("m"), body: .inline(bytes("new"))), completion: answers)
        let long = bytes(String(repeating: "x", count: 2000))
        log.submit(.put(key(2), timestamp: 2, metadata: bytes("m"), body: .inline(long)), completion: answers)
        disk.plan.capacity = statistics.totalBytes - statistics.freeBytes + 1000
        #expect(log.commitOnce())
        #expect(answers.outcomes == [.failed(.full), .failed(.full)])
        disk.plan.capacity = statistics.totalBytes
        if losesPower { disk.losePower() } else { disk.killProcess() }
        #expect(try open(disk).text(1) == "body")
    }

    @Test func aCommitIsNotAcknowledgedWhileAFailingSyncOfZerosHasNotReturned() throws {
        let hooked = HookedFileSystem(disk)
        let log = try open(hooked)
        #expect(log.put(1, at: 1).isStored)
        let syncs = Counter()
        let zerosAreSyncing = DispatchSemaphore(value: 0)
        let commitHasSynced = DispatchSemaphore(value: 0)
        let commitHasReturned = DispatchSemaphore(value: 0)
        hooked.onSync { path in
            guard path.hasSuffix(".segment") else { return nil }
            syncs.add()
            guard syncs.value == 1 else {
                commitHasSynced.signal()
                return nil
            }
            zerosAreSyncing.signal()
            commitHasSynced.wait()
            // A correct commit waits for this sync, so this times out.
            _ = commitHasReturned.wait(timeout: .now() + .milliseconds(200))
            return EIO
        }
        let maintenance = DeviceThread(name: "maintenance") { log.zeroAhead() }
        zerosAreSyncing.wait()
        let outcome = log.put(2, at: 1)
        commitHasReturned.signal()
        maintenance.join()
        #expect(!outcome.isStored)
        #expect(log.statistics().isReadOnly)
    }

    @Test func aProtectedObjectIsNotReplacedWhileItsRecordCannotBeRead() throws {
        let hooked = HookedFileSystem(disk)
        let log = try open(hooked)
        OverwriteGuard.install(on: log) { _, _ in true }
        #expect(log.put(1, at: 1).isStored)
        #expect(
            log.perform(.updateMetadata(key(1), timestamp: 2, baseDataTimestamp: 1, metadata: bytes("lock"))).isStored)
        hooked.onRead { path, _, _ in path.hasSuffix(".segment") ? ENOMEM : nil }
        #expect(log.put(1, at: 3, "new") == .failed(.io(errno: ENOMEM)))
        hooked.onRead { _, _, _ in nil }
        #expect(try log.text(1) == "body")
    }

    @Test func aFailedSyncOfASealFailsTheDeviceEvenIfItSaysDiskFull() throws {
        let hooked = HookedFileSystem(disk)
        let log = try open(hooked)
        let body = String(repeating: "x", count: 40 << 10)
        #expect(log.put(1, at: 1, body).isStored)
        hooked.onSync { $0.hasSuffix(".segment") ? ENOSPC : nil }
        #expect(!log.put(2, at: 1, body).isStored)
        hooked.onSync(nil)
        #expect(!log.put(3, at: 1, body).isStored)
        #expect(log.statistics().isReadOnly)
    }

    @Test func anEmptyLogBesideAnIndexIsRefusedAndChangesNothing() throws {
        let log = try open(disk)
        #expect(log.put(1, at: 1).isStored)
        log.close()
        let segment = log.files.path(1)
        try disk.rename(segment, to: "/elsewhere")
        let before = disk.contents().map(\.path)
        let error = #expect(throws: DeviceLogError.self) { try open(disk) }
        guard case .refused(let reason) = error else {
            Issue.record("opened, or failed with \(String(describing: error))")
            return
        }
        #expect(reason.hasPrefix("/device/log has no segments"))
        #expect(disk.contents().map(\.path) == before)
        try disk.rename("/elsewhere", to: segment)
        #expect(try open(disk).text(1) == "body")
    }

    @Test func aDeviceThatWasNeverWrittenOpensAgain() throws {
        try open(disk).close()
        #expect(try open(disk).put(1, at: 1).isStored)
    }

    @Test func anExistingSegmentIsNeverOverwritten() throws {
        let log = try open(disk)
        let segment = log.files.path(1)
        try disk.appendZeros(segment, at: 0, count: 100)
        #expect(!log.put(1, at: 1).isStored)
        #expect(disk.contents().first { $0.path == segment }?.length == 100)
        #expect(disk.byte(segment, at: 0) == 0)
    }
}
